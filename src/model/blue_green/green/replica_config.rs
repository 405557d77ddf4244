//! Derives the read replicas' configuration for other voters and another version
//! (`docs/facts/operator.md` P62). The result must match the operator's output byte for byte, or
//! the operator restarts the replicas again.

use super::config::{setting, with_settings};
use crate::model::blue_green::revision::Revision;

const LISTENER: &str = "listener \"tcp\" {";
/// The settings with which a server reloads its certificate files (P46).
const RELOAD: [(&str, &str); 2] = [
    ("tls_auto_reload", "true"),
    ("tls_auto_reload_interval", "\"10s\""),
];
/// The setting that they follow. A listener with ACME lacks it.
const BEFORE_RELOAD: &str = "tls_client_ca_file";

/// Makes the replicas join `voters`, and reload their certificates or not. Returns `None` if `text`
/// is not in the operator's format.
pub(crate) fn derive_replica_config(
    text: &str,
    cluster: &str,
    voters: &Revision,
    reloads: bool,
) -> Option<String> {
    let text = select_voters(text, cluster, voters)?;
    let mut lines = text.split('\n').peekable();
    let mut derived = Vec::new();
    while let Some(line) = lines.next() {
        derived.push(line.to_owned());
        if line != LISTENER {
            continue;
        }
        let mut settings = Vec::new();
        while let Some(found) = lines.peek().and_then(|it| setting(it)) {
            settings.push(found);
            lines.next();
        }
        settings.retain(|it| !RELOAD.contains(it));
        if reloads
            && settings.contains(&("tls_disable", "0"))
            && let Some(at) = settings.iter().position(|it| it.0 == BEFORE_RELOAD)
        {
            let rest = settings.split_off(at + 1);
            settings.extend(RELOAD.into_iter().chain(rest));
        }
        derived.extend(with_settings(&[], &settings));
    }
    Some(derived.join("\n"))
}

/// Replaces the revision in the label selector of `auto_join`, whose labels are sorted. Voters
/// without a revision are selected by their pool alone.
fn select_voters(text: &str, cluster: &str, voters: &Revision) -> Option<String> {
    const POOL: &str = "openbao.org/workload-pool=voter";
    let of_cluster = format!("openbao.org/cluster={cluster},");
    let (before, rest) = text.split_once(&of_cluster)?;
    let (present, after) = rest.split_once(POOL)?;
    if !present.is_empty() {
        let revision = present.strip_prefix(Revision::LABEL)?.strip_prefix('=')?;
        Revision::named(revision.strip_suffix(',')?)?;
    }
    let wanted = match voters.controller_revision() {
        Some(_) => String::new(),
        None => format!("{}={voters},", Revision::LABEL),
    };
    Some(format!("{before}{of_cluster}{wanted}{POOL}{after}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const BEFORE_2_7: &str = r#"listener "tcp" {
  address            = "[::]:8200"
  tls_disable        = 0
  tls_client_ca_file = "/ca.crt"
  telemetry {
    disallow_metrics = true
  }
}
listener "tcp" {
  tls_disable        = 1
  tls_client_ca_file = "/ca.crt"
}
storage "raft" {
  retry_join {
    auto_join = "label_selector=\"openbao.org/cluster=prod,openbao.org/revision=b1,openbao.org/workload-pool=voter\""
  }
}
"#;

    fn derive(text: &str, voters: &str, reloads: bool) -> Option<String> {
        let voters = Revision::named(voters).expect("a revision");
        derive_replica_config(text, "prod", &voters, reloads)
    }

    #[test]
    fn only_a_tls_listener_reloads_and_a_rollback_restores_the_text() {
        let derived = derive(BEFORE_2_7, "g2", true).expect("derived");
        let listener = r#"listener "tcp" {
  address                  = "[::]:8200"
  tls_disable              = 0
  tls_client_ca_file       = "/ca.crt"
  tls_auto_reload          = true
  tls_auto_reload_interval = "10s"
"#;
        let rest = &BEFORE_2_7[BEFORE_2_7.find("  telemetry").expect("a block")..];
        assert_eq!(derived, listener.to_owned() + &rest.replace("=b1", "=g2"));
        assert_eq!(derive(&derived, "g2", true).as_ref(), Some(&derived));
        assert_eq!(derive(&derived, "b1", false).as_deref(), Some(BEFORE_2_7));
    }

    #[test]
    fn voters_without_a_revision_are_selected_by_their_pool() {
        let blue = Revision::unrevisioned("prod-6d89").expect("a revision");
        let plain = derive_replica_config(BEFORE_2_7, "prod", &blue, false).expect("derived");
        assert_eq!(plain, BEFORE_2_7.replace("openbao.org/revision=b1,", ""));
        assert_eq!(derive(&plain, "b1", false).as_deref(), Some(BEFORE_2_7));
    }

    #[test]
    fn another_selector_is_left_alone() {
        let other = BEFORE_2_7.replace("=b1,", "=b1,zone=a,");
        assert_eq!(derive(&other, "g2", false), None);
    }
}
