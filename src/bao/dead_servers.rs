//! Reads whether autopilot removes dead servers.

use jiff::SignedDuration;
use serde::Deserialize;

use super::{
    auth::Jwt,
    call::{Call, data},
    client::BaoClient,
    transport::Transport,
};
use crate::{
    model::{
        kubernetes::workload::Pod, rights::AUTOPILOT_CONFIGURATION, server::dead_servers::Cleanup,
    },
    ports::{Clock, PortError},
};

#[derive(Deserialize)]
struct Body {
    cleanup_dead_servers: bool,
    dead_server_last_contact_threshold: SignedDuration,
    min_quorum: usize,
}

impl From<Body> for Cleanup {
    fn from(body: Body) -> Self {
        let threshold = body.dead_server_last_contact_threshold.unsigned_abs();
        if body.cleanup_dead_servers && !threshold.is_zero() {
            Self::On {
                threshold,
                min_quorum: body.min_quorum,
            }
        } else {
            Self::Off
        }
    }
}

impl<T: Transport, J: Jwt, C: Clock> BaoClient<T, J, C> {
    pub(crate) async fn read_cleanup(&self, leader: &Pod) -> Result<Cleanup, PortError> {
        let (response, _) = self
            .send(leader, Call::read(AUTOPILOT_CONFIGURATION))
            .await?;
        let cleanup = data::<Body>(&response)?.into();
        self.cleanup.set(Some(cleanup));
        Ok(cleanup)
    }

    /// Returns the result of the last successful `read_cleanup`, without sending a request.
    pub(crate) fn known_cleanup(&self) -> Option<Cleanup> {
        self.cleanup.get()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn the_threshold_is_a_go_duration() {
        let text = r#"{"cleanup_dead_servers":true,"dead_server_last_contact_threshold":"1h1m0s","min_quorum":3}"#;
        let cleanup = Cleanup::from(serde_json::from_str::<Body>(text).expect("a body"));
        assert_eq!(
            cleanup,
            Cleanup::On {
                threshold: Duration::from_mins(61),
                min_quorum: 3
            }
        );
    }
}
