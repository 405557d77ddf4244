//! Replaces the messages of kube errors that can contain credentials.

use std::error::Error;

use kube::client::AuthError;

/// Returns a safe replacement for the message of an error that can contain credentials, or `None`
/// if the error's own message is safe.
///
/// The error of a login plugin contains its environment, arguments and output.
pub(crate) fn safe_message(error: &(dyn Error + 'static)) -> Option<String> {
    match error.downcast_ref()? {
        AuthError::AuthExecRun { out, .. } => Some(format!(
            "the kubeconfig's login plugin failed ({}); run kubectl to see the plugin's output",
            out.status
        )),
        AuthError::AuthExecParse(_) | AuthError::ParseTokenKey(_) => {
            Some("the kubeconfig's login plugin did not return a valid credential".to_owned())
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use std::{os::unix::process::ExitStatusExt as _, process};

    use super::*;
    use crate::k8s::client::errors::{chain, port_error};

    #[test]
    fn the_command_and_output_of_a_failed_login_plugin_are_hidden() {
        let failed = || AuthError::AuthExecRun {
            cmd: "AWS_SECRET_ACCESS_KEY=s3cret aws --token=s3cret".to_owned(),
            out: Box::new(process::Output {
                status: process::ExitStatus::from_raw(256),
                stdout: b"s3cret".to_vec(),
                stderr: b"s3cret".to_vec(),
            }),
        };
        let at_the_start = chain(&kube::Error::Auth(failed()));
        let in_a_run = port_error("pod x", kube::Error::Service(Box::new(failed()))).to_string();
        for text in [at_the_start, in_a_run] {
            assert!(
                text.contains("login plugin failed (exit status: 1)"),
                "{text}"
            );
            assert!(!text.contains("s3cret"), "{text}");
        }
    }
}
