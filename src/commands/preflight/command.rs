//! Connects `baoctl preflight` to its cluster, its user and its output.

use std::path::Path;

use super::{ReportContext, check_ids, goal, proposal, report, targets};
use crate::{
    cli::{Cli, one_way::OneWayConsent, preflight::PreflightArgs},
    commands::{
        connect::{
            Destinations, Use,
            first_reads::{FirstReads, Sharing},
            session::KubeSession,
        },
        dialog::{self, Dialog, Flags, RealSession},
        output::{reports, suggestions::Suggestions},
        process::{input, signals},
        shown,
    },
    error::Error,
    k8s::Manifests,
    model::{
        advice::{command::Command, next_step::NextStep},
        check::{finding::Finding, missing_flag::MissingFlag},
        exit_code::ExitCode,
        run::intent::StepDownVia,
        version_data::VersionData,
    },
    ui::{
        Screen,
        audience::Audience,
        document::Document,
        prompt::{self, Consent},
        wording::sentence,
    },
};

struct Invocation<'a> {
    cli: &'a Cli,
    screen: Screen,
    arguments: &'a PreflightArgs,
    versions: &'a VersionData,
    manifests: Option<Manifests>,
    has_person: bool,
}

pub(in crate::commands) async fn run(
    cli: &Cli,
    screen: Screen,
    arguments: &PreflightArgs,
    versions: &VersionData,
) -> Result<ExitCode, Error> {
    if arguments.list_checks {
        return check_ids::list(screen);
    }
    let target = &cli.target;
    let manifests = proposal::read(&arguments.filename)?;
    if arguments.filename.iter().any(|it| it == Path::new("-")) {
        prompt::reopen_terminal();
    }
    let destinations = Destinations::default();
    let reads = FirstReads::once(target.request_timeout).with_sharing(Sharing::Examination);
    let name = arguments.cluster.as_deref();
    let kubernetes =
        KubeSession::open_in(&destinations, target, name, Some(&arguments.lock), reads).await?;
    let cluster = kubernetes.cluster().await?;
    if arguments.list_targets {
        return targets::list(screen, cluster, versions);
    }
    let used = if manifests.is_some() {
        Use::Proposal
    } else {
        Use::Upgrade
    };
    let used = used(&arguments.waivers);
    let step_down = StepDownVia::Direct;
    let session = kubernetes
        .open_session(cluster, &arguments.access, used, step_down)
        .await?;
    let has_person = dialog::has_person(screen);
    let invocation = Invocation {
        cli,
        screen,
        arguments,
        versions,
        manifests,
        has_person,
    };
    let work = async |session: &RealSession| {
        let work = signals::unless_stopped(Box::pin(invocation.check_and_show(session)));
        session.leaving_no_token(work).await
    };
    if !has_person {
        return work(&session).await;
    }
    let flags = Flags {
        target,
        access: &arguments.access,
        lock: arguments.lock.clone(),
        used,
        step_down,
        purpose: None,
    };
    let dialog = Dialog::begin(screen, destinations, &session, flags)?;
    let is_needed = async |session: &RealSession| invocation.lacks_access(session).await;
    Box::pin(dialog.run(session, None, is_needed, work)).await
}

/// The findings that stop the upgrade.
fn list_obstacles(report: &Document) -> Vec<&Finding> {
    match report {
        Document::PreflightReport(it) => {
            it.findings.iter().filter(|it| it.verdict.stops()).collect()
        }
        _ => Vec::new(),
    }
}

impl Invocation<'_> {
    /// Without a screen, the checks create nothing.
    async fn check(
        &self,
        session: &RealSession,
        arguments: &PreflightArgs,
        screen: Option<Screen>,
    ) -> Result<Document, Error> {
        let context = ReportContext {
            manifests: self.manifests.as_ref(),
            screen,
            has_person: self.has_person,
            ..ReportContext::default()
        };
        Box::pin(report(session, arguments, context, self.versions, |it| {
            goal(arguments, it.cluster)
        }))
        .await
    }

    async fn lacks_access(&self, session: &RealSession) -> bool {
        let is_about_access = |it: &&Finding| {
            it.id.is_of_token() || it.missing_flags.contains(&MissingFlag::AsOperator)
        };
        let report = self.check(session, self.arguments, None).await;
        report.is_ok_and(|it| list_obstacles(&it).iter().any(is_about_access))
    }

    async fn check_and_show(&self, session: &RealSession) -> Result<ExitCode, Error> {
        let Self {
            screen, arguments, ..
        } = *self;
        let kube = &session.kubernetes.kube;
        session.announce_credentials(screen);
        // A trial needs the login for the cluster's mounts.
        if arguments.trial.is_forced {
            kube.allow_account_creation();
        }
        let mut report = self.check(session, arguments, Some(screen)).await?;
        if self.accepts_one_way(session, &report).await? {
            let mut arguments = arguments.clone();
            arguments.waivers.accept_one_way = OneWayConsent::Any;
            report = self.check(session, &arguments, Some(screen)).await?;
        }
        if let Some(note) = kube.created_account() {
            let _ = screen.note(&note);
            Box::pin(kube.remove_unmarked_account()).await;
        }
        let flags = Suggestions::of(&self.cli.typed).within(session);
        let document = flags.document(report);
        let mut shows = reports::beside(screen.quiet(), &arguments.reports, Audience::Anyone);
        let mut written = shows.close(&document);
        if matches!(&document, Document::PreflightReport(it) if it.findings.is_empty()) {
            let command = Command::baoctl("preflight", &session.cluster.reference);
            let step = NextStep::run(
                "To see the versions to check with --to",
                command.arg("--list-targets"),
            );
            written = written.and_then(|()| screen.suggest(&flags.steps(&[step])));
        }
        shown(written, document.exit_code())
    }

    /// Asks for the version if only that consent stops a change that is yet to be applied. The upgrade's
    /// own prompt would be too late, because any restart gives a pod the new template.
    async fn accepts_one_way(
        &self,
        session: &RealSession,
        report: &Document,
    ) -> Result<bool, Error> {
        let (Document::PreflightReport(whole), [only]) = (report, &list_obstacles(report)[..])
        else {
            return Ok(false);
        };
        let lacks_consent = only.missing_flags.iter().any(MissingFlag::is_one_way);
        let Some(to) = whole
            .to
            .as_ref()
            .filter(|_| self.has_person && lacks_consent)
        else {
            return Ok(false);
        };
        session.forget_token().await;
        let snapshot = if self.arguments.waivers.allow_no_snapshot {
            ""
        } else {
            ", so baoctl first saves a snapshot"
        };
        let question = format!(
            "{}\nOnce you apply this change, any restart begins that upgrade of {}{snapshot}. \
             Continue?",
            sentence(&only.message),
            session
                .kubernetes
                .server
                .describe(&session.cluster.reference)
        );
        Ok(
            input::consent(question, Some(to.to_string()), false, self.screen.err).await?
                == Consent::Given,
        )
    }
}
