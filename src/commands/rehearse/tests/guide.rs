//! Runs the guided upgrade on the simulated cluster, with scripted answers.

use std::{
    cell::RefCell, collections::VecDeque, ffi::OsString, future::ready, rc::Rc, sync::Arc,
    time::Duration,
};

use secrecy::SecretString;
use serde_json::json;

use super::{
    blue_green::on_a_thread,
    cluster::{Cluster, DONE},
};
use crate::{
    cli::output::Format,
    commands::{
        dialog::{
            terminal::{Answer, Objection, Terminal},
            user::User,
        },
        guide::{
            Selection,
            environment::{Environment, SessionOf, TokenOf},
            run_in,
        },
        output::screen::machine,
        pause,
        rehearse::{event_tap::EventTap, process::open_session},
        repair::{Finished, Input},
        request::Request,
        upgrade::{Invocation, execute},
    },
    engine::Stop,
    error::Error,
    model::{exit_code::ExitCode, names::ClusterRef, version_data::VersionData},
    ports::Clock as _,
    sim::{clock::VirtualClock, executor::Ended, kubernetes::Kind, nodes::WorldTransport},
    ui::audience::Audience,
};

impl Environment for &Cluster {
    type Transport = WorldTransport;
    type Clock = VirtualClock;

    fn clock(&self) -> VirtualClock {
        VirtualClock::start(&self.world)
    }

    async fn connect(
        &self,
        _: &User,
        request: &Request,
        token: Option<TokenOf<Self>>,
    ) -> Result<SessionOf<Self>, Error> {
        let session = open_session(&self.world, &self.scenario, request).await?;
        session.nodes.release_token(token);
        Ok(session)
    }

    async fn upgrade(
        &self,
        mut request: Request,
        session: &SessionOf<Self>,
        _: Audience,
    ) -> Result<ExitCode, Error> {
        request.change.run.yes = true;
        let (_stopper, stop) = Stop::new();
        let events = Box::new(EventTap::new(&self.world, &self.told));
        let invocation = Invocation::new(&request, session, events, stop, Arc::default());
        Ok(Box::pin(execute(&request, session, invocation))
            .await?
            .exit_code())
    }

    async fn migrate(
        &self,
        _: &User,
        _: Input<'_>,
        _: &SessionOf<Self>,
    ) -> Result<Finished, Error> {
        panic!("a cluster with Raft storage needs no migration")
    }
}

/// Pairs of the beginning of a question and its answer, and what was printed.
#[derive(Clone, Default)]
struct Script {
    answers: Rc<RefCell<VecDeque<(&'static str, &'static str)>>>,
    printed: Rc<RefCell<String>>,
}

impl Script {
    fn answer(&self, question: &str) -> &'static str {
        let next = self
            .answers
            .borrow_mut()
            .pop_front()
            .filter(|it| question.starts_with(it.0));
        next.unwrap_or_else(|| panic!("{}unexpected: {question}", self.printed.borrow()))
            .1
    }
}

impl Terminal for Script {
    fn print(&self, text: &[u8]) {
        self.printed
            .borrow_mut()
            .push_str(&String::from_utf8_lossy(text));
    }

    fn confirm(&self, question: String) -> Answer<bool> {
        Box::pin(ready(Ok(self.answer(&question) == "y")))
    }

    fn select(&self, question: &'static str, options: Vec<String>, _: usize) -> Answer<usize> {
        let answer = self.answer(question);
        Box::pin(ready(Ok(options
            .iter()
            .position(|it| it.contains(answer))
            .expect(answer))))
    }

    fn text(&self, question: &'static str, _: Objection) -> Answer<String> {
        Box::pin(ready(Ok(self.answer(question).to_owned())))
    }

    fn secret(&self, question: String) -> Answer<SecretString> {
        Box::pin(ready(Ok(self.answer(&question).into())))
    }
}

/// Returns how the guide has ended, and what it has printed. `meanwhile` runs a minute after its start.
fn guided(
    cluster: &Cluster,
    answers: &[(&'static str, &'static str)],
    meanwhile: impl AsyncFnOnce(),
) -> (Ended<ExitCode>, String) {
    guided_by("baoctl upgrade", cluster, answers, meanwhile)
}

fn guided_by(
    line: &str,
    cluster: &Cluster,
    answers: &[(&'static str, &'static str)],
    meanwhile: impl AsyncFnOnce(),
) -> (Ended<ExitCode>, String) {
    let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
    let cli = crate::cli::Cli::of(&words).expect(line);
    let crate::cli::Command::Guide(arguments) = &cli.command else {
        panic!("not the guide");
    };
    let script = Script::default();
    let (_stopper, stop) = Stop::new();
    script.answers.borrow_mut().extend(answers);
    let user = User::new(Box::new(script.clone()), machine(Format::Json), stop);
    let reference = ClusterRef {
        namespace: "vault".to_owned(),
        name: "prod".to_owned(),
    };
    let selection = Selection {
        cluster: reference,
        context: None,
        needs_kind: false,
        is_confirmed: true,
    };
    let ended = cluster.executor.play(Box::pin(async {
        let other = async {
            cluster.clock().sleep(Duration::from_secs(60)).await;
            meanwhile().await;
        };
        let guide = run_in(
            cluster,
            &cli,
            arguments,
            VersionData::built_in(),
            user,
            selection,
        );
        futures::join!(Box::pin(guide), Box::pin(other))
            .0
            .unwrap_or_else(|error| {
                script.print(error.to_string().as_bytes());
                error.exit_code()
            })
    }));
    let printed = script.printed.take() + &cluster.report();
    assert_eq!(script.answers.take(), [], "{printed}");
    (ended, printed)
}

fn cluster(to: &str, shape: &str) -> Cluster {
    Cluster::new(&format!(
        "name: guide\nto: {to}\ncluster: {{ version: 2.6.1, leader: 0, {shape} }}"
    ))
}

#[test]
fn a_declined_question_ends_with_the_state_and_the_command_that_continues() {
    on_a_thread(|| {
        let cluster = cluster("2.6.2", "replicas: 1");
        let (ended, printed) = guided(
            &cluster,
            &[("Upgrade to", "2.6.2"), ("Accept the downtime", "n")],
            async || (),
        );
        assert_eq!(ended, Ended::With(ExitCode::Declined), "{printed}");
        assert!(
            printed.contains("still runs 2.6.1") && printed.contains("baoctl upgrade vault/prod\n"),
            "{printed}"
        );
        assert!(
            cluster.record().is_none() && !printed.contains("ServiceAccount"),
            "{printed}"
        );

        let (ended, printed) = guided(
            &cluster,
            &[("Upgrade to", "2.6.2"), ("Accept the downtime", "y")],
            async || (),
        );
        assert_eq!(ended, DONE, "{printed}");
        assert!(
            printed.contains("--to 2.6.2 --allow-downtime --unattended"),
            "{printed}"
        );
    });
}

#[test]
fn the_guide_takes_over_an_upgrade_whose_image_was_not_raised() {
    on_a_thread(|| {
        let mut cluster = cluster("2.6.2", "replicas: 1");
        cluster.patch(
            (Kind::OpenBaoCluster, "prod"),
            json!({ "spec": { "version": "2.6.2" } }),
            "kubectl",
        );
        cluster.wait(Duration::from_secs(20));
        let (ended, printed) = guided(
            &cluster,
            &[("Take over", "y"), ("Accept the downtime", "y")],
            async || (),
        );
        assert_eq!(ended, DONE, "{printed}");
        assert_eq!(cluster.status().pods[0].version, "2.6.2".parse().ok());
    });
}

#[test]
fn a_pending_change_is_recommended_and_keeps_the_version() {
    on_a_thread(|| {
        let cluster = cluster("2.6.1", "strategy: chart");
        let template = json!({ "metadata": { "annotations": { "certificate": "renewed" } } });
        cluster.patch(
            (Kind::StatefulSet, "prod"),
            json!({ "spec": { "template": template } }),
            "helm",
        );
        cluster.wait(Duration::from_secs(1));
        let (ended, printed) = guided(&cluster, &[("Upgrade to", "(recommended)")], async || ());
        assert_eq!(ended, DONE, "{printed}");
        let (_, pipeline) = printed.split_once("in a pipeline").expect(&printed);
        assert!(
            pipeline.contains("--unattended") && !pipeline.contains("--to"),
            "{pipeline}"
        );
        assert_eq!(
            (cluster.result().pods.len(), cluster.result().to),
            (3, "2.6.1".parse().ok())
        );
    });
}

#[test]
fn a_reverted_patch_release_is_applied_if_the_downgrade_is_waived() {
    on_a_thread(|| {
        let mut cluster = cluster("2.6.0", "strategy: chart");
        let line = "baoctl upgrade --ignore-check version.no-downgrade";
        let (ended, printed) = guided_by(line, &cluster, &[], async || ());
        assert_eq!(ended, DONE, "{printed}");
        assert_eq!(cluster.status().pods[0].version, "2.6.0".parse().ok());
    });
}

#[test]
fn a_pause_stops_a_guide_that_waits_for_values_even_if_it_holds_the_rollout() {
    on_a_thread(|| {
        for holds in [false, true] {
            let cluster = cluster("2.6.1", "strategy: chart");
            if holds {
                cluster.world.lock().use_rolling_update(None);
                cluster.wait(Duration::from_secs(60));
            }
            let (ended, printed) = guided(&cluster, &[("Upgrade to", "2.6.2")], async || {
                let cli = crate::cli::Cli::of(&["baoctl", "resume", "prod"].map(OsString::from))
                    .expect("a command line");
                let request =
                    crate::commands::rehearse::process::request(&cli, machine(Format::Json))
                        .expect("a request");
                let session = open_session(&cluster.world, &cluster.scenario, &request)
                    .await
                    .expect("a session");
                pause::request(&session.kubernetes, Some("an incident"))
                    .await
                    .expect("a pause");
            });
            assert_eq!(ended, Ended::With(ExitCode::Paused), "{printed}");
            assert!(
                printed.contains("tag: \"2.6.2\"") && printed.contains("an incident"),
                "{printed}"
            );
        }
    });
}
