//! Finds the cause of a server's failure in its log.

mod table;

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};

use self::table::{BROKEN, CORRUPT, FAMILIES, NOT_INITIALIZED};
use crate::model::{config::audit_device::AuditDevice, log_cause::LogCause};

/// A failure that a log shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Logged<'a> {
    pub(crate) cause: LogCause,
    /// The cause, as a sentence fragment.
    pub(crate) what: &'static str,
    pub(crate) line: &'a str,
}

/// The prefix of the lines that the container wrote before its last restart.
const PREVIOUS: &str = "previous: ";
/// A server prints this once its seal, storage and listeners are set up.
const STARTED: &str = "==> OpenBao server started!";
const ELECTED: &str = "acquired lock, enabling active";
const SETUP_COMPLETE: &str = "post-unseal setup complete";
const AS_STANDBY: &str = "read-only post-unseal";
/// Part of the error with which an elected server gives up its leadership.
const REGISTRATION_ERROR: &str = "failed to set up declarative plugins";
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
    let is_recent = time(line).is_none_or(|at| now.duration_since(at) < REPEATED_WITHIN);
    is_recent.then_some(line)
}

fn time(line: &str) -> Option<Timestamp> {
    let time = field(line, "@timestamp").or_else(|| line.split(' ').next());
    time?.parse().ok()
}

/// When a server began to look for a leader. An attempt within `pause` of another one continues it.
pub(crate) fn election_start(log: &[String], pause: SignedDuration) -> Option<Timestamp> {
    let marks = [
        "heartbeat timeout reached",
        "stepping down",
        "vault is unsealed",
    ];
    let attempts = log.iter().filter(|line| contains_any(line, &marks));
    attempts
        .filter_map(|line| time(line))
        .map(|at| (at, at))
        .reduce(|(first, last), (at, _)| {
            (
                if at.duration_since(last) < pause {
                    first
                } else {
                    at
                },
                at,
            )
        })
        .map(|it| it.0)
}

/// The end of a log, without the lines from before `since`.
pub(crate) fn since(log: &[String], since: Timestamp) -> &[String] {
    let older = log
        .iter()
        .rposition(|it| time(it).is_some_and(|at| at < since));
    &log[older.map_or(0, |it| it + 1)..]
}

fn contains_any(line: &str, texts: &[&str]) -> bool {
    texts.iter().any(|it| line.contains(it))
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

/// Whether the server was elected and ran its setup as leader, even if that failed.
pub(crate) fn shows_election(log: &[String]) -> bool {
    let mut since = log.iter().skip_while(|it| !it.contains(ELECTED));
    since.any(|it| it.contains(SETUP_COMPLETE))
        || log.iter().any(|it| {
            can_be_a_failure(it)
                && it.contains("post-unseal setup failed")
                && !it.contains(AS_STANDBY)
        })
}

/// The most recent failure that keeps a server from serving. A queued step-down does not.
pub(crate) fn failure(log: &[String]) -> Option<Logged<'_>> {
    causes(log).find(|it| it.cause != LogCause::StepDownQueued)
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

/// The failures that a log shows and that have not ended, newest first.
pub(crate) fn causes(log: &[String]) -> impl Iterator<Item = Logged<'_>> {
    let started = log.iter().rposition(|line| line.contains(STARTED));
    let lines = log.iter().enumerate().rev();
    lines.filter_map(move |(index, line)| {
        let text = line.strip_prefix(PREVIOUS).unwrap_or(line);
        let rest = &log[index..];
        if !can_be_a_failure(text) || contains_any(text, &NOT_INITIALIZED) {
            return None;
        }
        let has_started_since = started.is_some_and(|started| index < started);
        let says = |texts: &[&str]| {
            texts.is_empty() || message(rest).iter().any(|it| contains_any(it, texts))
        };
        let mut families = (FAMILIES.iter())
            .filter(|it| !(it.is_fatal && has_started_since) && contains_any(text, it.markers));
        let (cause, what) = match families.find_map(|it| it.rows.iter().find(|row| says(row.0))) {
            Some(&(_, cause, what)) => (cause, what),
            None if !is_crash(text) => return None,
            None if !has_started_since
                && !text.contains("out of memory")
                && crashed_in_database(rest) =>
            {
                (LogCause::CorruptData, CORRUPT)
            }
            None => (LogCause::Panic, "the server panicked"),
        };
        (!has_ended(cause, text, rest)).then_some(Logged { cause, what, line })
    })
}

/// Whether the `later` lines show a success of the operation that failed in `line`.
fn has_ended(cause: LogCause, line: &str, later: &[String]) -> bool {
    let shows = |text| later.iter().any(|it| it.contains(text));
    match cause {
        LogCause::SealKeyMissing | LogCause::UnsealFailed => shows("vault is unsealed"),
        LogCause::AuditSetup | LogCause::SetupFailed if line.contains(AS_STANDBY) => {
            shows(SETUP_COMPLETE)
        }
        // After a failure as leader, the server completes its setup as a standby. So only the
        // setup that directly follows an election counts.
        _ if cause.is_setup_failure() => {
            let mut terms = later.split(|it| it.contains(ELECTED)).skip(1);
            terms.any(|term| {
                let mut results = term.iter().filter(|it| it.contains("post-unseal setup "));
                results
                    .find(|it| !it.contains(SETUP))
                    .is_some_and(|it| it.contains(SETUP_COMPLETE))
            })
        }
        _ => false,
    }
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

/// The newest of the last lines in which a server cannot write its Raft files. A server repeats
/// this error for as long as it lasts.
pub(crate) fn unwritable_volume(log: &[String]) -> Option<Logged<'_>> {
    const RECENT_LINES: usize = 60;
    let recent = log.iter().rev().take(RECENT_LINES);
    let mut errors = (recent.take_while(|it| !it.contains(STARTED)))
        .filter(|it| can_be_a_failure(it) && contains_any(it, &["raft", "vault.db"]));
    errors.find_map(|line| {
        let (cause, what) =
            if contains_any(line, &["no space left on device", "disk quota exceeded"]) {
                (LogCause::FullVolume, "its volume is full")
            } else if is_error(line) && contains_any(line, &BROKEN) {
                (LogCause::BrokenVolume, "its volume rejects writes")
            } else {
                return None;
            };
        Some(Logged { cause, what, line })
    })
}

/// A server logs this text before it loads its mounts.
pub(crate) const SETUP: &str = "post-unseal setup starting";

/// The line with which a setup began that has neither completed nor failed.
pub(crate) fn unfinished_setup(log: &[String]) -> Option<&String> {
    let last = log.iter().rfind(|it| it.contains("post-unseal setup "));
    last.filter(|it| it.contains(SETUP))
}

/// The lines of the message that shows a failure.
pub(crate) fn quotable<'a>(log: &'a [String], logged: Logged<'a>) -> Vec<&'a str> {
    // After a failed setup, also quote the preceding error, which names what failed. A few
    // teardown lines separate the two.
    let lines = log.iter().map(String::as_str);
    let before = lines.rev().skip_while(|line| *line != logged.line).skip(1);
    let detail = before.take(10).find(|line| is_error(line));
    let detail =
        detail.filter(|it| logged.cause.is_setup_failure() && !it.contains("storage.raft"));
    let messages = detail.into_iter().chain([logged.line]);
    let messages = messages.flat_map(|it| message_of(log, it));
    // An error that wraps another repeats its lines.
    let mut seen = BTreeSet::new();
    messages
        .map(String::as_str)
        .filter(|it| seen.insert(*it))
        .collect()
}

/// A server warns once, at its start, about each setting that it ignores.
const IGNORED_FIELD: &str = "unknown or unsupported field";
/// A server logs this if a peer has another Raft TLS key, as after the restore of another cluster's data.
pub(crate) const OTHER_TLS_KEY: &str = "tls: unrecognized name";

/// A standby logs this if it shares no entry with the leader's log.
pub(crate) const NO_COMMON_ENTRY: &str = "failed to get log entry";

/// The latest distinct errors, oldest first. The last lines are included if the process is silent
/// or has exited, because it prints a fatal error without a level.
pub(crate) fn latest_errors(log: &[String], with_last_lines: bool) -> Vec<&str> {
    const ERRORS: usize = 3;
    const LAST_LINES: usize = 4;
    let shape = |line: &str| line.replace(|it: char| it.is_ascii_digit(), "");
    let mut shapes = BTreeSet::new();
    let is_new = |at: &usize| {
        let line = log[*at].strip_prefix(PREVIOUS).unwrap_or(&log[*at]);
        is_error(line) && shapes.insert(shape(line))
    };
    // Healthy servers log Raft errors whenever a peer restarts, so those must not hide the others.
    let (raft, own): (Vec<usize>, Vec<usize>) =
        ((0..log.len()).rev().filter(is_new)).partition(|at| log[*at].contains("storage.raft"));
    let raft = raft
        .into_iter()
        .take(ERRORS.saturating_sub(own.len()).max(1));
    let messages = own.into_iter().take(ERRORS).chain(raft);
    let mut shown: BTreeSet<usize> = messages
        .flat_map(|at| at..at + message(&log[at..]).len())
        .collect();
    if with_last_lines {
        // One server's list of members may be outdated.
        let last = (0..log.len())
            .rev()
            .filter(|at| !log[*at].contains("Suffrage:"));
        let mut seen = BTreeSet::new();
        shown.extend(
            last.take(LAST_LINES)
                .filter(|at| seen.insert(shape(&log[*at]))),
        );
        shown.extend(
            (0..log.len())
                .filter(|at| log[*at].contains(IGNORED_FIELD))
                .take(ERRORS),
        );
    }
    shown.into_iter().map(|at| log[at].as_str()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cause(log: &[String]) -> Option<Logged<'_>> {
        causes(log).next()
    }
    use crate::model::{run::halt_cause::HaltCause, text::redact::redacted};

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
        let seal = Some(HaltCause::Seal);
        let plugin = Some(HaltCause::Plugin);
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
            let found = failure(&log).expect(text);
            assert!(found.what.contains(what), "{found:?}");
            assert_eq!(found.cause.origin(), expected, "{text}");
            assert_eq!(quotable(&log, found), log[..log.len() - 1]);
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
        assert_eq!(failure(&queued), None);
        assert!(cause(&queued).is_some());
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
    fn a_failure_as_leader_ends_only_when_the_server_has_led() {
        let line = |text| format!("T {text}");
        let attempt = |result| {
            [
                "[INFO]  core: acquired lock, enabling active operation",
                "[INFO]  core: post-unseal setup starting",
                result,
            ]
            .map(line)
        };
        let failed = "[ERROR] core: post-unseal setup failed";
        let complete = "[INFO]  core: post-unseal setup complete";
        let as_standby = [line(complete)];
        let mut log = [
            &attempt(failed)[..],
            &as_standby,
            &attempt(failed),
            &as_standby,
        ]
        .concat();
        assert_eq!(causes(&log).count(), 2);
        log.extend(attempt(complete));
        assert_eq!(failure(&log), None);
        log.extend(attempt(failed));
        assert_eq!(causes(&log).count(), 1);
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
