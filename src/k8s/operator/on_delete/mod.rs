//! The writes of `Protocol::OnDelete` that the operator does not document.

mod private_state;
