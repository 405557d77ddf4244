//! Converts text from the encodings that editors and PowerShell write.

use std::io;

const UTF8_BOM: &[u8] = "\u{feff}".as_bytes();

/// Converts UTF-16 to UTF-8 and line endings to LF, and removes the byte order mark.
pub(super) fn normalize(bytes: Vec<u8>) -> Vec<u8> {
    // Without a byte order mark, the zero byte of the first ASCII character identifies UTF-16.
    let bytes = match bytes[..] {
        [0xff, 0xfe, ..] | [1..=0x7f, 0, ..] => from_utf16(&bytes, u16::from_le_bytes),
        [0xfe, 0xff, ..] | [0, 1..=0x7f, ..] => from_utf16(&bytes, u16::from_be_bytes),
        _ => bytes,
    };
    let mut rest = &bytes[..];
    while let Some(stripped) = rest.strip_prefix(UTF8_BOM) {
        rest = stripped;
    }
    let mut normalized = Vec::with_capacity(rest.len());
    for (index, &byte) in rest.iter().enumerate() {
        match byte {
            b'\r' if rest.get(index + 1) == Some(&b'\n') => {}
            b'\r' => normalized.push(b'\n'),
            _ => normalized.push(byte),
        }
    }
    normalized
}

fn from_utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Vec<u8> {
    let units = bytes.as_chunks().0.iter().map(|pair| unit(*pair));
    let characters = char::decode_utf16(units).map(|c| c.unwrap_or(char::REPLACEMENT_CHARACTER));
    characters.collect::<String>().into_bytes()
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
    let message = format!("line {line} is not UTF-8 or UTF-16 text; save the file as UTF-8");
    Err(io::Error::new(io::ErrorKind::InvalidData, message))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_encoding_gives_the_same_text() {
        for text in ["a: é😀\nb\n", "\u{feff}a: é😀\r\nb\r\n", "a: é😀\rb\r"] {
            let little = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
            let big = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
            for bytes in [text.as_bytes().to_vec(), little, big] {
                assert_eq!(into_text(normalize(bytes)).expect("text"), "a: é😀\nb\n");
            }
        }
    }

    #[test]
    fn other_encodings_are_refused_with_the_line() {
        let error = |bytes: &[u8]| into_text(normalize(bytes.to_vec())).expect_err("not text");
        assert!(error(b"a\nZ\xfcrich").to_string().starts_with("line 2 "));
        let utf32 = b"\xff\xfe\0\0a\0\0\0";
        assert!(error(utf32).to_string().ends_with("save the file as UTF-8"));
    }
}
