//! The archive of a support bundle. Everything that enters it is redacted here.

use std::{
    fs::{self, File, OpenOptions},
    io,
    path::{Path, PathBuf},
};

use flate2::{Compression, write::GzEncoder};
use jiff::Timestamp;
use serde::Serialize;
use serde_json::Value;

use crate::{
    k8s::Redactor,
    model::{advice::evidence_line::EvidenceLine, exit_code::ExitCode},
    ui::{
        document::{Document, MissingPart, SupportBundle},
        outcome,
        style::Look,
    },
};

/// The directory that the archive unpacks to.
const ROOT: &str = "baoctl-support";
const MANIFEST: &str = "manifest.json";

/// The files of a bundle, and the parts that could not be read.
pub(super) struct Contents {
    redactor: Redactor,
    files: Vec<(String, String)>,
    missing: Vec<MissingPart>,
}

impl Contents {
    pub(super) const fn new(redactor: Redactor) -> Self {
        Self {
            redactor,
            files: Vec::new(),
            missing: Vec::new(),
        }
    }

    pub(super) fn add_missing(&mut self, part: &str, reason: &str) {
        self.missing.push(MissingPart {
            part: part.to_owned(),
            reason: self.redactor.text(reason),
        });
    }

    pub(super) fn add_log(&mut self, name: &str, text: &str) {
        self.files.push((name.to_owned(), self.redactor.log(text)));
    }

    pub(super) fn add_json(&mut self, name: &str, value: &impl Serialize) -> io::Result<()> {
        let mut value = serde_json::to_value(value)?;
        self.redactor.value(&mut value);
        self.files.push((name.to_owned(), format!("{value:#}\n")));
        Ok(())
    }

    /// Adds a command's result as JSON and as the text that the command prints.
    pub(super) fn add_document(&mut self, name: &str, document: &Document) -> io::Result<()> {
        let mut text = Vec::new();
        outcome::success(&mut text, Look::default(), document)?;
        self.add_log(&format!("{name}.txt"), &String::from_utf8_lossy(&text));
        self.add_json(&format!("{name}.json"), document)
    }

    /// Adds one JSON document per line. A line that a crash left incomplete is dropped.
    pub(super) fn add_recording(&mut self, name: &str, text: &str, with_logs: bool) {
        let values = text.lines().filter_map(|it| serde_json::from_str(it).ok());
        let lines = values.map(|mut value: Value| {
            if !with_logs {
                remove_log_lines(&mut value);
            }
            self.redactor.value(&mut value);
            value.to_string() + "\n"
        });
        let text = lines.collect();
        self.files.push((name.to_owned(), text));
    }

    pub(super) fn summary(&self) -> SupportBundle {
        let names = self.files.iter().map(|(name, _)| name.clone());
        SupportBundle {
            files: names.chain([MANIFEST.to_owned()]).collect(),
            missing: self.missing.clone(),
            ..SupportBundle::new(ExitCode::Ok)
        }
    }
}

/// Removes the log lines that a halt quotes as evidence.
fn remove_log_lines(value: &mut Value) {
    if let Some(Value::Array(lines)) = value.get_mut("evidence") {
        lines.retain(|line| {
            !line
                .as_str()
                .is_some_and(|it| EvidenceLine::from(it).is_log())
        });
    }
    if let Value::Object(fields) = value {
        fields.values_mut().for_each(remove_log_lines);
    }
}

/// A new file that is removed again unless it was written completely.
pub(super) struct Archive {
    path: PathBuf,
    file: File,
    complete: bool,
}

impl Archive {
    /// Creates the file, readable only by its owner. An existing file or link is an error.
    pub(super) fn create(path: &Path) -> io::Result<Self> {
        let mut options = OpenOptions::new();
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        Ok(Self {
            file: options.write(true).create_new(true).open(path)?,
            path: path.to_owned(),
            complete: false,
        })
    }

    pub(super) fn write(
        mut self,
        mut contents: Contents,
        summary: &SupportBundle,
        now: Timestamp,
    ) -> io::Result<()> {
        let manifest = Document::SupportBundle(Box::new(summary.clone()));
        contents.add_json(MANIFEST, &manifest)?;
        let mut tar = tar::Builder::new(GzEncoder::new(&self.file, Compression::default()));
        for (name, text) in &contents.files {
            let mut header = tar::Header::new_gnu();
            header.set_size(text.len() as u64);
            header.set_mode(0o600);
            header.set_uid(0);
            header.set_gid(0);
            header.set_mtime(now.as_second().try_into().unwrap_or_default());
            tar.append_data(&mut header, Path::new(ROOT).join(name), text.as_bytes())?;
        }
        tar.into_inner()?.finish()?.sync_all()?;
        self.complete = true;
        Ok(())
    }
}

impl Drop for Archive {
    fn drop(&mut self) {
        if !self.complete {
            // Ignore a failure to remove it, so that the original error is the one reported.
            let _ = fs::remove_file(&self.path);
        }
    }
}
