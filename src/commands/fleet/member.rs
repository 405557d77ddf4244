//! The clusters that a fleet file selects, and the ordinary command line of each.

use std::{
    collections::BTreeMap,
    ffi::OsString,
    path::{Path, PathBuf},
};

use jiff::Timestamp;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use sha2::{Digest as _, Sha256};

use super::{
    clusters::Clusters,
    file::{Entry, Fleet, invalid, line},
    values::{AsOperator, Connect, Kind},
};
use crate::{
    cli::{Cli, target::TargetArgs},
    error::Error,
    model::{
        exit_code::ExitCode,
        fleet::{ClusterId, FleetStrategy},
        version::Version,
        waiver::Waiver,
        yaml::YamlError,
    },
};

/// Contexts often contain `/` and `:`. `_` separates the parts of a file name.
const UNSAFE_IN_FILE_NAME: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.');

/// The longest name that leaves room for `_TIME.snap.partial` in a file name of 255 bytes.
const LONGEST_NAME: usize = 225;
/// How many characters of a longer name are kept.
const KEPT_OF_NAME: usize = 128;

/// One cluster of a fleet.
#[derive(Debug, Clone)]
pub(in crate::commands) struct Member {
    pub(in crate::commands) id: ClusterId,
    /// The position of its wave.
    pub(super) wave: usize,
    /// Its settings, including those of its wave. It has a name and no selector.
    pub(super) entry: Entry,
    /// The line of its entry in the file.
    pub(super) line: usize,
    /// The fleet has no other cluster.
    pub(super) is_alone: bool,
}

/// What the command's own flags and kubeconfig add to a fleet file.
#[derive(Debug, Clone, Default)]
pub(in crate::commands) struct Scope {
    /// The context of the entries that name none.
    pub(in crate::commands) context: Option<String>,
    /// The namespace that every cluster must be in.
    pub(in crate::commands) namespace: Option<String>,
}

impl Scope {
    /// Refuses a cluster in another namespace. Skipping it could drop a wave that gates the next.
    fn check(&self, id: &ClusterId, file: &Path, line: usize) -> Result<(), Error> {
        match &self.namespace {
            Some(namespace) if *namespace != id.cluster.namespace => {
                let message = format!(
                    "line {line} of {} selects {id}, which is outside the namespace {namespace:?}",
                    file.display()
                );
                Err(Error::new(ExitCode::Usage, message)
                    .hint("Nothing was changed. To narrow a selector, set its `namespace` in the file")
                    .hint("To use every cluster of the file, omit --namespace and unset BAOCTL_NAMESPACE"))
            }
            _ => Ok(()),
        }
    }
}

/// Every cluster of the fleet, in the order of the file.
pub(super) async fn resolve(
    fleet: &Fleet,
    file: &Path,
    scope: &Scope,
    clusters: &impl Clusters,
) -> Result<Vec<Member>, Error> {
    let mut members: Vec<Member> = Vec::new();
    let mut lines = BTreeMap::new();
    for (at, wave) in fleet.waves.iter().enumerate() {
        for item in &wave.value.clusters {
            let (entry, line) = (item.value.in_wave(&wave.value), line(item));
            let entries = match &entry.selector {
                None => vec![entry],
                Some(selector) => {
                    let found = clusters.select(&Selection(&entry), line).await?;
                    if found.is_empty() {
                        return Err(mistake(
                            file,
                            line,
                            format!("the selector {selector} matches no cluster"),
                        ));
                    }
                    found
                        .iter()
                        .map(|it| entry.named(it))
                        .collect::<Result<_, _>>()?
                }
            };
            for (mut id, entry) in entries.into_iter().filter_map(|it| Some((it.id()?, it))) {
                id.context = id.context.or_else(|| scope.context.clone());
                scope.check(&id, file, line)?;
                if let Some(first) = lines.insert(id.clone(), line) {
                    return Err(mistake(
                        file,
                        line,
                        format!("{id} is also matched on line {first}"),
                    ));
                }
                members.push(Member {
                    id,
                    wave: at,
                    entry,
                    line,
                    is_alone: false,
                });
            }
        }
    }
    if let [only] = members.as_mut_slice() {
        only.is_alone = true;
    }
    Ok(members)
}

pub(super) fn mistake(file: &Path, line: usize, why: String) -> Error {
    let field = String::new();
    invalid(file, YamlError { line, field, why })
}

/// An entry with a selector.
pub(in crate::commands) struct Selection<'a>(pub(super) &'a Entry);

/// A cluster that a selector matched.
pub(in crate::commands) struct Selected {
    pub(in crate::commands) namespace: String,
    pub(in crate::commands) name: String,
    pub(in crate::commands) is_chart: bool,
}

impl Selection<'_> {
    pub(in crate::commands) fn namespace(&self) -> Option<String> {
        self.0.namespace.as_ref().map(ToString::to_string)
    }

    pub(in crate::commands) fn is_chart(&self) -> bool {
        self.0.is_chart()
    }
}

impl Entry {
    fn named(&self, found: &Selected) -> Result<Self, Error> {
        let name = |text: &str| {
            let name = text.to_owned().try_into();
            name.map_err(|why: String| Error::new(ExitCode::Unexpected, why))
        };
        Ok(Self {
            namespace: Some(name(&found.namespace)?),
            name: Some(name(&found.name)?),
            selector: None,
            kind: found.is_chart.then_some(Kind::StatefulSet),
            ..self.clone()
        })
    }

    fn is_chart(&self) -> bool {
        self.kind == Some(Kind::StatefulSet) || self.set_image
    }
}

/// What the command lines of all members have in common.
#[derive(Debug, Clone)]
pub(in crate::commands) struct Shared {
    pub(super) target: TargetArgs,
    pub(in crate::commands) to: Version,
    pub(super) snapshot_dir: PathBuf,
    /// Replaces `--kubeconfig` for members that have a context.
    pub(super) remote_kubeconfig: Option<PathBuf>,
}

impl Shared {
    /// The Kubernetes cluster of an entry. Other flags of the fleet command apply as they are.
    pub(super) fn target_of(&self, entry: &Entry) -> TargetArgs {
        let own = &self.target;
        let remote = self
            .remote_kubeconfig
            .clone()
            .filter(|_| entry.context.is_some());
        TargetArgs {
            context: entry.context.clone().or_else(|| own.context.clone()),
            kubeconfig: remote.or_else(|| own.kubeconfig.clone()),
            namespace: entry.namespace.as_ref().map(ToString::to_string),
            kind: entry
                .kind
                .and_then(|it| crate::cli::kind::KindArg::written(it.name())),
            api_group: entry.api_group.or(own.api_group),
            ..own.clone()
        }
    }

    /// The member's `baoctl upgrade` command. Nothing comes from the environment, where a token
    /// would be meant for one cluster only.
    pub(super) fn command(
        &self,
        member: &Member,
        strategy: FleetStrategy,
        now: Timestamp,
        last: &str,
    ) -> Result<Cli, Error> {
        let mut words = [
            "baoctl",
            "upgrade",
            strategy.name(),
            &member.id.cluster.name,
            last,
        ]
        .map(OsString::from)
        .to_vec();
        words.push(format!("--to={}", self.to).into());
        words.extend(member.flags());
        if member.takes_snapshot() {
            words.push(flag("--snapshot", self.snapshot_file(member, now)));
        }
        let mut cli = Cli::without_environment(&words).map_err(|error| {
            let why = crate::commands::output::error_document::misuse(&error)
                .body()
                .message;
            let message = format!(
                "the settings on line {} do not apply to {}: {why}",
                member.line, member.id
            );
            Error::new(ExitCode::Usage, message)
        })?;
        cli.target = self.target_of(&member.entry);
        Ok(cli)
    }

    /// The time keeps a second attempt from meeting the file of the first.
    fn snapshot_file(&self, member: &Member, now: Timestamp) -> PathBuf {
        let context = member
            .entry
            .context
            .iter()
            .map(|it| format!("{}_", utf8_percent_encode(it, UNSAFE_IN_FILE_NAME)));
        let (context, cluster) = (context.collect::<String>(), &member.id.cluster);
        let time = now.strftime("%Y%m%dT%H%M%SZ");
        let name = shortened(format!("{context}{}_{}", cluster.namespace, cluster.name));
        self.snapshot_dir.join(format!("{name}_{time}.snap"))
    }
}

/// Replaces the start of an ASCII name that is too long with a hash of the whole name.
fn shortened(name: String) -> String {
    if name.len() <= LONGEST_NAME {
        return name;
    }
    let digest = Sha256::digest(name.as_bytes());
    let hash = digest
        .iter()
        .take(8)
        .fold(0_u64, |hash, byte| hash << 8 | u64::from(*byte));
    let (_, end) = name.split_at(name.len() - KEPT_OF_NAME);
    format!("{hash:016x}-{end}")
}

/// One word, so that a value is never taken for a flag.
fn flag(name: &str, value: impl Into<OsString>) -> OsString {
    let mut word = OsString::from(format!("{name}="));
    word.push(value.into());
    word
}

impl Member {
    pub(in crate::commands) fn takes_snapshot(&self) -> bool {
        let waives = |it: &Waiver| matches!(it, Waiver::AllowNoSnapshot | Waiver::NoToken);
        !self.waivers().iter().any(waives)
    }

    pub(in crate::commands) fn waivers(&self) -> &[Waiver] {
        &self.entry.waivers
    }

    pub(in crate::commands) fn is_chart(&self) -> bool {
        self.entry.is_chart()
    }

    pub(in crate::commands) const fn sets_image(&self) -> bool {
        self.entry.set_image
    }

    pub(in crate::commands) fn image(&self) -> Option<String> {
        self.entry.image.as_ref().map(ToString::to_string)
    }

    pub(in crate::commands) fn without_image(&self) -> Self {
        let mut member = self.clone();
        member.entry.image = None;
        member
    }

    /// This member without the settings that only writes need. A Job may not impersonate the
    /// operator on the clusters of the previous wave.
    pub(super) fn observer(&self) -> Self {
        let mut member = self.clone();
        let access = &mut member.entry.access;
        (access.as_operator, access.maintenance_override) = (None, None);
        member
    }

    fn flags(&self) -> Vec<OsString> {
        let (entry, access) = (&self.entry, &self.entry.access);
        let texts = [
            ("--image", self.image()),
            ("--start-timeout", entry.start_timeout.map(String::from)),
            ("--auth-mount", access.auth_mount.clone()),
            ("--auth-role", access.auth_role.clone()),
            (
                "--service-account",
                access.service_account.as_ref().map(ToString::to_string),
            ),
            ("--jwt-audience", access.jwt_audience.clone()),
            ("--tls-server-name", access.tls_server_name.clone()),
            (
                "--connect",
                access.connect.map(Connect::name).map(str::to_owned),
            ),
        ];
        let files = [
            ("--token-file", &access.token_file),
            ("--jwt-file", &access.jwt_file),
            ("--ca-cert", &access.ca_cert),
            ("--client-cert", &access.client_cert),
            ("--client-key", &access.client_key),
        ];
        let switches = [
            ("--set-image", entry.set_image),
            (
                "--maintenance-override",
                access.maintenance_override == Some(true),
            ),
            ("--allow-plain-http", access.allow_plain_http == Some(true)),
            (
                "--as-operator",
                matches!(access.as_operator, Some(AsOperator::Find(true))),
            ),
        ];
        let mut words = Vec::new();
        words.extend(
            texts
                .into_iter()
                .filter_map(|(name, text)| Some(flag(name, text?))),
        );
        words.extend(
            files
                .into_iter()
                .filter_map(|(name, file)| Some(flag(name, file.as_ref()?))),
        );
        words.extend(
            switches
                .into_iter()
                .filter(|(_, is_on)| *is_on)
                .map(|(name, _)| name.into()),
        );
        if let Some(AsOperator::Named(account)) = &access.as_operator {
            words.push(flag("--as-operator", account.to_string()));
        }
        words.extend(entry.waivers.iter().map(|waiver| match waiver {
            Waiver::IgnoreCheck(id) => flag("--ignore-check", id),
            other => other.to_string().into(),
        }));
        words
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_snapshot_name_is_shortened_and_stays_unique() {
        let longest = "c".repeat(LONGEST_NAME);
        assert_eq!(shortened(longest.clone()), longest);
        assert_eq!(
            format!("{longest}_20260101T000000Z.snap.partial").len(),
            255
        );
        let [a, b] = ["a", "b"].map(|it| shortened(format!("{it}{longest}_vault_prod")));
        assert_ne!(a, b);
        assert!(a.len() <= LONGEST_NAME && a.ends_with("_vault_prod"), "{a}");
    }
}
