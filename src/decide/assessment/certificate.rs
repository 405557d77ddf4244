//! Diagnoses servers that present a certificate that has expired, or is near its end.

use super::{clusters::joined, servers::Context};
use crate::{
    decide::facts::image_version,
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Problem, ProblemId},
        kubernetes::workload::Workload,
        names::PodName,
        server::{connection_failure::ConnectionFailure, node::NodeView},
    },
};

/// PID 1 is a shell or a wrapper, so this finds the server by name, as the chart's `preStop` does.
const RELOAD: &str = "kill -HUP $(pidof bao)";
const RENEW: &str = "First renew the certificate, if its Secret still has the old one. Kubernetes \
                     can take two minutes to update the file in the pods";

impl Context<'_> {
    /// The problem that `name` shares with every server whose certificate has expired.
    pub(crate) fn expired_certificate(self, name: &PodName) -> Option<Problem> {
        let error = |pod: &PodName| {
            let node = self.observed.node(pod)?;
            match node.connection_failure()? {
                ConnectionFailure::ExpiredCertificate => node.health.unknown(),
                _ => None,
            }
        };
        let evidence = format!("{name}: {}", error(name)?);
        let pods = self.observed.workloads().flat_map(Workload::pod_names);
        let pods: Vec<PodName> = pods.filter(|it| error(it).is_some()).collect();
        let message = format!("the TLS certificate of {} has expired", joined(&pods));
        Some(
            Problem::new(ProblemId::CertificateExpired, message)
                .evidence([evidence])
                .steps([NextStep::note(RENEW), self.reload("Then reload it", &pods)]),
        )
    }

    pub(crate) fn expiring_certificate(self) -> Option<Problem> {
        let now = self.observed.at;
        let all = self.evidence.certificates.iter();
        let expiring = all.filter(|(_, it)| it.served.is_near_end(now));
        let end = expiring.clone().map(|(_, it)| it.served.until).min()?;
        let pods: Vec<PodName> = expiring.clone().map(|it| it.0.clone()).collect();
        let mut steps = if expiring.clone().all(|(_, it)| it.is_renewed(now)) {
            vec![self.reload("The mounted certificate is newer. Reload it", &pods)]
        } else {
            vec![NextStep::note(RENEW), self.reload("Then reload it", &pods)]
        };
        let has_setting = |pod| {
            let version = self.observed.node(pod).and_then(NodeView::version);
            version.is_some_and(|it| it.line() >= (2, 7))
        };
        // A server that reloads its file would not have an older certificate than that.
        if expiring
            .clone()
            .any(|(pod, it)| has_setting(pod) && it.mounted != Some(it.served))
            && self.observed.has_user_template()
        {
            steps.push(NextStep::note(
                "To reload each renewal automatically, set tls_auto_reload = true in the listener",
            ));
        }
        let message = format!("the TLS certificate of {} expires at {end}", joined(&pods));
        Some(
            Problem::new(ProblemId::CertificateExpiring, message)
                .on(pods)
                .steps(steps),
        )
    }

    pub(crate) fn reload(self, action: &str, pods: &[PodName]) -> NextStep {
        let reload = Command::for_each_pod(pods, |pod| {
            self.kubectl("exec")
                .arg(pod)
                .words("-c openbao -- sh -c")
                .arg(RELOAD)
        });
        let may_crash = pods.iter().any(|it| {
            let image = self.observed.pod(it).and_then(|it| it.image.as_deref());
            let version = image.and_then(|it| image_version::by_tag(it, self.observed));
            version.is_some_and(|it| it.line() == (2, 5))
        });
        let description = if may_crash {
            format!(
                "{action}. In 2.5.0 to 2.5.4, that can crash a former leader, so have any unseal \
                 keys ready"
            )
        } else {
            format!("{action} without a restart")
        };
        NextStep::run(description, reload)
    }
}
