//! Reads the file of `--version-data`.

use std::path::Path;

use crate::{
    error::Error,
    input::{self, Limit},
    model::{exit_code::ExitCode, version_data::VersionData},
};

/// Returns the built-in version data, merged with the `--version-data` file if one was given.
pub(super) fn load(file: Option<&Path>) -> Result<VersionData, Error> {
    let Some(file) = file else {
        return Ok(VersionData::default());
    };
    let unusable = |message: String| {
        Error::new(ExitCode::Usage, message).hint(format!(
            "Correct the file. To use only the built-in {}, omit --version-data and unset \
             BAOCTL_VERSION_DATA",
            VersionData::built_in()
        ))
    };
    let name = file.display();
    let text = input::read_text(file, Limit::VERSION_DATA).map_err(|error| {
        unusable(format!("cannot read the version data file {name}")).because(error)
    })?;
    VersionData::with_file(file, &text).map_err(|error| {
        unusable(format!("{name} is not a valid version data file")).because(error)
    })
}
