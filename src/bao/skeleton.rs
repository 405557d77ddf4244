//! Reduces a snapshot to a skeleton, and loads that into the server of a trial.
//!
//! A server that loads a whole snapshot revokes leases and rotates passwords within seconds
//! (`docs/facts/openbao.md` O49). So the filter is an allowlist.

use std::io::{self, Read};

use flate2::{Compression, write::GzEncoder};
use futures::{StreamExt as _, stream};
use hyper::body::Bytes;
use sha2::{Digest as _, Sha256};

use super::{
    archive::{ArchiveError, Verified, Verifier},
    auth::Jwt,
    call::{Call, accepted},
    client::BaoClient,
    snapshot::CHUNK,
    transport::{RepairTransport, Transport},
};
use crate::{
    model::{
        explanation::Cause,
        kubernetes::{probe::Probe, workload::Pod},
        repair::Contents,
        server::node::NodeView,
        trial::Skeleton,
    },
    ports::{
        BaoNodes as _, Clock, PortError, Probes as _,
        repair::{RepairNodes as _, TemporaryRoot},
        trial::TrialServer,
        within,
    },
};

/// Archives the entries that the filter has kept.
fn archive(state: &[u8]) -> io::Result<Skeleton> {
    // Without the Raft configuration, the archive has no address of a real server.
    let meta = serde_json::json!({ "Version": 1, "ID": "trial", "Index": 1, "Term": 1, "Size": state.len() });
    let meta = meta.to_string();
    let files = [("meta.json", meta.as_bytes()), ("state.bin", state)];
    let sums = files.map(|(name, data)| format!("{}  {name}\n", hex::encode(Sha256::digest(data))));
    let sums = sums.concat();
    let mut tar = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    for (name, data) in files.into_iter().chain([("SHA256SUMS", sums.as_bytes())]) {
        let mut header = tar::Header::new_ustar();
        header.set_size(data.len() as u64);
        header.set_mode(0o600);
        tar.append_data(&mut header, name, data)?;
    }
    Ok(Skeleton(tar.into_inner()?.finish()?))
}

fn finish(
    verifier: Verifier,
) -> Result<(Verified, Contents, Result<Skeleton, String>), ArchiveError> {
    let (summary, scan) = verifier.finish_with_scan()?;
    let skeleton = match scan.kept() {
        Some(state) => archive(state).map_err(|error| error.to_string()),
        None => Err("the tables of mounts and policies are too large".to_owned()),
    };
    Ok((summary, scan.finish(), skeleton))
}

/// Verifies a snapshot like [`super::inspect`], and also returns its skeleton or why it has none.
pub(crate) fn reduce(
    file: impl Read,
) -> Result<(Verified, Contents, Result<Skeleton, String>), ArchiveError> {
    finish(Verifier::filtering().read(file)?)
}

impl<T: Transport, J: Jwt, C: Clock> BaoClient<T, J, C> {
    /// Filters a snapshot while it is downloaded, so that nothing else of it is stored.
    pub(crate) async fn download_skeleton(
        &self,
        leader: &Pod,
        progress: &dyn Fn(u64),
    ) -> Result<Skeleton, PortError> {
        let (_, skeleton) = self.scan_snapshot(leader, progress).await?;
        skeleton.map_err(PortError::other)
    }

    /// Returns what a new snapshot reveals, and its skeleton or why it has none.
    pub(crate) async fn scan_snapshot(
        &self,
        leader: &Pod,
        progress: &dyn Fn(u64),
    ) -> Result<(Contents, Result<Skeleton, String>), PortError> {
        let invalid = |error| {
            PortError::Other(
                Cause::Invalid.because(format!("the snapshot failed verification: {error}")),
            )
        };
        let mut chunks = self.open_snapshot(leader).await?;
        let mut verifier = Verifier::filtering();
        let clock = self.tokens.clock();
        let mut bytes = 0;
        while let Some(chunk) =
            within(clock, CHUNK, async { chunks.next().await.transpose() }).await?
        {
            verifier.push(&chunk).map_err(invalid)?;
            bytes += chunk.len() as u64;
            progress(bytes);
        }
        let (_, contents, skeleton) = finish(verifier).map_err(invalid)?;
        Ok((contents, skeleton))
    }
}

impl<T: RepairTransport, J: Jwt, C: Clock> TrialServer for BaoClient<T, J, C> {
    async fn view(&self, pod: &Pod) -> NodeView {
        // A probe gives a new connection less time than a busy node or a slow link needs.
        self.connect(pod).await;
        self.probe(pod).await
    }

    async fn request_probe(&self, pod: &Pod, probe: &Probe) -> Result<Option<String>, PortError> {
        self.failed_probe(pod, std::slice::from_ref(probe)).await
    }

    async fn initialize_empty(&self, pod: &Pod) -> Result<TemporaryRoot, PortError> {
        self.initialize(pod).await
    }

    async fn load(
        &self,
        pod: &Pod,
        skeleton: &Skeleton,
        root: &TemporaryRoot,
    ) -> Result<(), PortError> {
        let request = Call::put("sys/storage/raft/snapshot-force").request(Some(&root.token))?;
        let body = stream::iter([Ok(Bytes::from(skeleton.0.clone()))]);
        let sent = self
            .caller
            .transport
            .upload(pod, request, skeleton.0.len() as u64, body);
        let response = sent.await?;
        accepted(response.status(), response.body())
    }
}

#[cfg(test)]
mod tests {
    use flate2::read::GzDecoder;

    use super::*;

    #[test]
    fn the_skeleton_of_a_real_snapshot_has_its_keys_and_tables_but_no_data_or_tokens() {
        for version in ["2.6.2", "2.7.2"] {
            let root = env!("CARGO_MANIFEST_DIR");
            let path = format!("{root}/tests/it/fixtures/openbao/{version}/snapshot-leader.snap");
            let whole = std::fs::read(path).expect("a fixture");
            let skeleton = reduce(whole.as_slice())
                .expect("a snapshot")
                .2
                .expect("a skeleton");
            let [whole, skeleton] = [whole, skeleton.0].map(|it| {
                let mut tar = Vec::new();
                GzDecoder::new(it.as_slice())
                    .read_to_end(&mut tar)
                    .expect("gzip");
                String::from_utf8_lossy(&tar).into_owned()
            });
            for key in [
                "core/keyring",
                "core/hsm/barrier-unseal-keys",
                "core/mounts/",
                "core/raft/tls",
            ] {
                assert!(skeleton.contains(key), "{version} lacks {key}");
            }
            for key in [
                "logical/",
                "sys/token/",
                "core/audit",
                "core/lock",
                "Suffrage",
            ] {
                assert!(
                    whole.contains(key) && !skeleton.contains(key),
                    "{version}: {key}"
                );
            }
        }
    }
}
