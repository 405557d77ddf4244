//! The clusters that a fleet file selects, and the upgrade request of each.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use jiff::Timestamp;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use sha2::{Digest as _, Sha256};

use super::{
    clusters::Clusters,
    file::{Entry, Fleet, invalid, line},
    values::{Kind, Span},
};
use crate::{
    cli::{
        access::AccessArgs,
        change::{ChangeArgs, LockArgs, RunArgs, StepDownArg, WaiverArgs},
        kind::KindArg,
        reports::ReportArgs,
        target::TargetArgs,
        trial::TrialArgs,
        typed::Typed,
        verify::VerifyArgs,
        version_data::VersionDataArgs,
    },
    commands::request::Request,
    decide::{
        facts::limits::{START_TIMEOUT, STEP_DOWN_TIMEOUT},
        run_choice::{ColourGoal, ColourOptions, Goal, policy::EndsPause},
    },
    error::Error,
    model::{
        check::waiver::Waiver,
        exit_code::ExitCode,
        fleet::{ClusterId, FleetStrategy},
        rights::ClusterKind,
        run::intent::{DriverChange, OrderChoice},
        text::yaml::YamlError,
        version::Version,
        version_data::VersionData,
    },
    ui::Screen,
};

/// The characters to escape in a context name. Contexts often contain `/` and `:`, and `_`
/// separates the parts of a file name.
const UNSAFE_IN_FILE_NAME: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.');

/// The longest name that leaves room for `_TIME.snap.partial` in a file name of 255 bytes.
const LONGEST_NAME: usize = 225;
/// How many characters are kept from the end of a longer name.
const KEPT_OF_NAME: usize = 128;

/// One cluster of a fleet.
#[derive(Debug, Clone)]
pub(in crate::commands) struct Member {
    pub(in crate::commands) id: ClusterId,
    /// The index of its wave in the fleet file.
    pub(super) wave: usize,
    /// The cluster's settings, including those inherited from its wave. Selectors are already
    /// resolved, so the entry always has a name.
    pub(super) entry: Entry,
    /// The line of its entry in the file.
    pub(super) line: usize,
    /// Whether it is the only cluster in the fleet, and the file names it.
    pub(super) is_alone: bool,
}

/// The context and namespace that the fleet command's own flags and kubeconfig select.
#[derive(Debug, Clone, Default)]
pub(in crate::commands) struct Scope {
    /// The context for entries that do not specify one.
    pub(in crate::commands) context: Option<String>,
    /// The namespace that every cluster must be in.
    pub(in crate::commands) namespace: Option<String>,
}

impl Scope {
    /// Returns an error if the cluster is outside the required namespace. Skipping such clusters
    /// could leave a wave empty, and the next wave would then start without that wave's health
    /// check.
    fn check(&self, id: &ClusterId, file: &Path, line: usize) -> Result<(), Error> {
        match &self.namespace {
            Some(namespace) if *namespace != id.cluster.namespace => {
                let message = format!(
                    "line {line} of {} selects {id}, which is outside the namespace {namespace:?}",
                    file.display()
                );
                Err(Error::new(ExitCode::Usage, message)
                    .hint(
                        "Nothing was changed. To narrow a selector, set its `namespace` in the \
                         file",
                    )
                    .hint(
                        "To use every cluster of the file, omit --namespace and unset \
                         BAOCTL_NAMESPACE",
                    ))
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
            let entry = item.value.in_wave(&wave.value);
            let line = line(item);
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
                    check_selected_credential(&entry, &found, file, line)?;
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
    let mut entries = fleet.waves.iter().flat_map(|it| &it.value.clusters);
    if let [only] = members.as_mut_slice() {
        only.is_alone = entries.all(|it| it.value.selector.is_none());
    }
    Ok(members)
}

/// Refuses a token from a file for the matches of a selector, because anyone who can label a cluster
/// would receive it.
fn check_selected_credential(
    entry: &Entry,
    found: &[Selected],
    file: &Path,
    line: usize,
) -> Result<(), Error> {
    let access = &entry.access;
    let Some(token) = access.token_file.as_ref().or(access.jwt_file.as_ref()) else {
        return Ok(());
    };
    if entry.waivers.contains(&Waiver::NoToken) {
        return Ok(());
    }
    let why = format!(
        "the token in {} would go to any cluster that has the selector's labels. It was not sent",
        token.display()
    );
    let names: Vec<String> = found
        .iter()
        .map(|it| format!("{}/{}", it.namespace, it.name))
        .collect();
    Err(mistake(file, line, why)
        .hint(format!(
            "List each cluster that the token is for with `namespace` and `name`. The selector \
             matches {}",
            names.join(", ")
        ))
        .hint(
            "Or keep the selector, and log in with `serviceAccount`, which has its own token in \
             each namespace",
        ))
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
    pub(in crate::commands) kind: ClusterKind,
}

impl Selection<'_> {
    pub(in crate::commands) fn namespace(&self) -> Option<String> {
        self.0.namespace.as_ref().map(ToString::to_string)
    }

    pub(in crate::commands) fn declared_kind(&self) -> ClusterKind {
        self.0.declared_kind()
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
            kind: (found.kind != ClusterKind::default()).then_some(Kind::StatefulSet),
            ..self.clone()
        })
    }

    pub(super) fn takes_snapshot(&self) -> bool {
        let waives = |it: &Waiver| matches!(it, Waiver::AllowNoSnapshot | Waiver::NoToken);
        !self.waivers.iter().any(waives)
    }

    fn change(&self, snapshot: Option<PathBuf>) -> ChangeArgs {
        let mut change = ChangeArgs {
            run: RunArgs {
                yes: false,
                timeout: None,
                start_timeout: self.start_timeout.map_or(START_TIMEOUT, Span::rounded_up),
                snapshot,
                force: false,
                end_pause: false,
                step_down_via: StepDownArg::default(),
                step_down_timeout: STEP_DOWN_TIMEOUT,
            },
            verify: VerifyArgs::default(),
            trial: TrialArgs::default(),
            version_data: VersionDataArgs::default(),
            waivers: WaiverArgs::of(&self.waivers),
            lock: LockArgs::default(),
            access: AccessArgs::default(),
            reports: ReportArgs::default(),
        };
        // Ignore the `bao` environment, because a token there would be meant for only one of the
        // clusters.
        change.access.flags_only = true;
        self.access.clone().set_flags(&mut change);
        change
    }

    fn declared_kind(&self) -> ClusterKind {
        ClusterKind::declared(self.kind.map(|it| KindArg::from(it).into()), self.set_image)
    }
}

/// What the requests of all members have in common.
#[derive(Debug, Clone)]
pub(in crate::commands) struct Shared {
    pub(super) target: TargetArgs,
    pub(super) screen: Screen,
    pub(in crate::commands) to: Version,
    pub(super) snapshot_dir: PathBuf,
    /// Replaces `--kubeconfig` for members that have a context.
    pub(super) remote_kubeconfig: Option<PathBuf>,
    pub(super) versions: VersionData,
}

impl Shared {
    /// Returns the connection flags for an entry: those of the fleet command, overridden by the
    /// entry's settings.
    pub(super) fn target_of(&self, entry: &Entry) -> TargetArgs {
        let own = &self.target;
        let remote = if entry.context.is_some() {
            self.remote_kubeconfig.clone()
        } else {
            None
        };
        TargetArgs {
            context: entry.context.clone().or_else(|| own.context.clone()),
            kubeconfig: remote.or_else(|| own.kubeconfig.clone()),
            namespace: entry.namespace.as_ref().map(ToString::to_string),
            kind: entry.kind.map(Into::into),
            api_group: entry.api_group.or(own.api_group),
            ..own.clone()
        }
    }

    /// Converts an entry to the equivalent `upgrade` flags, and adds the fleet command's
    /// `--version-data`.
    pub(super) fn change(&self, entry: &Entry, snapshot: Option<PathBuf>) -> ChangeArgs {
        let mut change = entry.change(snapshot);
        change.version_data.file = self.versions.file().map(Path::to_owned);
        change
    }

    /// Builds the request for the member's upgrade, with `dry_run` set.
    pub(super) fn request(
        &self,
        member: &Member,
        strategy: FleetStrategy,
        now: Timestamp,
    ) -> Result<Request, Error> {
        if let Some(why) = Self::conflict(member, strategy) {
            let Member { line, id, .. } = member;
            let message = format!("the settings on line {line} do not apply to {id}: {why}");
            return Err(Error::new(ExitCode::Usage, message));
        }
        let version = self.to.clone();
        let image = member.image();
        let goal = match strategy {
            FleetStrategy::Rolling if member.sets_image() => Goal::SetImage { version, image },
            FleetStrategy::Rolling => Goal::To {
                version: Some(version),
                image,
            },
            FleetStrategy::BlueGreen => Goal::Colours(ColourGoal::upgrade(
                Some(version),
                image,
                ColourOptions::DEFAULT,
            )),
        };
        let snapshot = member
            .takes_snapshot()
            .then(|| self.snapshot_file(member, now));
        let target = self.target_of(&member.entry);
        let change = self.change(&member.entry, snapshot);
        let subcommand = match strategy {
            FleetStrategy::Rolling => "upgrade rolling",
            FleetStrategy::BlueGreen => "upgrade bluegreen",
        };
        let goal_flags = [
            member.sets_image().then(|| "--set-image".to_owned()),
            member.image().map(|it| format!("--image {it}")),
        ];
        let typed = Typed::of_change(subcommand, &target, &change);
        Ok(Request {
            accepted_doubts: Vec::new(),
            typed: goal_flags.into_iter().flatten().fold(typed, Typed::with),
            is_unattended: false,
            has_person: false,
            target,
            screen: self.screen,
            cluster: Some(member.id.cluster.name.clone()),
            goal,
            driver_change: DriverChange::None,
            dry_run: true,
            order: OrderChoice::Auto,
            until_no_return: (strategy == FleetStrategy::Rolling).then_some(false),
            change,
            versions: self.versions.clone(),
            ends_pause: EndsPause::Any,
        })
    }

    /// Returns the usage error that `baoctl upgrade` would report for these settings, if any.
    /// Validating the fleet file does not detect these.
    fn conflict(member: &Member, strategy: FleetStrategy) -> Option<String> {
        if strategy == FleetStrategy::BlueGreen && member.sets_image() {
            return Some("unexpected argument '--set-image' found".to_owned());
        }
        let mut seen = BTreeSet::new();
        let mut waivers = member.waivers().iter();
        let twice =
            waivers.find(|it| !matches!(it, Waiver::IgnoreCheck(_)) && !seen.insert(*it))?;
        Some(format!(
            "the argument '{twice}' cannot be used multiple times"
        ))
    }

    /// Returns the path of the member's snapshot. The name contains the time, so that a second
    /// attempt does not collide with the first one's file.
    fn snapshot_file(&self, member: &Member, now: Timestamp) -> PathBuf {
        let context = member
            .entry
            .context
            .iter()
            .map(|it| format!("{}_", utf8_percent_encode(it, UNSAFE_IN_FILE_NAME)));
        let context = context.collect::<String>();
        let cluster = &member.id.cluster;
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

impl Member {
    #[cfg(test)]
    pub(super) fn example(entry: &str) -> Self {
        let entry: Entry = serde_yaml::from_str(entry).expect(entry);
        Self {
            id: entry.id().expect("a cluster"),
            wave: 0,
            entry,
            line: 1,
            is_alone: false,
        }
    }

    pub(in crate::commands) fn takes_snapshot(&self) -> bool {
        self.entry.takes_snapshot()
    }

    pub(in crate::commands) fn waivers(&self) -> &[Waiver] {
        &self.entry.waivers
    }

    pub(in crate::commands) fn declared_kind(&self) -> ClusterKind {
        self.entry.declared_kind()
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

    /// Returns a copy of this member without the settings that are only needed for writes. A Job
    /// uses the copy to check the health of the previous wave, because the Job is not allowed to
    /// impersonate the operator in that wave's clusters.
    pub(super) fn observer(&self) -> Self {
        let mut member = self.clone();
        let access = &mut member.entry.access;
        (access.as_operator, access.maintenance_override) = (None, None);
        member
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{cli::Cli, commands::output::screen};

    #[test]
    fn a_fleet_entry_gives_the_same_request_or_error_as_the_equivalent_flags() {
        let login = "--auth-mount m --auth-role r --service-account s --jwt-audience a";
        for (strategy, fields, flags) in [
            (
                "rolling",
                "setImage: true, image: 'i:1', startTimeout: 1500ms",
                "--set-image --image i:1 --start-timeout 2s",
            ),
            (
                "rolling",
                "access: { authMount: m, authRole: r, serviceAccount: s, jwtAudience: a }",
                login,
            ),
            (
                "bluegreen",
                "access: { asOperator: a/b, connect: direct }",
                "--as-operator=a/b --connect direct",
            ),
            ("bluegreen", "setImage: true", "--set-image"),
            (
                "rolling",
                "waivers: [noToken, noToken]",
                "--no-token --no-token",
            ),
        ] {
            let parse = |flags: &str| {
                let line = format!("baoctl upgrade {strategy} b -n a --to 2.7.2 --dry-run {flags}");
                Cli::without_environment(
                    &line.split_whitespace().map(Into::into).collect::<Vec<_>>(),
                )
            };
            let base = parse("").expect("a command line");
            let shared = Shared {
                target: base.target,
                screen: screen::of(&base.output),
                to: Version::new(2, 7, 2),
                snapshot_dir: PathBuf::new(),
                remote_kubeconfig: None,
                versions: VersionData::default(),
            };
            let member = Member::example(&format!("{{ namespace: a, name: b, {fields} }}"));
            let strategy = serde_yaml::from_str(strategy).expect(strategy);
            let request = shared.request(&member, strategy, Timestamp::UNIX_EPOCH);
            let text = |it: Request| format!("{:?}", (it.goal, it.until_no_return, it.change));
            match parse(&format!("{flags} --snapshot a_b_19700101T000000Z.snap")) {
                Ok(cli) => {
                    let expected = Request::of(&cli, shared.screen, &shared.versions).expect(flags);
                    assert_eq!(text(request.expect(fields)), text(expected));
                }
                other => {
                    let expected = other.expect_err(flags).to_string();
                    let message = request.err().expect(fields).body().message;
                    let (_, why) = message.split_once(": ").expect("a cause");
                    assert!(expected.contains(why), "{message}\n{expected}");
                }
            }
        }
    }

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
