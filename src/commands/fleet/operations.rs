//! The single-cluster commands of a fleet. Real and simulated clusters differ only in their
//! [`Connector`].

use std::{io, sync::Arc};

use secrecy::SecretString;
use tracing::Instrument as _;

use super::{
    clusters::{Checked, EventSink, Found, UnfinishedRun, failure},
    credentials,
    member::{Member, Shared},
};
use crate::{
    bao::{Transport, UnrevokedToken},
    cli::{target::TargetArgs, typed::Typed},
    commands::{
        connect::session::{KubeSession, Session},
        output::{recording::Recording, suggestions::Suggestions},
        platform::{Conventions, strategy_of},
        request::Request,
        status,
        upgrade::{Invocation, execute},
    },
    decide::{
        facts::versions,
        fleet::{self, Healthy, Unhealthy},
        run_choice::policy::EndsPause,
    },
    engine::{Stop, examine::Occasion},
    error::Error,
    event::Event,
    model::{
        advice::{command::Command, next_step::NextStep},
        cluster::Cluster,
        evidence::Evidence,
        fact::Fact,
        fleet::FleetStrategy,
        observation::Observation,
    },
    ports::Clock,
    ui::{Renderer, document::Document},
};

/// Opens the connections to a cluster.
pub(in crate::commands) trait Connector {
    type Transport: Transport;
    type Clock: Clock + Clone + 'static;

    fn clock(&self) -> Self::Clock;

    /// Connects to Kubernetes only.
    async fn open(
        &self,
        target: &TargetArgs,
        name: &str,
    ) -> Result<KubeSession<Self::Clock>, Error>;

    /// Connects to Kubernetes and the servers.
    async fn connect(
        &self,
        request: &Request,
    ) -> Result<Session<Self::Transport, Self::Clock>, Error>;

    /// The token with which this process authenticates to Kubernetes, if it uses one.
    async fn bearer_token(&self, target: &TargetArgs) -> Result<Option<SecretString>, Error>;

    /// Where the events of a run are kept for `baoctl replay`.
    fn recording(&self) -> Option<Recording>;
}

/// Runs the single-cluster commands on one member of a fleet.
pub(in crate::commands) struct Operations<'a, C> {
    pub(in crate::commands) connector: &'a C,
    pub(in crate::commands) shared: &'a Shared,
    pub(in crate::commands) member: &'a Member,
}

/// A token that a health check could not revoke, with the UID of the cluster that issued it.
pub(in crate::commands) type KeptToken = Option<(String, UnrevokedToken)>;

/// Records one upgrade, and forwards its events to the fleet's progress output.
struct MemberOutput {
    events: EventSink,
    recording: Option<Recording>,
}

impl Renderer for MemberOutput {
    fn event(&mut self, event: &Event) -> io::Result<()> {
        if let Some(recording) = &mut self.recording {
            recording.event(event);
        }
        (self.events)(event.at, &event.event);
        Ok(())
    }

    fn close(&mut self, result: &Document) -> io::Result<()> {
        if let Some(recording) = &mut self.recording {
            recording.close(result);
        }
        Ok(())
    }
}

impl<C: Connector> Operations<'_, C> {
    pub(in crate::commands) async fn read(&self) -> Result<Found, Error> {
        let (kubernetes, cluster) = self.cluster().await?;
        self.found(&kubernetes, &cluster).await
    }

    pub(in crate::commands) async fn check(&self) -> Result<Checked, Error> {
        let (kubernetes, cluster) = self.cluster().await.map_err(|error| {
            let body = error.body();
            Error::new(error.exit_code(), body.message).steps(self.flags().steps(&body.next_steps))
        })?;
        let found = self.found(&kubernetes, &cluster).await?;
        let request = self.request(Some(&cluster), found.strategy)?;
        let (_stopper, never) = Stop::new();
        let mut from = None;
        let dry_run = async {
            let session = self.connect(&request).await?;
            // This observation may log in. The dry run below reuses that token and then revokes it.
            let observed = Box::pin(status::observed(&session)).await;
            from = fleet::from_version(&observed).cloned();
            self.run(&request, &session, Box::new(|_, _| ()), &never)
                .await
        };
        let document = self.document(&request, Box::pin(dry_run)).await;
        let planned = || match &document {
            Document::UpgradePlan(plan) => Some(plan.plan.as_ref()?.from.clone()),
            _ => None,
        };
        let declared = || cluster.current_version.as_ref()?.parse().ok();
        Ok(Checked {
            from: from.or_else(planned).or_else(declared),
            found,
            document,
        })
    }

    pub(in crate::commands) async fn upgrade(
        &self,
        approved: &Found,
        events: EventSink,
        stop: &Stop,
    ) -> Document {
        // Ignore a failed read here: the upgrade reads the cluster again, with retries, and reports
        // any error.
        let cluster = self.cluster().await.ok().map(|(_, cluster)| cluster);
        let mut request = match self.request(cluster.as_ref(), approved.strategy) {
            Ok(request) => request,
            Err(error) => return failure(&error),
        };
        request.dry_run = false;
        request.change.run.yes = true;
        request.ends_pause = EndsPause::Approved(approved.pause.clone());
        let upgrade = async {
            let session = self.connect(&request).await?;
            self.run(&request, &session, events, stop).await
        };
        self.document(&request, Box::pin(upgrade)).await
    }

    /// Checks the cluster's health after its upgrade. If `token` is set, the check uses it instead
    /// of logging in. If the check cannot revoke its token, it leaves the token in `token` for the
    /// next check.
    pub(in crate::commands) async fn health(
        &self,
        token: &mut KeptToken,
    ) -> Result<Healthy, Unhealthy> {
        let health = match self.observe(token).await {
            Ok((observed, evidence)) => fleet::health(&observed, &evidence, &self.shared.to),
            Err(error) => {
                let body = error.body();
                Err(Unhealthy {
                    next_steps: body.next_steps,
                    ..Unhealthy::new(error.exit_code(), body.message)
                })
            }
        };
        health.map_err(|mut unhealthy| {
            let status = Command::baoctl("status", &self.member.id.cluster);
            unhealthy
                .next_steps
                .push(NextStep::run("To see its current state", status));
            unhealthy.next_steps = self.flags().steps(&unhealthy.next_steps);
            unhealthy
        })
    }

    /// Returns the flags to add to a suggested command, so that it connects to this member.
    fn flags(&self) -> Suggestions {
        let entry = &self.member.entry;
        let target = self.shared.target_of(entry);
        let change = self.shared.change(entry, None);
        Suggestions::of(&Typed::of_change("resume", &target, &change))
    }

    async fn observe(&self, kept: &mut KeptToken) -> Result<(Observation, Evidence), Error> {
        let now = self.connector.clock().wall();
        let member = self.member.observer();
        let request = self.shared.request(&member, FleetStrategy::Rolling, now)?;
        let session = self.connect(&request).await?;
        let uid = &session.cluster.uid;
        let token = kept.take().filter(|(issuer, _)| issuer == uid);
        let mut token = token.map(|(_, token)| token);
        let examine = Box::pin(async {
            let observed = Box::pin(status::observed(&session)).await;
            let evidence = session
                .examiner()
                .examine(&observed, Occasion::Report)
                .await;
            (observed, evidence)
        });
        let examined = session.reusing_token(&mut token, examine).await;
        *kept = token.map(|token| (uid.clone(), token));
        Ok(examined)
    }

    async fn connect(&self, request: &Request) -> Result<Session<C::Transport, C::Clock>, Error> {
        let session = self.connector.connect(request).await?;
        credentials::check(self.connector, &request.target, self.member, &session).await?;
        Ok(session)
    }

    async fn cluster(&self) -> Result<(KubeSession<C::Clock>, Cluster), Error> {
        let target = self.shared.target_of(&self.member.entry);
        let name = &self.member.id.cluster.name;
        let kubernetes = Box::pin(self.connector.open(&target, name)).await?;
        let cluster = kubernetes.cluster().await?;
        Ok((kubernetes, cluster))
    }

    async fn found(
        &self,
        kubernetes: &KubeSession<C::Clock>,
        cluster: &Cluster,
    ) -> Result<Found, Error> {
        let strategy = strategy_of(cluster);
        let mut unfinished = None;
        if let Fact::Known(Some(run)) = &cluster.run {
            let flags = Suggestions::of(&self.request(None, strategy)?.typed);
            let resume = run.resume_command(&cluster.reference);
            unfinished = Some(UnfinishedRun {
                to: run.target.version.clone(),
                started_at: run.started_at,
                is_own: run.user == kubernetes.user().await?,
                abandoned: run.abandoned.clone(),
                resume: NextStep::run(
                    "To finish it regardless of the other clusters",
                    flags.on(cluster.platform()).command(resume),
                ),
            });
        }
        Ok(Found {
            uid: cluster.uid.clone(),
            server: kubernetes.server.to_string(),
            login: &Conventions::of(cluster).login,
            strategy,
            pause: cluster.pause_requested.clone(),
            unfinished,
        })
    }

    /// Builds the dry-run request for the member.
    ///
    /// A request with an image always starts a run. To avoid a needless run, the image is omitted
    /// if the cluster already has that image and the target version, and has no unfinished run.
    fn request(
        &self,
        cluster: Option<&Cluster>,
        strategy: FleetStrategy,
    ) -> Result<Request, Error> {
        let mut member = self.member.clone();
        if let Some(cluster) = cluster
            && cluster.run == Fact::Known(None)
            && let Some(current) = &cluster.current_version
            && versions::is(current, &self.shared.to)
        {
            let image = &mut member.entry.image;
            image.take_if(|it| Some(it.to_string()) == cluster.spec.image);
        }
        let now = self.connector.clock().wall();
        self.shared.request(&member, strategy, now)
    }

    async fn run(
        &self,
        request: &Request,
        session: &Session<C::Transport, C::Clock>,
        events: EventSink,
        stop: &Stop,
    ) -> Result<Document, Error> {
        // Check for a rollback before every run, because one may have started since the plan was
        // made.
        let found = self.found(&session.kubernetes, &session.cluster).await?;
        if let Some(refusal) = found.unfinished.and_then(|it| it.refusal(&self.member.id)) {
            return Ok(refusal);
        }
        let recording = self.connector.recording();
        let output = Box::new(MemberOutput { events, recording });
        let invocation = Invocation::new(request, session, output, stop.clone(), Arc::default());
        Box::pin(execute(request, session, invocation)).await
    }

    /// Runs `command` and returns its result document. If it fails, returns an error document whose
    /// suggested commands include the member's connection flags.
    async fn document(
        &self,
        request: &Request,
        command: impl Future<Output = Result<Document, Error>>,
    ) -> Document {
        let span = tracing::warn_span!("fleet", cluster = %self.member.id);
        command.instrument(span).await.unwrap_or_else(|error| {
            let mut body = error.body();
            Suggestions::of(&request.typed).error(Some(&mut body));
            failure(&error).with_error(body)
        })
    }
}
