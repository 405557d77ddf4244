//! Reads the file of `--scenario`.

use std::{fs, io, path::Path};

use crate::{
    error::Error,
    input::{self, Limit},
    model::exit_code::ExitCode,
    sim::scenario::Scenario,
};

pub(super) fn read(file: &Path) -> Result<Scenario, Error> {
    let text = text(file).map_err(|error| {
        Error::new(
            ExitCode::Usage,
            format!("--scenario {} cannot be read", file.display()),
        )
        .because(error)
    })?;
    Scenario::parse(&text).map_err(|error| {
        Error::new(
            ExitCode::Usage,
            format!("--scenario {} is not a valid scenario", file.display()),
        )
        .because(error)
    })
}

fn text(file: &Path) -> io::Result<String> {
    // Check the file type first, because opening a pipe blocks until it has a writer.
    if !fs::metadata(file)?.is_file() {
        return Err(io::Error::other(
            "it is not a regular file; save the scenario to a file and pass its path",
        ));
    }
    input::read_text(file, Limit::SCENARIO)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scenario_file_is_rejected_only_if_it_exceeds_one_mebibyte() {
        let file = std::env::temp_dir().join(format!("baoctl-large-{}.yaml", std::process::id()));
        let scenario = "name: x\nto: 2.7.2\n";
        let most = Limit::SCENARIO.bytes() - scenario.len();
        fs::write(&file, format!("{scenario}{}", "\n".repeat(most))).expect("written");
        assert!(read(&file).is_ok());
        fs::write(&file, format!("{scenario}{}", "\n".repeat(most + 1))).expect("written");
        let error = read(&file).expect_err("too large").body();
        fs::remove_file(&file).expect("the file is there");
        assert!(error.message.ends_with("larger than 1 MiB"), "{error:?}");
    }
}
