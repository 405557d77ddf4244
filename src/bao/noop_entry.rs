//! Commits a Raft entry that changes no data.

use http::Response;
use hyper::body::Bytes;

use crate::{
    bao::{
        auth::{EntryMethod, Jwt, Session},
        call::{Call, refusal},
        client::{AUTOPILOT, BaoClient},
        transport::Transport,
    },
    model::kubernetes::workload::Pod,
    ports::{Clock, PortError},
};

impl<T: Transport, J: Jwt, C: Clock> BaoClient<T, J, C> {
    /// Makes the leader commit an entry. Tries each `EntryMethod` in turn, and remembers which ones
    /// OpenBao refuses for this token.
    pub(super) async fn commit_entry(&self, leader: &Pod) -> Result<(), PortError> {
        let mut session = self.tokens.session(&self.caller, leader).await?;
        let mut first_failure = None;
        loop {
            let method = session.entry_method.get();
            let answer;
            (answer, session) = self.send(leader, request(&session, method)?).await?;
            // A token that is not renewable gets 400, and one that lacks the permission gets 403. If
            // its auth method cannot renew it, the status is 500 (`docs/facts/openbao.md` O44).
            let error = match accepted(&answer) {
                Err(error @ (PortError::Invalid(_) | PortError::Forbidden(_))) => error,
                Err(error @ PortError::Other(_)) => {
                    first_failure.get_or_insert((method, error.clone()));
                    error
                }
                result => return result,
            };
            let Some(next) = method.next() else {
                // A server error may be temporary, so the next call starts with that method again.
                let (method, error) = first_failure.unwrap_or((method, error));
                session.entry_method.set(method);
                return Err(error);
            };
            session.entry_method.set(next);
        }
    }

    /// Commits an entry by sending the request to a standby, which forwards it to the leader.
    ///
    /// A standby that serves reads can deny a renewal itself, and fails `Wrap` instead of forwarding it
    /// (`docs/facts/openbao.md` O44), so that method comes last.
    pub(super) async fn commit_through(
        &self,
        standby: &Pod,
        leader: &Pod,
    ) -> Result<(), PortError> {
        let session = self.tokens.session(&self.caller, leader).await?;
        let send = async |method| {
            let call = request(&session, method)?.forwarded();
            let token = Some(&session.token);
            accepted(&self.caller.send(standby, call, token).await?)
        };
        let can_renew = matches!(session.entry_method.get(), EntryMethod::Renewal);
        let renewal = can_renew.then_some(EntryMethod::Renewal);
        for method in renewal.into_iter().chain([EntryMethod::WrappedRead]) {
            match send(method).await {
                Err(PortError::Forbidden(_)) => {}
                result => return result,
            }
        }
        send(EntryMethod::Wrap).await
    }
}

fn request(session: &Session, method: EntryMethod) -> Result<Call, PortError> {
    match method {
        EntryMethod::Renewal => session.renewal(),
        EntryMethod::Wrap => Call::put("sys/wrapping/wrap")
            .wrapped_for("1s")
            .with(&serde_json::json!({})),
        EntryMethod::WrappedRead => Ok(Call::read(AUTOPILOT).wrapped_for("1s")),
    }
}

fn accepted(answer: &Response<Bytes>) -> Result<(), PortError> {
    if answer.status().is_success() {
        return Ok(());
    }
    Err(refusal(answer.status(), answer.body()))
}
