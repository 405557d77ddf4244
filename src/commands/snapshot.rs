//! `baoctl snapshot save` and `baoctl snapshot verify`.

use std::{
    fs::{File, Metadata},
    io::{self, Read},
    os::fd::AsFd as _,
    path::Path,
    time::Duration,
};

use futures::future::{Either, select};
use jiff::Timestamp;

use super::{
    connect::{
        Destinations, Use,
        first_reads::{FirstReads, Sharing},
        lease_holder::driver,
        session::{KubeSession, Session},
    },
    dialog::{self, Dialog, Flags, RealSession},
    output::suggestions::Suggestions,
    preflight::{settings, snapshot_files::snapshot_path},
    process::signals,
    shown, snapshot_format, snapshot_trial, status, wait_for,
};
use crate::{
    bao::{self, ArchiveError, Transport, Verified},
    cli::{
        change::LockArgs,
        recovery::{SaveArgs, VerifyArgs},
        target::TargetArgs,
    },
    decide::{
        facts::{cluster_ids, server_log, storage_type},
        platform::advice::repair_login,
    },
    engine,
    error::Error,
    model::{
        advice::command::Command,
        exit_code::ExitCode,
        fact::Fact,
        repair::{Contents, Snapshot},
        rights::Purpose,
        run::{intent::StepDownVia, record::SnapshotRecord},
        server::node::NodeView,
    },
    ports::{BaoNodes as _, Clock, Freshness, Leases as _},
    ui::{
        Screen,
        bar::Transfer,
        document::{Document, UpgradeResult},
        wording,
    },
};

pub(super) async fn save(
    target: &TargetArgs,
    screen: Screen,
    arguments: &SaveArgs,
    suggestions: &Suggestions,
) -> Result<ExitCode, Error> {
    let check = |file: &Path| {
        check_destination(
            file,
            arguments.force,
            "Pass another name, or --force to overwrite it",
        )
    };
    let path = arguments.operands.value();
    if !path.is_dir() {
        check(path)?;
    }
    let reads = FirstReads::patient(target.request_timeout).with_sharing(Sharing::Observation);
    let destinations = Destinations::default();
    let name = arguments.operands.cluster.as_deref();
    let kubernetes = KubeSession::open_in(&destinations, target, name, None, reads).await?;
    let cluster = kubernetes.cluster().await?;
    let file = &snapshot_path(path, &cluster.reference, kubernetes.clock.wall());
    check(file)?;
    let used = Use::Read;
    let session = kubernetes
        .open_session(cluster, &arguments.access, used, StepDownVia::Direct)
        .await?;
    if let Some(error) = &session.no_trust {
        return Err(error.repeated());
    }
    let work = async |session: &RealSession| {
        session.announce_credentials(screen);
        if arguments.force {
            session.nodes.allow_overwriting();
        }
        // The operator creates the account of the default login only for its first upgrade.
        session.kubernetes.kube.allow_account_creation();
        let work = Box::pin(async {
            let result = Box::pin(download(session, screen, file)).await?;
            let document = suggestions
                .clone()
                .on(session.cluster.platform())
                .document(Document::UpgradeResult(Box::new(result)));
            shown(screen.present(&document), ExitCode::Ok)
        });
        session
            .leaving_no_token(signals::unless_stopped(work))
            .await
    };
    if !dialog::has_person(screen) {
        return work(&session).await;
    }
    let flags = Flags {
        target,
        access: &arguments.access,
        lock: LockArgs::default(),
        used,
        step_down: StepDownVia::Direct,
        purpose: Some(Purpose::Snapshot),
    };
    let dialog = Dialog::begin(screen, destinations, &session, flags)?;
    // This command has no confirmation, so a token that works raises no question.
    let is_needed = async |session: &RealSession| {
        let observed = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
        cluster_ids::leader_for_token(&observed).is_ok()
            && storage_type::other_than_raft(&observed).is_none()
            && observed.membership.known().is_none()
    };
    Box::pin(dialog.run(session, None, is_needed, work)).await
}

/// Checks that a snapshot can be saved to `file`, so that a bad path fails early. The download
/// checks it again.
pub(super) fn check_destination(file: &Path, may_exist: bool, hint: &str) -> Result<(), Error> {
    let name = file.display();
    let directory = file.parent().filter(|it| !it.as_os_str().is_empty());
    let usage = |message| Error::new(ExitCode::Usage, message);
    match file.symlink_metadata() {
        _ if file.as_os_str() == "-" => Err(usage(
            "a snapshot cannot be verified on standard output".to_owned(),
        )
        .hint("Pass the name of a file")),
        Ok(found) if !found.is_file() => Err(usage(format!("{name} is not a regular file"))),
        Ok(_) if !may_exist => Err(usage(format!("{name} already exists")).hint(hint)),
        _ if directory.is_some_and(|it| !it.is_dir()) => {
            Err(usage(format!("the directory of {name} does not exist")))
        }
        _ => Ok(()),
    }
}

pub(super) async fn download<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    screen: Screen,
    file: &Path,
) -> Result<UpgradeResult, Error> {
    let cluster = &session.cluster.reference;
    let failed = |code, why: String| {
        Error::new(code, format!("no snapshot of {cluster} was saved: {why}")).run(
            "To see the state of the cluster",
            Command::baoctl("status", cluster),
        )
    };
    let in_the_way = |holder| {
        let why = format!(
            "{holder} is upgrading or repairing the cluster, and a download would block its \
             step-down"
        );
        failed(ExitCode::Locked, why)
    };
    let (observed, upgrader) =
        futures::join!(status::observed(session), Box::pin(upgrader(session)));
    match upgrader {
        Fact::Known(None) => {}
        Fact::Known(Some(holder)) => return Err(in_the_way(holder)),
        Fact::Unknown(why) => {
            let why = format!("baoctl cannot tell whether an upgrade is running: {why}");
            return Err(failed(ExitCode::Unreachable, why));
        }
    }
    if !session.missing_flags.is_empty() {
        let flags: Vec<String> = session
            .missing_flags
            .iter()
            .map(ToString::to_string)
            .collect();
        let flags = flags.join(" ");
        let message = format!("baoctl cannot send a token to {cluster} without {flags}");
        return Err(Error::new(ExitCode::Usage, message).hint(format!("Pass {flags}")));
    }
    // Refuse if the servers form several Raft clusters, because the one with a leader may not be
    // the one that holds the data.
    if cluster_ids::groups(&observed).len() > 1 {
        return Err(failed(
            ExitCode::PreflightFailed,
            "its servers belong to several clusters".to_owned(),
        ));
    }
    let leader = cluster_ids::leader_for_token(&observed)
        .map_err(|why| failed(ExitCode::Unreachable, why))?;
    let name = &leader.pod.name;
    let node = observed.node(&leader.pod.name);
    let Some(index) = node.and_then(NodeView::applied_index) else {
        return Err(failed(
            ExitCode::PreflightFailed,
            format!("{name} does not report a Raft index"),
        ));
    };
    // Warn instead of refusing. A stuck operator upgrade stays in progress indefinitely, and a
    // snapshot is needed most in that situation.
    if session.cluster.operator_upgrade().is_some() {
        tracing::warn!(
            "the operator is upgrading the cluster; if it moves the leader now, writes stop until \
             the download ends"
        );
    }
    // The leader encrypts the end of a snapshot with its seal, and hangs if that does.
    drop(session.ports().nodes.seal_status(leader).await);
    if let Some((seal, log)) = settings::seal_log(session, &observed).await
        && let Some(line) = server_log::failed_seal_test(&log, observed.at)
    {
        let why = format!("{name} cannot use its {seal} seal: {line}");
        return Err(failed(ExitCode::Unexpected, why));
    }
    let bar = Transfer::new(screen, "received", None);
    let progress = |bytes| bar.reached(bytes);
    let transfer = Box::pin(session.nodes.snapshot(leader, file, index, &progress));
    let saved = match select(transfer, Box::pin(next_upgrader(session))).await {
        Either::Left((saved, _)) => saved,
        Either::Right((holder, _)) => return Err(in_the_way(holder)),
    };
    let snapshot = saved.map_err(|error| {
        let why = error.to_string();
        let login = session.nodes.login_failure();
        let steps = match session.step_to_create_account() {
            Some(step) => vec![step],
            None => login
                .iter()
                .flat_map(|it| repair_login(it, Some(&session.cluster)))
                .collect(),
        };
        failed(Error::from(error).exit_code(), why).steps(steps)
    })?;
    let mut result = result(
        &format!("saved and verified a snapshot of {name} in"),
        snapshot,
    );
    result.cluster = Some(cluster.clone());
    result.from = node.and_then(NodeView::version).cloned();
    Ok(result)
}

/// Returns the baoctl process that holds the cluster's Lease, if any.
///
/// A snapshot must not be downloaded while such a process runs. The download would delay its
/// step-down, and every write is blocked during that delay (`docs/facts/openbao.md` O10).
pub(super) async fn upgrader<T, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
) -> Fact<Option<String>> {
    let kube = session.kubernetes.with_deadlines();
    driver(kube.lease().await.into(), session.kubernetes.clock.wall()).0
}

/// Waits until a baoctl process takes the Lease, and returns its holder identity.
async fn next_upgrader<T, C: Clock + Clone + 'static>(session: &Session<T, C>) -> String {
    loop {
        session.kubernetes.clock.sleep(Duration::from_secs(5)).await;
        if let Fact::Known(Some(holder)) = Box::pin(upgrader(session)).await {
            return holder;
        }
    }
}

pub(super) fn verify(
    target: &TargetArgs,
    screen: Screen,
    arguments: &VerifyArgs,
) -> Result<ExitCode, Error> {
    let file = arguments.operands.value();
    let cluster = arguments.operands.cluster.as_deref();
    if cluster.is_some() && !arguments.trial {
        let error = Error::new(ExitCode::Usage, "a cluster is used only with --trial");
        return Err(error.hint("Pass one file, or add --trial"));
    }
    let opened = if file.as_os_str() == "-" {
        io::stdin().as_fd().try_clone_to_owned().map(File::from)
    } else {
        File::open(file)
    };
    let mut skeleton = None;
    let inspect = |file: &mut dyn Read| {
        if !arguments.trial {
            return bao::inspect(file);
        }
        let (verified, contents, reduced) = bao::reduce(file)?;
        skeleton = Some(reduced);
        Ok((verified, contents))
    };
    let Snapshot { record, contents } = verified(screen, opened, file, inspect)?.1;
    let mut result = result("verified", record);
    if let Some((message, version)) = result.message.as_mut().zip(contents.version.as_ref()) {
        *message = format!("{message}, written by OpenBao {version}");
    }
    if let Some(skeleton) = skeleton {
        let trial = snapshot_trial::run(target, screen, cluster, &contents, skeleton, &mut result);
        wait_for(Box::pin(trial))?;
    }
    result.from = contents.version;
    shown(
        screen.present(&Document::UpgradeResult(Box::new(result))),
        ExitCode::Ok,
    )
}

/// Opens and verifies a snapshot. The returned handle refers to the verified file even if the path
/// is later replaced.
pub(super) fn open(screen: Screen, file: &Path) -> Result<(File, Snapshot), Error> {
    verified(screen, File::open(file), file, |it| bao::inspect(it))
}

fn verified(
    screen: Screen,
    opened: io::Result<File>,
    file: &Path,
    inspect: impl FnOnce(&mut dyn Read) -> Result<(Verified, Contents), ArchiveError>,
) -> Result<(File, Snapshot), Error> {
    let name = file.display();
    let unreadable = |error: io::Error| {
        Error::new(ExitCode::Usage, format!("cannot read {name}")).because(error)
    };
    let opened = opened.map_err(unreadable)?;
    let modified = opened.metadata().and_then(|it| it.modified()).ok();
    // A pipe cannot be read again to find out what it held.
    let mut start = Vec::new();
    let read = (&opened)
        .take(snapshot_format::START)
        .read_to_end(&mut start);
    read.map_err(unreadable)?;
    let size = opened
        .metadata()
        .ok()
        .filter(Metadata::is_file)
        .map(|it| it.len());
    let progress = Transfer::new(screen, "verified", size);
    let (verified, contents) = inspect(&mut progress.counting(start.as_slice().chain(&opened)))
        .map_err(|error| match error {
            ArchiveError::File(error) => unreadable(error),
            error => snapshot_format::explained(&start, &opened, file).unwrap_or_else(|| {
                Error::new(
                    ExitCode::PreflightFailed,
                    format!("{name} is not a complete snapshot"),
                )
                .because(error)
                .hint("Do not rely on this file. Use another snapshot, or save a new one")
            }),
        })?;
    let record = SnapshotRecord {
        file: name.to_string(),
        index: verified.index,
        bytes: verified.bytes,
        sha256: verified.sha256,
        at: modified
            .and_then(|it| Timestamp::try_from(it).ok())
            .unwrap_or_default(),
        version: None,
    };
    Ok((opened, Snapshot { record, contents }))
}

fn result(done: &str, snapshot: SnapshotRecord) -> UpgradeResult {
    let SnapshotRecord {
        file,
        index,
        sha256,
        ..
    } = &snapshot;
    let size = wording::bytes(snapshot.bytes);
    let mut result = UpgradeResult::new(ExitCode::Ok);
    result.message = Some(format!(
        "{done} {file}: Raft index {index}, {size}, SHA-256 {sha256}"
    ));
    result.snapshot = Some(snapshot);
    result
}
