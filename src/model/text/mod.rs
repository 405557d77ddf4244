//! Text from users, files and clusters, and how it is made safe to print.

pub(crate) mod ci_commands;
pub mod json_template;
pub(crate) mod lenient;
pub mod nearest;
pub(crate) mod redact;
pub mod sanitize;
pub mod shell;
pub(crate) mod yaml;
