//! Which baoctl this is, for people.

use std::io::{self, Write};

use super::{
    document::VersionInfo,
    style::{Look, Tone},
};

/// Writes it, one fact a line; what there is none of is left out.
///
/// # Errors
/// When the output cannot be written to.
pub fn write(out: &mut dyn Write, look: Look, info: &VersionInfo) -> io::Result<()> {
    let title = format!("baoctl {}", info.version);
    writeln!(out, "{}", look.paint(Tone::Normal, &title))?;
    let tested = &info.tested;
    for (name, values) in [
        ("commit", info.commit.as_slice()),
        ("target", std::slice::from_ref(&info.target)),
        ("tested with OpenBao", &tested.openbao),
        ("tested with Kubernetes", &tested.kubernetes),
        ("tested with operator commit", &tested.operator),
    ] {
        if !values.is_empty() {
            let line = format!("  {name} {}", values.join(", "));
            writeln!(out, "{}", look.paint(Tone::Normal, &line))?;
        }
    }
    Ok(())
}
