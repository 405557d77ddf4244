//! The servers and helpers that the tests share.

pub(crate) mod bao_fixtures;
pub(crate) mod bao_server;
pub(crate) mod golden;
pub(crate) mod mock_api;
pub(crate) mod port_forward;
pub(crate) mod program;
pub(crate) mod served;
