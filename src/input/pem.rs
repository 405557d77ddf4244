//! Cleans up PEM text before parsing. The parsers silently skip a block unless its `BEGIN` marker
//! starts a line.

/// Removes indentation, byte order marks and UTF-16 padding, and starts each block on a new line.
///
/// PEM is ASCII, so dropping all other bytes also handles a bundle that was concatenated from
/// files in different encodings.
pub(crate) fn normalize_pem(bytes: &[u8]) -> Vec<u8> {
    let ascii = bytes.iter().filter(|byte| (1..0x80).contains(*byte));
    let text: String = ascii.map(|byte| char::from(*byte)).collect();
    let text = text.replace("----------BEGIN ", "-----\n-----BEGIN ");
    let lines = text.split(['\r', '\n']).map(str::trim);
    let lines = lines.filter(|line| !line.is_empty());
    lines.flat_map(|line| line.bytes().chain(*b"\n")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const BLOCK: &str = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";

    #[test]
    fn no_block_of_a_concatenated_bundle_is_lost() {
        let windows = format!("\u{feff}{}", BLOCK.replace('\n', "\r\n"));
        let parts = [
            windows.clone().into_bytes(),
            windows.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            BLOCK.trim_end().into(),
            format!("  {}", BLOCK.replace('\n', " \n  ")).trim().into(),
        ];
        for first in &parts {
            for second in &parts {
                let bundle = normalize_pem(&[&first[..], second].concat());
                assert_eq!(String::from_utf8_lossy(&bundle), BLOCK.repeat(2));
            }
        }
    }

    #[test]
    fn a_commented_out_block_stays_commented_out() {
        let comment = b"# -----BEGIN CERTIFICATE-----\n";
        assert_eq!(normalize_pem(comment), comment);
    }
}
