//! Builds the Helm values that change a standalone server's storage.

use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::Container};
use serde_json::{Value, json};

use super::{launch::CHART_KEY, sources::Source, syntax::parse};
use crate::{
    k8s::{adapter::Kube, workload::statefulsets},
    model::{
        cluster::Cluster,
        config::{
            storage::innermost,
            store::{Store, StoreKind},
        },
        image,
        names::Pool,
        version::Version,
    },
    ports::{Clock, Freshness},
};

/// It leaves unmigrated file storage alone, beside which an empty server could be initialized by mistake.
pub(in crate::k8s) const CREATES_DIRECTORY: &str = r#"[ -d "$1/core" ] || mkdir -p "$2""#;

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
        let mut values = as_values(&literal(&config));
        let set = self
            .statefulset(&cluster.reference.name, Pool::Voters, Freshness::Fresh)
            .await
            .map_err(|it| it.to_string())?;
        values.extend(set.and_then(|it| init_containers(&it, store)));
        Ok(values)
    }
}

/// The chart renders the configuration as a template.
fn literal(text: &str) -> String {
    text.replace("{{", r#"{{ "{{" }}"#)
}

/// The lines that set the template's init containers, if the one for the Raft directory must be added or removed.
/// To the chart's admission policy, it proves that the server is on Raft.
///
/// Before OpenBao 2.7, a server exits if that directory is missing, as on a new volume.
fn init_containers(set: &StatefulSet, store: &Store) -> Option<String> {
    const NAME: &str = "raft-directory";
    let server = statefulsets::server(set)?;
    // Helm replaces a list as a whole.
    let present = set
        .spec
        .template
        .spec
        .as_ref()?
        .init_containers
        .iter()
        .flatten();
    let (earlier, mut containers): (Vec<_>, Vec<_>) = present.partition(|it| it.name == NAME);
    let list = |containers: &[&Container]| {
        let items = serde_yaml::to_string(&containers).ok()?;
        Some(format!(
            "  extraInitContainers:\n{}",
            textwrap::indent(&items, "    ")
        ))
    };
    if store.kind != StoreKind::Raft {
        return list(&containers).filter(|_| !earlier.is_empty());
    }
    let version = image::tag(server.image.as_deref()?).and_then(|it| it.parse::<Version>().ok());
    if version.is_some_and(|it| it.line() >= (2, 7)) {
        return None;
    }
    let mounts = server.volume_mounts.iter().flatten();
    let (mount, _) = innermost(
        &store.path,
        mounts.map(|it| (it, it.mount_path.as_str(), "")),
    )?;
    let own = Container {
        name: NAME.to_owned(),
        image: server.image.clone(),
        command: Some(
            [
                "sh",
                "-c",
                CREATES_DIRECTORY,
                "sh",
                &mount.mount_path,
                &store.path,
            ]
            .map(str::to_owned)
            .into(),
        ),
        volume_mounts: Some(vec![mount.clone()]),
        resources: server.resources.clone(),
        security_context: server.security_context.clone(),
        ..Container::default()
    };
    containers.push(&own);
    Some(format!(
        "  # Before 2.7, OpenBao needs {NAME} to start on a new volume.\n{}",
        list(&containers)?
    ))
}

/// Returns a values file with the configuration as a block scalar, if YAML allows its characters there.
fn as_values(config: &str) -> String {
    let is_special =
        |it: char| it.is_control() && it != '\t' || "\u{2028}\u{2029}\u{feff}".contains(it);
    let mut text = "server:\n  standalone:\n    config: ".to_owned();
    if config.lines().any(|line| line.contains(is_special)) {
        return format!("{text}{}\n", json!(config));
    }
    text.push_str("|\n");
    for line in config.trim().lines() {
        text.extend([if line.is_empty() { "" } else { "      " }, line, "\n"]);
    }
    text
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
                "# storage \"é\" {{}}\nlistener \"tcp\" {{ address = \"storage}}\" \
                 }}\n{stanza}\nui = true\n# }}\n"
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
    fn the_values_are_a_block_scalar_that_keeps_the_configuration() {
        let config = "# a: b\nlistener \"tcp\" {\n\taddress = \"[::]:8200\"\n}\n\n---\n";
        assert!(as_values(config).contains("config: |\n      # a: b\n      listener \"tcp\" {\n"));
        let unusual = "a = \"\u{1b}\"";
        for (text, expected) in [
            (config, config),
            ("\n  a = 1\r\nb = 2", "a = 1\nb = 2\n"),
            (unusual, unusual),
        ] {
            let values: Value = crate::model::text::yaml::read(&as_values(text)).expect("YAML");
            assert_eq!(values["server"]["standalone"]["config"], expected);
        }
    }

    #[test]
    fn an_old_version_gets_its_directory_and_keeps_the_other_init_containers() {
        let names = |version: &str, store: &str| {
            let server = json!({ "name": "openbao", "image": format!("bao:{version}"),
                "volumeMounts": [{ "name": "data", "mountPath": "/data" }] });
            let pod = json!({ "containers": [server], "initContainers": [{ "name": "raft-directory" }, { "name": "own" }] });
            let set = serde_json::from_value(
                json!({ "spec": { "selector": {}, "template": { "spec": pod } } }),
            )
            .expect("a StatefulSet");
            let text =
                as_values("ui = true") + &init_containers(&set, &store.parse().expect("a store"))?;
            let values: Value = crate::model::text::yaml::read(&text).expect("YAML");
            let all = values["server"]["extraInitContainers"].as_array()?;
            Some(all.iter().map(|it| it["name"].clone()).collect::<Value>())
        };
        assert_eq!(
            names("2.6.2", "raft:/data/raft"),
            Some(json!(["own", "raft-directory"]))
        );
        assert_eq!(
            (
                names("2.7.2", "raft:/data/raft"),
                names("2.6.2", "file:/data")
            ),
            (None, Some(json!(["own"])))
        );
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
