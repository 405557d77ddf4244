//! Snapshot downloads: verification, cleanup after a failure, and protection of existing files.

use std::{
    cell::{Cell, RefCell},
    fs, io,
    rc::Rc,
    time::Duration,
};

use baoctl::{
    bao::{BaoClient, TokenSource},
    ports::{BaoNodes, Clock, PortError},
};
use hyper::body::Bytes;
use jiff::Timestamp;
use secrecy::SecretString;

use crate::{
    bao::archive::recorded_snapshot,
    support::bao_fixtures::{
        CANARY_TOKEN, FixedJwt, Reply, Scratch, Script, by_token, denied, errors, pod, recorded,
    },
};

fn pieces(file: &[u8]) -> Reply {
    let pieces = file.chunks(10_000).map(Bytes::copy_from_slice).map(Some);
    Reply::Pieces(pieces.collect())
}

#[tokio::test]
async fn a_snapshot_is_saved_to_the_given_path_with_mode_0600() {
    let scratch = Scratch::new("download");
    let file = scratch.0.join("before.snap");
    let script = Script::default();
    let content = recorded_snapshot("2.7.2");
    script.then([recorded("2.7.2", "jwt-lookup-self"), pieces(&content)]);
    let client = by_token(&script);
    let told = RefCell::new(Vec::new());
    let record = client
        .snapshot(&pod(0), &file, 90, &|bytes| told.borrow_mut().push(bytes))
        .await
        .expect("a snapshot");
    assert_eq!((record.index, record.bytes), (90, 46617));
    assert_eq!(record.file, file.display().to_string());
    assert_eq!(told.take(), [10_000, 20_000, 30_000, 40_000, 46_617]);
    assert_eq!(fs::read(&file).expect("the file"), content);
    assert_eq!(scratch.names(), ["before.snap"]);
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt;
        let mode = fs::metadata(&file).expect("the file").permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
    }
    assert_eq!(
        script.seen()[1],
        "openbao-0 GET /v1/sys/storage/raft/snapshot x-vault-no-request-forwarding=1 \
         x-vault-request=true x-vault-token=s.canary-token-4711"
    );
    // A second download to the same path fails before it sends a request.
    let again = client.snapshot(&pod(0), &file, 90, &|_| {}).await;
    assert!(matches!(again, Err(PortError::Invalid(_))), "{again:?}");
    assert!(script.seen().is_empty());
}

#[tokio::test]
async fn a_failed_download_leaves_no_file() {
    let scratch = Scratch::new("failed");
    let file = scratch.0.join("before.snap");
    let content = recorded_snapshot("2.7.2");
    let head = Bytes::copy_from_slice(&content[..9000]);
    let cases = [
        (
            Reply::Pieces(vec![Some(head.clone()), None]),
            90,
            "no response: connection reset",
        ),
        (
            Reply::Pieces(vec![Some(head)]),
            90,
            "the snapshot failed verification: ",
        ),
        (
            pieces(&content),
            91,
            "the snapshot ends at Raft index 90, but must reach at least 91",
        ),
        (
            errors(307, ""),
            90,
            "the active server changed concurrently",
        ),
        (errors(500, "disk full"), 90, "status 500: disk full"),
    ];
    let script = Script::default();
    let client = by_token(&script);
    script.then([recorded("2.7.2", "jwt-lookup-self")]);
    for (reply, at_least, expected) in cases {
        script.then([reply]);
        let error = client.snapshot(&pod(0), &file, at_least, &|_| {}).await;
        let error = error.expect_err(expected).to_string();
        assert!(error.starts_with(expected), "{error}");
        assert!(scratch.names().is_empty(), "{expected}");
    }
    script.then(denied());
    let error = client.snapshot(&pod(0), &file, 90, &|_| {}).await;
    let error = error.expect_err("denied").to_string();
    assert!(error.starts_with("forbidden: permission denied"), "{error}");
    assert!(scratch.names().is_empty());
}

/// A stalled download would block every leader step-down.
#[tokio::test]
async fn a_stalled_download_times_out() {
    let scratch = Scratch::new("stalled");
    let file = scratch.0.join("before.snap");
    let content = recorded_snapshot("2.7.2");
    let script = Script::default();
    let client = by_token(&script);
    for (reply, expected) in [
        (Reply::Silence, "no response: timed out after 600 s"),
        (
            Reply::Stalls(Bytes::copy_from_slice(&content[..9000])),
            "no response: the download stalled: timed out after 30 s",
        ),
    ] {
        // After the first wait, the token is due for renewal.
        script.then([recorded("2.7.2", "jwt-lookup-self"), reply]);
        let error = client.snapshot(&pod(0), &file, 90, &|_| {}).await;
        assert_eq!(error.expect_err(expected).to_string(), expected);
        assert!(scratch.names().is_empty(), "{expected}");
    }
}

#[tokio::test]
async fn a_cancelled_download_removes_its_partial_file() {
    let scratch = Scratch::new("dropped");
    let file = scratch.0.join("before.snap");
    let script = Script::default();
    let begun = Bytes::copy_from_slice(&recorded_snapshot("2.7.2")[..9000]);
    script.then([recorded("2.7.2", "jwt-lookup-self"), Reply::Stalls(begun)]);
    let source = TokenSource::<FixedJwt>::Given {
        token: SecretString::from(CANARY_TOKEN),
        source: "--token-file".to_owned(),
    };
    let client = BaoClient::new(script.clone(), Patient, source);
    let leader = pod(0);
    {
        let download = client.snapshot(&leader, &file, 0, &|_| {});
        let mut download = Box::pin(download);
        assert!(futures::poll!(&mut download).is_pending());
        assert_eq!(scratch.names(), ["before.snap.partial"]);
    }
    assert!(scratch.names().is_empty());
}

/// A clock whose sleeps never finish, so no timeout fires.
#[derive(Clone)]
struct Patient;

impl Clock for Patient {
    fn wall(&self) -> Timestamp {
        Timestamp::UNIX_EPOCH
    }

    fn monotonic(&self) -> Duration {
        Duration::ZERO
    }

    async fn sleep(&self, _: Duration) {
        std::future::pending::<()>().await;
    }
}

/// Simulates a disk that completes the given number of operations and then hangs.
#[derive(Clone)]
struct Disk(Rc<Cell<u32>>);

impl Clock for Disk {
    fn wall(&self) -> Timestamp {
        Timestamp::UNIX_EPOCH
    }

    fn monotonic(&self) -> Duration {
        Duration::ZERO
    }

    /// Returns immediately, so any pending operation times out.
    async fn sleep(&self, _: Duration) {}

    async fn beside<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<T> {
        let left = self.0.get().checked_sub(1);
        match left {
            Some(left) => self.0.set(left),
            None => std::future::pending().await,
        }
        Ok(work())
    }
}

/// File I/O runs on another thread and has a deadline, because the main thread must keep renewing
/// the Lease.
#[tokio::test]
async fn a_download_times_out_if_the_disk_hangs() {
    let scratch = Scratch::new("disk");
    let content = recorded_snapshot("2.7.2");
    for (answers, expected) in [
        (0, Some("the disk has not responded for 30 s")),
        (1, Some("the disk is not responding: timed out after 600 s")),
        (2, Some("cannot read the file: timed out after 600 s")),
        (3, Some("the disk is not responding: timed out after 600 s")),
        (4, None),
    ] {
        let script = Script::default();
        script.then([recorded("2.7.2", "jwt-lookup-self"), pieces(&content)]);
        let disk = Disk(Rc::new(Cell::new(answers)));
        let source = TokenSource::<FixedJwt>::Given {
            token: SecretString::from(CANARY_TOKEN),
            source: "--token-file".to_owned(),
        };
        let client = BaoClient::new(script, disk.clone(), source);
        let file = scratch.0.join(format!("{answers}.snap"));
        let ended = client.snapshot(&pod(0), &file, 90, &|_| {}).await;
        let told = ended.err().map(|error| error.to_string());
        match (&told, expected) {
            (Some(told), Some(expected)) => assert!(told.contains(expected), "{told}"),
            (told, expected) => assert_eq!(told.as_deref(), expected, "{answers}"),
        }
        assert_eq!(disk.0.get(), 0, "the disk was asked less often");
    }
}

#[tokio::test]
async fn a_partial_file_locked_by_another_download_is_kept() {
    let scratch = Scratch::new("partial");
    let file = scratch.0.join("before.snap");
    fs::write(scratch.0.join("before.snap.partial"), "theirs").expect("a file");
    let theirs = fs::File::open(scratch.0.join("before.snap.partial")).expect("a file");
    theirs.lock().expect("their lock");
    let script = Script::default();
    let result = by_token(&script).snapshot(&pod(0), &file, 0, &|_| {}).await;
    assert!(matches!(result, Err(PortError::Invalid(_))));
    assert_eq!(scratch.names(), ["before.snap.partial"]);
    assert!(script.seen().is_empty());
}

#[tokio::test]
async fn a_partial_file_from_a_killed_run_is_replaced() {
    let scratch = Scratch::new("left");
    let file = scratch.0.join("before.snap");
    let half = vec![7; 100_000];
    fs::write(scratch.0.join("before.snap.partial"), half).expect("a file");
    let script = Script::default();
    script.then([
        recorded("2.7.2", "jwt-lookup-self"),
        pieces(&recorded_snapshot("2.7.2")),
    ]);
    let record = by_token(&script)
        .snapshot(&pod(0), &file, 90, &|_| {})
        .await
        .expect("a snapshot");
    assert_eq!(record.index, 90);
    assert_eq!(scratch.names(), ["before.snap"]);
}

/// The user who created the partial file could read any snapshot data written to it.
#[cfg(unix)]
#[tokio::test]
async fn snapshot_data_is_never_written_to_an_existing_partial_file() {
    use std::os::unix::fs::PermissionsExt;
    let scratch = Scratch::new("reused");
    let file = scratch.0.join("before.snap");
    let left = scratch.0.join("before.snap.partial");
    fs::write(&left, "theirs").expect("a file");
    fs::set_permissions(&left, fs::Permissions::from_mode(0o666)).expect("a mode");
    let mut reader = fs::File::open(&left).expect("a file");
    let script = Script::default();
    script.then([
        recorded("2.7.2", "jwt-lookup-self"),
        pieces(&recorded_snapshot("2.7.2")),
    ]);
    by_token(&script)
        .snapshot(&pod(0), &file, 90, &|_| {})
        .await
        .expect("a snapshot");
    let mut read = String::new();
    io::Read::read_to_string(&mut reader, &mut read).expect("text");
    assert_eq!(read, "theirs");
    let mode = fs::metadata(&file).expect("the file").permissions().mode();
    assert_eq!(mode & 0o777, 0o600);
}

#[cfg(unix)]
#[tokio::test]
async fn a_symlink_at_the_destination_is_rejected() {
    for name in ["before.snap", "before.snap.partial"] {
        let scratch = Scratch::new("link");
        let elsewhere = scratch.0.join("elsewhere");
        fs::write(&elsewhere, "theirs").expect("a file");
        std::os::unix::fs::symlink(&elsewhere, scratch.0.join(name)).expect("a link");
        let script = Script::default();
        let file = scratch.0.join("before.snap");
        let result = by_token(&script).snapshot(&pod(0), &file, 0, &|_| {}).await;
        assert!(matches!(result, Err(PortError::Invalid(_))), "{name}");
        assert_eq!(fs::read(&elsewhere).expect("a file"), b"theirs", "{name}");
    }
}

#[tokio::test]
async fn a_file_created_during_the_download_is_overwritten_only_if_allowed() {
    let content = recorded_snapshot("2.7.2");
    for (overwrite, kept) in [(false, &b"theirs"[..]), (true, &content[..])] {
        let scratch = Scratch::new("meanwhile");
        let file = scratch.0.join("before.snap");
        let script = Script::default();
        script.then([recorded("2.7.2", "jwt-lookup-self"), pieces(&content)]);
        let client = by_token(&script);
        if overwrite {
            client.allow_overwriting();
            fs::write(&file, "older").expect("a file");
        }
        let appears = |_| fs::write(&file, "theirs").expect("a file");
        let result = client.snapshot(&pod(0), &file, 90, &appears).await;
        assert_eq!(result.is_ok(), overwrite, "{result:?}");
        assert_eq!(fs::read(&file).expect("the file"), kept);
        assert_eq!(scratch.names(), ["before.snap"]);
    }
}
