//! Diagnoses servers that present an expired certificate.

use super::{clusters::joined, servers::Context};
use crate::model::{
    assessment::{Problem, ProblemId},
    command::Command,
    connection_failure::ConnectionFailure,
    names::PodName,
    next_step::NextStep,
    workload::Workload,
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
        let message = format!("the TLS certificate of {} has expired", joined(&pods));
        Some(
            Problem::new(ProblemId::CertificateExpired, message)
                .evidence([evidence])
                .steps([
                    NextStep::note(RENEW),
                    NextStep::run("Then reload it without a restart", reload),
                ]),
        )
    }
}
