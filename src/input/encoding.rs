//! Converts text from the encodings that editors and PowerShell write.

use std::io::{self, Read as _};

use encoding_rs_io::DecodeReaderBytesBuilder;

/// Converts UTF-16 that has a byte order mark to UTF-8, removes the mark, and converts line endings to LF.
pub(super) fn normalize(bytes: &[u8]) -> io::Result<Vec<u8>> {
    let mut decoded = Vec::with_capacity(bytes.len());
    DecodeReaderBytesBuilder::new()
        .utf8_passthru(true)
        .strip_bom(true)
        .build(bytes)
        .read_to_end(&mut decoded)?;
    let mut normalized = Vec::with_capacity(decoded.len());
    for (index, &byte) in decoded.iter().enumerate() {
        match byte {
            b'\r' if decoded.get(index + 1) == Some(&b'\n') => {}
            b'\r' => normalized.push(b'\n'),
            _ => normalized.push(byte),
        }
    }
    Ok(normalized)
}

/// Checks that normalized bytes are text. The error never quotes them: they can be a secret.
pub(super) fn into_text(bytes: Vec<u8>) -> io::Result<String> {
    let (bytes, offset) = match String::from_utf8(bytes) {
        Ok(text) => match text.find('\0') {
            None => return Ok(text),
            Some(offset) => (text.into_bytes(), offset),
        },
        Err(error) => {
            let offset = error.utf8_error().valid_up_to();
            (error.into_bytes(), offset)
        }
    };
    let line = bytes[..offset].split(|byte| *byte == b'\n').count();
    let message = format!(
        "line {line} is not UTF-8 text, or UTF-16 with a byte order mark; save the file as UTF-8"
    );
    Err(io::Error::new(io::ErrorKind::InvalidData, message))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_encoding_gives_the_same_text() {
        for text in ["a: é😀\nb\n", "\u{feff}a: é😀\r\nb\r\n", "a: é😀\rb\r"] {
            let marked = format!("\u{feff}{}", text.trim_start_matches('\u{feff}'));
            let little = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
            let big = marked.encode_utf16().flat_map(u16::to_be_bytes).collect();
            for bytes in [text.as_bytes().to_vec(), little, big] {
                assert_eq!(
                    normalize(&bytes).and_then(into_text).expect("text"),
                    "a: é😀\nb\n"
                );
            }
        }
    }

    #[test]
    fn other_encodings_are_refused_with_the_line() {
        let error = |bytes: &[u8]| normalize(bytes).and_then(into_text).expect_err("not text");
        assert!(error(b"a\nZ\xfcrich").to_string().starts_with("line 2 "));
        let utf32 = b"\xff\xfe\0\0a\0\0\0";
        assert!(error(b"a\0b\0").to_string().contains("byte order mark"));
        assert!(error(utf32).to_string().ends_with("save the file as UTF-8"));
    }
}
