//! The `kubectl` and `helm` commands that baoctl prints.

use super::terminal::has;
use crate::sim::{repair::PODS, world::World};

const TAINT: &str = "node.kubernetes.io/out-of-service";

/// Runs a command that changes the cluster. Returns `None` if it fails or is not simulated.
pub(super) fn run(command: &[String], world: &mut World) -> Option<()> {
    let mut parts = command.splitn(2, |it| it == "--");
    let (command, inner) = (parts.next()?, parts.next());
    let mut pods = PODS.into_iter().filter(|pod| has(command, pod));
    let values = || command.iter().flat_map(|it| it.split(','));
    let value = |prefix: &str| values().find_map(|it| it.strip_prefix(prefix));
    let image_tag = || Some(value("openbao=")?.rsplit_once(':')?.1);
    if let Some(inner) = inner {
        world.exec(pods.next()?, inner)?;
    } else if let Some(tag) = value("server.image.tag=").or_else(image_tag) {
        world.set_version(tag);
    } else if has(command, "scale") && has(command, "statefulset") && has(command, "prod") {
        world.scale(value("--replicas=")?.parse().ok()?);
    } else if has(command, "taint") {
        let is_added = !value(TAINT)?.ends_with('-');
        for node in command.iter().filter(|it| it.starts_with("node-")) {
            world.kubernetes.set_out_of_service(node, is_added)?;
        }
    } else if has(command, "patch") {
        let patch = command.iter().find(|it| it.starts_with('{'))?;
        let patch = serde_json::from_str(patch).ok()?;
        let volumes = command.iter().skip_while(|it| *it != "persistentvolume");
        let mut volumes = volumes
            .skip(1)
            .take_while(|it| !it.starts_with('-'))
            .peekable();
        volumes.peek()?;
        for volume in volumes {
            world.kubernetes.patch_volume(volume, &patch)?;
        }
    } else if has(command, "delete") && (has(command, "pod") || has(command, "pods")) {
        let (now, is_forced) = (world.now(), has(command, "--force"));
        let pods = command
            .iter()
            .filter(|it| PODS.iter().any(|pod| it.ends_with(pod)));
        pods.for_each(|pod| world.kubernetes.delete_pod("vault", pod, is_forced, now));
    } else {
        return None;
    }
    Some(())
}
