//! Derives green's server configuration from blue's.

use super::GreenError;
use crate::model::blue_green::revision::Revision;

/// The settings that green adds to blue's storage stanza. `retry_join_as_non_voter` makes a green
/// server join as a non-voter. `election_timeout`, which only older operators add, keeps the server
/// from starting an election while it is far behind.
const SETTINGS: [(&str, &str); 2] = [
    ("retry_join_as_non_voter", "true"),
    ("election_timeout", "\"30s\""),
];

/// Derives green's configuration from blue's. The result must match the operator's output byte for
/// byte, because the operator compares hashes of the text.
///
/// `auto_join` is restricted to blue's revision. With only the cluster label, the green pods would
/// try to join each other.
///
/// # Errors
///
/// Blue's configuration is not in the format that the operator generates.
pub fn config(text: &str, cluster: &str, blue: &Revision) -> Result<String, GreenError> {
    config_for(true, text, cluster, blue)
}

/// Like `config`, but only older operators set `delays_elections`.
pub(crate) fn config_for(
    delays_elections: bool,
    text: &str,
    cluster: &str,
    blue: &Revision,
) -> Result<String, GreenError> {
    let added = if delays_elections {
        &SETTINGS[..]
    } else {
        &SETTINGS[..1]
    };
    let Stanza {
        lines,
        start,
        blocks,
        end,
        mut settings,
    } = Stanza::find(text)?;
    for (name, _) in added {
        if settings.iter().any(|(present, _)| present == name) {
            return Err(GreenError::Present(name));
        }
    }
    settings.extend(added);

    let mut green = with_settings(&lines[..=start], &settings);
    let mut joins = 0;
    for (at, line) in lines.iter().enumerate().take(end).skip(blocks) {
        if line.trim_start().starts_with("auto_join ") {
            green.push(
                add_blue_to_selector(line, cluster, blue)
                    .ok_or(GreenError::Line { line: at + 1 })?,
            );
            joins += 1;
        } else {
            green.push((*line).to_owned());
        }
    }
    if joins == 0 {
        return Err(GreenError::Join);
    }
    green.extend(lines[end..].iter().map(|line| (*line).to_owned()));
    Ok(green.join("\n"))
}

/// Reverses [`config`]: turns green's configuration into that of a regular voter. The result is
/// what the operator renders once green is the only set of voters. Returns `None` if `text` lacks
/// the setting to join as a non-voter.
pub(crate) fn voter_config(text: &str, cluster: &str) -> Option<String> {
    let mut stanza = Stanza::find(text).ok()?;
    let is_green = stanza.settings.contains(&SETTINGS[0]);
    stanza.settings.retain(|it| !SETTINGS.contains(it));
    let mut voter = with_settings(&stanza.lines[..=stanza.start], &stanza.settings);
    let (blocks, rest) = stanza.lines[stanza.blocks..].split_at(stanza.end - stanza.blocks);
    let joining_all = |line: &&str| without_revision(line, cluster).unwrap_or((*line).to_owned());
    voter.extend(blocks.iter().map(joining_all));
    voter.extend(rest.iter().map(|line| (*line).to_owned()));
    is_green.then(|| voter.join("\n"))
}

/// Removes the revision that [`add_blue_to_selector`] added to the label selector of an `auto_join` line.
fn without_revision(line: &str, cluster: &str) -> Option<String> {
    let all = format!("label_selector=\\\"openbao.org/cluster={cluster}");
    let mut labels = [Revision::LABEL, Revision::CONTROLLER_LABEL].into_iter();
    let (before, after) = labels.find_map(|label| line.split_once(&format!("{all},{label}=")))?;
    let after = after.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || "-.".contains(c));
    Some(format!("{before}{all}{after}"))
}

/// The Raft storage stanza within the lines of a configuration.
struct Stanza<'a> {
    lines: Vec<&'a str>,
    /// The index of its opening line.
    start: usize,
    /// The index of its first nested block.
    blocks: usize,
    /// The index of its closing line.
    end: usize,
    settings: Vec<(&'a str, &'a str)>,
}

impl<'a> Stanza<'a> {
    fn find(text: &'a str) -> Result<Self, GreenError> {
        let lines: Vec<&str> = text.split('\n').collect();
        let mut stanzas = (0..lines.len()).filter(|at| lines[*at] == "storage \"raft\" {");
        let (Some(start), None) = (stanzas.next(), stanzas.next()) else {
            return Err(GreenError::Storage);
        };
        let end = (start..lines.len())
            .find(|at| lines[*at] == "}")
            .ok_or(GreenError::Storage)?;
        // The operator writes the stanza's settings first, so they end at the first nested block.
        let blocks = (start + 1..end)
            .find(|at| lines[*at].ends_with('{'))
            .ok_or(GreenError::Join)?;
        let mut settings = Vec::new();
        for (at, line) in lines.iter().enumerate().take(blocks).skip(start + 1) {
            settings.push(setting(line).ok_or(GreenError::Line { line: at + 1 })?);
        }
        Ok(Self {
            lines,
            start,
            blocks,
            end,
            settings,
        })
    }
}

/// Appends the settings to `head`, aligned as the operator aligns them.
pub(super) fn with_settings(head: &[&str], settings: &[(&str, &str)]) -> Vec<String> {
    let width = settings.iter().map(|(name, _)| name.len()).max();
    let width = width.unwrap_or_default();
    let aligned = |(name, value): &(&str, &str)| format!("  {name:width$} = {value}");
    let head = head.iter().map(|line| (*line).to_owned());
    head.chain(settings.iter().map(aligned)).collect()
}

/// Parses a `name = value` line. Returns `None` for anything else, including a multi-line value.
pub(super) fn setting(line: &str) -> Option<(&str, &str)> {
    let (name, value) = line.strip_prefix("  ")?.split_once(" = ")?;
    let name = name.trim_end();
    let is_name = !name.is_empty() && name.chars().all(|c| c.is_ascii_lowercase() || c == '_');
    let is_whole = !value.starts_with("<<") && !value.ends_with(['[', '{', '(']);
    (is_name && is_whole).then_some((name, value))
}

/// Adds blue's revision to the label selector of an `auto_join` line.
fn add_blue_to_selector(line: &str, cluster: &str, blue: &Revision) -> Option<String> {
    let everybody = format!("label_selector=\\\"openbao.org/cluster={cluster}\\\"");
    let (before, after) = line.split_once(&everybody)?;
    let (label, blue) = blue.selector();
    Some(format!(
        "{before}label_selector=\\\"openbao.org/cluster={cluster},{label}={blue}\\\"{after}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::operator::profile::{OperatorGeneration, OperatorProfile, Protocol};

    const BLUE: &str = r#"ui = true
storage "raft" {
  path    = "/bao/data"
  node_id = "$${HOSTNAME}"
  retry_join {
    auto_join             = "provider=k8s namespace=vault label_selector=\"openbao.org/cluster=prod\""
    leader_tls_servername = "openbao-cluster-prod.local"
  }
}
service_registration "kubernetes" {
}
"#;

    fn made(text: &str) -> Result<String, GreenError> {
        config(text, "prod", &Revision::named("b1").expect("a revision"))
    }

    #[test]
    fn green_joins_only_blue_and_as_a_non_voter() {
        let expected = r#"ui = true
storage "raft" {
  path                    = "/bao/data"
  node_id                 = "$${HOSTNAME}"
  retry_join_as_non_voter = true
  election_timeout        = "30s"
  retry_join {
    auto_join             = "provider=k8s namespace=vault label_selector=\"openbao.org/cluster=prod,openbao.org/revision=b1\""
    leader_tls_servername = "openbao-cluster-prod.local"
  }
}
service_registration "kubernetes" {
}
"#;
        assert_eq!(made(BLUE).as_deref(), Ok(expected));
    }

    #[test]
    fn green_has_no_election_timeout_under_a_later_operator() {
        let operator = OperatorProfile {
            protocol: Protocol::Partition(OperatorGeneration::RecordsTemplate),
            ..OperatorProfile::default()
        };
        let blue = Revision::named("b1").expect("a revision");
        let green =
            config_for(operator.delays_green_elections(), BLUE, "prod", &blue).expect("green");
        assert!(green.contains("retry_join_as_non_voter") && !green.contains("election_timeout"));
        assert_eq!(voter_config(&green, "prod").as_deref(), Some(BLUE));
    }

    #[test]
    fn converting_green_to_a_voter_configuration_restores_the_original() {
        let recorded =
            include_str!("../../../../tests/it/fixtures/operator/bg-at-rest-2.6.2/configmaps.yaml");
        let recorded: serde_json::Value = serde_yaml::from_str(recorded).expect("YAML");
        let maps = recorded["items"].as_array().expect("a list");
        let mut texts = maps
            .iter()
            .filter_map(|map| map["data"]["config.hcl"].as_str());
        let recorded = texts
            .find(|text| text.contains("retry_join"))
            .expect("a configuration");
        let tuned = BLUE.replace(
            "  path    = \"/bao/data\"\n  node_id =",
            "  performance_multiplier = 2\n  node_id                =",
        );
        for blue in [BLUE, recorded, &tuned] {
            let green = made(blue).expect("green");
            assert_eq!(voter_config(&green, "prod").as_deref(), Some(blue));
            assert_eq!(voter_config(blue, "prod"), None);
        }
    }

    #[test]
    fn a_configuration_not_in_the_operator_format_is_refused() {
        let with = |from: &str, to: &str| made(&BLUE.replace(from, to));
        assert_eq!(
            with("storage \"raft\"", "storage \"file\""),
            Err(GreenError::Storage)
        );
        assert_eq!(made(&format!("{BLUE}{BLUE}")), Err(GreenError::Storage));
        assert_eq!(
            with("node_id = \"$${HOSTNAME}\"", "node_id = <<E"),
            Err(GreenError::Line { line: 4 })
        );
        assert_eq!(
            with("  node_id", "  election_timeout = \"1s\"\n  node_id"),
            Err(GreenError::Present("election_timeout"))
        );
        // A configuration that is already green's, or that selects another cluster, is refused.
        assert_eq!(
            made(&made(BLUE).expect("green")),
            Err(GreenError::Present("retry_join_as_non_voter"))
        );
        assert_eq!(
            with("cluster=prod\\", "cluster=prod-2\\"),
            Err(GreenError::Line { line: 6 })
        );
        assert_eq!(
            with("auto_join ", "leader_api_addr "),
            Err(GreenError::Join)
        );
    }

    #[test]
    fn green_joins_an_unrevisioned_blue_by_its_controller_revision() {
        let blue = Revision::unrevisioned("prod-6d89").expect("a revision");
        let green = config(BLUE, "prod", &blue).expect("green");
        assert!(
            green.contains("cluster=prod,controller-revision-hash=prod-6d89\\\""),
            "{green}"
        );
        assert_eq!(voter_config(&green, "prod").as_deref(), Some(BLUE));
    }
}
