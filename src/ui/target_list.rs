//! The versions a cluster can go to, for people.

use std::io::{self, Write};

use super::{
    document::TargetList,
    style::{Look, Tone},
};

/// Writes each version, and below it what is known of the step there.
///
/// # Errors
/// When the output cannot be written to.
pub fn write(out: &mut dyn Write, look: Look, list: &TargetList) -> io::Result<()> {
    let title = format!("{} runs {}", list.cluster, list.from);
    writeln!(out, "{}", look.paint(Tone::Strong, &title))?;
    if list.targets.is_empty() {
        writeln!(out, "  this baoctl release knows of no newer version")?;
    }
    for target in &list.targets {
        let (tone, verdict) = if target.refused {
            (Tone::Bad, "refused")
        } else if target.known.is_empty() {
            (Tone::Good, "no known issues")
        } else {
            (Tone::Notice, "allowed, with these notes:")
        };
        let front = format!("  {:<7} ", target.version.to_string());
        writeln!(out, "{}", look.line(&front, tone, verdict))?;
        for known in &target.known {
            writeln!(out, "{}", look.line("          - ", Tone::Normal, known))?;
        }
    }
    Ok(())
}
