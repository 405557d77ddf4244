//! Prints an OpenBao policy for `bao policy write NAME -`.

use std::io::{self, Write};

use crate::model::rights::{PathNeed, Purpose, policy_json, policy_needs};

/// Writes the policy as HCL, with a comment that explains each path.
///
/// # Errors
/// When the output cannot be written to.
pub fn hcl(out: &mut dyn Write, purpose: Purpose) -> io::Result<()> {
    hcl_of(out, policy_needs(purpose))
}

pub(crate) fn hcl_of(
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

/// Writes the policy as JSON, which OpenBao also accepts.
///
/// # Errors
/// When the output cannot be written to.
pub fn json(out: &mut dyn Write, purpose: Purpose) -> io::Result<()> {
    writeln!(out, "{:#}", policy_json(policy_needs(purpose)))
}
