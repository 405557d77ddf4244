//! How long each kind of call may take.

use std::time::Duration;

/// The executor's own limit is 10 min; a Job that cannot even start shows in a
/// fraction of it.
pub(super) const JOB: Duration = Duration::from_secs(120);

/// Opening a port-forward and TLS takes about seven round trips through the API server.
pub(super) const CONNECT: Duration = Duration::from_secs(10);

/// One node's own answers. A node of 2.6 that steps down hangs for 0.5-0.7 s
/// (`docs/facts/openbao.md` O13), a wedged one for ever.
pub(super) const PROBE: Duration = Duration::from_secs(2);

/// A request that the node may have to forward or to sign.
pub(super) const NODE: Duration = Duration::from_secs(5);

/// Three requests for each OpenBao namespace, of which there can be hundreds.
pub(super) const ALL_NAMESPACES: Duration = Duration::from_secs(120);
