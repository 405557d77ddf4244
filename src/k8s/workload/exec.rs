//! Runs a command in a server's container.

use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use kube::api::AttachParams;
use tokio::io::AsyncReadExt as _;

use crate::{
    k8s::{adapter::Kube, client::errors::port_error, names::CONTAINER},
    model::explanation::Cause,
    ports::{Clock, PortError, within_each_answer},
};

/// The maximum output that is read. The longest expected output is a configuration file copied from
/// a ConfigMap, which Kubernetes limits to this size.
const MAX_OUTPUT_BYTES: u64 = 1 << 20;
const TIMEOUT: Duration = Duration::from_secs(5);

/// A refused WebSocket reports only its status.
pub(in crate::k8s) fn exec_error(pod: &str, error: kube::Error) -> PortError {
    match error {
        kube::Error::UpgradeConnection(why) if why.to_string().contains("403") => {
            PortError::Forbidden(format!("you cannot create resource pods/exec on pod {pod}"))
        }
        error => port_error("exec", error),
    }
}

impl<C: Clock + 'static> Kube<C> {
    /// Returns the standard output of a command that succeeds.
    pub(crate) async fn exec(&self, pod: &str, command: &[&str]) -> Result<String, PortError> {
        self.exec_within(TIMEOUT, pod, command).await
    }

    pub(crate) async fn exec_within(
        &self,
        timeout: Duration,
        pod: &str,
        command: &[&str],
    ) -> Result<String, PortError> {
        let run = async {
            if self.has_plain_exec.get() {
                return self.plain_exec(pod, command).await;
            }
            let params = AttachParams::default().container(CONTAINER).stderr(false);
            let pods = self.api::<Pod>();
            let process = pods.exec(pod, command.to_vec(), &params).await;
            let mut process = process.map_err(|error| exec_error(pod, error))?;
            let status = process.take_status();
            let mut text = String::new();
            if let Some(output) = process.stdout() {
                let mut output = output.take(MAX_OUTPUT_BYTES);
                let read = output.read_to_string(&mut text).await;
                read.map_err(|error| PortError::other(error.to_string()))?;
            }
            let status = match status {
                Some(status) => status.await.and_then(|status| status.status),
                None => None,
            };
            if status.as_deref() == Some("Success") {
                return Ok(text);
            }
            let program = command.first().unwrap_or(&"the command");
            Err(PortError::Other(
                Cause::Invalid.because(format!("{program} did not succeed")),
            ))
        };
        // Opening the stream takes several round trips.
        let answer = within_each_answer(self.clock.as_ref(), timeout, Box::pin(run)).await;
        answer.map_err(PortError::no_answer)?
    }

    /// Sends the command as an ordinary request, whose response is the command's output.
    async fn plain_exec(&self, pod: &str, command: &[&str]) -> Result<String, PortError> {
        let namespace = &self.reference.namespace;
        let request =
            http::Request::post(format!("/api/v1/namespaces/{namespace}/pods/{pod}/exec"))
                .body(serde_json::json!(command).to_string().into_bytes())
                .map_err(|error| PortError::other(error.to_string()))?;
        let output = self.own.request_text(request).await;
        output.map_err(|error| port_error("exec", error))
    }
}
