//! Whether the data fits the volumes, and whether a restore can finish within the server's timeouts.

use std::time::Duration;

use super::View;
use crate::{
    decide::run_choice::Refusal,
    model::{
        advice::command::Command,
        config::server_config::ServerConfig,
        repair::{FoundStore, Goal, Method, Request, Scan, Usage, Volume},
    },
};

/// The minimum free space on a volume. An empty server creates two files of 16 MiB, and needs space
/// to receive a snapshot.
const LEAST_FREE_KIB: u64 = 64 << 10;

/// A server does not respond while it applies a snapshot. That took 6 s for 1 MB, and 21 s for 289
/// MiB on a busy machine. These two values estimate the time for a machine that is half as fast.
const APPLY_SECONDS: u64 = 6;
const APPLIED_PER_SECOND: u64 = 8 << 20;

/// A server with two slow CPUs unpacks and verifies a snapshot at this rate while it receives it.
const RECEIVED_PER_SECOND: u64 = 80 << 20;

pub(super) const fn apply_time(bytes: u64) -> Duration {
    Duration::from_secs(APPLY_SECONDS + bytes / APPLIED_PER_SECOND)
}

const fn uses_running_servers(request: &Request) -> bool {
    matches!(
        request.goal,
        Goal::Restore {
            method: Method::Running,
            ..
        }
    )
}

/// Refuses a volume that cannot hold the new files beside the old ones.
pub(crate) fn check_space(
    volume: &Volume,
    usage: &Usage,
    request: &Request,
) -> Result<(), Refusal> {
    // A database takes about twice the size of its data.
    let restored = request
        .snapshot
        .as_ref()
        .map_or(0, |it| it.contents.bytes * 2 / 1024);
    let rebuilt = if uses_running_servers(request) {
        0
    } else {
        usage.used_kib
    };
    let needed = restored.max(rebuilt).max(LEAST_FREE_KIB);
    if usage.free_kib >= needed {
        return Ok(());
    }
    Err(Refusal::new(format!(
        "claim {} has {} MiB free, and needs {} MiB to keep the old data beside the new",
        volume.claim,
        usage.free_kib >> 10,
        needed.div_ceil(1024),
    ))
    .hint(format!(
        "Expand the volume, or remove the baoctl-* directories of earlier repairs from {}. They \
         can be the only copy of the data that those repairs replaced",
        volume.path
    )))
}

/// Refuses a volume without room for a temporary copy of the source, the database and the Raft log.
pub(super) fn check_space_to_migrate(source: &FoundStore, scan: &Scan) -> Result<(), Refusal> {
    let needed = source
        .used_kib
        .saturating_mul(5)
        .saturating_add(LEAST_FREE_KIB);
    if scan.free_kib >= needed {
        return Ok(());
    }
    Err(Refusal::new(format!(
        "the volume has {} MiB free, and the migration needs {} MiB beside the {}",
        scan.free_kib >> 10,
        needed.div_ceil(1024),
        source.store
    ))
    .hint("Expand the volume"))
}

/// The configurations with which the servers receive the snapshot.
fn receivers<'a>(request: &Request, view: &'a View) -> impl Iterator<Item = &'a ServerConfig> {
    let is_running = uses_running_servers(request);
    view.servers.known().into_iter().flatten().map(move |it| {
        it.running
            .as_ref()
            .filter(|_| is_running)
            .unwrap_or(&it.next)
    })
}

/// Refuses a restore during which the liveness probe may kill a server. Returns a warning instead
/// if the user allows that.
pub(super) fn check_liveness(request: &Request, view: &View) -> Result<Option<String>, Refusal> {
    let limit = receivers(request, view)
        .filter_map(|it| it.liveness_limit)
        .min();
    let (Some(limit), Some(snapshot)) = (limit, &request.snapshot) else {
        return Ok(None);
    };
    let limit = limit.as_secs();
    let needed = apply_time(snapshot.contents.bytes).as_secs();
    if needed <= limit {
        return Ok(None);
    }
    let why = format!(
        "the liveness probe restarts a server that does not respond for {limit} s, and applying \
         this snapshot can take {needed} s"
    );
    too_slow(
        Refusal::new(why),
        "set server.livenessProbe.enabled=false",
        None,
        request,
        view,
    )
}

fn read_timeout(request: &Request, view: &View) -> Duration {
    let timeouts = receivers(request, view).filter_map(|it| it.read_timeout);
    timeouts.min().unwrap_or(ServerConfig::DEFAULT_READ_TIMEOUT)
}

/// Returns the time of an upload from the leader's own container, if that is preferable to one
/// that takes the time `direct`. A link can slow down, so a direct upload needs a wide margin.
pub(crate) fn staged_upload_time(
    direct: Option<Duration>,
    request: &Request,
    view: &View,
) -> Option<Duration> {
    let bytes = request.snapshot.as_ref()?.record.bytes;
    let staged = Duration::from_secs(bytes / RECEIVED_PER_SECOND);
    let enough = staged.max(read_timeout(request, view) / 2);
    direct.is_none_or(|it| it > enough).then_some(staged)
}

/// Refuses a restore if an upload that takes the time `needed` would exceed the listener's timeout.
/// Returns a warning instead if the user allows that.
pub(crate) fn check_upload(
    needed: Duration,
    request: &Request,
    view: &View,
) -> Result<Option<String>, Refusal> {
    let limit = read_timeout(request, view);
    if needed <= limit {
        return Ok(None);
    }
    let why = format!(
        "the upload would take about {} s, but the listener's http_read_timeout ends it after {} s",
        needed.as_secs() + 1,
        limit.as_secs()
    );
    let mut refusal = Refusal::new(why);
    if staged_upload_time(Some(needed), request, view).is_some() {
        refusal = refusal.hint(
            "baoctl cannot run bao in the server's container to upload from there. Allow \
             pods/exec, or run baoctl in a pod with --connect direct",
        );
    }
    too_slow(
        refusal,
        "raise the listener's http_read_timeout",
        Some("--restart"),
        request,
        view,
    )
}

/// `flag` is what `upgrade rolling` needs to apply `change`. It takes `--restart` only for a change
/// that leaves the pod template as it is.
fn too_slow(
    mut refusal: Refusal,
    change: &str,
    flag: Option<&str>,
    request: &Request,
    view: &View,
) -> Result<Option<String>, Refusal> {
    if request.options.allows_slow_restore {
        return Ok(Some(refusal.message));
    }
    // The operator has no setting for either limit.
    if let Some(cluster) = view.observed.with_user_template() {
        refusal = refusal.hint(format!("In the chart's values, {change}"));
        if uses_running_servers(request) {
            let restart = Command::baoctl("upgrade rolling", &cluster.reference).args(flag);
            refusal = refusal.run(
                "After helm upgrade, apply that change to the servers",
                restart,
            );
        }
    }
    Err(refusal.hint("To try regardless of this estimate, pass --allow-slow-restore"))
}
