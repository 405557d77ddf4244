//! Finds the cause of a server's failure in its log.
//!
//! The patterns come from 2.6.2 and 2.7.2 servers that were started with each of these faults.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};

use crate::model::{audit_device::AuditDevice, halt::HaltReason, halt_cause::HaltCause};

/// Why a server exited or cannot lead, with the log line that shows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cause<'a> {
    /// The cause, as a sentence fragment.
    pub what: &'static str,
    /// The log line that shows the cause.
    pub line: &'a str,
}

/// The prefix of the lines that the container wrote before its last restart.
const PREVIOUS: &str = "previous: ";
/// A server prints this once its seal, storage and listeners are set up.
const STARTED: &str = "==> OpenBao server started!";
const STEP_DOWN_QUEUED: &str = "an earlier step-down is stuck in the queue";
pub(crate) const CORRUPT: &str = "its Raft data is corrupt";
pub(crate) const BLOCKED: &str = "a repair has set its data aside and blocked it";
pub(crate) const LOCKED: &str = "a migration has locked its storage";
pub(crate) const SEAL_KEY_MISSING: &str = "its static seal lacks the key that encrypts its data";
pub(crate) const UNSEAL_FAILED: &str = "its seal fails to unseal it";
pub(crate) const AUDIT_WRITE_FAILED: &str = "it cannot write to its audit device";
pub(crate) const TOO_OLD_TO_LEAD: &str =
    "a newer version has been leader, so this version can no longer become leader";
const AUDIT_SETUP_FAILED: &str = "an audit device cannot be initialized";
const AUDIT_CONFLICT: &str = "an audit stanza conflicts with the stored device";
const SEAL_NOT_BUILT_IN: &str = "this version has no built-in seal of that type (since 2.7, the \
                                 seals of cloud providers are plugins)";
const PLUGIN_CHECKSUM: &str = "the sha256sum of its seal plugin is missing or does not match";
const PLUGIN_UNUSABLE: &str = "its seal plugin cannot be started";
/// The beginnings of the errors with which a server exits. Before 2.6, it prints the second one.
const SEAL_ERRORS: [&str; 2] = ["Error configuring seal", "Error parsing Seal configuration"];
const DOWNLOAD_ERROR: &str = "Error downloading plugins";
/// Part of the error with which an elected server gives up its leadership.
pub(crate) const REGISTRATION_ERROR: &str = "failed to set up declarative plugins";
const REGISTRATION_FAILED: &str = "it cannot register a declared plugin";
const CATALOG_ERROR: &str = "Error creating KMS plugin catalog";
const SETUP_FAILED: &str = "its setup after unsealing failed";
/// Part of the error with which an old server fails to become active.
pub(crate) const NEWER_HAS_LED: &str = "failed to load response wrapping policy";

/// Parts of the errors with which a connection fails.
pub(crate) const UNREACHABLE: [&str; 8] = [
    "connection refused",
    "connection reset",
    "send request failed",
    "no such host",
    "i/o timeout",
    "Client.Timeout",
    "no route to host",
    "context deadline exceeded",
];
/// Part of every line of the leader's periodic test of its seal.
pub(crate) const SEAL_HEALTH: &str = " seal ";
/// Part of the lines with which a server enables or disables an audit device.
pub(crate) const AUDIT_BACKEND: &str = "abled audit backend";

/// The line in which a leader's periodic test of its seal has just failed. The leader repeats a
/// failed test every minute, but logs its recovery only at level INFO.
pub(crate) fn failed_seal_test(log: &[String], now: Timestamp) -> Option<&String> {
    const REPEATED_WITHIN: SignedDuration = SignedDuration::from_secs(150);
    let is_result = |it: &&String| {
        it.contains("seal health test value") || it.contains("seal backend is now healthy")
    };
    let line = log
        .iter()
        .rfind(is_result)
        .filter(|it| can_be_a_failure(it))?;
    let time = field(line, "@timestamp").or_else(|| line.split(' ').next());
    let age = time?.parse::<Timestamp>().map(|at| now.duration_since(at));
    age.ok()
        .is_none_or(|it| it < REPEATED_WITHIN)
        .then_some(line)
}

/// The audit devices that a log shows as enabled.
pub(crate) fn audit_devices(log: &[String]) -> Vec<AuditDevice> {
    let mut devices = BTreeMap::new();
    for line in log.iter().filter(|it| level(it).is_some()) {
        let device = AuditDevice::named(
            field(line, "path").unwrap_or_default(),
            field(line, "type").unwrap_or_default(),
        );
        if line.contains("enabled audit backend") {
            devices.insert(device.path.clone(), device);
        } else {
            devices.remove(&device.path);
        }
    }
    devices.into_values().collect()
}

/// The value of a field of a line, in the text or the JSON format.
pub(crate) fn field<'a>(line: &'a str, name: &str) -> Option<&'a str> {
    let json = line.split_once(&format!("\"{name}\":"));
    let (_, rest) = json.or_else(|| line.split_once(&format!(" {name}=")))?;
    match rest.strip_prefix('"') {
        Some(quoted) => quoted.split('"').next(),
        None => rest.split(' ').next(),
    }
}

/// Whether this log line shows that the server cannot become active because a newer version has
/// been leader.
pub(crate) fn shows_newer_leader(line: &str) -> bool {
    can_be_a_failure(line) && line.contains(NEWER_HAS_LED) && line.contains("check-and-set")
}

/// The most recent cause of failure that a log shows.
#[must_use]
pub fn cause(log: &[String]) -> Option<Cause<'_>> {
    causes(log).next()
}

/// The newest cause in the log that can explain a halt with this reason. A queued step-down
/// explains only a step-down halt.
pub(crate) fn cause_of(reason: HaltReason, log: &[String]) -> Option<Cause<'_>> {
    let is_step_down = matches!(
        reason,
        HaltReason::StepDownFailed | HaltReason::StepDownIgnored
    );
    causes(log).find(|cause| is_step_down || cause.what != STEP_DOWN_QUEUED)
}

/// Whether a server logged this line at level ERROR, as text or as JSON.
pub(crate) fn is_error(line: &str) -> bool {
    level(line).is_some_and(|level| level.eq_ignore_ascii_case("error"))
}

fn level(line: &str) -> Option<&str> {
    let line = line.strip_prefix(PREVIOUS).unwrap_or(line);
    if line.starts_with('{') {
        // Search the text instead of parsing it as JSON, because long lines are truncated.
        return line.split_once("\"@level\":\"")?.1.split('"').next();
    }
    let mut words = line.split_whitespace().take(2);
    words.find_map(|word| word.strip_prefix('[')?.strip_suffix(']'))
}

/// Whether a line can report a server failure: it has level ERROR or WARN, or is plain text without
/// a level, as fatal errors are.
fn can_be_a_failure(line: &str) -> bool {
    match level(line) {
        Some(level) => is_error(line) || level.eq_ignore_ascii_case("warn"),
        // Skip JSON without a level: it comes from an audit device that writes to stdout, and its
        // errors are those of client requests.
        None => !line.starts_with('{'),
    }
}

/// The causes of failure that a log shows, newest first.
pub(crate) fn causes(log: &[String]) -> impl Iterator<Item = Cause<'_>> {
    let started = log.iter().rposition(|line| line.contains(STARTED));
    let lines = log.iter().enumerate().rev();
    lines.filter_map(move |(index, line)| {
        let text = line.strip_prefix(PREVIOUS).unwrap_or(line);
        if !can_be_a_failure(text) {
            return None;
        }
        // Ignore a startup error or corruption if the server started successfully afterwards.
        let is_resolved = started.is_some_and(|started| index < started);
        let what = startup_error(text, &log[index..]).filter(|_| !is_resolved);
        let is_corrupt = is_crash(text)
            && !text.contains("out of memory")
            && !is_resolved
            && crashed_in_database(&log[index..]);
        let what = what.or(is_corrupt.then_some(CORRUPT));
        let what =
            what.or_else(|| runtime_error(text).filter(|it| !has_ended(it, text, &log[index..])))?;
        Some(Cause { what, line })
    })
}

/// Whether the `later` lines show a success of the operation that failed in `line`. A failed setup
/// as leader never ends this way, because the server then completes its setup as a standby.
fn has_ended(what: &str, line: &str, later: &[String]) -> bool {
    let success = match what {
        SEAL_KEY_MISSING | UNSEAL_FAILED => "vault is unsealed",
        SETUP_FAILED | AUDIT_SETUP_FAILED | AUDIT_CONFLICT
            if line.contains("read-only post-unseal") =>
        {
            "post-unseal setup complete"
        }
        _ => return false,
    };
    later.iter().any(|it| it.contains(success))
}

/// The first line of `log`, and the following lines that belong to the same message.
pub(crate) fn message(log: &[String]) -> &[String] {
    const MOST_LINES: usize = 10;
    let Some((first, rest)) = log.split_first() else {
        return log;
    };
    let continues = |line: &&String| {
        let text = line.strip_prefix(PREVIOUS).unwrap_or(line);
        line.starts_with(PREVIOUS) == first.starts_with(PREVIOUS)
            && level(text).is_none()
            && !text.starts_with('{')
            && !text.starts_with("==>")
    };
    let more = if is_crash(first) {
        0
    } else {
        rest.iter().take(MOST_LINES).take_while(continues).count()
    };
    &log[..=more]
}

/// The lines of the message that names a cause.
pub(crate) fn message_of<'a>(log: &'a [String], line: &str) -> &'a [String] {
    let at = log.iter().rposition(|it| it == line);
    message(&log[at.unwrap_or(log.len())..])
}

/// Whether a cause lies in the seal or in a plugin. The server's data is then not at fault.
pub(crate) fn origin(cause: &Cause<'_>) -> Option<HaltCause> {
    let any = |texts: [&str; 2]| texts.iter().any(|it| cause.line.contains(it));
    if [
        SEAL_NOT_BUILT_IN,
        PLUGIN_CHECKSUM,
        PLUGIN_UNUSABLE,
        REGISTRATION_FAILED,
    ]
    .contains(&cause.what)
        || any([DOWNLOAD_ERROR, CATALOG_ERROR])
    {
        Some(HaltCause::Plugin)
    } else {
        (any(SEAL_ERRORS) || cause.what == UNSEAL_FAILED).then_some(HaltCause::Seal)
    }
}

/// Describes the error that begins in `line`, if it makes a server exit during startup. `log`
/// starts with that line.
fn startup_error(line: &str, log: &[String]) -> Option<&'static str> {
    let begins = |text: &str| line.contains(text);
    let says = |text: &str| message(log).iter().any(|it| it.contains(text));
    let any = |texts: &[&str]| texts.iter().any(|text| says(text));
    let unreachable = || any(&UNREACHABLE);
    Some(if SEAL_ERRORS.into_iter().any(begins) {
        if says("unknown wrapper") {
            SEAL_NOT_BUILT_IN
        } else if any(&[
            "checksums did not match",
            "no checksum provided",
            "invalid plugin sha256",
        ]) {
            PLUGIN_CHECKSUM
        } else if any(&["plugin directory", "plugin client", "command path"]) {
            PLUGIN_UNUSABLE
        } else if says("no such file") {
            "a file that its seal requires does not exist"
        } else if unreachable() {
            "its seal service is unreachable"
        } else if says("NoCredentialProviders") {
            "its seal has no credentials"
        } else if any(&["Code: 403", "AccessDenied", "bad token"]) {
            "its seal service rejects its credentials"
        } else {
            "its seal cannot be configured"
        }
    } else if begins(DOWNLOAD_ERROR) {
        if any(&["read-only file system", "permission denied"]) {
            "it cannot write a downloaded plugin to plugin_directory"
        } else if says("plugin hash mismatch") {
            "a downloaded plugin does not match its sha256sum"
        } else if says("config not valid") {
            "this version does not accept a plugin stanza"
        } else if unreachable() {
            "the registry of a plugin is unreachable"
        } else {
            "it cannot download a plugin"
        }
    } else if begins("Storage migration in progress")
        || begins("\"locked-by-baoctl\"")
        || begins("/raft/snapshots: not a directory")
    {
        LOCKED
    } else if begins("Error initializing core") {
        "its core cannot be initialized"
    } else if begins("unknown storage type") || begins("Unknown storage type") {
        "this version does not support the configured storage type"
    } else if begins("error initializing storage") || begins("Error initializing storage") {
        if says("invalid database") {
            CORRUPT
        } else if says("vault.db: is a directory") {
            BLOCKED
        } else if says("permission denied") {
            "it does not have permission to open its storage"
        } else if says("failed to open bolt file: timeout") {
            "its Raft data is in use by another process"
        } else {
            "its storage cannot be opened"
        }
    } else if begins("Error initializing listener") {
        if says("loading TLS cert") {
            "its listener's TLS certificate cannot be loaded"
        } else if says("address already in use") {
            "its listener's address is already in use"
        } else {
            "its listener cannot be initialized"
        }
    } else if begins("error loading configuration") {
        "its configuration cannot be loaded"
    } else if begins(CATALOG_ERROR) {
        if says("plugin directory") && says("no such file") {
            "its plugin directory does not exist"
        } else {
            "its KMS plugins cannot be initialized"
        }
    } else {
        return None;
    })
}

/// Whether this is the first line of a Go panic or fatal signal.
fn is_crash(line: &str) -> bool {
    let line = line.strip_prefix(PREVIOUS).unwrap_or(line).trim_start();
    let starts = ["panic: ", "fatal error: ", "unexpected fault address"];
    starts.iter().any(|start| line.starts_with(start))
}

/// Whether a stack trace starts in bbolt, the database that stores the Raft data. It panics on
/// damaged pages, and causes a memory fault on a truncated file.
fn crashed_in_database(trace: &[String]) -> bool {
    let lines = trace
        .iter()
        .map(|it| it.strip_prefix(PREVIOUS).unwrap_or(it));
    let mut frames = lines
        .skip_while(|line| !line.starts_with("goroutine "))
        .skip(1);
    // Find the first call outside the Go runtime. Skip the source path that follows each call.
    let is_call = |line: &&str| line.ends_with(')') && !line.starts_with(['/', '\t']);
    let is_runtime = |line: &str| line.starts_with("runtime") || line.starts_with("panic(");
    let first = frames.find(|line| is_call(line) && !is_runtime(line));
    first.is_some_and(|call| call.starts_with("go.etcd.io/bbolt"))
}

/// The newest of the last lines in which a server cannot write its Raft files for lack of space.
/// A server repeats this error for as long as it lasts.
pub(crate) fn full_volume(log: &[String]) -> Option<&String> {
    const RECENT_LINES: usize = 60;
    let mut recent = log
        .iter()
        .rev()
        .take(RECENT_LINES)
        .take_while(|it| !it.contains(STARTED));
    recent.find(|line| {
        can_be_a_failure(line)
            && ["no space left on device", "disk quota exceeded"]
                .iter()
                .any(|it| line.contains(it))
            && ["raft", "vault.db"].iter().any(|it| line.contains(it))
    })
}

/// A server logs this text before it loads its mounts.
pub(crate) const SETUP: &str = "post-unseal setup starting";

/// The line with which a setup began that has neither completed nor failed.
pub(crate) fn unfinished_setup(log: &[String]) -> Option<&String> {
    let last = log.iter().rfind(|it| it.contains("post-unseal setup "));
    last.filter(|it| it.contains(SETUP))
}

pub(crate) fn is_setup_failure(cause: &Cause<'_>) -> bool {
    [
        TOO_OLD_TO_LEAD,
        AUDIT_SETUP_FAILED,
        AUDIT_CONFLICT,
        REGISTRATION_FAILED,
        SETUP_FAILED,
    ]
    .contains(&cause.what)
}

/// The log lines to show as evidence: the one that names the cause. If the cause is unknown,
/// returns the error that the server repeats most often, or else the last three lines.
pub(crate) fn quotable<'a>(log: &'a [String], cause: Option<Cause<'a>>) -> Vec<&'a str> {
    const LAST_LINES: usize = 3;
    let lines = || log.iter().map(String::as_str);
    if let Some(cause) = cause {
        // After a failed setup, also quote the preceding error, which names what failed. A few
        // teardown lines separate the two.
        let before = lines().rev().skip_while(|line| *line != cause.line).skip(1);
        let detail = before.take(10).find(|line| is_error(line));
        let detail = detail.filter(|it| is_setup_failure(&cause) && !it.contains("storage.raft"));
        let messages = detail
            .into_iter()
            .chain([cause.line])
            .flat_map(|it| message_of(log, it));
        return messages.map(String::as_str).collect();
    }
    let mut errors = BTreeMap::<String, (usize, &str)>::new();
    for line in lines().filter(|line| is_error(line)) {
        let shape = line.chars().filter(|c| !c.is_ascii_digit()).collect();
        let (count, newest) = errors.entry(shape).or_default();
        (*count, *newest) = (*count + 1, line);
    }
    let repeated = errors.into_values().max().filter(|(count, _)| *count > 1);
    let last = lines().skip(log.len().saturating_sub(LAST_LINES));
    repeated.map_or_else(|| last.collect(), |(_, line)| vec![line])
}

fn runtime_error(line: &str) -> Option<&'static str> {
    let says = |text: &str| line.contains(text);
    Some(if shows_newer_leader(line) {
        TOO_OLD_TO_LEAD
    } else if says("manual step-down operation already queued") {
        STEP_DOWN_QUEUED
    } else if says("failed to setup audit table") || says("failed to create new audit device") {
        AUDIT_SETUP_FAILED
    } else if says("modifications to audit devices are not allowed")
        || says("was already created by API")
    {
        AUDIT_CONFLICT
    } else if says(REGISTRATION_ERROR) {
        REGISTRATION_FAILED
    } else if says("post-unseal setup failed") {
        SETUP_FAILED
    } else if says("backend failed to log") {
        AUDIT_WRITE_FAILED
    } else if says("failed to unseal core") && says("unknown key id") {
        SEAL_KEY_MISSING
    } else if says("failed to unseal core") && !says("is the server initialized") {
        UNSEAL_FAILED
    } else if is_crash(line) {
        "the server panicked"
    } else {
        return None;
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::redact::redacted;

    fn of(line: &str) -> Option<&'static str> {
        let log = [
            "2026-11-28T09:19:41.940Z [INFO]  proxy environment: http_proxy=\"\"".to_owned(),
            // The adapter redacts each line before a rule reads it.
            redacted(line).into_owned(),
        ];
        cause(&log).map(|cause| cause.what)
    }

    /// The log lines come from real servers.
    #[test]
    fn a_startup_error_is_recognized_and_quoted_with_all_of_its_lines() {
        let (seal, plugin) = (Some(HaltCause::Seal), Some(HaltCause::Plugin));
        for (text, what, expected) in [
            (
                "Error configuring seal \"awskms\": RequestError\ncaused by: dial tcp: i/o timeout",
                "unreachable",
                seal,
            ),
            (
                "Error parsing Seal configuration: Error making API request.\nURL: PUT\nCode: \
                 403. Errors:",
                "rejects",
                seal,
            ),
            (
                "Error configuring seal \"awskms\": checksums did not match",
                "sha256sum",
                plugin,
            ),
            (
                "Error downloading plugins: mkdir /plugins/.oci-cache: read-only file system",
                "cannot write",
                plugin,
            ),
            (
                "Error downloading plugins: dial tcp: connection refused",
                "registry",
                plugin,
            ),
            (
                "Error initializing storage of type raft: invalid database",
                CORRUPT,
                None,
            ),
            (
                "2026-01-01T00:00:00.000Z [ERROR] core: post-unseal setup failed: error=\"failed \
                 to set up declarative plugins\"",
                "register",
                plugin,
            ),
            (
                "Error downloading plugins: plugin hash mismatch",
                "sha256sum",
                plugin,
            ),
            ("Unknown storage type pebbledb", "storage type", None),
            ("Error initializing core: no such file", "core", None),
        ] {
            let lines = text
                .lines()
                .chain(["2026-01-01T00:00:00.000Z [INFO] proxy environment"]);
            let log: Vec<String> = lines.map(|it| format!("{PREVIOUS}{it}")).collect();
            let found = cause(&log).expect(text);
            assert!(found.what.contains(what), "{found:?}");
            assert_eq!(origin(&found), expected, "{text}");
            assert_eq!(quotable(&log, Some(found)), log[..log.len() - 1]);
        }
    }

    #[test]
    fn each_fatal_log_line_maps_to_its_cause() {
        for (line, expected) in [
            (
                "Error configuring seal \"transit\": Put \"http://127.0.0.1:9/v1/transit/encrypt/k\": dial tcp 127.0.0.1:9: connect: connection refused",
                "unreachable",
            ),
            (
                "Error configuring seal \"awskms\": unknown wrapper: awskms",
                "are plugins",
            ),
            (
                "Error configuring seal \"awskms\": error fetching AWS KMS wrapping key information: NoCredentialProviders: no valid providers in chain. Deprecated.",
                "no credentials",
            ),
            (
                "Error configuring seal \"static\": error reading file at file:///keys/unseal: open /keys/unseal: no such file or directory",
                "does not exist",
            ),
            ("unknown storage type file", "storage type"),
            (
                "error initializing storage of type raft: failed to create fsm: failed to open bolt file: invalid database",
                "corrupt",
            ),
            (
                "error initializing storage of type raft: failed to create fsm: failed to open bolt file: open /bao/data/vault.db: permission denied",
                "does not have permission",
            ),
            (
                "error initializing storage of type raft: mkdir /proc/nope: no such file or directory",
                "cannot be opened",
            ),
            (
                "Error initializing listener of type tcp: error loading TLS cert: open /tls/tls.crt: no such file or directory",
                "TLS certificate",
            ),
            (
                "Error initializing listener of type tcp: listen tcp 127.0.0.1:8200: bind: address already in use",
                "in use",
            ),
            (
                "error loading configuration from /etc/bao/config.hcl: At 2:2: object expected closing RBRACE got: EOF",
                "configuration cannot be loaded",
            ),
            (
                "Error creating KMS plugin catalog: expand plugin directory: lstat /nope: no such file or directory",
                "plugin",
            ),
            (
                "2026-11-24T10:00:00.000Z [ERROR] core: post-unseal setup failed: error=\"failed to load response wrapping policy: check-and-set parameter did not match the current version\"",
                "a newer version has been leader",
            ),
            (
                "2026-11-27T10:00:00.000Z [ERROR] core: post-unseal setup failed: failed to setup audit table: fault=\"permission denied\"",
                "audit device",
            ),
        ] {
            let found = of(line);
            assert!(
                found.is_some_and(|what| what.contains(expected)),
                "{line}: {found:?}"
            );
        }
        assert_eq!(
            of(
                "2026-11-28T09:19:42.743Z [INFO]  core: Initializing version history cache for \
                 core"
            ),
            None
        );
    }

    #[test]
    fn redaction_keeps_the_cause_that_follows_the_name_of_a_credential() {
        let seal = "Error configuring seal \"transit\"";
        let storage = "error initializing storage of type raft";
        let listener = "Error initializing listener of type tcp";
        for (start, ending) in [
            (seal, "unknown wrapper"),
            (seal, "no such file"),
            (seal, "connection refused"),
            (seal, "i/o timeout"),
            (seal, "Client.Timeout exceeded"),
            (seal, "context deadline exceeded"),
            (seal, "NoCredentialProviders: no valid providers"),
            (seal, "Code: 403"),
            (seal, "AccessDeniedException: no"),
            (seal, "bad token"),
            (storage, "invalid database"),
            (storage, "permission denied"),
            (storage, "failed to open bolt file: timeout"),
            (listener, "address already in use"),
            (NEWER_HAS_LED, "check-and-set parameter did not match"),
        ] {
            let expected = of(&format!("{start}: {ending}"));
            assert_ne!(expected, of(start), "{ending}");
            for between in [
                "token",
                "key",
                "password",
                "secret",
                "url?token=abc",
                "pin=1",
            ] {
                let line = format!("{start}: cannot use {between}: {ending}");
                assert_eq!(of(&line), expected, "{line}");
            }
        }
    }

    fn healthy_logs() -> Vec<Vec<String>> {
        let folder = concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/tests/it/fixtures/healthy-logs"
        );
        let files = std::fs::read_dir(folder).expect("the logs");
        let read = |file: std::fs::DirEntry| std::fs::read_to_string(file.path()).expect("a log");
        let texts = files.map(|file| read(file.expect("a file")));
        texts
            .map(|text| text.lines().map(str::to_owned).collect())
            .collect()
    }

    /// The logs are complete, from servers of the Helm chart that started, led and restarted.
    #[test]
    fn no_failure_cause_is_found_in_the_logs_of_healthy_servers() {
        let lines = healthy_logs().concat();
        assert!(lines.iter().any(|line| line.contains("plugin catalog")));
        for line in lines {
            assert_eq!(of(&line), None, "{line}");
        }
    }

    #[test]
    fn a_startup_error_counts_only_if_no_start_follows_it() {
        let error = ["Error initializing listener of type tcp: bind".to_owned()];
        for log in healthy_logs() {
            assert_eq!(cause(&[&error, log.as_slice()].concat()), None);
            assert!(cause(&[log.as_slice(), &error].concat()).is_some());
        }
    }

    #[test]
    fn lines_that_only_resemble_a_known_failure_are_ignored() {
        for line in [
            r#"{"@level":"info","@message":"error loading configuration is retried"}"#,
            r#"{"type":"response","error":"failed to setup audit table"}"#,
            "2026-11-24T10:00:00.000Z [ERROR] core: failed to load response wrapping policy: \
             context canceled",
            "2026-11-24T10:00:00.000Z [ERROR] core: failed to create mount entry: plugin not \
             found in the plugin catalog",
        ] {
            assert_eq!(of(line), None, "{line}");
        }
        let json = r#"{"@level":"error","@message":"failed to setup audit table"}"#;
        assert!(is_error(json) && of(json).is_some());
        assert_eq!(of("previous: panic: nil map"), Some("the server panicked"));
        let queued = ["T [WARN]  core: manual step-down operation already queued".to_owned()];
        assert_eq!(cause_of(HaltReason::PodNotReady, &queued), None);
        assert!(cause_of(HaltReason::StepDownIgnored, &queued).is_some());
    }

    #[test]
    fn a_failed_test_of_the_seal_counts_only_while_it_is_recent_and_not_followed_by_a_recovery() {
        let text = "2026-12-01T10:00:00.000Z [WARN]  core.autoseal: failed to encrypt seal health \
                    test value, seal backend may be unreachable";
        let json = r#"{"@level":"warn","@message":"failed to decrypt seal health test value, seal backend may be unreachable","@timestamp":"2026-12-01T11:00:00.000000+01:00"}"#;
        let recovery =
            "2026-12-01T10:01:00.000Z [INFO]  core.autoseal: seal backend is now healthy again";
        let fails = |lines: &[&str], now: &str| {
            let log: Vec<String> = lines
                .iter()
                .filter(|it| it.contains(SEAL_HEALTH))
                .map(|it| (*it).to_owned())
                .collect();
            failed_seal_test(&log, format!("2026-12-01T{now}:00Z").parse().expect(now)).is_some()
        };
        for failure in [text, json] {
            assert!(fails(&[failure], "10:02"), "{failure}");
            assert!(!fails(&[failure], "10:03") && !fails(&[failure, recovery], "10:02"));
        }
    }

    #[test]
    fn the_audit_devices_in_a_log_are_those_that_are_still_enabled() {
        let log = [
            "T [INFO]  core: enabled audit backend: path=old/ type=file",
            r#"{"@level":"info","@message":"enabled audit backend","path":"siem/","type":"socket"}"#,
            "T [INFO]  core: disabled audit backend: path=old/",
        ];
        assert_eq!(
            audit_devices(&log.map(str::to_owned)),
            [AuditDevice::named("siem", "socket")]
        );
    }

    #[test]
    fn the_most_recent_cause_in_the_log_is_reported() {
        let log = [
            "previous: unknown storage type file".to_owned(),
            "error loading configuration from /etc/bao/config.hcl: EOF".to_owned(),
            "bye".to_owned(),
        ];
        let cause = cause(&log).expect("a cause");
        assert_eq!(cause.what, "its configuration cannot be loaded");
        assert_eq!(cause.line, log[1]);
    }
}
