//! The policy of a role in OpenBao, as `bao policy write NAME -` takes it.

use std::io::{self, Write};

use serde_json::{Map, Value, json};

use crate::model::rights::{BY_DEFAULT, MOUNT_READS, PATHS, PathNeed, Purpose};

fn needs(purpose: Purpose) -> impl Iterator<Item = &'static PathNeed> {
    let needs = PATHS.iter().chain(MOUNT_READS).chain(BY_DEFAULT);
    needs.filter(move |need| need.purposes.contains(&purpose))
}

/// HCL, with what each path is for.
///
/// # Errors
/// When the output cannot be written to.
pub fn hcl(out: &mut dyn Write, purpose: Purpose) -> io::Result<()> {
    for need in needs(purpose) {
        writeln!(out, "# {}", need.why)?;
        writeln!(out, "path {:?} {{", need.path)?;
        writeln!(out, "  capabilities = {:?}\n}}", need.capabilities)?;
    }
    Ok(())
}

/// The same in JSON, which OpenBao reads as well.
///
/// # Errors
/// When the output cannot be written to.
pub fn json(out: &mut dyn Write, purpose: Purpose) -> io::Result<()> {
    let paths: Map<String, Value> = needs(purpose)
        .map(|need| {
            (
                need.path.to_owned(),
                json!({ "capabilities": need.capabilities }),
            )
        })
        .collect();
    writeln!(out, "{:#}", json!({ "path": paths }))
}
