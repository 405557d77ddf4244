//! The kubeconfig, or what a pod is given: where the API server is, and as whom.

use std::{env, path::Path};

use kube::{
    Config,
    config::{KubeConfigOptions, Kubeconfig, KubeconfigError},
};

use super::{
    connect::{ConnectError, Target},
    errors::chain,
};

/// A configuration, and where it came from.
pub(crate) struct Found {
    pub(crate) config: Config,
    /// The context of the kubeconfig; none inside a pod.
    pub(crate) context: Option<String>,
    /// It is that of the pod this runs in.
    pub(crate) in_cluster: bool,
}

fn read(file: Option<&Path>) -> Result<Kubeconfig, KubeconfigError> {
    file.map_or_else(Kubeconfig::read, Kubeconfig::read_from)
}

/// The names of a kubeconfig's contexts; none where it cannot be read.
#[must_use]
pub fn contexts(file: Option<&Path>) -> Vec<String> {
    let contexts = read(file).map(|kubeconfig| kubeconfig.contexts);
    let contexts = contexts.unwrap_or_default().into_iter();
    contexts.map(|context| context.name).collect()
}

/// Looks where kubectl looks, in its order.
pub(crate) async fn find(target: &Target) -> Result<Found, ConnectError> {
    let read = read(target.kubeconfig.as_deref());
    // A kubeconfig or a context that was named asks for a kubeconfig; being inside a
    // pod is no answer: it may be of another Kubernetes.
    let by_variable = env::var_os("KUBECONFIG").is_some_and(|files| !files.is_empty());
    let named = by_variable || target.kubeconfig.is_some() || target.context.is_some();
    let kubeconfig = match read {
        Ok(kubeconfig) => kubeconfig,
        Err(error) if named => return Err(unusable(&error)),
        Err(error) => return in_cluster().ok_or_else(|| unusable(&error)),
    };
    if let Some(wanted) = &target.context {
        let known = || kubeconfig.contexts.iter().map(|context| &context.name);
        if !known().any(|name| name == wanted) {
            return Err(ConnectError::NoContext {
                wanted: wanted.clone(),
                known: known().cloned().collect(),
            });
        }
    }
    let context = target.context.clone();
    let context = context.or_else(|| kubeconfig.current_context.clone());
    let options = KubeConfigOptions {
        context: target.context.clone(),
        ..KubeConfigOptions::default()
    };
    match Config::from_custom_kubeconfig(kubeconfig, &options).await {
        Ok(config) => Ok(Found {
            config,
            context,
            in_cluster: false,
        }),
        Err(error) if named => Err(unusable(&error)),
        Err(error) => in_cluster().ok_or_else(|| unusable(&error)),
    }
}

fn unusable(error: &KubeconfigError) -> ConnectError {
    ConnectError::Configuration(match error {
        // The client's own text puts the path between two kinds of quotes.
        KubeconfigError::ReadConfig(cause, file) => {
            format!("cannot read {}: {cause}", file.display())
        }
        error => chain(error),
    })
}

fn in_cluster() -> Option<Found> {
    Config::incluster().ok().map(|config| Found {
        config,
        context: None,
        in_cluster: true,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kubeconfig_that_is_not_there_is_named_as_it_was_typed() {
        let error = read(Some(Path::new("/no/such/file"))).expect_err("it is not there");
        assert_eq!(
            unusable(&error).to_string(),
            "cannot load the Kubernetes configuration: cannot read /no/such/file: No such file \
             or directory (os error 2)"
        );
    }
}
