//! `baoctl migrate --write-values`.

use std::{
    fs,
    io::{self, Write as _},
    os::unix::fs::OpenOptionsExt as _,
    path::Path,
};

use serde_json::Value;

use super::{
    connect::{Destinations, session::KubeSession},
    output::suggestions::Suggestions,
    shown,
};
use crate::{
    cli::{recovery::MigrateArgs, target::TargetArgs},
    decide::facts::storage_advice,
    error::Error,
    model::{
        chart::nest_values, cluster::Cluster, config::store::Store, exit_code::ExitCode,
        names::Pool, text::yaml,
    },
    ports::{Clock, Freshness, Inspection, Workloads as _},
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
    let kubernetes = KubeSession::open_to_read(
        &Destinations::default(),
        target,
        arguments.cluster.as_deref(),
    )
    .await?;
    let cluster = kubernetes.cluster().await?;
    let kube = kubernetes.with_deadlines();
    let refused = |why: &str| refused(&cluster, why);
    let servers = match kube
        .workload(&cluster, Pool::Voters, Freshness::Fresh)
        .await?
    {
        Some(set) if cluster.has_user_template() => {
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
    save(&kubernetes, &cluster, &store, file).await?;
    let mut result = UpgradeResult::new(ExitCode::Ok);
    result.message = Some(format!(
        "wrote the Helm values for {store} to {}",
        file.display()
    ));
    result.cluster = Some(cluster.reference.clone());
    let document = Suggestions::of_target(target)
        .on(cluster.platform())
        .document(Document::UpgradeResult(Box::new(result)));
    shown(screen.present(&document), ExitCode::Ok)
}

fn refused(cluster: &Cluster, why: &str) -> Error {
    let message = format!("no values for {} were written: {why}", cluster.reference);
    Error::new(ExitCode::PreflightFailed, message)
}

/// Writes the values that give the server this storage.
pub(super) async fn save<C: Clock + Clone + 'static>(
    kubernetes: &KubeSession<C>,
    cluster: &Cluster,
    store: &Store,
    file: &Path,
) -> Result<(), Error> {
    let values = kubernetes.kube.values_with_storage(cluster, store).await;
    let values = values.map_err(|why| {
        refused(cluster, &why).hint(format!(
            "Replace the storage stanza yourself, with: {}",
            store.stanza()
        ))
    })?;
    let path = kubernetes
        .kube
        .installed_chart()
        .await
        .map_or_default(|it| it.path);
    create(file, &nest_values(&path, &values)).map_err(|error| {
        Error::new(ExitCode::Usage, format!("cannot create {}", file.display()))
            .because(error)
            .hint("Rename the existing file, or choose another name")
    })
}

/// Never overwrites a file that could be the user's own values.
fn create(file: &Path, values: &str) -> io::Result<()> {
    if file.as_os_str() == "-" {
        return Err(io::Error::other(
            "the values can contain credentials, so they are not printed",
        ));
    }
    let is_small_file = file
        .metadata()
        .is_ok_and(|it| it.is_file() && it.len() < 4 << 20);
    let old = is_small_file
        .then(|| fs::read_to_string(file))
        .transpose()?;
    if let Some(old) = old {
        let parsed = |text| yaml::read::<Value>(text).ok();
        if parsed(&old).is_some_and(|it| Some(it) == parsed(values)) {
            return Ok(());
        }
        if old
            .split_once('\n')
            .is_some_and(|(_, rest)| old == with_checksum(rest))
        {
            fs::remove_file(file)?;
        }
    }
    fs::File::options()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(file)?
        .write_all(with_checksum(values).as_bytes())
}

/// The first line shows whether anyone has edited the file since baoctl wrote it.
fn with_checksum(values: &str) -> String {
    let mut checksum = flate2::Crc::new();
    checksum.update(values.as_bytes());
    format!(
        "# Written by baoctl (checksum {:08x})\n{values}",
        checksum.sum()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_unedited_file_of_baoctl_is_replaced() {
        let file = std::env::temp_dir().join(format!("baoctl-values-{}", std::process::id()));
        for (old, is_accepted, is_replaced) in [
            (with_checksum("config: old\n"), true, true),
            (
                with_checksum("config: old\n").replace("old", "edited"),
                false,
                false,
            ),
            ("config: old\n".to_owned(), false, false),
            (r#"{"config": "new"}"#.to_owned(), true, false),
        ] {
            fs::write(&file, &old).expect("a file");
            assert_eq!(create(&file, "config: new\n").is_ok(), is_accepted, "{old}");
            let now = fs::read_to_string(&file).expect("a file");
            assert_eq!(now != old, is_replaced, "{old}");
        }
        fs::remove_file(file).expect("no file");
    }
}
