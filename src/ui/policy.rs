//! Prints an OpenBao policy for `bao policy write NAME -`.

use std::io::{self, Write};

use crate::model::rights::PathNeed;

/// Writes the policy as HCL, with a comment that explains each path.
pub(crate) fn hcl(
    out: &mut dyn Write,
    needs: impl Iterator<Item = &'static PathNeed>,
) -> io::Result<()> {
    for need in needs {
        writeln!(out, "# {}", need.why)?;
        writeln!(out, "path {:?} {{", need.path)?;
        writeln!(out, "  capabilities = {:?}\n}}", need.capabilities)?;
    }
    Ok(())
}
