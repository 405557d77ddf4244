//! How results and progress are shown.

use std::{
    ffi::{OsStr, OsString},
    path::PathBuf,
};

use clap::{
    Arg, ArgAction, Args, Command, ValueEnum,
    builder::{EnumValueParser, PossibleValue, TypedValueParser},
    error::ErrorKind,
};

use crate::model::text::json_template::JsonTemplate;

/// Flags every command takes.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Output")]
pub struct OutputArgs {
    /// Output format
    ///
    /// The result goes to stdout, and everything else goes to stderr.
    #[arg(
        short,
        long,
        global = true,
        value_parser = Formats,
        value_name = "FORMAT",
        default_value = "human",
        env = Format::VARIABLE,
        hide_env_values = true
    )]
    pub output: Format,
    /// When to use color. Respects NO_COLOR, CLICOLOR_FORCE and TERM=dumb
    #[arg(
        long,
        global = true,
        value_enum,
        value_name = "WHEN",
        default_value_t,
        env = "BAOCTL_COLOR",
        hide_env_values = true
    )]
    pub color: ColorChoice,
    /// How to show progress on stderr
    #[arg(
        long,
        global = true,
        value_enum,
        value_name = "KIND",
        default_value_t,
        env = "BAOCTL_PROGRESS",
        hide_env_values = true
    )]
    pub progress: ProgressChoice,
    /// Print only the result and errors
    #[arg(short, long, global = true, conflicts_with = "verbose")]
    pub quiet: bool,
    /// Print more detail; repeat for debug logs on stderr
    #[arg(short, long, global = true, action = ArgAction::Count)]
    pub verbose: u8,
    /// Append the full log to this file, one JSON object per line
    #[arg(
        long,
        global = true,
        value_name = "FILE",
        env = "BAOCTL_LOG_FILE",
        hide_env_values = true
    )]
    pub log_file: Option<PathBuf>,
}

/// The value of `--output`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub enum Format {
    /// Human-readable text
    #[default]
    Human,
    /// Text with more detail, such as a plan's writes and the pod images
    Wide,
    /// One JSON document
    Json,
    /// One YAML document
    Yaml,
    /// One JSON object per line: the events, then the result
    Ndjson,
    /// Resource names, in the form that kubectl accepts
    Name,
    /// The fields that a JSONPath template selects from the JSON document (`jsonpath=TEMPLATE`).
    #[value(skip)]
    JsonPath(&'static JsonTemplate),
}

/// Parses `--output`: a format name, or `jsonpath=TEMPLATE`.
#[derive(Clone)]
struct Formats;

impl TypedValueParser for Formats {
    type Value = Format;

    fn parse_ref(
        &self,
        command: &Command,
        argument: Option<&Arg>,
        value: &OsStr,
    ) -> Result<Format, clap::Error> {
        let template = value.to_str().filter(|text| text.starts_with(TEMPLATE));
        let Some(template) = template else {
            return EnumValueParser::new().parse_ref(command, argument, value);
        };
        Format::read(template).map_err(|why| {
            let text = format!("invalid JSONPath template: {why}\n");
            command.clone().error(ErrorKind::ValueValidation, text)
        })
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        let named = Format::value_variants().iter();
        let template = PossibleValue::new("jsonpath=TEMPLATE")
            .help("Fields selected from the JSON document, as in kubectl: jsonpath='{.outcome}'");
        Some(Box::new(
            named
                .filter_map(Format::to_possible_value)
                .chain([template]),
        ))
    }
}

const TEMPLATE: &str = "jsonpath=";

impl Format {
    /// Returns true if errors are printed only on stderr, and not as a document on stdout.
    #[must_use]
    pub const fn is_for_people(self) -> bool {
        matches!(self, Self::Human | Self::Wide | Self::Name)
    }

    fn read(text: &str) -> Result<Self, String> {
        match text.strip_prefix(TEMPLATE) {
            // Leaking is harmless: there is one template, and it is needed until the process exits.
            Some(template) => template
                .parse()
                .map(|template| Self::JsonPath(Box::leak(Box::new(template)))),
            None => Self::from_str(text, false),
        }
    }

    /// The environment variable that sets the default format.
    pub const VARIABLE: &'static str = "BAOCTL_OUTPUT";

    /// Finds the requested format in a command line that failed to parse, so that even a usage
    /// error is printed in the format that the caller expects. `default` is the value of the
    /// environment variable.
    #[must_use]
    pub fn guess(arguments: &[OsString], default: Option<&str>) -> Self {
        let mut wanted = default.map(str::to_owned);
        let mut words = arguments.iter().filter_map(|word| word.to_str());
        while let Some(word) = words.next() {
            if word == "--" {
                break;
            } else if word == "-o" || word == "--output" {
                wanted = words.next().map(str::to_owned);
            } else if let Some(value) = word.strip_prefix("--output=") {
                wanted = Some(value.to_owned());
            } else if let Some(value) = word.strip_prefix("-o") {
                wanted = Some(value.strip_prefix('=').unwrap_or(value).to_owned());
            }
        }
        wanted
            .and_then(|name| Self::read(&name).ok())
            .unwrap_or_default()
    }
}

/// The value of `--color`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub enum ColorChoice {
    /// Use color if the terminal supports it
    #[default]
    Auto,
    /// Always use color
    Always,
    /// Never use color
    Never,
}

/// The value of `--progress`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub enum ProgressChoice {
    /// Show a live view on a terminal; otherwise print plain lines
    #[default]
    Auto,
    /// Print one line per change
    Plain,
    /// Show no progress
    None,
}

#[cfg(test)]
mod tests {
    use std::ffi::OsString;

    use super::Format;

    fn guess(line: &str, default: Option<&str>) -> Format {
        let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        Format::guess(&words, default)
    }

    #[test]
    fn the_output_format_is_detected_even_if_other_arguments_are_invalid() {
        assert_eq!(guess("baoctl -o json --nope", None), Format::Json);
        assert_eq!(guess("baoctl --output=yaml", Some("json")), Format::Yaml);
        assert_eq!(guess("baoctl -ondjson", None), Format::Ndjson);
        assert_eq!(guess("baoctl preflight", Some("json")), Format::Json);
        assert_eq!(guess("baoctl -o nothing", None), Format::Human);
        assert_eq!(guess("baoctl -- -o json", None), Format::Human);
    }
}
