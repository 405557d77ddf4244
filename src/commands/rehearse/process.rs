//! One simulated baoctl process. It runs the code of `upgrade` and `resume` against the simulated
//! cluster.

use std::{cell::RefCell, ffi::OsString, pin::pin, rc::Rc, sync::Arc};

use futures::future::{Either, select};

use super::{
    command_line::{Purpose, command_line, printed},
    event_tap::{EventTap, OutputState, show_strikes},
    snapshot_file::SnapshotFile,
    variation::{Variation, simulated_verifier},
};
use crate::{
    bao::TokenSource,
    cli::Cli,
    commands::{
        connect::{
            api_server::ApiServer,
            first_reads::FirstReads,
            session::{ConnectOptions, KubeSession, Session},
        },
        output::{show::Show, suggestions::Suggestions},
        platform::{CaLookup, Conventions},
        request::Request,
        upgrade::{Invocation, execute},
    },
    engine::{Events, Stop},
    error::Error,
    k8s::{self, Access, Kube, RequestCounts, SharedReads},
    model::{
        exit_code::ExitCode, names::ClusterRef, run::intent::StepDownVia, version_data::VersionData,
    },
    ports::Clock as _,
    sim::{
        api, clock::VirtualClock, kubernetes::Caller, nodes::WorldTransport, scenario::Scenario,
        servers::GIVEN, world::Shared,
    },
    ui::Screen,
};

/// The user name with which a rehearsal calls the simulated API server.
pub(super) const USER: &str = "rehearsal";

/// Converts an `upgrade` or `resume` command line to a request.
pub(super) fn request(cli: &Cli, screen: Screen) -> Result<Request, Error> {
    Request::of(cli, screen, VersionData::built_in())
}

/// One simulated invocation of baoctl. A rehearsal has several if baoctl is killed or run again.
#[derive(Debug, Clone, Copy)]
pub(super) struct Process {
    /// The position of this process in the rehearsal, starting at 1.
    pub(super) number: u32,
    pub(super) purpose: Purpose,
    pub(super) variation: Variation,
}

/// Runs one process of a rehearsal.
pub(super) async fn process(
    world: &Shared,
    scenario: &Scenario,
    run: Process,
    snapshot: &SnapshotFile,
    screen: Screen,
    told: &Rc<RefCell<OutputState>>,
    stop: &Stop,
) -> Result<ExitCode, Error> {
    let Process {
        number,
        purpose,
        variation,
    } = run;
    let mut words = command_line(scenario, purpose);
    variation.apply(&mut words, purpose, scenario);
    if number > 1 || variation != Variation::default() {
        let now = world.lock().now().wall();
        // Ignore a failed write. The run detects the closed output at its next event.
        let _ = told
            .borrow_mut()
            .show_command(now, printed(&words).to_string());
    }
    words.push("--yes".to_owned());
    if number > 1 && snapshot.is_own() && words.iter().any(|word| word == "--snapshot") {
        // Overwrite only a file that an earlier process of this rehearsal left. Any other file may
        // be the snapshot of a real cluster.
        words.push("--force".to_owned());
    }
    Box::pin(invoke(world, scenario, number, words, screen, told, stop)).await
}

/// Runs a command line as the `number`-th process.
pub(super) async fn invoke(
    world: &Shared,
    scenario: &Scenario,
    number: u32,
    words: Vec<String>,
    screen: Screen,
    told: &Rc<RefCell<OutputState>>,
    stop: &Stop,
) -> Result<ExitCode, Error> {
    let words: Vec<OsString> = words.into_iter().map(OsString::from).collect();
    let cli =
        Cli::of(&words).map_err(|error| Error::new(ExitCode::Unexpected, error.to_string()))?;
    let request = request(&cli, screen)?;
    let session = open_shared_session(world, scenario, &request).await?;
    let (events, receiver) = Events::channel();
    let verify = &request.change.verify;
    let invocation = Invocation {
        events,
        show: Show::new(
            Box::new(EventTap::new(world, told)),
            receiver,
            Suggestions::default(),
        ),
        nonce: format!("{number:08x}"),
        stop: stop.clone(),
        begun: Arc::default(),
        verifier: (verify.verify.as_ref())
            .map(|_| simulated_verifier(world, verify.verify_timeout)),
    };
    let work = Box::pin(execute(&request, &session, invocation));
    let result = if told.borrow().screen.is_none() {
        work.await
    } else {
        match select(work, pin!(show_strikes(world, told))).await {
            Either::Left((result, _)) => result,
            Either::Right((never, _)) => match never {},
        }
    };
    Ok(result?.exit_code())
}

/// Opens a session on the simulated cluster.
pub(super) async fn open_session(
    world: &Shared,
    scenario: &Scenario,
    request: &Request,
) -> Result<Session<WorldTransport, VirtualClock>, Error> {
    open_session_with(world, scenario, request, &SharedReads::default()).await
}

/// Like `open_session`, with reads that are shared as they are in a command that runs once.
pub(super) async fn open_shared_session(
    world: &Shared,
    scenario: &Scenario,
    request: &Request,
) -> Result<Session<WorldTransport, VirtualClock>, Error> {
    let shared = SharedReads::default();
    let clock = VirtualClock::start(world);
    shared.begin(move || clock.monotonic());
    open_session_with(world, scenario, request, &shared).await
}

async fn open_session_with(
    world: &Shared,
    scenario: &Scenario,
    request: &Request,
    shared: &SharedReads,
) -> Result<Session<WorldTransport, VirtualClock>, Error> {
    let cluster = &scenario.cluster;
    let clock = VirtualClock::start(world);
    let counts = RequestCounts::default();
    let limit = request.target.request_timeout;
    let client = |caller| api::client(world, caller, &cluster.namespace, &counts, shared, limit);
    let own = client(Caller::admin(USER));
    let first_reads = FirstReads::patient(limit);
    let operator = match request.change.lock.as_operator {
        Some(_) => {
            let found = first_reads.read(&clock, || k8s::find_operator(&own));
            Some(found.await?)
        }
        None => None,
    };
    // The simulated operator has a fixed identity, so use that instead of the account found above.
    let locked = operator.as_ref().map(|_| client(Caller::operator()));
    let kube = Kube::new(
        ClusterRef {
            namespace: cluster.namespace.clone(),
            name: cluster.name.clone(),
        },
        Access {
            own: own.clone(),
            locked,
            maintenance_override: request.change.lock.maintenance_override,
        },
        Rc::new(clock.clone()),
    )?;
    kube.has_plain_exec.set(true);
    let mut kubernetes = KubeSession {
        kube: Rc::new(kube),
        kind: None,
        api_group: request.target.api_group,
        server: ApiServer::default(),
        clock,
        counts,
        in_cluster: false,
        own,
        operator,
        needs_impersonation: false,
        request_timeout: limit,
        first_reads,
    };
    let found = kubernetes.cluster().await?;
    Box::pin(kubernetes.prepare_for_lock(&found)).await;
    let source = if request.change.waivers.no_token {
        TokenSource::None
    } else if let Some(role) = found.login_role() {
        kubernetes.login(
            &request.change.access.jwt_audience,
            &request.change.access.auth_mount,
            role,
        )
    } else {
        TokenSource::Given {
            token: GIVEN.into(),
            source: "BAO_TOKEN".to_owned(),
        }
    };
    let way = ConnectOptions {
        forward: true,
        ca_from_secret: Conventions::of(&found).ca == CaLookup::OperatorSecret,
        is_simulated: true,
        step_down: StepDownVia::Direct,
    };
    Ok(kubernetes.with_nodes(found, WorldTransport::to(world), source, way))
}
