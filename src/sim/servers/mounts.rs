//! The lists of auth methods, secrets engines and plugins. There are no child namespaces.

use serde_json::{Value, json};

use super::{Servers, answer::Outcome};

pub(super) const AUTH: &str = "sys/auth";
pub(super) const SECRETS: &str = "sys/mounts";
pub(super) const CATALOG: &str = "sys/plugins/catalog";
pub(super) const NAMESPACES: &str = "sys/namespaces";
/// A removed built-in plugin, and an external one that only the older images contain.
const MISSING_FROM_2_7: [&str; 2] = ["ldap", "acme"];
/// An external plugin that loads, but fails every request.
const FAILING_FROM_2_7: &str = "unstable";

/// An external plugin that only the first server fails to download.
const MISSING_ON_FIRST: &str = "flaky";

impl Servers {
    /// Gives tokens the rights that the operator grants for blue/green upgrades.
    #[cfg(test)]
    pub(crate) fn allow_member_changes(&mut self) {
        self.shape.rights.reads_configuration = true;
        self.shape.rights.changes_members = true;
    }

    /// Lets tokens read the mounts, as the policy from `baoctl rbac` does.
    pub(crate) fn allow_mount_reads(&mut self) {
        self.mounts = Some(vec![
            (AUTH, "token/".to_owned(), "token".to_owned()),
            (SECRETS, "secret/".to_owned(), "kv".to_owned()),
        ]);
    }

    /// Mounts a built-in plugin. `list` is `sys/auth` or `sys/mounts`.
    #[cfg(test)]
    pub(crate) fn mount(&mut self, list: &'static str, path: &str, kind: &str) {
        let mounts = self.mounts.get_or_insert_default();
        mounts.push((list, path.to_owned(), kind.to_owned()));
    }

    /// Responds to a request for a mount's help, which needs no policy (O32).
    pub(super) fn mount_help(&mut self, node: usize, path: &str) -> Outcome {
        let is_at =
            |list, at: &str| path.strip_prefix(if list == AUTH { "auth/" } else { "" }) == Some(at);
        let mount = self.mounts.iter().flatten().find(|it| is_at(it.0, &it.1));
        let failure = match mount {
            None => "route entry not found.",
            Some((.., kind))
                if (MISSING_FROM_2_7.contains(&kind.as_str())
                    || kind == MISSING_ON_FIRST && self.nodes[node].pod.ends_with("-0"))
                    && self.nodes[node].release.from(7) =>
            {
                "route entry found, but backend is nil."
            }
            Some((.., kind)) if kind == FAILING_FROM_2_7 && self.nodes[node].release.from(7) => {
                return Outcome::quick(self.refuse(node, 500, "internal error"));
            }
            Some(_) => return Outcome::quick(self.native(node, 200, &json!({ "help": "" }))),
        };
        Outcome::quick(self.refuse(
            node,
            404,
            &format!("no handler for route {path:?}. {failure}"),
        ))
    }

    pub(super) fn list_mounts(&mut self, node: usize, list: &str) -> Outcome {
        let mut data = json!({});
        match list {
            NAMESPACES => return Outcome::quick(self.refuse(node, 404, "")),
            CATALOG => data["detailed"] = json!([]),
            _ => {
                for (_, path, kind) in self.mounts.iter().flatten().filter(|it| it.0 == list) {
                    data[path] = json!({ "type": kind, "running_sha256": "" });
                }
            }
        }
        Outcome::quick(self.logical(node, data, Value::Null))
    }
}
