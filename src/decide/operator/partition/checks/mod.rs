//! The preflight checks of the partition protocol.

pub(crate) mod blue_green;
pub(crate) mod green_services;
pub(crate) mod job_images;
pub(crate) mod template;
