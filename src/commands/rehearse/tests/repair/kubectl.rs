//! The `kubectl` and `helm` commands that baoctl prints.

use serde_json::{Value, json};

use super::terminal::has;
use crate::sim::{
    kubernetes::{Key, Kind},
    repair::PODS,
    world::World,
};

const TAINT: &str = "node.kubernetes.io/out-of-service";

/// Runs a command that changes the cluster. Returns `None` if it fails or is not simulated.
pub(super) fn run(command: &[String], world: &mut World) -> Option<()> {
    let mut parts = command.splitn(2, |it| it == "--");
    let command = parts.next()?;
    let inner = parts.next();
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
    } else if has(command, "label") {
        let (key, value) = command.iter().find_map(|it| it.split_once('='))?;
        edit(
            world,
            Kind::Pod,
            pods,
            &json!({ "metadata": { "labels": { key: value } } }),
        )?;
    } else if has(command, "patch") {
        let patch = command.iter().find(|it| it.starts_with('{'))?;
        let patch = serde_json::from_str(patch).ok()?;
        let names = |kind| {
            let words = command.iter().map(String::as_str);
            words
                .skip_while(move |it| *it != kind)
                .skip(1)
                .take_while(|it| !it.starts_with('-'))
        };
        if has(command, "service") {
            return edit(world, Kind::Service, names("service"), &patch);
        }
        let mut volumes = names("persistentvolume").peekable();
        volumes.peek()?;
        for volume in volumes {
            world.kubernetes.patch_volume(volume, &patch)?;
        }
    } else if has(command, "delete") && (has(command, "pod") || has(command, "pods")) {
        let now = world.now();
        let is_forced = has(command, "--force");
        let pods = command
            .iter()
            .filter(|it| PODS.iter().any(|pod| it.ends_with(pod)));
        pods.for_each(|pod| world.kubernetes.delete_pod("vault", pod, is_forced, now));
    } else {
        return None;
    }
    Some(())
}

fn edit<'a>(
    world: &mut World,
    kind: Kind,
    names: impl Iterator<Item = &'a str>,
    patch: &Value,
) -> Option<()> {
    let now = world.now();
    let mut names = names.peekable();
    names.peek()?;
    names
        .all(|it| {
            world
                .kubernetes
                .edit(&Key::new(kind, "vault", it), patch.clone(), "kubectl", now)
        })
        .then_some(())
}
