//! Runs the single-cluster commands on real clusters, in this process.

use std::{cell::RefCell, collections::BTreeMap, time::Duration};

use jiff::Timestamp;
use secrecy::SecretString;

use super::{
    clusters::{Checked, Clusters, EventSink, Found},
    member::{Member, Selected, Selection, Shared},
    operations::{Connector, KeptToken, Operations},
};
use crate::{
    cli::target::TargetArgs,
    commands::{
        connect::{
            Destinations, Tls,
            api_server::{ApiServer, unconfigured},
            for_upgrade,
            session::{KubeSession, Session},
        },
        output::recording::Recording,
        platform::Conventions,
        process::clock::SystemClock,
        request::Request,
        status::all_namespaces::filter,
    },
    decide::fleet::{Healthy, Unhealthy},
    engine::Stop,
    error::Error,
    k8s,
    model::{exit_code::ExitCode, fleet::ClusterId, names::ClusterRef},
    ports::Clock as _,
    ui::document::Document,
};

pub(super) struct RealClusters {
    pub(super) shared: Shared,
    pub(super) destinations: Destinations,
    pub(super) tokens: RefCell<BTreeMap<ClusterId, KeptToken>>,
}

impl RealClusters {
    /// Selects the current context by its name, so that the plan and printed commands have it.
    pub(super) fn with_current_context(mut self) -> Self {
        let target = &mut self.shared.target;
        // If this fails, preflight reports the error for each cluster that needs the current context.
        if let Ok(connection) = self.destinations.connection(target) {
            target.context = connection.context().map(str::to_owned);
        }
        self
    }

    const fn on<'a>(&'a self, member: &'a Member) -> Operations<'a, Self> {
        Operations {
            connector: self,
            shared: &self.shared,
            member,
        }
    }
}

impl Connector for RealClusters {
    type Transport = Tls;
    type Clock = SystemClock;

    fn clock(&self) -> SystemClock {
        SystemClock::start()
    }

    async fn open(
        &self,
        target: &TargetArgs,
        name: &str,
    ) -> Result<KubeSession<SystemClock>, Error> {
        KubeSession::open_to_read(&self.destinations, target, Some(name)).await
    }

    async fn connect(&self, request: &Request) -> Result<Session<Tls, SystemClock>, Error> {
        Box::pin(for_upgrade::connect(&self.destinations, request)).await
    }

    async fn bearer_token(&self, target: &TargetArgs) -> Result<Option<SecretString>, Error> {
        let token = self
            .destinations
            .logged_in(target, None)
            .await?
            .bearer_token()
            .await;
        token.map_err(|error| Error::new(ExitCode::Unreachable, error.to_string()))
    }

    fn recording(&self) -> Option<Recording> {
        Some(Recording::new(None))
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
        let connection = self.destinations.logged_in(&target, None).await?;
        let client = connection.client().map_err(unconfigured)?;
        let selector = entry.selector.as_ref().map(ToString::to_string);
        let filter = filter(&target, target.namespace.as_deref(), selector.as_deref());
        let mut found = Vec::new();
        let keep = |it: ClusterRef, platform, _| found.push((it, Conventions::on(platform).kind));
        let listing = k8s::each_cluster(&client, &filter, keep).await;
        // Fail if even one kind of cluster could not be listed. Otherwise the selector would
        // silently miss the clusters of that kind.
        if let Some(error) = listing.unwrap_or_else(|error| vec![error]).pop() {
            let hint = "To select only what you can list, set `namespace`, or `kind` to \
                        openbaocluster or statefulset";
            return Err(ApiServer::of(&connection).unread(error).hint(hint));
        }
        found.sort_by_key(|(reference, kind)| (reference.clone(), *kind as u8));
        // A cluster that is migrating between API groups is listed in both. Keep one entry;
        // preflight reports the migration.
        found.dedup();
        let selected = |(reference, kind): (ClusterRef, _)| Selected {
            namespace: reference.namespace,
            name: reference.name,
            kind,
        };
        Ok(found.into_iter().map(selected).collect())
    }

    async fn read(&self, member: &Member) -> Result<Found, Error> {
        self.on(member).read().await
    }

    async fn check(&self, member: &Member) -> Result<Checked, Error> {
        self.on(member).check().await
    }

    async fn upgrade(
        &self,
        member: &Member,
        approved: &Found,
        events: EventSink,
        stop: &Stop,
    ) -> Document {
        self.on(member).upgrade(approved, events, stop).await
    }

    async fn health(&self, member: &Member) -> Result<Healthy, Unhealthy> {
        let mut token = self.tokens.borrow_mut().remove(&member.id).flatten();
        let health = Box::pin(self.on(member).health(&mut token)).await;
        self.tokens.borrow_mut().insert(member.id.clone(), token);
        health
    }
}
