//! Builds the Helm values that change a standalone server's storage, and nothing else.

use serde_json::{Value, json};

use super::{launch::CHART_KEY, sources::Source, syntax::parse};
use crate::{
    k8s::adapter::Kube,
    model::{cluster::Cluster, store::Store},
    ports::Clock,
};

impl<C: Clock + 'static> Kube<C> {
    /// The result contains the whole configuration, which can hold credentials.
    pub(crate) async fn values_with_storage(
        &self,
        cluster: &Cluster,
        store: &Store,
    ) -> Result<String, String> {
        let source = Source::ConfigMap(cluster.config_map());
        let contents = self
            .read_source(&source)
            .await
            .map_err(|gap| gap.to_string())?;
        let config = contents
            .and_then(|it| with_storage(it.data.get(CHART_KEY)?, store))
            .ok_or_else(|| format!("{source} has no storage stanza that baoctl can replace"))?;
        // The chart renders this value as a template.
        let config = config.replace("{{", r#"{{ "{{" }}"#);
        Ok(format!(
            "{:#}\n",
            json!({ "server": { "standalone": { "config": config } } })
        ))
    }
}

/// Replaces the storage stanza, and keeps the comments. The parser reports no positions, so this
/// tries each span that could be the stanza, until the result has exactly the wanted settings.
fn with_storage(text: &str, store: &Store) -> Option<String> {
    const MOST_SPANS: usize = 2000;
    let mut wanted = parse(text).ok()?;
    let block = ["storage", "backend"]
        .into_iter()
        .find(|it| wanted.remove(*it).is_some())?;
    let storage = json!({ store.kind.name(): { "path": store.path } });
    wanted.insert("storage".to_owned(), storage.clone());
    let is_wanted = |text: &String| parse(text).is_ok_and(|it| it == wanted);
    if let Ok(Value::Object(mut file)) = serde_json::from_str(text) {
        file.retain(|key, _| !key.eq_ignore_ascii_case(block));
        file.insert("storage".to_owned(), storage);
        return Some(format!("{:#}", Value::Object(file))).filter(is_wanted);
    }
    let lower = text.to_ascii_lowercase();
    let spans = lower.match_indices(block).flat_map(|(start, _)| {
        text[start..]
            .match_indices('}')
            .map(move |(length, _)| (start, start + length + 1))
    });
    let edits = spans
        .take(MOST_SPANS)
        .map(|(start, end)| [&text[..start], &store.stanza(), &text[end..]].concat());
    [text.to_owned()].into_iter().chain(edits).find(is_wanted)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn edited(text: &str) -> Option<String> {
        with_storage(text, &"raft:/data/raft".parse().expect("a store"))
    }

    #[test]
    fn only_the_storage_stanza_changes() {
        let around = |stanza: &str| {
            format!(
                "# storage \"é\" {{}}\nlistener \"tcp\" {{ address = \"storage}}\" }}\n{stanza}\nui = true\n# }}\n"
            )
        };
        let raft = r#"storage "raft" { path = "/data/raft" }"#;
        for stanza in [
            "storage \"file\" {\r\n # }\r\n path = \"/data\"\r\n}",
            r#"Backend file { path = "/a}" }"#,
            raft,
        ] {
            assert_eq!(edited(&around(stanza)), Some(around(raft)), "{stanza}");
        }
    }

    #[test]
    fn a_json_configuration_stays_json() {
        let text =
            edited(r#"{"ui": true, "storage": {"file": {"path": "/data"}}}"#).expect("an edit");
        assert_eq!(
            serde_json::from_str::<Value>(&text).ok(),
            Some(json!({ "ui": true, "storage": { "raft": { "path": "/data/raft" } } }))
        );
    }

    #[test]
    fn a_file_without_a_valid_storage_stanza_is_not_edited() {
        assert_eq!(
            [edited("ui = true"), edited("storage \"file\" {")],
            [None, None]
        );
    }
}
