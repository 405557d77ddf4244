//! The way of a snapshot from the wire to a file that can be relied on.

use std::{
    ffi::OsString,
    fs::{self, File, OpenOptions, TryLockError},
    io::{self, ErrorKind, Read, Seek, SeekFrom, Write},
    mem,
    path::{Path, PathBuf},
    sync::mpsc,
    thread,
    time::Duration,
};

use futures::StreamExt;

use crate::{
    bao::{
        archive::{ArchiveError, Verified, Verifier},
        transport::Chunks,
    },
    model::record::SnapshotRecord,
    ports::{Clock, PortError, within_or},
};

/// The largest error body that is read.
const LARGEST_ERROR: usize = 64 << 10;

/// How much is written and verified at once.
const PIECE: usize = 1 << 20;

/// How long reading a snapshot back may take: gigabytes from a disk that is far away.
const READ_BACK: Duration = Duration::from_secs(30 * 60);

/// How long a disk may take to make gigabytes outlive a crash.
const SYNCED: Duration = Duration::from_secs(10 * 60);

/// Until the first byte: the server reads its whole database before it, which takes minutes
/// for tens of gigabytes.
pub(crate) const FIRST_BYTE: Duration = Duration::from_secs(10 * 60);

/// Between two pieces. A download that stands still blocks every step-down and
/// change of leader (`docs/facts/openbao.md` O10), so it is not waited for.
pub(super) const CHUNK: Duration = Duration::from_secs(30);

/// A download under its temporary name, `<file>.partial`; removed unless that
/// became its name.
pub(super) struct Partial {
    file: File,
    path: PathBuf,
    destination: PathBuf,
    overwrite: bool,
    kept: bool,
}

impl Drop for Partial {
    /// On another thread, which is not waited for where the disk hangs: whoever takes the
    /// next snapshot removes what is left then.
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
            // Nobody may be left to hear it.
            let _ = done.send(());
        });
        let _ = removed.recv_timeout(Duration::from_secs(1));
    }
}

impl Partial {
    /// Writes on another thread: a disk that is far away may hang, and with this thread the
    /// lease, every deadline and Ctrl-C.
    async fn write(&self, piece: Vec<u8>, clock: &impl Clock) -> Result<(), PortError> {
        let file = self.file.try_clone();
        let mut file = file.map_err(|error| failed(&self.path, &error))?;
        let work = clock.beside(move || file.write_all(&piece));
        let written = async { Some(work.await.flatten()) };
        let Some(written) = within_or(clock, CHUNK, written, |_| None).await else {
            let path = self.path.display();
            let seconds = CHUNK.as_secs();
            return Err(PortError::Other(format!(
                "cannot write {path}: the disk has not responded for {seconds} s"
            )));
        };
        written.map_err(|error| failed(&self.path, &error))
    }

    /// What lies on the disk, read back and verified.
    async fn verified(&self, clock: &impl Clock) -> Result<Verified, ArchiveError> {
        let mut file = self.file.try_clone().map_err(ArchiveError::File)?;
        let work = clock.beside(move || verify(&mut file));
        let read = async { work.await.map_err(ArchiveError::File).flatten() };
        within_or(clock, READ_BACK, read, |why| {
            Err(ArchiveError::File(io::Error::other(why)))
        })
        .await
    }
}

/// Begins a file of its own, readable by its owner only. What is complete is not
/// overwritten unless that was asked for; what a killed run left half done is
/// removed, never written into, once its lock shows that nobody is at work on it.
pub(super) fn create(destination: &Path, overwrite: bool) -> Result<Partial, PortError> {
    if !overwrite {
        refuse_existing(destination)?;
    }
    let mut path = OsString::from(destination);
    path.push(".partial");
    let path = PathBuf::from(path);
    remove_left(&path)?;
    let mut options = OpenOptions::new();
    // A link that has come meanwhile is not followed either.
    options.read(true).write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let file = options.open(&path).map_err(|error| {
        if error.kind() == ErrorKind::AlreadyExists {
            in_the_way(&path)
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

/// Removes what a killed run left, if it is that.
fn remove_left(path: &Path) -> Result<(), PortError> {
    match fs::symlink_metadata(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(failed(path, &error)),
        Ok(found) if !found.is_file() => return Err(in_the_way(path)),
        Ok(_) => {}
    }
    let left = File::open(path).map_err(|error| failed(path, &error))?;
    lock(&left, path)?;
    fs::remove_file(path).map_err(|error| failed(path, &error))
}

fn lock(file: &File, path: &Path) -> Result<(), PortError> {
    file.try_lock().map_err(|error| match error {
        TryLockError::WouldBlock => in_the_way(path),
        TryLockError::Error(error) => failed(path, &error),
    })?;
    // Its last holder may have given it its name, or removed it, just now.
    if is_at(file, path) {
        Ok(())
    } else {
        Err(in_the_way(path))
    }
}

fn in_the_way(path: &Path) -> PortError {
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

/// Writes the body, verifies what lies on the disk, and gives it its name.
pub(super) async fn save(
    mut partial: Partial,
    mut chunks: Chunks,
    at_least: u64,
    progress: &dyn Fn(u64),
    clock: &impl Clock,
) -> Result<SnapshotRecord, PortError> {
    let mut bytes = 0;
    let stalled = |why| {
        Some(Err(PortError::NoAnswer(format!(
            "the download stalled: {why}"
        ))))
    };
    let mut piece = Vec::new();
    while let Some(chunk) = within_or(clock, CHUNK, chunks.next(), stalled).await {
        let chunk = chunk?;
        piece.extend_from_slice(&chunk);
        if piece.len() >= PIECE {
            partial.write(mem::take(&mut piece), clock).await?;
        }
        bytes += chunk.len() as u64;
        progress(bytes);
    }
    // Closed before anything else: on the server it stands in the way of a
    // change of leader (O10).
    drop(chunks);
    partial.write(piece, clock).await?;
    let verified = partial
        .verified(clock)
        .await
        .map_err(|error| PortError::Other(format!("the snapshot failed verification: {error}")))?;
    if verified.index < at_least {
        return Err(PortError::Other(format!(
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
    })
}

fn verify(file: &mut File) -> Result<Verified, ArchiveError> {
    let mut verifier = Verifier::new();
    let mut piece = vec![0; PIECE];
    file.seek(SeekFrom::Start(0)).map_err(ArchiveError::File)?;
    loop {
        let length = file.read(&mut piece).map_err(ArchiveError::File)?;
        if length == 0 {
            return verifier.finish();
        }
        verifier.push(&piece[..length])?;
    }
}

/// Makes content and name outlive a crash.
async fn keep(partial: &mut Partial, clock: &impl Clock) -> Result<(), PortError> {
    let Partial {
        file,
        path,
        destination,
        overwrite,
        ..
    } = partial;
    let synced = match file.try_clone() {
        Ok(file) => sync(file, clock).await,
        Err(error) => Err(error),
    };
    synced.map_err(|error| failed(path, &error))?;
    // A second name is refused where there is one already, at the same instant;
    // a rename is not. The first name is removed in the end.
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

/// Waits for the disk on another thread: a slow one takes longer than a lease
/// lasts, and this thread renews it.
async fn sync(file: File, clock: &impl Clock) -> io::Result<()> {
    let synced = clock.beside(move || file.sync_all());
    within_or(clock, SYNCED, async { synced.await.flatten() }, |why| {
        Err(io::Error::other(format!(
            "the disk is not responding: {why}"
        )))
    })
    .await
}

/// A body that is expected to be an error's, up to a sensible length.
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
    PortError::Other(format!("{}: {error}", path.display()))
}
