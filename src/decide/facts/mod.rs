//! What one observation shows about servers, pods and versions, without any history.

pub mod absence;
pub(crate) mod absent_servers;
pub(crate) mod cluster_ids;
pub(crate) mod cure;
pub(crate) mod data_version;
pub(crate) mod downtime;
pub(crate) mod held_back;
pub(crate) mod image_version;
pub mod leadership;
pub mod limits;
pub(crate) mod maintenance;
pub(crate) mod members;
pub(super) mod out_of_service;
pub(crate) mod pending;
pub(crate) mod plugin_advice;
pub(crate) mod pod_failure;
pub mod pod_state;
pub mod server_log;
pub mod start_steps_done;
pub(crate) mod startup;
pub(crate) mod storage_advice;
pub(crate) mod storage_type;
pub(crate) mod unreached;
pub(crate) mod unseal;
pub(crate) mod versions;
