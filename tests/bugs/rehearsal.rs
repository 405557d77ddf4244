use std::{
    env, fmt, fs,
    io::Read,
    path::Path,
    process::{Command, Stdio},
    sync::{
        atomic::{AtomicU32, Ordering},
        mpsc,
    },
    thread,
    time::Duration,
};

use serde_json::Value;

/// The real-time limit for one rehearsal. A rehearsal takes a second or two and detects hangs
/// itself, so reaching this limit does not count as detecting a bug.
const PATIENCE: Duration = Duration::from_secs(120);

/// The message that a rehearsal prints if the simulated baoctl process hangs.
const HANGS: &str = "the run hung";

/// How a rehearsal ended.
pub(crate) struct Ending {
    /// The exit code, or `None` if the rehearsal timed out.
    code: Option<i32>,
    /// The reported violations, each of which starts with the ID of its invariant.
    violations: Vec<String>,
    message: String,
}

impl fmt::Display for Ending {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.code {
            Some(code) => write!(f, "exit code {code} {}", self.message),
            None => write!(f, "not over after {} s", PATIENCE.as_secs()),
        }
    }
}

impl Ending {
    /// Returns the violated invariant and a description if the rehearsal failed.
    ///
    /// The invariant is L1 for a hang, and `None` for any other unexpected result.
    pub(crate) fn objection(&self) -> Option<(Option<String>, String)> {
        if let Some(first) = self.violations.first() {
            let (invariant, what) = first.split_once(" at ").unwrap_or(("", first));
            return Some((Some(invariant.to_owned()), what.to_owned()));
        }
        let by = self.message.contains(HANGS).then(|| "L1".to_owned());
        (self.code == Some(1)).then(|| (by, self.message.clone()))
    }

    /// Returns the reason if the rehearsal failed or timed out.
    pub(crate) fn unclean(&self) -> Option<String> {
        let slow = || self.code.is_none().then(|| self.to_string());
        self.objection().map(|(_, what)| what).or_else(slow)
    }
}

/// Runs a scenario with `program rehearse`. An empty `bug` enables no bug.
pub(crate) fn play(program: &Path, scenario: &str, seed: u64, bug: &str) -> Ending {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    let number = NEXT.fetch_add(1, Ordering::Relaxed);
    let stem = env::temp_dir().join(format!("baoctl-bugs-{}-{number}", std::process::id()));
    let file = stem.with_extension("yaml");
    let strategy = if scenario.contains("strategy: blueGreen") {
        "bluegreen"
    } else {
        "rolling"
    };
    fs::write(&file, scenario).expect("the scenario is written");
    let mut child = Command::new(program)
        .args(["rehearse", strategy, "--speed", "max", "-o", "json"])
        .args(["--seed", &seed.to_string(), "--scenario"])
        .arg(&file)
        .env("BAOCTL_BUG", bug)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .expect("the rehearsal starts");
    let mut out = child.stdout.take().expect("its output");
    let (told, answer) = mpsc::channel();
    let reader = thread::spawn(move || {
        let mut all = String::new();
        out.read_to_string(&mut all).expect("an answer in UTF-8");
        // Ignore a send error: the receiver may have timed out.
        let _ = told.send(all);
    });
    let answer = answer.recv_timeout(PATIENCE).ok();
    if answer.is_none() {
        child.kill().expect("it is ended");
    }
    let status = child.wait().expect("it has ended");
    let status = answer.is_some().then_some(status);
    reader.join().expect("all of it was read");
    let result: Value =
        serde_json::from_str(answer.as_deref().unwrap_or_default()).unwrap_or_default();
    fs::remove_file(&file).expect("the scenario is removed");
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    Ending {
        code: status.and_then(|status| status.code()),
        violations: result["rehearsal"]["violations"]
            .as_array()
            .into_iter()
            .flatten()
            .map(text)
            .collect(),
        message: text(&result["error"]["message"]),
    }
}
