//! Parses the CLUSTER argument: `NAME`, `NAMESPACE/NAME` or `KIND/NAME`.

use super::{Command, kind::KindArg, target::TargetArgs, upgrade::UpgradeCommand};

impl TargetArgs {
    /// Reduces CLUSTER to the bare name, and moves its prefix into the kind or namespace setting. A
    /// prefix such as `sts` is always read as a kind, so a namespace with that name must be passed
    /// with `-n`.
    ///
    /// `typed` is true if `-n` was on the command line. A namespace prefix that conflicts with `-n`
    /// is an error. If the namespace came from the environment, the prefix overrides it.
    pub(crate) fn settle_cluster(
        &mut self,
        written: Option<&mut String>,
        typed: bool,
    ) -> Result<(), String> {
        let Some(written) = written else {
            return Ok(());
        };
        let Some((first, name)) = written.split_once('/') else {
            return Ok(());
        };
        if first.is_empty() || name.is_empty() || name.contains('/') {
            return Err(format!(
                "{written:?} is not a valid cluster name: use NAME, NAMESPACE/NAME or \
                 openbaocluster/NAME"
            ));
        }
        let kind = KindArg::written(first);
        let first = first.to_owned();
        let name = name.to_owned();
        if kind.is_some() {
            if self.kind.is_some_and(|other| Some(other) != kind) {
                return Err(format!(
                    "conflicting kinds: {written} does not match --kind"
                ));
            }
            self.kind = kind;
            if let Some(group) = KindArg::written_group(&first)
                && self
                    .api_group
                    .replace(group)
                    .is_some_and(|other| other != group)
            {
                return Err(format!(
                    "conflicting API groups: {written} does not match --api-group"
                ));
            }
        } else {
            let namespace = first;
            let other = if typed { self.namespace.as_ref() } else { None };
            if let Some(other) = other.filter(|other| **other != namespace) {
                return Err(format!(
                    "conflicting namespaces: {written} is in {namespace}, but --namespace is \
                     {other}"
                ));
            }
            self.namespace = Some(namespace);
        }
        *written = name;
        Ok(())
    }
}

impl Command {
    pub(super) fn cluster_mut(&mut self) -> Option<&mut String> {
        match self {
            Self::Preflight(typed) => typed.cluster.as_mut(),
            Self::Upgrade(UpgradeCommand::Rolling(typed)) | Self::Guide(typed) => {
                typed.cluster.as_mut()
            }
            Self::Upgrade(UpgradeCommand::BlueGreen(typed)) => typed.cluster.as_mut(),
            Self::Upgrade(UpgradeCommand::Promote(typed)) => typed.cluster.as_mut(),
            Self::Upgrade(UpgradeCommand::Abort(typed) | UpgradeCommand::Rollback(typed)) => {
                typed.cluster.as_mut()
            }
            Self::Status(typed) => typed.cluster.as_mut(),
            Self::Pause(typed) => typed.cluster.as_mut(),
            Self::Resume(typed) => typed.cluster.as_mut(),
            Self::SupportBundle(typed) => typed.cluster.as_mut(),
            Self::Rbac(typed) => typed.cluster.as_mut(),
            Self::Rehearse(typed) => typed.arguments_mut().from_cluster.as_mut(),
            Self::Recovery(typed) => typed.connection_mut().0.as_mut(),
            Self::Fleet(_)
            | Self::Replay(_)
            | Self::Report(_)
            | Self::Completions(_)
            | Self::Version => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::ffi::OsString;

    use crate::cli::Cli;

    fn settled(line: &str) -> Result<(Option<String>, String), String> {
        let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        let mut cli = Cli::of(&words).map_err(|error| error.to_string())?;
        let name = cli.command.cluster_mut().expect("a cluster").clone();
        Ok((cli.target.namespace, name))
    }

    #[test]
    fn every_command_accepts_every_form_of_cluster_argument() {
        for command in [
            "preflight CLUSTER --to 2.7.2",
            "upgrade rolling CLUSTER --to 2.7.2",
            "upgrade bluegreen CLUSTER --to 2.7.2",
            "upgrade promote CLUSTER",
            "upgrade abort CLUSTER",
            "upgrade rollback CLUSTER",
            "status CLUSTER",
            "pause CLUSTER",
            "resume CLUSTER",
            "rbac CLUSTER",
            "support-bundle CLUSTER",
            "rehearse rolling --to 2.7.2 --from-cluster CLUSTER",
            "rehearse bluegreen --to 2.7.2 --from-cluster CLUSTER",
        ] {
            for (written, namespace) in [
                ("prod", None),
                ("vault/prod", Some("vault")),
                ("openbaocluster/prod", None),
                ("openbaocluster.openbao.org/prod", None),
                ("openbaocluster.kubebao.org/prod", None),
                ("openbaoclusters/prod -n vault", Some("vault")),
                ("statefulset.apps/prod", None),
                ("sts/prod -n vault --kind statefulset", Some("vault")),
                ("vault/prod -n vault", Some("vault")),
            ] {
                let line = format!("baoctl {}", command.replace("CLUSTER", written));
                let expected = (namespace.map(str::to_owned), "prod".to_owned());
                assert_eq!(settled(&line), Ok(expected), "{line}");
            }
        }
    }

    #[test]
    fn a_conflicting_or_malformed_cluster_argument_is_a_usage_error() {
        for (line, expected) in [
            ("baoctl status vault/prod -n bank", "conflicting namespaces"),
            ("baoctl -n bank status vault/prod", "--namespace is bank"),
            ("baoctl status vault/", "NAMESPACE/NAME"),
            ("baoctl status /prod", "NAMESPACE/NAME"),
            ("baoctl status a/b/c", "NAMESPACE/NAME"),
            (
                "baoctl status openbaocluster.kubebao.org/prod --api-group openbao.org",
                "conflicting API groups",
            ),
            (
                "baoctl status sts/prod --kind openbaocluster",
                "conflicting kinds",
            ),
        ] {
            let error = settled(line).expect_err(line);
            assert!(error.contains(expected), "{line}: {error}");
        }
    }

    #[test]
    fn the_namespace_in_the_argument_overrides_the_environment() {
        let mut cli = Cli::of(&["baoctl", "status", "vault/prod"].map(OsString::from))
            .expect("a command line");
        *cli.command.cluster_mut().expect("a cluster") = "vault/prod".to_owned();
        cli.target.namespace = Some("bank".to_owned());
        assert_eq!(
            cli.target.settle_cluster(cli.command.cluster_mut(), false),
            Ok(())
        );
        assert_eq!(cli.target.namespace.as_deref(), Some("vault"));
    }
}
