//! Connects to the API server, and turns connection failures into errors with next steps.

use std::fmt;

use crate::{
    error::Error,
    k8s::{ConnectError, Connection},
    model::{
        advice::command::Command, exit_code::ExitCode, names::ClusterRef, text::nearest::nearest,
    },
    ports::PortError,
};

/// Identifies the API server in messages.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct ApiServer {
    /// Empty for the simulated API server.
    address: String,
    /// The kubeconfig context that selected it.
    context: Option<String>,
}

impl ApiServer {
    pub(crate) fn of(connection: &Connection) -> Self {
        Self {
            address: connection.server(),
            context: connection.context().map(str::to_owned),
        }
    }

    /// Names a cluster and this API server in a prompt.
    pub(crate) fn describe(&self, cluster: &ClusterRef) -> String {
        if self.address.is_empty() {
            cluster.to_string()
        } else {
            format!("{cluster} at {self}")
        }
    }

    /// Names a cluster in the prompt for a token, where an address would read as the token's destination.
    pub(crate) fn describe_briefly(&self, cluster: &ClusterRef) -> String {
        match &self.context {
            Some(context) => format!("{cluster} (context {context})"),
            None => cluster.to_string(),
        }
    }

    /// Converts the failure of one of a command's initial reads into an error with next steps.
    pub(crate) fn unread(&self, error: PortError) -> Error {
        match error {
            PortError::NoAnswer(why) => Error::new(
                ExitCode::Unreachable,
                format!("no response from the API server {self}: {why}"),
            )
            .hint(if why.contains("dns error") {
                "Nothing was changed. If kubectl can resolve that name, add its address to \
                 /etc/hosts, or put its full name in the kubeconfig. Then run the same command \
                 again"
            } else {
                "Nothing was changed. When the API server responds, run the same command again"
            }),
            PortError::Unauthenticated(why) => Error::new(
                ExitCode::Unreachable,
                format!("the API server {self} rejected the credentials: {why}"),
            )
            .hint("Log in again, as you would for kubectl")
            .run(
                "To check your identity",
                Command::new(Command::KUBECTL, "auth whoami"),
            ),
            error if error.is_transient() => Error::from(error).hint(
                "Nothing was changed. When the API server responds, run the same command again",
            ),
            error => Error::from(error),
        }
    }
}

impl fmt::Display for ApiServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.address)?;
        match &self.context {
            Some(context) => write!(f, " (context {context})"),
            None => Ok(()),
        }
    }
}

/// Converts an error in the kubeconfig or the connection flags into an error with hints.
pub(crate) fn unconfigured(error: ConnectError) -> Error {
    let message = error.to_string();
    let hints = match error {
        ConnectError::Configuration(_) => {
            vec!["Pass --kubeconfig FILE or set KUBECONFIG".to_owned()]
        }
        ConnectError::NoContext { known, .. } if known.is_empty() => Vec::new(),
        ConnectError::NoContext { wanted, known } => {
            let meant = nearest(&wanted, known.iter().map(String::as_str));
            let meant = meant.map(|name| format!("Did you mean --context {name}?"));
            let all = format!("Available contexts: {}", known.join(", "));
            meant.into_iter().chain([all]).collect()
        }
        ConnectError::Insecure(_)
        | ConnectError::Plain(_)
        | ConnectError::GroupsWithoutUser
        | ConnectError::Client(_) => Vec::new(),
    };
    hints
        .into_iter()
        .fold(Error::new(ExitCode::Unreachable, message), Error::hint)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn api_errors_name_the_server_and_context_or_suggest_checking_the_login() {
        let server = ApiServer {
            address: "https://10.0.0.1:6443".to_owned(),
            context: Some("eu".to_owned()),
        };
        let refused = PortError::no_answer("connection refused");
        assert_eq!(
            server.unread(refused).body().message,
            "no response from the API server https://10.0.0.1:6443 (context eu): connection \
             refused"
        );
        let expired = PortError::Unauthenticated("Unauthorized".to_owned());
        let error = server.unread(expired);
        assert_eq!(error.exit_code(), ExitCode::Unreachable);
        assert!(
            error
                .body()
                .hint
                .is_some_and(|hint| hint.contains("kubectl auth whoami"))
        );
    }

    #[test]
    fn only_a_name_that_does_not_resolve_gets_advice_about_names() {
        let advises = |why: &str| {
            let error = ApiServer::default().unread(PortError::no_answer(why.to_owned()));
            error
                .body()
                .hint
                .is_some_and(|it| it.contains("/etc/hosts"))
        };
        assert!(advises(
            "client error (Connect): dns error: failed to lookup address information"
        ));
        assert!(!advises("client error (Connect): connection refused"));
    }

    #[test]
    fn a_mistyped_context_gets_a_suggestion_and_the_list_of_contexts() {
        let error = unconfigured(ConnectError::NoContext {
            wanted: "prod-ue".to_owned(),
            known: vec!["prod-eu".to_owned(), "dev".to_owned()],
        });
        let body = error.body();
        assert_eq!(body.message, "the kubeconfig has no context \"prod-ue\"");
        assert_eq!(
            body.hint.as_deref(),
            Some("Did you mean --context prod-eu?\nAvailable contexts: prod-eu, dev")
        );
    }
}
