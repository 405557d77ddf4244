//! Runs a container's command with the real `sh`, on a temporary copy of a simulated volume.

use std::{
    collections::BTreeMap,
    env, fs,
    path::{Path, PathBuf},
    process::{self, Command},
    sync::{
        Mutex,
        atomic::{AtomicU64, Ordering},
    },
};

use crate::sim::servers::recovery::Files;

/// Replaces the programs that would otherwise read or change the machine that runs the tests.
const PRELUDE: &str = r#"
df() { echo "Filesystem 1024-blocks Used Available Capacity Mounted"; echo "volume 1048576 2048 $FREE 1% /"; }
du() { shift; for file; do printf '1024\t%s\n' "$file"; done; }
date() { echo "$NOW"; }
sync() { :; }
pidof() { echo sidecar server; }
kill() { [ "$*" = "-0 server" ] || { [ "$*" = server ] && : >"$SIGNAL"; }; }
cat() { case ${1-} in /proc/server/cmdline) printf 'bao\0server\0' ;; /proc/*) echo unconfined ;; *) command cat "$@" ;; esac; }
"#;
/// The Unix time that every script sees. Times in its arguments are shifted to match, so that a
/// result can be reused at another simulated time.
const NOW: i64 = 1_700_000_000;
const FREE_KIB: &str = "1000000";

/// A temporary directory that is removed when it is dropped.
pub(crate) struct Scratch(pub(crate) PathBuf);

impl Scratch {
    pub(crate) fn new() -> Self {
        static COUNT: AtomicU64 = AtomicU64::new(0);
        let number = COUNT.fetch_add(1, Ordering::Relaxed);
        let path = env::temp_dir().join(format!("baoctl-repair-{}-{number}", process::id()));
        fs::create_dir_all(&path).expect("a temporary directory");
        Self(path)
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

#[derive(Debug, Clone, Default)]
pub(super) struct Output {
    pub(super) code: i32,
    pub(super) stdout: String,
    /// The container's termination message.
    pub(super) message: String,
    pub(super) has_signalled: bool,
    pub(super) files: Files,
}

/// Runs `command` at the Unix time `now`, with `files` mounted at `mount`.
pub(super) fn run(command: &[String], mount: &str, files: Files, now: i64) -> Output {
    static RESULTS: Mutex<BTreeMap<(Files, Vec<String>), Output>> = Mutex::new(BTreeMap::new());
    let shifted = |word: &String| match word.parse::<i64>() {
        Ok(time) if time > NOW => (time - now + NOW).to_string(),
        _ => word.clone(),
    };
    let input = (files, command.iter().map(shifted).collect());
    let results = || RESULTS.lock().expect("the cache");
    if let Some(output) = results().get(&input) {
        return output.clone();
    }
    let output = run_uncached(&input.1, mount, &input.0);
    results().insert(input, output.clone());
    output
}

fn run_uncached(command: &[String], mount: &str, files: &Files) -> Output {
    let scratch = Scratch::new();
    let [volume, result, signal] = ["volume", "result", "signal"].map(|it| scratch.0.join(it));
    fs::create_dir(&volume).expect("a directory");
    for (path, contents) in files {
        let created = match contents {
            Some(text) => fs::write(volume.join(path), text),
            None => fs::create_dir(volume.join(path)),
        };
        created.expect("a file of the volume");
    }
    let (script, arguments) = match command {
        [_, flag, script, rest @ ..] if flag == "-c" => {
            (script.as_str(), rest.get(1..).unwrap_or_default())
        }
        _ => ("\"$@\"", command),
    };
    // Every absolute path is mapped into the temporary directory.
    let arguments = arguments.iter().map(|word| match word.strip_prefix(mount) {
        Some(rest) => format!("{}{rest}", volume.display()),
        None if word.starts_with('/') && !word.starts_with("/proc/") => {
            format!("{}{word}", scratch.0.display())
        }
        None => word.clone(),
    });
    let output = Command::new("sh")
        .args(["-c", &format!("{PRELUDE}{script}"), "sh"])
        .args(arguments)
        .current_dir(&scratch.0)
        .envs([("RESULT", &result), ("SIGNAL", &signal)])
        .envs([("NOW", NOW.to_string().as_str()), ("FREE", FREE_KIB)])
        .output()
        .expect("a shell");
    let stdout = String::from_utf8_lossy(&output.stdout).into_owned();
    let log = (!output.status.success())
        .then(|| format!("{stdout}{}", String::from_utf8_lossy(&output.stderr)));
    let mut files = Files::new();
    read(&volume, "", &mut files);
    Output {
        code: output.status.code().unwrap_or(137),
        message: fs::read_to_string(result).ok().or(log).unwrap_or_default(),
        stdout,
        has_signalled: signal.exists(),
        files,
    }
}

fn read(directory: &Path, prefix: &str, files: &mut Files) {
    for entry in fs::read_dir(directory).expect("a directory").flatten() {
        let name = format!("{prefix}{}", entry.file_name().to_string_lossy());
        if entry.path().is_dir() {
            read(&entry.path(), &format!("{name}/"), files);
        }
        files.insert(name, fs::read_to_string(entry.path()).ok());
    }
}
