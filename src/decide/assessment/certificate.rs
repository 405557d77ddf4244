//! Diagnoses servers that present an expired certificate.

use super::{clusters::joined, servers::Context};
use crate::{
    decide::facts::image_version,
    model::{
        assessment::{Problem, ProblemId},
        command::Command,
        connection_failure::ConnectionFailure,
        names::PodName,
        next_step::NextStep,
        workload::Workload,
    },
};

/// PID 1 is a shell or a wrapper, so this finds the server by name, as the chart's `preStop` does.
const RELOAD: &str = "kill -HUP $(pidof bao)";
const RENEW: &str = "First renew the certificate, if its Secret still has the expired one. \
                     Kubernetes can take two minutes to update the file in the pods";

impl Context<'_> {
    /// The problem that `name` shares with every server whose certificate has expired.
    pub(super) fn expired_certificate(self, name: &PodName) -> Option<Problem> {
        let error = |pod: &PodName| {
            let why = self.observed.node(pod)?.health.unknown()?;
            ConnectionFailure::ExpiredCertificate
                .is_in(why)
                .then_some(why)
        };
        let evidence = format!("{name}: {}", error(name)?);
        let pods = self.observed.workloads().flat_map(Workload::pod_names);
        let pods: Vec<PodName> = pods.filter(|it| error(it).is_some()).collect();
        let reload = Command::for_each_pod(&pods, |pod| {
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
            "Then reload it. In 2.5.0 to 2.5.4, that can crash a former leader, so have any unseal \
             keys ready"
        } else {
            "Then reload it without a restart"
        };
        let message = format!("the TLS certificate of {} has expired", joined(&pods));
        Some(
            Problem::new(ProblemId::CertificateExpired, message)
                .evidence([evidence])
                .steps([NextStep::note(RENEW), NextStep::run(description, reload)]),
        )
    }
}
