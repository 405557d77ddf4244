//! The pod table that `status` prints.

use std::io::{self, Write};

use super::{
    document::PodStatus,
    style::Look,
    table::{self, or_dash},
};
use crate::model::assessment::Server;

/// The columns to drop, in this order, if the table is too wide: IMAGE, LAG, ZONE and NODE.
const SPARE: [usize; 4] = [4, 6, 8, 7];

/// Writes a row for each pod, with a dash for each unknown value.
pub(super) fn write(
    out: &mut dyn Write,
    look: Look,
    pods: &[PodStatus],
    servers: &[Server],
) -> io::Result<()> {
    let head = [
        "POD", "COLOUR", "ROLE", "VERSION", "IMAGE", "STATE", "LAG", "NODE", "ZONE",
    ];
    let mut rows = vec![head.map(str::to_owned)];
    let coloured = pods.iter().any(|pod| pod.colour.is_some());
    for pod in pods {
        let colour = pod.colour.map(|colour| colour.to_string());
        let server = servers.iter().find(|it| it.pod == pod.pod);
        rows.push([
            pod.pod.to_string(),
            if coloured {
                or_dash(colour)
            } else {
                String::new()
            },
            pod.role.word().to_owned(),
            or_dash(pod.version.as_ref().map(ToString::to_string)),
            or_dash(pod.image.clone()),
            // The scheduler's message is long, and the pod's problem has it.
            match pod.state.split_once(": ") {
                Some((state @ "unschedulable", _)) => state.to_owned(),
                _ => pod.state.clone(),
            },
            or_dash(pod.lag.map(|lag| lag.to_string())),
            server.and_then(|it| it.node.clone()).unwrap_or_default(),
            server.and_then(|it| it.zone.clone()).unwrap_or_default(),
        ]);
    }
    table::write(out, look, &rows, &SPARE)
}
