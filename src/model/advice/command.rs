//! A command that baoctl prints for the user to paste into a shell.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::model::{
    names::{ClusterRef, PodName},
    text::shell::quoted,
};

/// A script that runs its arguments once for each word of `$0`, and continues after a failure.
const FOR_EACH_POD: &str = r#"for pod in $0; do echo "$pod"; done | xargs -I{} "$@""#;

/// A command for the user to run, as a program and its arguments. They are quoted only when the
/// command is displayed, so text from a cluster stays one argument.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Command {
    /// The program to run, such as `baoctl`, `kubectl` or `bao`.
    pub program: String,
    /// The unquoted arguments, in which a word in capitals, such as `VERSION`, is a placeholder.
    pub args: Vec<String>,
}

impl Command {
    pub(crate) const BAOCTL: &'static str = "baoctl";
    pub(crate) const KUBECTL: &'static str = "kubectl";
    pub(crate) const HELM: &'static str = "helm";

    /// Creates a command from a program and fixed, space-separated arguments. Add variable values
    /// with [`Self::arg`].
    pub(crate) fn new(program: &str, words: &'static str) -> Self {
        let command = Self {
            program: program.to_owned(),
            args: Vec::new(),
        };
        command.words(words)
    }

    /// `baoctl SUBCOMMAND NAME -n NAMESPACE`.
    pub(crate) fn baoctl(subcommand: &'static str, cluster: &ClusterRef) -> Self {
        let command = Self::new(Self::BAOCTL, subcommand).arg(&cluster.name);
        command.flag("-n", &cluster.namespace)
    }

    /// The guided upgrade. With its namespace, the cluster's name cannot be taken for a subcommand.
    pub(crate) fn guided_upgrade(cluster: &ClusterRef) -> Self {
        Self::new(Self::BAOCTL, "upgrade").arg(cluster)
    }

    /// `kubectl -n NAMESPACE WORDS`.
    pub(crate) fn kubectl(namespace: &str, words: &'static str) -> Self {
        Self::new(Self::KUBECTL, "-n").arg(namespace).words(words)
    }

    /// One command line that runs `command` for each pod. The pod names are an argument of the
    /// shell, and never part of its script.
    pub(crate) fn for_each_pod(pods: &[PodName], command: impl FnOnce(&str) -> Self) -> Self {
        if let [pod] = pods {
            return command(pod.as_str());
        }
        let names: Vec<&str> = pods.iter().map(PodName::as_str).collect();
        Self::new("sh", "-c")
            .arg(FOR_EACH_POD)
            .arg(names.join(" "))
            .wrapping(command("{}"))
    }

    /// Splits a result of [`Self::for_each_pod`] into the loop and the command that it repeats.
    pub(crate) fn split_loop(&self) -> Option<(Self, Self)> {
        let [flag, script, pods, program, args @ ..] = self.args.as_slice() else {
            return None;
        };
        (script == FOR_EACH_POD).then(|| {
            (
                Self::new(&self.program, "").args([flag, script, pods]),
                Self::new(program, "").args(args),
            )
        })
    }

    /// Appends another command, for this one to run.
    #[must_use]
    pub(crate) fn wrapping(self, inner: Self) -> Self {
        self.arg(inner.program).args(inner.args)
    }

    /// Appends fixed words, separated by spaces.
    #[must_use]
    pub(crate) fn words(self, words: &'static str) -> Self {
        self.args(words.split_whitespace())
    }

    /// Appends one argument, whatever it contains.
    #[must_use]
    pub(crate) fn arg(mut self, value: impl fmt::Display) -> Self {
        self.args.push(value.to_string());
        self
    }

    /// Appends each value as one argument.
    #[must_use]
    pub(crate) fn args(self, values: impl IntoIterator<Item = impl fmt::Display>) -> Self {
        values.into_iter().fold(self, Self::arg)
    }

    /// Appends a flag and its value. A value that looks like a flag is attached with `=`.
    #[must_use]
    pub(crate) fn flag(self, name: &str, value: impl fmt::Display) -> Self {
        match value.to_string() {
            value if value.starts_with('-') && value != "-" => self.arg(format!("{name}={value}")),
            value => self.arg(name).arg(value),
        }
    }

    /// The index of the argument that follows `-n NAMESPACE`.
    pub(crate) fn after_namespace(&self) -> Option<usize> {
        let at = self.args.iter().position(|it| it == "-n")?;
        Some((at + 2).min(self.args.len()))
    }

    /// Whether this is a kubectl command that changes an object which the operator may manage.
    /// The admission lock does not cover `scale`, and the operator's account may not use it (P13).
    pub(crate) fn writes_managed_object(&self) -> bool {
        let words = self.after_namespace().map(|at| &self.args[at..]);
        self.program == Self::KUBECTL
            && matches!(words, Some([verb, kind, ..])
                if ["delete", "patch", "label"].contains(&verb.as_str()) && kind != "openbaocluster")
    }

    /// Whether this is a kubectl command that shows an object or a log.
    pub(crate) fn only_reads(&self) -> bool {
        let verb = self.after_namespace().and_then(|at| self.args.get(at));
        self.program == Self::KUBECTL && verb.is_some_and(|it| it == "describe" || it == "logs")
    }

    /// Whether this is a Helm or kubectl command that is not known to leave every pod running.
    pub(crate) fn may_stop_pods(&self) -> bool {
        let words: Vec<&str> = self.args.iter().map(String::as_str).collect();
        let (["-n", _, words @ ..] | words) = &words[..];
        let is_harmless = matches!(
            words,
            [
                "describe" | "exec" | "get" | "history" | "label" | "list" | "logs" | "wait",
                ..
            ] | ["patch", "persistentvolume" | "service", ..]
        );
        [Self::KUBECTL, Self::HELM].contains(&self.program.as_str()) && !is_harmless
    }

    /// Whether the command sets this flag.
    pub(crate) fn has_flag(&self, name: &str) -> bool {
        let mut rests = self.args.iter().filter_map(|it| it.strip_prefix(name));
        rests.any(|it| it.is_empty() || it.starts_with('='))
    }

    /// Appends a flag and its value, if there is one.
    #[must_use]
    pub(crate) fn optional(self, name: &'static str, value: Option<impl fmt::Display>) -> Self {
        match value {
            Some(value) => self.flag(name, value),
            None => self,
        }
    }

    /// Appends the arguments of `kubectl patch` for a JSON merge patch.
    #[must_use]
    pub(crate) fn merge_patch(self, patch: &serde_json::Value) -> Self {
        self.words("--type merge").flag("-p", patch)
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&word(&self.program))?;
        self.args
            .iter()
            .try_for_each(|arg| write!(f, " {}", word(arg)))
    }
}

/// Quotes a value for a shell if necessary. `=` and `,` are left unquoted: they are common in
/// flags, and have no special meaning inside an argument.
fn word(value: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./:@+=,".contains(c);
    if value.chars().all(is_plain) && !value.is_empty() && !value.starts_with('=') {
        value.to_owned()
    } else {
        quoted(value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_known_helm_and_kubectl_commands_leave_the_pods_running() {
        for (program, words, may_stop) in [
            ("kubectl", "-n vault delete pod prod-0", true),
            ("kubectl", "taint nodes node-1", true),
            ("helm", "upgrade get -n logs", true),
            ("helm", "history prod -n vault", false),
            ("kubectl", "-n delete logs prod-0", false),
            ("kubectl", "patch persistentvolume pv-1", false),
            ("baoctl", "repair start prod -n vault", false),
        ] {
            let command = Command::new(program, words);
            assert_eq!(command.may_stop_pods(), may_stop, "{command}");
        }
    }

    #[test]
    fn a_shell_reads_each_value_as_one_argument() {
        for value in [
            "my backups/prod.snap; echo X",
            "$(id)",
            "it's",
            "",
            "a=b,c",
            "{a,b}",
            "~",
            "=ls",
        ] {
            let command = Command::new("bao", "operator raft snapshot restore").arg(value);
            let words = shlex::split(&command.to_string()).expect("shell words");
            assert_eq!(words[1..], command.args, "{command}");
        }
        let plain = Command::new("bao", "write").arg("server_id=prod-1");
        assert_eq!(plain.to_string(), "bao write server_id=prod-1");
    }
}
