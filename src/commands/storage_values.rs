//! `baoctl migrate --write-values`.

use std::{
    fs,
    io::{self, Write as _},
    os::unix::fs::OpenOptionsExt as _,
    path::Path,
};

use super::{connect::session::KubeSession, output::carried_flags::CarriedFlags, shown};
use crate::{
    cli::{recovery::MigrateArgs, target::TargetArgs},
    decide::facts::storage_advice,
    error::Error,
    model::{exit_code::ExitCode, names::Pool},
    ports::{Freshness, Inspection, Workloads as _},
    ui::{
        Screen,
        document::{Document, UpgradeResult},
    },
};

pub(super) async fn write(
    target: &TargetArgs,
    screen: Screen,
    arguments: &MigrateArgs,
    file: &Path,
) -> Result<ExitCode, Error> {
    let kubernetes = KubeSession::open_to_read(target, arguments.cluster.as_deref()).await?;
    let (cluster, kube) = (kubernetes.cluster().await?, kubernetes.with_deadlines());
    let refused = |why: &str| {
        Error::new(
            ExitCode::PreflightFailed,
            format!("no values for {} were written: {why}", cluster.reference),
        )
    };
    let servers = match kube
        .workload(&cluster, Pool::Voters, Freshness::Fresh)
        .await?
    {
        Some(set) if cluster.chart.is_some() => {
            kube.servers(&cluster, &set, Inspection::Objects).await?
        }
        _ => Vec::new(),
    };
    let [server] = &servers[..] else {
        return Err(refused("it is not a single server of the Helm chart"));
    };
    let store = arguments
        .storage
        .clone()
        .or_else(|| storage_advice::new_raft_store(&server.next, &[]));
    let store = store
        .ok_or_else(|| refused("its storage is not known to be on a PersistentVolumeClaim"))?;
    let values = kubernetes
        .kube
        .values_with_storage(&cluster, &store)
        .await
        .map_err(|why| {
            refused(&why).hint(format!(
                "Replace the storage stanza yourself, with: {}",
                store.stanza()
            ))
        })?;
    create(file, &values).map_err(|error| {
        Error::new(ExitCode::Usage, format!("cannot create {}", file.display()))
            .because(error)
            .hint("Pass the name of a new file")
    })?;

    let mut result = UpgradeResult::new(ExitCode::Ok);
    result.message = Some(format!(
        "wrote the Helm values for {store} to {}",
        file.display()
    ));
    result.cluster = Some(cluster.reference.clone());
    let document = CarriedFlags::of(target, None, None)
        .on(cluster.platform())
        .document(Document::UpgradeResult(Box::new(result)));
    shown(screen.present(&document), ExitCode::Ok)
}

/// Never overwrites a file, because it could be the user's own values.
fn create(file: &Path, text: &str) -> io::Result<()> {
    if file.as_os_str() == "-" {
        return Err(io::Error::other(
            "the values can contain credentials, so they are not printed",
        ));
    }
    let has_same_size = file
        .metadata()
        .is_ok_and(|it| it.len() == text.len() as u64);
    if has_same_size && fs::read(file)? == text.as_bytes() {
        return Ok(());
    }
    fs::File::options()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(file)?
        .write_all(text.as_bytes())
}
