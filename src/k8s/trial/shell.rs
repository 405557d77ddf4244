//! A shell in the trial's pod. Scripts reach it on standard input, so the configuration appears in
//! no object, argument or audit log.

use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use kube::{
    Api,
    api::{AttachParams, AttachedProcess},
};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

use super::manifest::DIRECTORY;
use crate::{
    k8s::{names::CONTAINER, workload::exec::exec_error},
    ports::{Clock, PortError, within_or},
};

/// Ends the output of a script, followed by its exit code. No configuration or log has this byte.
const END: &str = "\0";
/// The server blocks if its output is not read, so this much is buffered during a request.
const MOST_OUTPUT: usize = 16 << 20;
const POLL: Duration = Duration::from_millis(100);

/// Quotes text as one word of a script.
pub(super) fn word(text: &str) -> String {
    format!("'{}'", text.replace('\0', "").replace('\'', r"'\''"))
}

pub(super) struct Shell {
    process: AttachedProcess,
    input: Box<dyn AsyncWrite + Unpin>,
    output: Box<dyn AsyncRead + Unpin>,
    /// The output of the last script so far.
    received: Vec<u8>,
}

impl Drop for Shell {
    fn drop(&mut self) {
        self.process.abort();
    }
}

fn lost(why: impl std::fmt::Display) -> PortError {
    PortError::no_answer(format!("the connection to the trial's pod ended: {why}"))
}

impl Shell {
    pub(super) async fn open(pods: &Api<Pod>, name: &str) -> Result<Self, PortError> {
        let params = AttachParams::default()
            .container(CONTAINER)
            .stdin(true)
            .stderr(false)
            .max_stdout_buf_size(MOST_OUTPUT);
        let process = pods.exec(name, ["/bin/sh"], &params).await;
        let mut process = process.map_err(|error| exec_error(name, error))?;
        let streams = process.stdin().zip(process.stdout());
        let (input, output) = streams.ok_or_else(|| lost("it has no streams"))?;
        Ok(Self {
            process,
            input: Box::new(input),
            output: Box::new(output),
            received: Vec::new(),
        })
    }

    /// Keeps the pod running until this shell's connection closes.
    pub(super) async fn hold_pod(&mut self) -> Result<(), PortError> {
        self.send(&format!(
            "trap 'kill 1' EXIT HUP PIPE; : >{DIRECTORY}/held\n"
        ))
        .await
    }

    async fn send(&mut self, text: &str) -> Result<(), PortError> {
        self.input.write_all(text.as_bytes()).await.map_err(lost)
    }

    /// Starts a script in the background, so that the shell still notices the end of its input.
    pub(super) async fn start(&mut self, script: &str) -> Result<(), PortError> {
        self.received.clear();
        self.send(&format!(
            "{{ (\n{script}\n) 2>&1; printf '\\000%s\\n' $?; }} &\n"
        ))
        .await
    }

    /// Waits briefly for output. Returns all complete lines so far, and the exit code if there is one.
    pub(super) async fn poll(
        &mut self,
        clock: &impl Clock,
    ) -> Result<(String, Option<i32>), PortError> {
        let began = clock.monotonic();
        let mut piece = vec![0; 64 << 10];
        while self.exit_code().is_none() {
            let Some(left) = POLL.checked_sub(clock.monotonic().saturating_sub(began)) else {
                break;
            };
            let read = async { Some(self.output.read(&mut piece).await) };
            match within_or(clock, left, read, |_| None)
                .await
                .transpose()
                .map_err(lost)?
            {
                None => break,
                Some(0) => return Err(lost("its container has stopped")),
                Some(length) => self.received.extend_from_slice(&piece[..length]),
            }
            if self.received.len() > MOST_OUTPUT {
                return Err(PortError::Invalid(
                    "the server's output is too long".to_owned(),
                ));
            }
        }
        let text = String::from_utf8_lossy(&self.received);
        let code = self.exit_code();
        let end = text.rfind(if code.is_some() { END } else { "\n" });
        Ok((text[..end.unwrap_or(0)].to_owned(), code))
    }

    fn exit_code(&self) -> Option<i32> {
        let last = &self.received[self.received.len().saturating_sub(5)..];
        let last = String::from_utf8_lossy(last);
        last.rsplit_once(END)?.1.strip_suffix('\n')?.parse().ok()
    }

    /// Runs a script to its end. The caller limits the time.
    pub(super) async fn run(
        &mut self,
        script: &str,
        clock: &impl Clock,
    ) -> Result<(String, i32), PortError> {
        self.start(script).await?;
        loop {
            if let (text, Some(code)) = self.poll(clock).await? {
                return Ok((text, code));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_reads_a_word_as_text() {
        let text = "a'b\"$(exit 1)`exit 1`\\\n*; '";
        let script = format!("printf %s {}", word(text));
        let output = std::process::Command::new("/bin/sh")
            .args(["-c", &script])
            .output();
        assert_eq!(output.expect("a shell").stdout, text.as_bytes());
    }
}
