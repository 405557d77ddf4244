//! The flags that select the Kubernetes cluster, namespace and identity.

use std::{path::PathBuf, time::Duration};

use clap::Args;

use super::{duration, kind::KindArg};
use crate::model::platform::ApiGroup;

/// Flags every command takes.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Kubernetes")]
pub struct TargetArgs {
    /// Namespace of the cluster
    ///
    /// Defaults to the namespace of the kubeconfig context.
    #[arg(
        short,
        long,
        global = true,
        env = "BAOCTL_NAMESPACE",
        hide_env_values = true
    )]
    pub namespace: Option<String>,
    /// Kind of resource that CLUSTER names. By default, baoctl looks for an OpenBaoCluster, then
    /// for a Helm chart StatefulSet of that name
    #[arg(long, global = true, value_enum, value_name = "KIND")]
    pub kind: Option<KindArg>,
    /// API group of the OpenBaoCluster: openbao.org, or kubebao.org from operator 0.7. By default,
    /// baoctl uses the group that owns the cluster's StatefulSet
    #[arg(
        long,
        global = true,
        value_name = "GROUP",
        env = "BAOCTL_API_GROUP",
        hide_env_values = true
    )]
    pub api_group: Option<ApiGroup>,
    /// Kubeconfig context to use
    #[arg(long, global = true, env = "BAOCTL_CONTEXT", hide_env_values = true)]
    pub context: Option<String>,
    /// Path to the kubeconfig file. Defaults to $KUBECONFIG, then ~/.kube/config, then the pod's
    /// ServiceAccount
    #[arg(
        long,
        global = true,
        value_name = "FILE",
        env = "BAOCTL_KUBECONFIG",
        hide_env_values = true
    )]
    pub kubeconfig: Option<PathBuf>,
    /// User to impersonate for every request
    #[arg(
        long = "as",
        global = true,
        value_name = "USER",
        env = "BAOCTL_AS",
        hide_env_values = true
    )]
    pub as_user: Option<String>,
    /// Group to impersonate; can be repeated
    #[arg(
        long,
        global = true,
        value_name = "GROUP",
        env = "BAOCTL_AS_GROUP",
        value_delimiter = ',',
        hide_env_values = true
    )]
    pub as_group: Vec<String>,
    /// Timeout for each request to the API server
    #[arg(
        long,
        global = true,
        value_name = "DURATION",
        default_value = "10s",
        value_parser = duration::parse,
        env = "BAOCTL_REQUEST_TIMEOUT",
        hide_env_values = true
    )]
    pub request_timeout: Duration,
    /// The command that users type instead of `baoctl`, if it runs as a kubectl plugin.
    #[arg(skip)]
    pub plugin: Option<String>,
}
