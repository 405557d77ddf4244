//! Input files are accepted in the encodings of common editors and PowerShell. Oversized files are
//! rejected.

use std::{fs, process::Output};

use baoctl::bao::Trust;

use crate::support::{bao_server::authority, program::baoctl, served::Server};

/// Encodes `text` as plain UTF-8, and as UTF-16LE, UTF-16BE and UTF-8 with a BOM and CRLF.
pub(crate) fn encodings(text: &str) -> [Vec<u8>; 4] {
    let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    [
        text.into(),
        windows.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        windows.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        windows.into_bytes(),
    ]
}

/// Writes a temporary file and returns its path.
pub(crate) fn file(name: &str, content: impl AsRef<[u8]>) -> String {
    let path = format!("{}/input-{name}", env!("CARGO_TARGET_TMPDIR"));
    fs::write(&path, content).expect("written");
    path
}

/// A sparse file of 3 GiB.
pub(crate) fn huge_file(name: &str) -> String {
    let path = file(name, "");
    let file = fs::File::create(&path).expect("created");
    file.set_len(3 << 30).expect("resized");
    path
}

#[track_caller]
pub(crate) fn assert_fails(output: &Output, code: i32, message: &str) {
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{stderr}");
    assert!(stderr.contains(message), "{stderr}");
}

#[test]
fn every_certificate_of_a_ca_bundle_is_trusted_in_every_encoding() {
    let first = authority().pem();
    let second = authority().pem();
    let trust = |bundle: &[u8]| format!("{:?}", Trust::from_pem(bundle).expect("a bundle"));
    assert!(trust(&[first.as_bytes(), second.as_bytes()].concat()).contains("2 roots"));
    for (first, second) in encodings(&first).into_iter().zip(encodings(&second)) {
        assert!(trust(&[first, second].concat()).contains("2 roots"));
    }
}

#[test]
fn an_empty_or_multiline_token_file_is_rejected_in_every_encoding() {
    let server = Server::start("token-file", "name: x\nto: 2.7.2\n");
    let status = |content: &[u8]| {
        let token = file("token", content);
        server.run(&format!("status prod -n vault --token-file {token}"))
    };
    for blank in encodings("\n") {
        assert_fails(&status(&blank), 2, "the token from --token-file is empty");
    }
    for two_lines in encodings("s.secret\ns.other\n") {
        let output = status(&two_lines);
        assert_fails(&output, 2, "it has more than one line");
        assert!(!String::from_utf8_lossy(&output.stderr).contains("s.secret"));
    }
}

#[test]
fn scenarios_and_recordings_are_read_in_every_encoding() {
    let recording = include_str!("../fixtures/released/d775ce9/recordings/halted.ndjson");
    let reports =
        encodings(recording).map(|bytes| baoctl(&format!("report {}", file("run", bytes))));
    assert!(reports[0].status.success());
    assert!(reports.iter().all(|report| *report == reports[0]));
    for bytes in encodings("name: x\nto: 2.7.2\nimage: \"--yes\"\n") {
        let output = baoctl(&format!(
            "rehearse rolling --scenario {}",
            file("scenario", bytes)
        ));
        assert_fails(&output, 2, "\"--yes\" is not an image reference");
    }
}

#[test]
fn oversized_files_are_refused() {
    let server = Server::start("oversized", "name: x\nto: 2.7.2\n");
    let huge = huge_file("huge");
    let long_line = file("long-line", format!("\"{}\"", "a".repeat(4 << 20)));
    for (arguments, limit) in [
        (format!("status prod -n vault --token-file {huge}"), 1),
        (format!("status prod -n vault --ca-cert {huge}"), 4),
        (
            format!("status prod -n vault --client-cert {huge} --client-key {huge}"),
            4,
        ),
        (format!("rehearse rolling --scenario {huge}"), 1),
        (format!("report {huge}"), 32),
        (format!("report {long_line}"), 4),
    ] {
        assert_fails(
            &server.run(&arguments),
            2,
            &format!("larger than {limit} MiB"),
        );
    }
    fs::remove_file(huge).expect("removed");
}
