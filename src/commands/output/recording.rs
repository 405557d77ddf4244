//! What a run tells, kept so that it can be told again.

use std::{
    env,
    fs::{self, DirBuilder, File, OpenOptions},
    io,
    path::{Path, PathBuf},
    sync::mpsc::{Receiver, SyncSender, channel, sync_channel},
    thread,
    time::Duration,
};

use crate::{
    event::{Event, EventKind},
    ui::{Renderer as _, document::Document, ndjson::Ndjson},
};

/// Runs that are kept without being asked for.
const KEPT: usize = 50;
/// Lines that may wait for a slow disk; more are lost.
const WAITING: usize = 4096;
/// How long the end of a command waits for the disk.
const PATIENCE: Duration = Duration::from_secs(2);

/// A run's events and its result. A run that is resumed goes on in the same file.
pub(crate) struct Recording {
    /// The file that was asked for.
    file: Option<PathBuf>,
    /// What came before the run had a name.
    early: Vec<Event>,
    disk: Option<Disk>,
}

/// The thread that writes: a disk that does not answer must not keep the run from
/// renewing its lease.
struct Disk {
    lines: SyncSender<Line>,
    /// Closed by the thread at its end.
    over: Receiver<()>,
}

enum Line {
    Event(Box<Event>),
    Result(Box<Document>),
}

impl Recording {
    /// Nothing is written before a run begins, unless a file was asked for.
    pub(crate) const fn new(file: Option<PathBuf>) -> Self {
        Self {
            file,
            early: Vec::new(),
            disk: None,
        }
    }

    /// Keeps an event. What cannot be kept takes nothing from the run.
    pub(crate) fn event(&mut self, event: &Event) {
        if !event.event.is_recorded() {
            return;
        }
        if let EventKind::RunStarted { run, .. } = &event.event {
            self.begin(Some(run.clone()));
        }
        match &self.disk {
            Some(disk) => disk.write(Line::Event(Box::new(event.clone()))),
            None => self.early.push(event.clone()),
        }
    }

    /// Keeps the result.
    pub(crate) fn close(&mut self, result: &Document) {
        if self.disk.is_none() && self.file.is_some() {
            self.begin(None);
        }
        if let Some(Disk { lines, over }) = self.disk.take() {
            let _ = lines.try_send(Line::Result(Box::new(result.clone())));
            drop(lines);
            let _ = over.recv_timeout(PATIENCE);
        }
    }

    fn begin(&mut self, run: Option<String>) {
        let file = self.file.clone();
        let (lines, written) = sync_channel(WAITING);
        let (end, over) = channel();
        thread::spawn(move || {
            let opened = match (file, run) {
                (Some(file), _) => open(&file),
                (None, run) => open_own(&run.unwrap_or_default()),
            };
            if let Err(error) = opened.and_then(|file| write(file, &written)) {
                tracing::debug!(%error, "could not write the recording of this run");
            }
            drop(end);
        });
        let disk = Disk { lines, over };
        for early in self.early.drain(..) {
            disk.write(Line::Event(Box::new(early)));
        }
        self.disk = Some(disk);
    }
}

impl Disk {
    fn write(&self, line: Line) {
        // Full or closed: the run goes on without its record.
        let _ = self.lines.try_send(line);
    }
}

fn write(file: File, lines: &Receiver<Line>) -> io::Result<()> {
    let mut stream = Ndjson::new(file);
    for line in lines {
        match line {
            Line::Event(event) => stream.event(&event)?,
            Line::Result(result) => stream.close(&result)?,
        }
    }
    Ok(())
}

/// Where runs are kept, by the XDG base directory specification.
pub(crate) fn folder() -> Option<PathBuf> {
    let set = |name| env::var_os(name).map(PathBuf::from);
    let state = set("XDG_STATE_HOME").filter(|path| path.is_absolute());
    let state = state.or_else(|| Some(set("HOME")?.join(".local/state")));
    Some(state?.join("baoctl/runs"))
}

/// The runs that are kept, the oldest first: their names begin with the time.
pub(crate) fn kept(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path
            .extension()
            .is_some_and(|extension| extension == "ndjson")
        {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}

fn open_own(run: &str) -> io::Result<File> {
    let folder = folder().ok_or_else(|| io::Error::other("HOME is not set"))?;
    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(&folder)?;
    // The id comes from the resource, where anybody may have written it.
    let name: String = run
        .chars()
        .filter(|c| c.is_ascii_alphanumeric() || *c == '-')
        .take(100)
        .collect();
    let file = open(&folder.join(format!("{name}.ndjson")))?;
    let files = kept(&folder)?;
    for old in files.iter().take(files.len().saturating_sub(KEPT)) {
        fs::remove_file(old)?;
    }
    Ok(file)
}

/// A file for its owner alone: a halt has lines of the servers' logs.
pub(crate) fn open(file: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.append(true).create(true).open(file)
}
