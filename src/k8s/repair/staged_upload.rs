//! Copies a snapshot into the leader's container, where `bao` uploads it. Only that second step
//! counts towards the listener's `http_read_timeout`.

use std::{io, pin::pin, time::Duration};

use futures::{
    Stream, StreamExt as _,
    future::{Either, select},
};
use k8s_openapi::api::core::v1::Pod;
use kube::api::AttachParams;
use secrecy::{ExposeSecret as _, SecretString};
use tokio::io::{
    AsyncBufReadExt as _, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, BufReader,
};

use crate::{
    k8s::{adapter::Kube, client::errors::clean, names::CONTAINER, workload::exec::exec_error},
    model::repair::SealKey,
    ports::{
        Clock, PortError,
        repair::{StagedUpload, TRANSFER},
        within,
    },
};

const SCRIPT: &str = include_str!("staged_upload.sh");
/// `bao status` exits with 2 if the server is sealed.
const PROBE: &str = r#"timeout 5 head -c 0 /dev/null && stat -Lc %s /dev/null && sha256sum /dev/null && { bao status "$@" || [ $? = 2 ]; }"#;
/// The timeout for each piece. It detects a connection that has fallen silent.
const STALL: Duration = Duration::from_secs(60);
/// The lowest speed at which the container is expected to read the copy back, in bytes per second.
const CHECKED_PER_SECOND: u64 = 8 << 20;
const BUFFER: usize = 256 << 10;
const MOST_OUTPUT: u64 = 64 << 10;

impl<C: Clock + 'static> Kube<C> {
    pub(super) async fn probe_staging(&self, pod: &str, flags: &[String]) -> bool {
        let mut command = vec!["/bin/sh", "-c", PROBE, "sh"];
        command.extend(flags.iter().map(String::as_str));
        let result = self.exec_within(STALL, pod, &command).await;
        result
            .inspect_err(|why| tracing::info!("cannot upload from pod {pod}: {why}"))
            .is_ok()
    }

    pub(super) async fn stage_and_upload(
        &self,
        upload: &StagedUpload<'_>,
        pieces: impl Stream<Item = io::Result<Vec<u8>>>,
        token: impl Future<Output = Result<SecretString, PortError>>,
    ) -> Result<(), PortError> {
        let name = upload.pod.as_str();
        // Until the token is sent, no server has received anything.
        let not_sent = |why: String| {
            PortError::Invalid(clean(&format!("cannot copy it to pod {name}: {why}")))
        };
        let clock = self.clock.as_ref();
        let params = AttachParams::default()
            .container(CONTAINER)
            .stdin(true)
            .stderr(false)
            .max_stdin_buf_size(BUFFER);
        let start = async {
            let process = self.api::<Pod>().exec(name, command(upload), &params).await;
            process.map_err(|error| exec_error(name, error))
        };
        let process = within(clock, STALL, start).await;
        let mut process = process.map_err(|error| not_sent(error.to_string()))?;
        let streams = process.stdin().zip(process.stdout());
        let (mut input, output) = streams.ok_or_else(|| not_sent("no streams".to_owned()))?;
        let mut output = BufReader::new(output.take(MOST_OUTPUT));

        let mut text = String::new();
        {
            // kube does not fail a write after the script has ended, so its output ends the copy.
            let first_line = pin!(output.read_line(&mut text));
            let copy = pin!(self.copy(pieces, &mut input, upload.snapshot.bytes));
            if let Either::Right((error, _)) = select(first_line, copy).await {
                return Err(not_sent(error.to_string()));
            }
        }
        match text.trim() {
            "verified" => {}
            "" => return Err(not_sent("the connection has closed".to_owned())),
            why => return Err(not_sent(why.to_owned())),
        }

        text.clear();
        let token = token.await?;
        let finish = async {
            let line = [token.expose_secret(), "\n"];
            for part in line {
                input.write_all(part.as_bytes()).await.map_err(lost)?;
            }
            output.read_to_string(&mut text).await.map_err(lost)
        };
        within(clock, TRANSFER, finish).await?;
        outcome(&text)
    }

    /// Sends the pieces. Returns only if that fails, or if the script has had enough time to verify them.
    async fn copy(
        &self,
        pieces: impl Stream<Item = io::Result<Vec<u8>>>,
        input: &mut (impl AsyncWrite + Unpin),
        bytes: u64,
    ) -> PortError {
        let mut pieces = pin!(pieces);
        while let Some(piece) = pieces.next().await {
            let write = async {
                let piece = piece.map_err(|error| PortError::other(error.to_string()))?;
                input.write_all(&piece).await.map_err(lost)
            };
            if let Err(error) = within(self.clock.as_ref(), STALL, write).await {
                return error;
            }
        }
        let patience = STALL + Duration::from_secs(bytes / CHECKED_PER_SECOND);
        self.clock.sleep(patience.min(TRANSFER)).await;
        PortError::no_answer("the pod has not confirmed the copy")
    }
}

fn command(upload: &StagedUpload<'_>) -> Vec<String> {
    let size = upload.snapshot.bytes.to_string();
    let force = (upload.seal == SealKey::Different).to_string();
    let checksum = &upload.snapshot.sha256;
    let words = [
        "/bin/sh",
        "-c",
        SCRIPT,
        "sh",
        upload.directory,
        &size,
        checksum,
        &force,
    ];
    let words = words.into_iter().map(str::to_owned);
    words.chain(upload.flags.iter().cloned()).collect()
}

#[expect(clippy::needless_pass_by_value, reason = "it is passed to map_err")]
fn lost(error: io::Error) -> PortError {
    PortError::no_answer(format!("the connection to the pod has ended: {error}"))
}

/// Reads what the script has printed after the token. Only a status of 4xx shows that the server
/// will not apply the snapshot.
fn outcome(output: &str) -> Result<(), PortError> {
    let output = output.trim();
    match output.lines().last() {
        Some("accepted") => Ok(()),
        Some("standby") => Err(PortError::Conflict {
            what: "the active server".to_owned(),
        }),
        None => Err(PortError::no_answer("the connection to the pod has closed")),
        _ => match output.split_once("Code: ") {
            Some((_, response)) if response.starts_with('4') => {
                Err(PortError::Invalid(clean(&format!("status {response}"))))
            }
            _ => Err(PortError::no_answer(clean(output))),
        },
    }
}

#[cfg(test)]
mod tests;
