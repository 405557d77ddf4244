//! Checks the volumes that a trial replaces with empty ones, by asking a running server.

use std::path::Path;

use k8s_openapi::api::core::v1::{Container, PersistentVolumeClaim, Pod, Volume};
use kube::ResourceExt as _;

use super::manifest::Selection;
use crate::{
    k8s::{adapter::Kube, client::errors::clean, names::CONTAINER},
    model::{
        config::{audit_device::AuditDevice, server_config::ServerConfig},
        trial::{Design, Outcome, Stage, Symptom},
    },
    ports::Clock,
};

/// Succeeds if `$1` is a writable file, or could be created.
const CAN_WRITE: &str = r#"p=$1; while [ ! -e "$p" ]; do p=${p%/*}; p=${p:-/}; done
    if [ "$p" = "$1" ]; then [ ! -d "$p" ]; else [ -d "$p" ]; fi && [ -w "$p" ]"#;

pub(super) struct RealVolumes<'a, C> {
    pub(super) kube: &'a Kube<C>,
    pub(super) selection: &'a Selection<'a>,
    pub(super) running: &'a Pod,
}

fn failed(what: String) -> Outcome {
    Outcome::Failed(Symptom {
        stage: Stage::Design,
        what,
        is_about_seal: false,
        evidence: Vec::new(),
    })
}

impl<C: Clock + 'static> RealVolumes<'_, C> {
    pub(super) async fn check(
        &self,
        design: &mut Design,
        config: &ServerConfig,
        new_devices: &[&AuditDevice],
    ) {
        let logs = config
            .audit
            .iter()
            .filter_map(|it| Path::new(it.file.as_deref()?).parent()?.to_str());
        let files = config
            .files
            .iter()
            .chain(&config.plugin_settings.directory)
            .map(String::as_str);
        for path in files
            .chain(logs)
            .filter(|it| self.selection.keeps_contents(it))
        {
            if self.ask(r#"[ -e "$1" ]"#, path).await == Some(false) {
                design.missing_files.insert(path.to_owned());
            }
        }
        for AuditDevice { path, file, .. } in new_devices {
            let Some(file) = file.as_deref().filter(|it| self.selection.is_replaced(it)) else {
                continue;
            };
            match self.ask(CAN_WRITE, file).await {
                Some(true) => {}
                None => drop(design.unchecked_devices.insert(path.clone())),
                Some(false) => {
                    let what = format!(
                        "it cannot write to {}, the file of audit device {path}",
                        clean(file)
                    );
                    design.obstacle = Some(failed(what));
                }
            }
        }
        Box::pin(self.check_new_volumes(design)).await;
    }

    async fn check_new_volumes(&self, design: &mut Design) {
        let old = self
            .running
            .spec
            .iter()
            .flat_map(|it| it.volumes.iter().flatten());
        let claim = |it: &Volume| Some(it.persistent_volume_claim.as_ref()?.claim_name.clone());
        let old: Vec<_> = old.map(|it| (&it.name, claim(it))).collect();
        for volume in self
            .selection
            .replaced_volumes()
            .filter(|it| !old.contains(&(&it.name, claim(it))))
        {
            design
                .untried_changes
                .push(format!("volume {}", clean(&volume.name)));
            // A proposal can create its claim, and the StatefulSet creates those of its templates.
            if let Some(name) = claim(volume)
                && !design.is_proposal
                && self.selection.declares(volume)
                && let Ok((claims, _)) = self
                    .kube
                    .list::<PersistentVolumeClaim>("persistentvolumeclaims", "")
                    .await
                && !claims.iter().any(|it| it.name_any() == name)
            {
                design.obstacle = Some(failed(format!(
                    "PersistentVolumeClaim {} does not exist",
                    clean(&name)
                )));
            }
        }
    }

    /// Tests a path in the running server, if that has the same volume there.
    async fn ask(&self, test: &str, path: &str) -> Option<bool> {
        let spec = self.running.spec.as_ref()?;
        let volume = self.selection.volume_of(path)?;
        let place = |container: &Container| {
            let mount = container
                .volume_mounts
                .iter()
                .flatten()
                .find(|it| it.name == volume.name);
            mount.map(|it| (it.mount_path.clone(), it.sub_path.clone()))
        };
        let old = spec.containers.iter().find(|it| it.name == CONTAINER)?;
        if place(old) != place(self.selection.server) || !spec.volumes.as_ref()?.contains(volume) {
            return None;
        }
        let script = format!("{test} && echo yes || echo no");
        let command = ["/bin/sh", "-c", &script, "sh", path];
        let answer = self
            .kube
            .exec(&self.running.name_any(), &command)
            .await
            .ok()?;
        Some(answer.trim() == "yes")
    }
}
