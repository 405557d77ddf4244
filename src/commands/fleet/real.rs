//! Runs the single-cluster commands on real clusters, in this process.

use std::{cell::RefCell, collections::BTreeMap, io, rc::Rc, time::Duration};

use jiff::Timestamp;
use tracing::Instrument as _;

use super::{
    clusters::{Checked, Clusters, EventSink, failure},
    member::{Member, Selected, Selection, Shared},
    values::Kind,
};
use crate::{
    bao::UnrevokedToken,
    cli::{Cli, Command, upgrade::UpgradeCommand},
    commands::{
        api_server::{ApiServer, logged_in, unconfigured},
        carried_flags::CarriedFlags,
        clock::SystemClock,
        clusters::filter,
        first_reads::FirstReads,
        reach::Side,
        recording::Recording,
        request, run, status,
    },
    decide::{
        fleet::{self, Unhealthy},
        versions,
    },
    engine::Stop,
    error::Error,
    event::Event,
    k8s,
    model::{
        cluster::Cluster,
        exit_code::ExitCode,
        fact::Fact,
        fleet::{ClusterId, FleetStrategy},
        intent::StepDownVia,
        names::ClusterRef,
        platform::Platform,
    },
    ports::Clock as _,
    ui::{Renderer, Screen, document::Document},
};

pub(super) struct RealClusters {
    pub(super) shared: Shared,
    pub(super) screen: Screen,
    /// The tokens that health checks could not revoke. A token belongs to one member, and to the
    /// UID that its cluster had.
    pub(super) tokens: RefCell<BTreeMap<(ClusterId, String), UnrevokedToken>>,
}

/// Forwards the events of one command and keeps its result.
struct Capture {
    events: EventSink,
    recording: Recording,
    result: Rc<RefCell<Option<Document>>>,
}

impl Renderer for Capture {
    fn event(&mut self, event: &Event) -> io::Result<()> {
        self.recording.event(event);
        (self.events)(event.at, &event.event);
        Ok(())
    }

    fn close(&mut self, result: &Document) -> io::Result<()> {
        self.recording.close(result);
        self.result.replace(Some(result.clone()));
        Ok(())
    }
}

pub(super) fn upgrade_of(cli: &Cli) -> Result<&UpgradeCommand, Error> {
    match &cli.command {
        Command::Upgrade(upgrade) => Ok(upgrade),
        _ => Err(Error::new(ExitCode::Unexpected, "not an upgrade")),
    }
}

/// The strategy of the unfinished run, or else of the spec.
pub(super) fn strategy_of(cluster: &Cluster) -> FleetStrategy {
    let run = cluster.run.known().and_then(Option::as_ref);
    if run.map_or(cluster.spec.blue_green, |run| run.blue_green.is_some()) {
        FleetStrategy::BlueGreen
    } else {
        FleetStrategy::Rolling
    }
}

impl RealClusters {
    /// The member's command with one more flag.
    pub(super) fn command(
        &self,
        member: &Member,
        strategy: FleetStrategy,
        flag: &str,
    ) -> Result<Cli, Error> {
        self.shared.command(member, strategy, self.now(), flag)
    }

    /// The member's command for the cluster as it is now. `--image` always starts a run, so it is
    /// left out once the cluster has that image.
    fn command_for(
        &self,
        member: &Member,
        cluster: &Cluster,
        strategy: FleetStrategy,
        flag: &str,
    ) -> Result<Cli, Error> {
        let mut member = member.clone();
        let current = cluster.status.current_version.as_deref();
        if cluster.run == Fact::Known(None)
            && current.is_some_and(|it| versions::is(it, &self.shared.to))
        {
            let image = &mut member.entry.image;
            image.take_if(|it| Some(it.to_string()) == cluster.spec.image);
        }
        self.command(&member, strategy, flag)
    }

    /// Connects to the member's Kubernetes cluster and reads it.
    pub(super) async fn read(
        &self,
        member: &Member,
    ) -> Result<(Side<SystemClock>, Cluster), Error> {
        let target = self.shared.target_of(&member.entry);
        let reads = FirstReads::once(target.request_timeout);
        let side = Side::open(&target, Some(&member.id.cluster.name), None, reads).await?;
        let cluster = side.cluster().await?;
        Ok((side, cluster))
    }

    async fn run(
        &self,
        (member, cli): (&Member, &Cli),
        events: EventSink,
        stop: &Stop,
    ) -> Result<Document, Error> {
        let result = Rc::default();
        let capture = Capture {
            events,
            recording: Recording::new(None),
            result: Rc::clone(&result),
        };
        let request = request::of_upgrade(&cli.target, self.screen.quiet(), upgrade_of(cli)?);
        let ended = Box::pin(run::run_among_others(
            request,
            Box::new(capture),
            stop.clone(),
        ));
        let span = tracing::warn_span!("fleet", cluster = %member.id);
        let error = match (ended.instrument(span).await, result.take()) {
            (Ok(_), Some(document)) => return Ok(document),
            (Ok(_), None) => Error::new(ExitCode::Unexpected, "the command gave no result"),
            (Err(error), _) => error,
        };
        let mut body = error.body();
        CarriedFlags::typed(cli).error(Some(&mut body));
        Ok(failure(&error).with_error(body))
    }

    async fn observe(&self, member: &Member) -> Result<Result<Timestamp, Unhealthy>, Error> {
        let (side, cluster) = self.read(member).await?;
        let cli = self.command(member, strategy_of(&cluster), "--dry-run")?;
        let change = upgrade_of(&cli)?.change();
        let access = (&change.access, Some(&change.waivers));
        let key = (member.id.clone(), cluster.uid.clone());
        let reach = side.reach(cluster, access, StepDownVia::Direct).await?;
        let mut token = self.tokens.borrow_mut().remove(&key);
        let observed = reach
            .reusing_token(&mut token, Box::pin(status::observed(&reach)))
            .await;
        self.tokens.borrow_mut().extend(token.map(|it| (key, it)));
        Ok(fleet::healthy_since(&observed, &self.shared.to))
    }
}

impl Clusters for RealClusters {
    fn now(&self) -> Timestamp {
        SystemClock::start().wall()
    }

    async fn sleep(&self, duration: Duration) {
        SystemClock::start().sleep(duration).await;
    }

    async fn select(&self, selection: &Selection<'_>, _: usize) -> Result<Vec<Selected>, Error> {
        let entry = selection.0;
        let target = self.shared.target_of(entry);
        let connection = logged_in(&target, None).await?;
        let client = connection.client().map_err(unconfigured)?;
        let selector = entry.selector.as_ref().map(ToString::to_string);
        let filter = filter(&target, target.namespace.as_deref(), selector.as_deref());
        let mut found = Vec::new();
        let keep = |reference: ClusterRef, platform, _| {
            found.push((reference, platform == Platform::Chart));
        };
        let listing = k8s::each_cluster(&client, &filter, keep).await;
        // A selector that could not see every kind would silently leave clusters out.
        if let Some(error) = listing.unwrap_or_else(|error| vec![error]).pop() {
            let kinds = [Kind::OpenBaoCluster, Kind::StatefulSet]
                .map(Kind::name)
                .join(" or ");
            let hint =
                format!("To select only what you can list, set `namespace`, or `kind` to {kinds}");
            return Err(ApiServer::of(&connection).unread(error).hint(hint));
        }
        found.sort();
        // A cluster that is migrating is listed in both API groups. Preflight reports it.
        found.dedup();
        let selected = |(reference, is_chart): (ClusterRef, bool)| Selected {
            namespace: reference.namespace,
            name: reference.name,
            is_chart,
        };
        Ok(found.into_iter().map(selected).collect())
    }

    async fn check(&self, member: &Member) -> Result<Checked, Error> {
        let (_, cluster) = self.read(member).await?;
        let strategy = strategy_of(&cluster);
        let cli = self.command_for(member, &cluster, strategy, "--dry-run")?;
        let (_stopper, never) = Stop::new();
        let document = self
            .run((member, &cli), Box::new(|_, _| ()), &never)
            .await?;
        let current = cluster.status.current_version.as_deref();
        Ok(Checked {
            from: match &document {
                Document::UpgradePlan(plan) => plan.plan.as_ref().map(|it| it.from.clone()),
                _ => None,
            }
            .or_else(|| current?.parse().ok()),
            uid: cluster.uid,
            strategy,
            document,
        })
    }

    async fn upgrade(
        &self,
        member: &Member,
        strategy: FleetStrategy,
        events: EventSink,
        stop: &Stop,
    ) -> Document {
        let upgrade = async {
            // The upgrade itself retries a failed read, and reports it.
            let cli = match self.read(member).await {
                Ok((_, cluster)) => self.command_for(member, &cluster, strategy, "--yes")?,
                Err(_) => self.command(member, strategy, "--yes")?,
            };
            self.run((member, &cli), events, stop).await
        };
        upgrade.await.unwrap_or_else(|error| failure(&error))
    }

    async fn healthy_since(&self, member: &Member) -> Result<Timestamp, Unhealthy> {
        self.observe(member).await.unwrap_or_else(|error| {
            Err(Unhealthy {
                code: error.exit_code(),
                why: error.body().message,
            })
        })
    }
}
