//! Detects what stdout and stderr can display.

use std::{
    env,
    io::{self, IsTerminal},
};

use crate::{
    cli::output::{ColorChoice, Format, OutputArgs, ProgressChoice},
    ui::{
        self, Screen,
        columns::Columns,
        style::{Detail, Look},
    },
};

/// Builds the screen from the flags and the environment. Terminal support is detected separately
/// for stdout and stderr.
#[must_use]
pub(crate) fn of(arguments: &OutputArgs) -> Screen {
    // Log lines would corrupt a live progress line, so `--verbose` selects plain progress.
    let progress = match arguments.progress {
        _ if arguments.quiet => ui::Progress::None,
        ProgressChoice::Auto if arguments.verbose > 0 => ui::Progress::Plain,
        ProgressChoice::Auto => ui::Progress::Auto,
        ProgressChoice::Plain => ui::Progress::Plain,
        ProgressChoice::None => ui::Progress::None,
    };
    Screen {
        format: format(arguments.output),
        progress,
        wordy: arguments.verbose > 0,
        out: look(io::stdout().is_terminal(), Columns::OfStdout, arguments),
        err: look(io::stderr().is_terminal(), Columns::OfStderr, arguments),
    }
}

/// Returns a screen with only the output format set, for use without parsed output flags, such as
/// after a usage error.
#[must_use]
pub(crate) fn machine(wanted: Format) -> Screen {
    Screen {
        format: format(wanted),
        progress: ui::Progress::None,
        wordy: false,
        out: Look::default(),
        err: Look::default(),
    }
}

const fn format(format: Format) -> ui::Format {
    match format {
        Format::Human | Format::Wide => ui::Format::Human,
        Format::Json => ui::Format::Json,
        Format::Yaml => ui::Format::Yaml,
        Format::Ndjson => ui::Format::Ndjson,
        Format::Name => ui::Format::Name,
        Format::JsonPath(template) => ui::Format::JsonPath(template),
    }
}

fn look(terminal: bool, columns: Columns, arguments: &OutputArgs) -> Look {
    let set = |name| env::var_os(name).filter(|value| !value.is_empty());
    let dumb = set("TERM").is_some_and(|term| term == "dumb");
    Look {
        // A dumb terminal cannot redraw lines.
        terminal: terminal && !dumb,
        columns: if terminal { columns } else { Columns::Endless },
        detail: if arguments.output == Format::Wide {
            Detail::Wide
        } else if arguments.verbose > 0 {
            Detail::Verbose
        } else {
            Detail::Usual
        },
        color: match arguments.color {
            ColorChoice::Always => true,
            ColorChoice::Never => false,
            ColorChoice::Auto => {
                let forced = set("CLICOLOR_FORCE").is_some_and(|value| value != "0");
                set("NO_COLOR").is_none() && (forced || (terminal && !dumb))
            }
        },
        unicode: ["LC_ALL", "LC_CTYPE", "LANG"]
            .into_iter()
            .find_map(set)
            .is_some_and(|locale| {
                let locale = locale.to_string_lossy().to_ascii_lowercase();
                locale.contains("utf-8") || locale.contains("utf8")
            }),
    }
}
