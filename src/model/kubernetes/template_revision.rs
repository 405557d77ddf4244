//! The pod templates that a StatefulSet has had.

use jiff::Timestamp;

/// A ControllerRevision of a StatefulSet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TemplateRevision {
    pub(crate) name: String,
    /// Increases with each change. A template that is applied again gets a new number.
    pub(crate) number: i64,
    /// When the template was first applied.
    pub(crate) created: Option<Timestamp>,
    /// The image of the container `openbao`.
    pub(crate) image: Option<String>,
}
