//! `baoctl migrate --write-values`.

use std::{
    fs,
    io::{self, Write as _},
    os::unix::fs::OpenOptionsExt as _,
    path::Path,
};

use serde_json::{Value, json};

use super::{connect::session::KubeSession, output::carried_flags::CarriedFlags, shown};
use crate::{
    cli::{recovery::MigrateArgs, target::TargetArgs},
    decide::facts::storage_advice,
    error::Error,
    model::{exit_code::ExitCode, names::Pool, yaml},
    ports::{Freshness, Inspection, Workloads as _},
    ui::{
        Screen,
        document::{Document, UpgradeResult},
    },
};

const HEADER: &str = "# baoctl can replace this file. Copy the setting to your own values.\n";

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

/// Never overwrites a file that could be the user's own values.
fn create(file: &Path, values: &str) -> io::Result<()> {
    if file.as_os_str() == "-" {
        return Err(io::Error::other(
            "the values can contain credentials, so they are not printed",
        ));
    }
    let is_small_file = file
        .symlink_metadata()
        .is_ok_and(|it| it.is_file() && it.len() < 4 << 20);
    if is_small_file && fs::read_to_string(file).is_ok_and(|it| is_generated(&it)) {
        fs::remove_file(file)?;
    }
    fs::File::options()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(file)?
        .write_all([HEADER, values].concat().as_bytes())
}

/// Whether baoctl wrote this file, and it still has only that setting. 0.3.0 wrote JSON.
fn is_generated(text: &str) -> bool {
    let only = |config: &Value| json!({ "server": { "standalone": { "config": config } } });
    yaml::read::<Value>(text).is_ok_and(|values| {
        let expected = only(&values["server"]["standalone"]["config"]);
        values == expected && text.starts_with(HEADER) || text == format!("{expected:#}\n")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_file_that_baoctl_wrote_is_replaced() {
        let file = std::env::temp_dir().join(format!("baoctl-values-{}", std::process::id()));
        let own = "server:\n  standalone:\n    config: old\n";
        let released = json!({ "server": { "standalone": { "config": "old" } } });
        for (old, is_replaced) in [
            (format!("{HEADER}{own}"), true),
            (format!("{released:#}\n"), true),
            (own.to_owned(), false),
            (format!("{HEADER}{own}ui: true\n"), false),
        ] {
            fs::write(&file, &old).expect("a file");
            assert_eq!(create(&file, "new").is_ok(), is_replaced, "{old}");
            let now = fs::read_to_string(&file).expect("a file");
            assert_eq!(now != old, is_replaced, "{old}");
        }
        fs::remove_file(file).expect("no file");
    }
}
