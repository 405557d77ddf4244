//! The OpenBao API client: which requests each operation sends, and in which order.

use std::{
    cell::{Cell, RefCell},
    future::Future,
    path::Path,
    rc::Rc,
    slice,
    time::Duration,
};

use http::{Response, StatusCode};
use hyper::body::Bytes;

use crate::{
    bao::{
        auth::{Jwt, Session, TokenSource, Tokens, UnrevokedToken},
        call::{Call, Caller, MOUNTS, accepted, data, not_active, refusal, whole},
        membership_changes::Change,
        peers::{AutopilotBody, ConfigurationBody, Members},
        rights::name_missing_rule,
        snapshot,
        transport::{Chunks, Transport},
        wire::{Errors, HealthBody, LeaderBody, SealBody, clean, parse},
    },
    model::{
        config::server_config::SealStatus,
        fact::Fact,
        kubernetes::workload::Pod,
        names::PodName,
        run::record::SnapshotRecord,
        server::{
            backends::Backends,
            certificate::ServerCertificate,
            connection_failure::ConnectionFailure,
            dead_servers::Cleanup,
            login_failure::LoginFailure,
            node::{Health, LeaderAnswer, NodeView},
            raft::{Autopilot, Membership},
        },
        survey::Login,
    },
    ports::{BaoNodes, Clock, PortError, within},
};

pub(super) const CONFIGURATION: &str = "sys/storage/raft/configuration";
pub(super) const AUTOPILOT: &str = "sys/storage/raft/autopilot/state";
const STEP_DOWN: &str = "sys/step-down";
const SNAPSHOT: &str = "sys/storage/raft/snapshot";

/// A client for the servers of one OpenBao cluster.
pub struct BaoClient<T, J, C> {
    pub(super) caller: Caller<T>,
    pub(super) tokens: Tokens<J, C>,
    /// The pod that is believed to be the leader: the last one that reported being active or was
    /// sent a request with the token. Token revocations are sent to this pod.
    active: RefCell<Option<Pod>>,
    overwrites: Cell<bool>,
    /// Set once listing the root namespace's children is denied. The list request is
    /// then not repeated, because each attempt could add a denial to the audit log.
    pub(super) is_denied_namespaces: Cell<bool>,
    pub(super) cleanup: Cell<Option<Cleanup>>,
    /// The seal type that a server last reported.
    pub(super) seal_type: RefCell<Option<String>>,
    /// When a trial or a test last showed that the seal works.
    pub(super) seal_worked_at: Cell<Option<Duration>>,
}

impl<T, J, C> BaoClient<T, J, C> {
    pub(crate) fn has_shamir_seal(&self) -> bool {
        self.seal_type.borrow().as_deref() == Some(crate::model::config::server_config::SHAMIR)
    }
}

impl<T: Transport, J: Jwt, C: Clock> BaoClient<T, J, C> {
    /// Creates a client. It does not log in until a request needs a token.
    pub fn new(transport: T, clock: C, source: TokenSource<J>) -> Self {
        Self {
            caller: Caller::new(transport),
            tokens: Tokens::new(source, clock),
            active: RefCell::default(),
            overwrites: Cell::new(false),
            is_denied_namespaces: Cell::new(false),
            cleanup: Cell::new(None),
            seal_type: RefCell::default(),
            seal_worked_at: Cell::new(None),
        }
    }

    pub(crate) fn allow_root_token(&self) {
        self.tokens.allows_root.set(true);
    }

    pub(crate) const fn has_refused_root_token(&self) -> bool {
        self.tokens.is_root.get()
    }

    /// Why no server gets a token, if that is known before any request.
    pub(crate) fn why_without_token(&self) -> Option<&str> {
        match self.tokens.chosen() {
            TokenSource::Withheld(why) => Some(why),
            _ => None,
        }
    }

    /// Allows a snapshot to overwrite an existing file.
    pub fn allow_overwriting(&self) {
        self.overwrites.set(true);
    }

    /// Sets a fallback token, which is used if the login is refused and has never succeeded.
    pub fn keep_spare(&mut self, spare: Option<TokenSource<J>>) {
        self.tokens.spare = spare;
    }

    /// Where the token comes from, if one is used.
    pub(crate) fn token_source(&self) -> Option<String> {
        self.tokens.source()
    }

    /// Why the last login failed, even if the fallback token works.
    pub(crate) fn login_failure(&self) -> Option<LoginFailure> {
        self.tokens.failure.borrow().clone()
    }

    pub(crate) fn forget_login_failure(&self) {
        self.tokens.failure.take();
    }

    /// Takes the token that `revoke` was not allowed to revoke, if any, so that another client can
    /// reuse it.
    pub(crate) fn take_unrevoked_token(&self) -> Option<UnrevokedToken> {
        self.tokens.take_unrevoked()
    }

    /// Uses a token from an earlier client of the same cluster instead of a login.
    pub(crate) fn reuse_token(&self, token: UnrevokedToken) {
        self.tokens.reuse(token);
    }

    async fn health(&self, pod: &Pod) -> Result<Health, PortError> {
        let answer = self
            .caller
            .send(pod, Call::read("sys/health"), None)
            .await?;
        // Each of these status codes comes with a health body. A 429 with an error body is a rate
        // limit instead (`docs/facts/openbao.md` O13).
        match (answer.status().as_u16(), parse::<HealthBody>(answer.body())) {
            (200 | 429 | 472 | 473 | 501 | 503, Ok(health)) => {
                let id = answer.headers().get("x-vault-raft-node-id");
                Ok(Health {
                    node_id: id.and_then(|id| id.to_str().ok()).map(clean),
                    ..health.into()
                })
            }
            (200, Err(why)) => Err(PortError::other(why)),
            (400, Err(_)) if answer.body().starts_with(b"Client sent an HTTP request") => {
                Err(PortError::Other(ConnectionFailure::TlsRequired.into()))
            }
            _ => Err(refusal(answer.status(), answer.body())),
        }
    }

    pub(super) async fn read_seal_status(&self, pod: &Pod) -> Result<SealBody, PortError> {
        let call = Call::read("sys/seal-status");
        let body: SealBody = whole(&self.caller.send(pod, call, None).await?)?;
        self.seal_type.replace(Some(clean(&body.kind)));
        Ok(body)
    }

    /// Adds the unseal progress and the storage type. A failure is ignored, because no safety check
    /// depends on them.
    async fn add_seal_status(&self, pod: &Pod, health: &mut Health) {
        if let Ok(seal) = self.read_seal_status(pod).await {
            health.keys = if health.sealed { seal.keys() } else { None };
            health.storage = SealStatus::from(seal).storage;
        }
    }

    async fn leader(&self, pod: &Pod) -> Result<LeaderBody, PortError> {
        let answer = self
            .caller
            .send(pod, Call::read("sys/leader"), None)
            .await?;
        match (answer.status(), parse(answer.body())) {
            (StatusCode::OK, Ok(leader)) => Ok(leader),
            (StatusCode::OK, Err(why)) => Err(PortError::other(why)),
            _ => Err(leader_error(&answer)),
        }
    }

    /// Sends a request with the token. After a denial, retries once with a new token if the old one
    /// is no longer valid or the token file has changed. The retry is safe because a denied request
    /// has no effect.
    async fn authorized<'a, B, F>(
        &'a self,
        pod: &'a Pod,
        call: Call,
        send: impl Fn(Call, Rc<Session>) -> F,
    ) -> Result<(Response<B>, Rc<Session>), PortError>
    where
        F: Future<Output = Result<Response<B>, PortError>>,
    {
        self.active.replace(Some(pod.clone()));
        let session = self.tokens.session(&self.caller, pod).await?;
        let answer = send(call.clone(), Rc::clone(&session)).await?;
        if answer.status() != StatusCode::FORBIDDEN
            || !self.tokens.is_gone(&self.caller, pod, &session).await
        {
            return Ok((answer, session));
        }
        drop(answer);
        let session = self.tokens.session(&self.caller, pod).await?;
        let answer = send(call, Rc::clone(&session)).await?;
        if answer.status() == StatusCode::FORBIDDEN {
            self.tokens.keep(&session);
        }
        Ok((answer, session))
    }

    /// Runs a request to a standby, then restores `active`. Every request with the token sets that
    /// field to its destination, but revocations must still go to the leader.
    pub(super) async fn keeping_leader<R>(&self, request: impl Future<Output = R>) -> R {
        let leader = self.active.borrow().clone();
        let response = request.await;
        if leader.is_some() {
            self.active.replace(leader);
        }
        response
    }

    /// Sends a call with the token.
    pub(super) async fn send(
        &self,
        pod: &Pod,
        call: Call,
    ) -> Result<(Response<Bytes>, Rc<Session>), PortError> {
        self.authorized(pod, call, |call, session| async move {
            self.caller.send(pod, call, Some(&session.token)).await
        })
        .await
    }

    async fn open(&self, pod: &Pod, call: Call) -> Result<Response<Chunks>, PortError> {
        let (answer, _) = self
            .authorized(pod, call, |call, session| async move {
                self.caller.open(pod, call, Some(&session.token)).await
            })
            .await?;
        Ok(answer)
    }

    /// Starts the download of a snapshot.
    pub(super) async fn open_snapshot(&self, leader: &Pod) -> Result<Chunks, PortError> {
        let clock = self.tokens.clock();
        let opened = self.open(leader, Call::read(SNAPSHOT));
        let (head, chunks) = within(clock, snapshot::FIRST_BYTE, opened)
            .await?
            .into_parts();
        if head.status != StatusCode::OK {
            let body = within(clock, snapshot::CHUNK, snapshot::short(chunks)).await?;
            return Err(name_missing_rule(SNAPSHOT, refusal(head.status, &body)));
        }
        Ok(chunks)
    }

    async fn configuration(&self, leader: &Pod, pods: &[PodName]) -> Result<Members, PortError> {
        let (answer, session) = self.send(leader, Call::read(CONFIGURATION)).await?;
        if answer.status() == StatusCode::FORBIDDEN {
            session.reads_configuration.set(Some(false));
        }
        let body: ConfigurationBody = data(&answer)?;
        Ok(body.members(pods))
    }

    async fn by_autopilot(&self, leader: &Pod, pods: &[PodName]) -> Result<Members, PortError> {
        let (answer, _) = self.send(leader, Call::read(AUTOPILOT)).await?;
        let body: AutopilotBody = data(&answer).map_err(|it| name_missing_rule(AUTOPILOT, it))?;
        Ok(body.members(pods))
    }
}

impl<T: Transport, J: Jwt, C: Clock> BaoNodes for BaoClient<T, J, C> {
    async fn connect(&self, pod: &Pod) {
        self.caller.transport.prepare(pod).await;
    }

    async fn probe(&self, pod: &Pod) -> NodeView {
        let mut health = match self.health(pod).await {
            // The server did not respond. A second request would only cost another connection
            // attempt.
            Err(error @ PortError::NoAnswer(_)) => return NodeView::unknown(error),
            health => health,
        };
        if let Ok(health) = &mut health
            && health.sealed
            && health.initialized
        {
            self.add_seal_status(pod, health).await;
        }
        // Storage without high availability has no election. Its server is active once it is unsealed.
        let is_serving = health.as_ref().is_ok_and(|it| it.initialized && !it.sealed);
        let leader = self.leader(pod).await.map(|body| {
            let is_alone = is_serving && !body.ha_enabled;
            let answer = LeaderAnswer::from(body);
            LeaderAnswer {
                is_self: answer.is_self || is_alone,
                ..answer
            }
        });
        // An unsealed server without a Raft index does not use Raft storage. Find out which backend
        // it uses.
        if let (Ok(health), Ok(leader)) = (&mut health, &leader)
            && !health.sealed
            && leader.applied_index.is_none()
        {
            self.add_seal_status(pod, health).await;
        }
        let view = NodeView {
            health: health.into(),
            leader: leader.into(),
        };
        if view.is_active() {
            self.active.replace(Some(pod.clone()));
        }
        view
    }

    async fn seal_status(&self, pod: &Pod) -> Result<SealStatus, PortError> {
        self.read_seal_status(pod).await.map(Into::into)
    }

    async fn backends(&self, leader: &Pod) -> Result<Backends, PortError> {
        Box::pin(self.read_backends(leader)).await
    }

    async fn membership(&self, leader: &Pod, pods: &[PodName]) -> Result<Membership, PortError> {
        if self.tokens.are_given_up() {
            return Ok(Membership::assumed(pods));
        }
        let members = if self.reads_configuration(leader).await? {
            match self.configuration(leader, pods).await {
                Err(PortError::Forbidden(_)) => self.by_autopilot(leader, pods).await?,
                members => members?,
            }
        } else {
            self.by_autopilot(leader, pods).await?
        };
        // Trust the list only if it names the queried server as leader. A standby also responds,
        // with its own view of the configuration. So does a removed server, with a list that no
        // longer includes it (O17).
        if !members.is_led_by(&leader.pod.name) {
            return Err(not_active());
        }
        Ok(members.membership)
    }

    async fn own_members(&self, pod: &Pod, pods: &[PodName]) -> Result<Membership, PortError> {
        let members = self.keeping_leader(self.configuration(pod, pods)).await;
        Ok(members?.membership)
    }

    async fn could_lead(&self, pod: &Pod) -> Result<bool, PortError> {
        let answer = self.caller.send(pod, Call::read(MOUNTS), None).await?;
        match answer.status() {
            StatusCode::OK => Ok(true),
            StatusCode::TEMPORARY_REDIRECT => Ok(false),
            status => Err(refusal(status, answer.body())),
        }
    }

    async fn step_down(&self, leader: &Pod) -> Result<(), PortError> {
        let (answer, _) = self.send(leader, Call::put(STEP_DOWN)).await?;
        accepted(answer.status(), answer.body()).map_err(|it| name_missing_rule(STEP_DOWN, it))
    }

    async fn promote(&self, leader: &Pod, id: &PodName) -> Result<(), PortError> {
        self.change(leader, Change::Promote, id).await
    }

    async fn demote(&self, leader: &Pod, id: &PodName) -> Result<(), PortError> {
        self.change(leader, Change::Demote, id).await
    }

    async fn remove_peer(&self, leader: &Pod, id: &PodName) -> Result<(), PortError> {
        self.change(leader, Change::Remove, id).await
    }

    async fn autopilot(&self, leader: &Pod) -> Result<Autopilot, PortError> {
        let name = &leader.pod.name;
        let members = self.by_autopilot(leader, slice::from_ref(name)).await?;
        // A new leader has no autopilot state until its first autopilot round. Return an error,
        // because an empty state would wrongly suggest that no voter is about to be demoted.
        if !members.is_led_by(name) {
            return Err(not_active());
        }
        members.membership.autopilot.ok_or_else(not_active)
    }

    async fn touch(&self, leader: &Pod) -> Result<(), PortError> {
        self.commit_entry(leader).await
    }

    async fn forward(&self, standby: &Pod, leader: &Pod) -> Result<(), PortError> {
        self.commit_through(standby, leader).await
    }

    async fn snapshot(
        &self,
        leader: &Pod,
        file: &Path,
        at_least: u64,
        progress: &dyn Fn(u64),
    ) -> Result<SnapshotRecord, PortError> {
        let partial = snapshot::create(file, self.overwrites.get())?;
        let chunks = self.open_snapshot(leader).await?;
        let saved = snapshot::save(partial, chunks, at_least, progress, self.tokens.clock()).await;
        saved.map_err(|error| self.with_seal_hint(error))
    }

    async fn login(&self, leader: &Pod, paths: &[&str]) -> Result<Login, PortError> {
        let source = || self.tokens.source().unwrap_or_default();
        let (capabilities, session) = match self.capabilities(leader, paths).await {
            // Return the refused root token as a result, so that preflight can report it. The only
            // request that was sent with this token is `lookup-self`.
            Err(PortError::Forbidden(_)) if self.tokens.is_root.get() => {
                return Ok(Login::root(source()));
            }
            result => result?,
        };
        Ok(Login {
            source: source(),
            is_repeated: self.tokens.come_from_logins(),
            policies: session.policies.clone(),
            ttl_s: session.ttl_s,
            uses_left: session.uses_left,
            capabilities,
        })
    }

    async fn revoke(&self) {
        let active = self.active.borrow().clone();
        if let Some(pod) = active {
            self.tokens.revoke(&self.caller, &pod).await;
        }
    }

    async fn certificate(&self, pod: &Pod, pods: &[PodName]) -> Fact<ServerCertificate> {
        self.caller.transport.certificate(pod, pods).await.into()
    }

    fn requests(&self) -> u64 {
        self.caller.sent()
    }
}

/// Maps a failed `sys/leader` response to an error that keeps the server's own message, such as
/// "Vault is sealed". The usual "not active" error would not help here, because this request is how
/// the caller finds out whether the server is active.
fn leader_error(answer: &Response<Bytes>) -> PortError {
    match refusal(answer.status(), answer.body()) {
        PortError::Conflict { .. } => {
            let text = parse(answer.body()).map(|errors: Errors| errors.text());
            PortError::other(text.unwrap_or_else(|_| answer.status().to_string()))
        }
        error => error,
    }
}
