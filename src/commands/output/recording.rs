//! Records a run's events and result for `baoctl replay` and `baoctl report`.

use std::{
    fs::{self, DirBuilder, File, OpenOptions},
    io,
    path::{Path, PathBuf},
    sync::mpsc::{Receiver, SyncSender, channel, sync_channel},
    thread,
    time::Duration,
};

use crate::{
    commands::files,
    event::{Event, EventKind},
    ui::{Renderer as _, document::Document, ndjson::Ndjson},
};

/// How many recordings are kept in the default directory. Older ones are deleted.
const KEPT: usize = 50;
/// How many lines can queue for a slow disk. Further lines are dropped.
const WAITING: usize = 4096;
/// How long a finishing command waits for the recording to be written.
const PATIENCE: Duration = Duration::from_secs(2);

/// A run's events and its result. A resumed run appends to the same file.
pub(crate) struct Recording {
    /// The path given with `--record`, if any.
    file: Option<PathBuf>,
    /// Events that arrived before the run's ID was known. They are buffered because the default
    /// file is named after that ID.
    early: Vec<Event>,
    disk: Option<Disk>,
}

/// The writer thread. It is separate so that an unresponsive disk cannot stop the run from renewing
/// its Lease.
struct Disk {
    lines: SyncSender<Line>,
    /// Disconnects when the thread exits.
    over: Receiver<()>,
}

enum Line {
    Event(Box<Event>),
    Result(Box<Document>),
}

impl Recording {
    /// Creates a recording in `file`. If `file` is `None`, the recording goes to the default
    /// directory, and is written only if a run starts.
    pub(crate) const fn new(file: Option<PathBuf>) -> Self {
        Self {
            file,
            early: Vec::new(),
            disk: None,
        }
    }

    /// Records an event. A failure to record does not affect the run.
    pub(crate) fn event(&mut self, event: &Event) {
        if !event.event.is_recorded() {
            return;
        }
        // The run that follows a cure continues its recording.
        if let (EventKind::RunStarted { run, .. }, None) = (&event.event, &self.disk) {
            self.begin(Some(run.clone()));
        }
        match &self.disk {
            Some(disk) => disk.write(Line::Event(Box::new(event.clone()))),
            None => self.early.push(event.clone()),
        }
    }

    /// Records the result, and waits briefly for the writer thread to finish.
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
        // If the queue is full or closed, drop the line so that the run continues.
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

/// The directory for recordings.
pub(crate) fn folder() -> Option<PathBuf> {
    Some(files::state_directory()?.join("runs"))
}

/// Lists the recordings, oldest first. Their names begin with the start time.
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
    // The ID is read from the cluster and is untrusted, so keep only safe characters.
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

/// Opens a file for appending. Only its owner can read a new file, because the report of a halted
/// run quotes the servers' logs.
pub(crate) fn open(file: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.append(true).create(true).open(file)
}
