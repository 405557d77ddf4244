//! Downloads a snapshot, verifies it and stores it durably.

use std::{
    ffi::OsString,
    fs::{self, File, OpenOptions, TryLockError},
    io::{self, ErrorKind, Write},
    mem,
    os::unix::fs::FileExt as _,
    path::{Path, PathBuf},
    sync::mpsc,
    thread,
    time::Duration,
};

use futures::{
    StreamExt as _, TryFutureExt as _,
    channel::mpsc::{UnboundedReceiver, UnboundedSender, unbounded},
    future::try_join,
};

use crate::{
    bao::{
        archive::{ArchiveError, Verified, Verifier},
        transport::Chunks,
    },
    model::{explanation::Cause, run::record::SnapshotRecord},
    ports::{Clock, PortError, within_or},
};

/// The largest error body that is read.
const LARGEST_ERROR: usize = 64 << 10;

/// The number of bytes to write or verify at a time.
const PIECE: usize = 1 << 20;

/// The timeout for reading a piece back, which can wait for the `fsync` of a network disk.
const READ_BACK: Duration = SYNCED;

/// The timeout for `fsync`, which can have gigabytes to flush.
const SYNCED: Duration = Duration::from_mins(10);

/// The timeout for the first byte. The server reads its whole database first, which takes minutes
/// for tens of gigabytes.
pub(crate) const FIRST_BYTE: Duration = Duration::from_mins(10);

/// The timeout for receiving the next chunk, and for each write to disk. It is short because a
/// stalled download blocks every step-down and leader change (`docs/facts/openbao.md` O10).
pub(super) const CHUNK: Duration = Duration::from_secs(30);

/// A download in its temporary file, `<file>.partial`. Dropping this value removes that path,
/// unless the file was renamed to its destination.
pub(super) struct Partial {
    file: File,
    path: PathBuf,
    destination: PathBuf,
    overwrite: bool,
    kept: bool,
}

impl Drop for Partial {
    /// Removes the file on another thread and waits at most a second, in case the disk hangs. If
    /// the file remains, the next snapshot removes it.
    fn drop(&mut self) {
        if self.kept {
            return;
        }
        let path = mem::take(&mut self.path);
        let (done, removed) = mpsc::channel();
        thread::spawn(move || {
            if let Err(error) = fs::remove_file(&path) {
                tracing::warn!("could not remove {}: {error}", path.display());
            }
            // The receiver is gone if the wait timed out.
            let _ = done.send(());
        });
        let _ = removed.recv_timeout(Duration::from_secs(1));
    }
}

impl Partial {
    /// Writes on another thread. A network disk can hang, and blocking this thread would also block
    /// the renewal of the Kubernetes Lease, every timeout and Ctrl-C.
    async fn write(&self, piece: Vec<u8>, clock: &impl Clock) -> Result<(), PortError> {
        let file = self.file.try_clone();
        let mut file = file.map_err(|error| failed(&self.path, &error))?;
        let work = clock.beside(move || file.write_all(&piece));
        let written = async { Some(work.await.flatten()) };
        let Some(written) = within_or(clock, CHUNK, written, |_| None).await else {
            let path = self.path.display();
            let seconds = CHUNK.as_secs();
            return Err(PortError::other(format!(
                "cannot write {path}: the disk has not responded for {seconds} s"
            )));
        };
        written.map_err(|error| failed(&self.path, &error))
    }

    /// Reads back each piece that has been written, and verifies the file. This runs beside the
    /// download, which does not wait for it.
    async fn verify(
        &self,
        mut written: UnboundedReceiver<usize>,
        clock: &impl Clock,
    ) -> Result<Verified, ArchiveError> {
        let mut verifier = Box::new(Verifier::new());
        let mut offset = 0;
        while let Some(length) = written.next().await {
            let file = self.file.try_clone().map_err(ArchiveError::File)?;
            let work = clock.beside(move || {
                let mut piece = vec![0; length];
                file.read_exact_at(&mut piece, offset)
                    .map_err(ArchiveError::File)?;
                verifier.push(&piece).map(|()| verifier)
            });
            let read = async { work.await.map_err(ArchiveError::File).flatten() };
            let timed_out = |why| Err(ArchiveError::File(io::Error::other(why)));
            verifier = within_or(clock, READ_BACK, read, timed_out).await?;
            offset += length as u64;
        }
        verifier.finish()
    }

    /// Writes the body, reports the length of each written piece, and syncs the file.
    async fn download(
        &self,
        mut chunks: Chunks,
        written: UnboundedSender<usize>,
        progress: &dyn Fn(u64),
        clock: &impl Clock,
    ) -> Result<(), PortError> {
        let stalled = |why| {
            Some(Err(PortError::no_answer(format!(
                "the download stalled: {why}"
            ))))
        };
        let write = async |piece: Vec<u8>| {
            let length = piece.len();
            self.write(piece, clock).await?;
            // The receiver is gone if the verification has failed.
            let _ = written.unbounded_send(length);
            Ok::<_, PortError>(())
        };
        let mut bytes = 0;
        let mut piece = Vec::new();
        while let Some(chunk) = within_or(clock, CHUNK, chunks.next(), stalled).await {
            let chunk = chunk?;
            piece.extend_from_slice(&chunk);
            if piece.len() >= PIECE {
                write(mem::take(&mut piece)).await?;
            }
            bytes += chunk.len() as u64;
            progress(bytes);
        }
        // Close the connection first, because an open download blocks a leader change on the server
        // (O10).
        drop(chunks);
        write(piece).await?;
        let synced = async { sync(self.file.try_clone()?, clock).await };
        synced.await.map_err(|error| failed(&self.path, &error))
    }
}

/// Creates the temporary file for a download, readable only by its owner. Fails if the destination
/// exists, unless `overwrite` is set.
///
/// If a killed run left a temporary file behind, removes that file first. Fails if another process
/// still holds its lock.
pub(super) fn create(destination: &Path, overwrite: bool) -> Result<Partial, PortError> {
    if !overwrite {
        refuse_existing(destination)?;
    }
    let mut path = OsString::from(destination);
    path.push(".partial");
    let path = PathBuf::from(path);
    remove_left(&path)?;
    let mut options = OpenOptions::new();
    // `create_new` also refuses to follow a symlink that was created after the check above.
    options.read(true).write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let file = options.open(&path).map_err(|error| {
        if error.kind() == ErrorKind::AlreadyExists {
            obstructed(&path)
        } else {
            failed(&path, &error)
        }
    })?;
    lock(&file, &path)?;
    Ok(Partial {
        file,
        path,
        destination: destination.to_owned(),
        overwrite,
        kept: false,
    })
}

/// Removes the temporary file of a killed run. Fails if it is locked or is not a regular file.
fn remove_left(path: &Path) -> Result<(), PortError> {
    match fs::symlink_metadata(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(failed(path, &error)),
        Ok(found) if !found.is_file() => return Err(obstructed(path)),
        Ok(_) => {}
    }
    let left = File::open(path).map_err(|error| failed(path, &error))?;
    lock(&left, path)?;
    fs::remove_file(path).map_err(|error| failed(path, &error))
}

fn lock(file: &File, path: &Path) -> Result<(), PortError> {
    file.try_lock().map_err(|error| match error {
        TryLockError::WouldBlock => obstructed(path),
        TryLockError::Error(error) => failed(path, &error),
    })?;
    // The previous lock holder may have renamed or removed the file since it was opened here.
    if is_at(file, path) {
        Ok(())
    } else {
        Err(obstructed(path))
    }
}

fn obstructed(path: &Path) -> PortError {
    PortError::Invalid(format!(
        "cannot use {}: another download is writing to it, or it is not a regular file",
        path.display()
    ))
}

#[cfg(unix)]
fn is_at(file: &File, path: &Path) -> bool {
    use std::os::unix::fs::MetadataExt;
    match (file.metadata(), fs::symlink_metadata(path)) {
        (Ok(held), Ok(named)) => (held.dev(), held.ino()) == (named.dev(), named.ino()),
        _ => false,
    }
}

#[cfg(not(unix))]
fn is_at(_: &File, path: &Path) -> bool {
    path.exists()
}

/// Writes the body to the temporary file, verifies the file and moves it to its destination. Fails
/// if the snapshot ends before the Raft index `at_least`.
pub(super) async fn save(
    mut partial: Partial,
    chunks: Chunks,
    at_least: u64,
    progress: &dyn Fn(u64),
    clock: &impl Clock,
) -> Result<SnapshotRecord, PortError> {
    let (sender, written) = unbounded();
    let verify = partial.verify(written, clock).map_err(|error| {
        PortError::Other(
            Cause::Invalid.because(format!("the snapshot failed verification: {error}")),
        )
    });
    let ((), verified) =
        try_join(partial.download(chunks, sender, progress, clock), verify).await?;
    if verified.index < at_least {
        return Err(PortError::other(format!(
            "the snapshot ends at Raft index {}, but must reach at least {at_least}",
            verified.index
        )));
    }
    keep(&mut partial, clock).await?;
    Ok(SnapshotRecord {
        file: partial.destination.display().to_string(),
        index: verified.index,
        bytes: verified.bytes,
        sha256: verified.sha256,
        at: clock.wall(),
        version: None,
    })
}

/// Moves the file to its destination and syncs the directory, so that it survives a crash.
async fn keep(partial: &mut Partial, clock: &impl Clock) -> Result<(), PortError> {
    let Partial {
        path,
        destination,
        overwrite,
        ..
    } = partial;

    // Prefer a hard link: unlike a rename, it fails atomically if the destination exists. The
    // temporary name is then removed on drop.
    let named = fs::hard_link(&*path, &*destination).is_ok();
    if !named {
        if !*overwrite {
            refuse_existing(destination)?;
        }
        fs::rename(&*path, &*destination).map_err(|error| failed(destination, &error))?;
    }
    partial.kept = !named;
    let directory = match partial.destination.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        _ => Path::new("."),
    };
    let synced = match File::open(directory) {
        Ok(opened) => sync(opened, clock).await,
        Err(error) => Err(error),
    };
    synced.map_err(|error| failed(directory, &error))
}

/// Runs `fsync` on another thread, so that this thread can keep renewing baoctl's Kubernetes Lease.
/// On a slow disk, the Lease could otherwise expire before `fsync` returns.
async fn sync(file: File, clock: &impl Clock) -> io::Result<()> {
    let synced = clock.beside(move || file.sync_all());
    within_or(clock, SYNCED, async { synced.await.flatten() }, |why| {
        Err(io::Error::other(format!(
            "the disk is not responding: {why}"
        )))
    })
    .await
}

/// Reads the body of an error response, and stops once it exceeds `LARGEST_ERROR` bytes.
pub(super) async fn short(mut chunks: Chunks) -> Result<Vec<u8>, PortError> {
    let mut body = Vec::new();
    while let Some(chunk) = chunks.next().await {
        body.extend_from_slice(&chunk?);
        if body.len() > LARGEST_ERROR {
            break;
        }
    }
    Ok(body)
}

fn refuse_existing(file: &Path) -> Result<(), PortError> {
    match fs::symlink_metadata(file) {
        Ok(_) => Err(PortError::Invalid(format!(
            "{} already exists; pass --force to overwrite it",
            file.display()
        ))),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        Err(error) => Err(failed(file, &error)),
    }
}

fn failed(path: &Path, error: &io::Error) -> PortError {
    PortError::other(format!("{}: {error}", path.display()))
}
