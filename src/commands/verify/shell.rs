//! Runs the `--verify` command with `sh -c`, in a process group of its own.

use std::{
    env,
    io::{self, PipeReader, Read},
    os::unix::process::CommandExt,
    process::{Child, Command, Stdio},
    sync::{
        Arc, Mutex, PoisonError,
        mpsc::{self, Receiver},
    },
    thread,
    time::Duration,
};

use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process_group, waitid};

use super::output::Tail;
use crate::{
    cli::verify::Script,
    model::{names::ClusterRef, run::verification::VerifyContext},
    ports::{Execution, VerifyCommand},
};

/// How long to wait for the rest of the output. A limit is needed because a child that left the
/// process group survives the kill, and can keep the pipe open indefinitely.
const DRAIN: Duration = Duration::from_secs(1);

/// The user's command for one cluster.
#[derive(Debug)]
pub(super) struct Shell {
    script: Script,
    cluster: ClusterRef,
}

impl Shell {
    pub(super) const fn new(script: Script, cluster: ClusterRef) -> Self {
        Self { script, cluster }
    }
}

const SHELL: &str = "/bin/sh";

impl VerifyCommand for Shell {
    fn start(&self, context: &VerifyContext) -> io::Result<Box<dyn Execution>> {
        let (reader, writer) = io::pipe()?;
        let tail = Arc::new(Mutex::new(Tail::default()));
        let (open, closed) = mpsc::channel();
        let filled = Arc::clone(&tail);
        thread::Builder::new().spawn(move || {
            copy(reader, &filled);
            drop(open);
        })?;
        let pod = context.pod.as_ref().map(ToString::to_string);
        let version = context.version.as_ref().map(ToString::to_string);
        // Values from the cluster reach the shell only as variables, never as code.
        let child = Command::new(SHELL)
            .args(["-c", "--", self.script.as_str()])
            .env("BAOCTL_CLUSTER", &self.cluster.name)
            .env("BAOCTL_NAMESPACE", &self.cluster.namespace)
            .env("BAOCTL_PHASE", context.phase.to_string())
            .env("BAOCTL_POD", pod.unwrap_or_default())
            .env("BAOCTL_VERSION", version.unwrap_or_default())
            .env("BAOCTL_FROM_VERSION", context.from.to_string())
            .env("BAOCTL_TARGET_VERSION", context.target.to_string())
            .stdin(Stdio::null())
            .stdout(writer.try_clone()?)
            .stderr(writer)
            .process_group(0)
            .spawn()
            .map_err(|error| io::Error::new(error.kind(), format!("{SHELL}: {error}")))?;
        Ok(Box::new(Process {
            group: Group(Some(child)),
            tail,
            closed,
        }))
    }
}

fn copy(mut pipe: PipeReader, tail: &Mutex<Tail>) {
    let mut buffer = [0; 4096];
    loop {
        match pipe.read(&mut buffer) {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Ok(0) | Err(_) => return,
            Ok(length) => {
                let mut tail = tail.lock().unwrap_or_else(PoisonError::into_inner);
                tail.push(&buffer[..length]);
            }
        }
    }
}

#[derive(Debug)]
struct Process {
    group: Group,
    tail: Arc<Mutex<Tail>>,
    /// Disconnects at the end of the output.
    closed: Receiver<()>,
}

impl Execution for Process {
    fn result(&mut self) -> Option<Result<(), String>> {
        let shell = Pid::from_child(self.group.0.as_ref()?);
        // `NOWAIT` leaves the shell unreaped, so that its process group ID cannot be reused before
        // the group is killed.
        let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        let status = match waitid(WaitId::Pid(shell), options) {
            Ok(status) => status?,
            Err(error) => return Some(Err(format!("did not report an exit status: {error}"))),
        };
        Some(match (status.exit_status(), status.terminating_signal()) {
            (Some(0), _) => Ok(()),
            (Some(code), _) => Err(format!("exited with code {code}")),
            (None, Some(signal)) => Err(format!("was killed by signal {signal}")),
            (None, None) => Err("ended without an exit code".to_owned()),
        })
    }

    fn into_output(self: Box<Self>) -> Vec<String> {
        drop(self.group);
        let _ = self.closed.recv_timeout(DRAIN);
        let tokens = ["BAO_TOKEN", "VAULT_TOKEN"].map(|name| env::var(name).unwrap_or_default());
        let mut tail = self.tail.lock().unwrap_or_else(PoisonError::into_inner);
        tail.lines(&tokens.map(|token| token.trim().to_owned()))
    }
}

/// The shell, which leads the process group. Dropping it kills the group.
#[derive(Debug)]
struct Group(Option<Child>);

impl Drop for Group {
    fn drop(&mut self) {
        let Some(mut shell) = self.0.take() else {
            return;
        };
        if let Err(error) = kill_process_group(Pid::from_child(&shell), Signal::KILL) {
            tracing::debug!(%error, "could not kill the --verify command");
        }
        // Reap the shell on another thread, so that a process that cannot be killed does not block
        // the run.
        let _ = thread::Builder::new().spawn(move || shell.wait());
    }
}

#[cfg(test)]
mod tests {
    use std::{fs, io::BufRead};

    use super::*;
    use crate::model::{names::PodName, run::verification::VerifyPhase, version::Version};

    fn start(script: &str, pod: &str) -> Box<dyn Execution> {
        let cluster = ClusterRef {
            namespace: "vault".to_owned(),
            name: "prod".to_owned(),
        };
        let context = VerifyContext {
            phase: VerifyPhase::AfterPod,
            pod: Some(PodName(pod.to_owned())),
            version: None,
            from: Version::new(2, 6, 1),
            target: Version::new(2, 6, 2),
        };
        let shell = Shell::new(script.parse().expect("a script"), cluster);
        shell.start(&context).expect("a shell")
    }

    #[test]
    fn a_failed_script_reports_stdout_and_stderr_and_pod_names_are_not_shell_expanded() {
        let mut execution = start(r#"echo "$BAOCTL_POD"; echo bad >&2; exit 7"#, "$(echo x)");
        let result = loop {
            match execution.result() {
                Some(result) => break result,
                None => thread::yield_now(),
            }
        };
        assert_eq!(result, Err("exited with code 7".to_owned()));
        assert_eq!(execution.into_output(), ["$(echo x)", "bad"]);
    }

    #[test]
    fn dropping_an_execution_kills_its_background_processes() {
        let fifo = env::temp_dir().join(format!("baoctl-verify-{}", std::process::id()));
        let made = Command::new("mkfifo").arg(&fifo).status();
        assert!(made.expect("mkfifo").success());
        let script = r#"(echo started; sleep 60; echo survived) > "$BAOCTL_POD" & wait"#;
        let execution = start(script, &fifo.to_string_lossy());
        let mut lines = io::BufReader::new(fs::File::open(&fifo).expect("the FIFO")).lines();
        assert_eq!(lines.next().expect("a line").expect("text"), "started");
        fs::remove_file(&fifo).expect("the FIFO");
        drop(execution);
        assert!(lines.next().is_none());
    }
}
