//! Invalid and random input for every parser of outside data.

mod bao;
mod blue_green;
pub(crate) mod kubernetes;
pub(crate) mod mutation;
mod values;
