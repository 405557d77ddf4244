//! Finds the storage behind a container's mounts, and the ConfigMap or Secret keys behind its
//! files.

use k8s_openapi::api::core::v1::{Container, KeyToPath, Volume};

use super::{environment::Environment, sources::Source};
use crate::{
    k8s::client::errors::clean,
    model::config::storage::{Backing, Mount, innermost},
};

pub(super) fn mounts(container: &Container, volumes: &[Volume], env: &Environment) -> Vec<Mount> {
    let mounts = container.volume_mounts.iter().flatten();
    mounts
        .filter_map(|mount| {
            let volume = volumes.iter().find(|volume| volume.name == mount.name)?;
            let expanded = mount.sub_path_expr.as_ref().map(|path| env.expand(path));
            Some(Mount {
                path: clean(&mount.mount_path),
                sub_path: clean(&expanded.or(mount.sub_path.clone()).unwrap_or_default()),
                backing: backing(volume),
            })
        })
        .collect()
}

fn backing(volume: &Volume) -> Backing {
    if let Some(claim) = &volume.persistent_volume_claim {
        return Backing::Claim(clean(&claim.claim_name));
    }
    if let Some(host) = &volume.host_path {
        return Backing::HostPath(clean(&host.path));
    }
    if let Some(nfs) = &volume.nfs {
        return Backing::External(clean(&format!("NFS export {}:{}", nfs.server, nfs.path)));
    }
    // Inline CSI volumes and generic ephemeral volumes are deleted with the pod too.
    let kind = if volume.empty_dir.is_some() {
        "emptyDir"
    } else {
        "non-persistent"
    };
    Backing::Ephemeral(format!("{kind} volume {}", clean(&volume.name)))
}

/// A ConfigMap or Secret in a volume, and which of its keys appear there as files.
pub(in crate::k8s) struct Projection {
    pub(super) source: Source,
    pub(super) optional: bool,
    items: Option<Vec<KeyToPath>>,
}

impl Projection {
    pub(super) const fn whole(source: Source) -> Self {
        Self {
            source,
            optional: false,
            items: None,
        }
    }

    /// A ConfigMap as a pod mounts it. From 0.8, the operator's key has a digest (`docs/facts/operator.md` P65).
    pub(in crate::k8s) fn of_config_map(name: &str, volumes: &[Volume]) -> Self {
        let mut maps = volumes.iter().filter_map(|it| it.config_map.as_ref());
        Self {
            items: maps
                .find(|it| it.name == name)
                .and_then(|it| it.items.clone()),
            ..Self::whole(Source::ConfigMap(name.to_owned()))
        }
    }

    /// Returns the ConfigMap or Secret key that is mounted at `path` within the volume.
    pub(in crate::k8s) fn key_of<'a>(&'a self, path: &'a str) -> &'a str {
        let item = self.items.iter().flatten().find(|item| item.path == path);
        item.map_or(path, |item| &item.key)
    }

    /// The path of a key within the volume; `None` if the key is not projected.
    pub(super) fn path_of<'a>(&'a self, key: &'a str) -> Option<&'a str> {
        match self.items.as_ref().filter(|items| !items.is_empty()) {
            Some(items) => Some(&items.iter().find(|item| item.key == key)?.path),
            None => Some(key),
        }
    }
}

/// Whether a file follows its ConfigMap or Secret. One that is mounted with a `subPath` does not.
pub(super) fn is_updated(path: &str, container: &Container, volumes: &[Volume]) -> bool {
    let mounts = container.volume_mounts.iter().flatten();
    let mount = innermost(path, mounts.map(|it| (it, it.mount_path.as_str(), "")));
    projected(path, container, volumes).is_some()
        && mount.is_some_and(|(it, _)| {
            it.sub_path.as_deref().is_none_or(str::is_empty) && it.sub_path_expr.is_none()
        })
}

/// Finds the volume that holds the container path `path`. Returns the volume's ConfigMaps and
/// Secrets, and the path relative to the volume. Returns `None` if there is no such volume, or if
/// it has no ConfigMap or Secret.
pub(super) fn projected(
    path: &str,
    container: &Container,
    volumes: &[Volume],
) -> Option<(Vec<Projection>, String)> {
    let mounts = container.volume_mounts.iter().flatten().map(|mount| {
        let sub_path = mount.sub_path.as_deref().unwrap_or_default();
        (&mount.name, mount.mount_path.as_str(), sub_path)
    });
    let (name, within) = innermost(path, mounts)?;
    let volume = volumes.iter().find(|volume| volume.name == *name)?;
    let mut all = Vec::new();
    let mut add = |source, optional, items: &Option<Vec<KeyToPath>>| {
        all.push(Projection {
            source,
            optional: optional == Some(true),
            items: items.clone(),
        });
    };
    if let Some(map) = &volume.config_map {
        add(
            Source::ConfigMap(map.name.clone()),
            map.optional,
            &map.items,
        );
    }
    if let Some(secret) = &volume.secret {
        let name = secret.secret_name.clone().unwrap_or_default();
        add(Source::Secret(name), secret.optional, &secret.items);
    }
    let parts = volume
        .projected
        .iter()
        .flat_map(|all| all.sources.iter().flatten());
    for part in parts {
        if let Some(map) = &part.config_map {
            add(
                Source::ConfigMap(map.name.clone()),
                map.optional,
                &map.items,
            );
        }
        if let Some(it) = &part.secret {
            add(Source::Secret(it.name.clone()), it.optional, &it.items);
        }
    }
    (!all.is_empty()).then_some((all, within))
}
