//! The flags with which `bao`, in a server's own pod, reaches that server.

use std::{cell::RefCell, collections::BTreeMap, rc::Rc};

use crate::model::{advice::command::Command, server::validity::Validity};

/// What the last connection to a pod has shown. A field is `None` if the pod's own setting applies.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct PodClient {
    pub(crate) address: Option<String>,
    /// Whether the pod's own `BAO_ADDR` has the same effect.
    pub(crate) is_default_address: bool,
    /// The listener's certificate, which baoctl has verified. `bao` accepts it in place of its CA,
    /// which many pods do not have.
    pub(crate) certificate_file: Option<String>,
    pub(crate) server_name: Option<String>,
    /// `None` without TLS.
    pub(crate) validity: Option<Validity>,
}

/// The transport records each connection here, and printed commands and examinations read it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct PodClients(Rc<RefCell<BTreeMap<String, PodClient>>>);

impl PodClients {
    pub(crate) fn record(&self, pod: &str, client: PodClient) {
        self.0.borrow_mut().insert(pod.to_owned(), client);
    }

    pub(crate) fn of(&self, pod: &str) -> PodClient {
        self.0.borrow().get(pod).cloned().unwrap_or_default()
    }

    /// All flags. A token that baoctl itself passes on must not depend on the pod's variables.
    pub(crate) fn flags(&self, pod: &str) -> Vec<String> {
        let client = self.of(pod);
        let flags = [
            ("address", client.address),
            ("ca-cert", client.certificate_file),
            ("tls-server-name", client.server_name),
        ];
        flags
            .into_iter()
            .filter_map(|(name, value)| Some(format!("-{name}={}", value?)))
            .collect()
    }

    /// Adds the flags to `kubectl exec POD -- bao ...`, which must have no operand.
    pub(crate) fn complete(&self, command: Command) -> Command {
        let start = command
            .args
            .windows(3)
            .find(|it| it[1] == "--" && it[2] == "bao");
        let mut flags = start.map_or_default(|it| self.flags(&it[0]));
        let is_default = start.is_some_and(|it| self.of(&it[0]).is_default_address);
        flags
            .retain(|it| !(command.args.contains(it) || is_default && it.starts_with("-address=")));
        command.args(flags)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_pod_gets_its_own_flags_once() {
        let clients = PodClients::default();
        let certificate_file = Some("/tls/a b.crt".to_owned());
        let server_name = Some("prod-0.prod-internal".to_owned());
        clients.record(
            "prod-0",
            PodClient {
                address: Some("https://127.0.0.1:8200".to_owned()),
                is_default_address: true,
                validity: None,
                certificate_file,
                server_name,
            },
        );
        let unseal = |pod| {
            Command::kubectl("vault", "exec -it")
                .arg(pod)
                .words("-- bao operator unseal")
        };
        let line = clients
            .complete(clients.complete(unseal("prod-0")))
            .to_string();
        assert!(
            line.ends_with("unseal '-ca-cert=/tls/a b.crt' -tls-server-name=prod-0.prod-internal"),
            "{line}"
        );
        assert_eq!(
            clients.flags("prod-0")[0],
            "-address=https://127.0.0.1:8200"
        );
        assert_eq!(clients.complete(unseal("prod-1")), unseal("prod-1"));
    }
}
