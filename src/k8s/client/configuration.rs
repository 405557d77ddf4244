//! Selects the API server and the user from a kubeconfig, or from the pod's ServiceAccount.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    env,
    ffi::OsString,
    path::{Path, PathBuf},
};

use kube::{
    Config,
    config::{AuthInfo, Cluster, ExecAuthCluster, Kubeconfig},
};
use rustls_pki_types::{CertificateDer, pem::PemObject as _};

use super::{
    connect::{ConnectError, Target},
    kubeconfig::{self, Merged},
    proxy,
};
use crate::input::{self, Limit};

/// Where the kubelet mounts the token and the namespace of a pod's ServiceAccount.
const SERVICE_ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

/// A configuration, and where it came from.
#[derive(Clone)]
pub(super) struct Found {
    pub(super) config: Config,
    /// The kubeconfig context, or `None` for the in-cluster configuration.
    pub(super) context: Option<String>,
    pub(super) origin: UserOrigin,
}

/// The kubeconfig user's name and the files that may define it, so that refreshed OIDC tokens can
/// be written back.
#[derive(Clone, Default)]
pub(super) struct UserOrigin {
    pub(super) name: String,
    pub(super) files: Vec<PathBuf>,
}

/// The values of `--kubeconfig` and `--context`.
type Selection = (Option<PathBuf>, Option<String>);

/// The contexts that one command has resolved. All terminals share a kubeconfig, so it can lead to
/// another cluster by the time that the command connects again.
#[derive(Default)]
pub(crate) struct ResolvedContexts(RefCell<BTreeMap<Selection, Found>>);

impl ResolvedContexts {
    pub(super) fn find(&self, target: &Target) -> Result<Found, ConnectError> {
        let mut resolved = self.0.borrow_mut();
        if let Some(found) = resolved.get_mut(&(target.kubeconfig.clone(), target.context.clone()))
        {
            found.renew_credentials(target);
            return Ok(found.clone());
        }
        let found = find(target)?;
        for context in [&target.context, &found.context] {
            let selection = (target.kubeconfig.clone(), context.clone());
            resolved.entry(selection).or_insert_with(|| found.clone());
        }
        Ok(found)
    }
}

impl Found {
    /// Tools such as `oc login` store short-lived credentials in the kubeconfig. Takes those, unless
    /// the context now has another API server.
    fn renew_credentials(&mut self, target: &Target) {
        let read = || {
            let context = self.context.as_ref()?;
            // A pipe cannot be read twice.
            self.origin
                .files
                .iter()
                .all(|it| it.is_file())
                .then_some(())?;
            select(
                &kubeconfig::load(target.kubeconfig.as_deref()).ok()?,
                context,
            )
            .ok()
        };
        if let Some(Self { config, origin, .. }) = read()
            && config.cluster_url == self.config.cluster_url
            && config.root_cert == self.config.root_cert
            && config.tls_server_name == self.config.tls_server_name
        {
            (self.config.auth_info, self.origin) = (config.auth_info, origin);
        }
    }
}

/// The names of a kubeconfig's contexts; none if it cannot be read.
#[must_use]
pub fn contexts(file: Option<&Path>) -> Vec<String> {
    kubeconfig::load(file).map_or_else(|_| Vec::new(), |merged| context_names(&merged.kubeconfig))
}

fn context_names(kubeconfig: &Kubeconfig) -> Vec<String> {
    let contexts = kubeconfig.contexts.iter();
    contexts.map(|context| context.name.clone()).collect()
}

/// Finds the configuration in the same places as kubectl, in the same order.
fn find(target: &Target) -> Result<Found, ConnectError> {
    // If the user named a kubeconfig or a context, never fall back to the in-cluster configuration,
    // which may be for another cluster.
    let is_named = target.kubeconfig.is_some()
        || target.context.is_some()
        || !kubeconfig::listed_files().is_empty();
    if !is_named
        && let Some(found) = in_cluster()
        && kubeconfig::default_file().is_none_or(|file| selects_no_cluster(&file))
    {
        return Ok(found);
    }
    from_kubeconfig(target)
}

/// Returns true if a kubeconfig is missing or has no current context. As in client-go, these are
/// the only cases that fall back to the in-cluster configuration. An unreadable or invalid file
/// does not, because it may be meant for another cluster.
fn selects_no_cluster(file: &Path) -> bool {
    kubeconfig::is_missing(file)
        || kubeconfig::read(file).is_ok_and(|config| config.current_context.is_none())
}

fn from_kubeconfig(target: &Target) -> Result<Found, ConnectError> {
    let merged = kubeconfig::load(target.kubeconfig.as_deref());
    let merged = merged.map_err(ConnectError::Configuration)?;
    let known = context_names(&merged.kubeconfig);
    let context = target.context.as_ref();
    let Some(context) = context.or(merged.kubeconfig.current_context.as_ref()) else {
        let message = "the kubeconfig has no current context; pass --context NAME";
        return Err(ConnectError::Configuration(message.to_owned()));
    };
    if !known.contains(context) {
        let wanted = context.clone();
        return Err(ConnectError::NoContext { wanted, known });
    }
    select(&merged, context).map_err(ConnectError::Configuration)
}

/// Builds the configuration for a context. kube's own loader is not used, because it reads files
/// without a size limit and misreads `NO_PROXY`.
fn select(Merged { kubeconfig, files }: &Merged, name: &str) -> Result<Found, String> {
    let context = kubeconfig.contexts.iter().find(|it| it.name == name);
    let context = context.and_then(|named| named.context.clone());
    let context = context.unwrap_or_default();
    let mut clusters = kubeconfig.clusters.iter();
    let cluster = clusters
        .find(|named| named.name == context.cluster)
        .and_then(|named| named.cluster.as_ref())
        .ok_or_else(|| format!("the cluster {:?} is not defined", context.cluster))?;
    let user_name = context.user.unwrap_or_default();
    let user = kubeconfig.auth_infos.iter().find(|it| it.name == user_name);
    let user = user.and_then(|named| named.auth_info.clone());

    let mut config = Config::new(server(cluster, &context.cluster)?);
    let namespace = context.namespace.filter(|it| !it.is_empty());
    if let Some(namespace) = namespace.or_else(own_namespace) {
        config.default_namespace = namespace;
    }
    let authority = kubeconfig::pem(
        "certificate-authority",
        cluster.certificate_authority_data.as_deref(),
        cluster.certificate_authority.as_deref(),
    )?;
    config.root_cert = authority.as_deref().map(certificates).transpose()?;
    config.accept_invalid_certs = cluster.insecure_skip_tls_verify.unwrap_or(false);
    config.tls_server_name = cluster.tls_server_name.clone().filter(|it| !it.is_empty());
    config.proxy_url = proxy::select(cluster.proxy_url.as_deref(), &config.cluster_url)?;
    config.auth_info = with_cluster_info(user.unwrap_or_default(), cluster, authority)?;
    Ok(Found {
        config,
        context: Some(name.to_owned()),
        origin: UserOrigin {
            name: user_name,
            files: files.clone(),
        },
    })
}

fn server(cluster: &Cluster, name: &str) -> Result<http::Uri, String> {
    let address = match cluster.server.as_deref().unwrap_or_default() {
        "" => return Err(format!("the cluster {name:?} has no server")),
        address if address.contains("://") => address.parse(),
        address => format!("https://{address}").parse(),
    };
    address.map_err(|error| format!("the server of cluster {name:?} is not a valid URL: {error}"))
}

pub(super) fn certificates(pem: &[u8]) -> Result<Vec<Vec<u8>>, String> {
    let certificates = CertificateDer::pem_slice_iter(pem).map(|der| der.map(|der| der.to_vec()));
    match certificates.collect::<Result<Vec<_>, _>>() {
        Ok(certificates) if !certificates.is_empty() => Ok(certificates),
        _ => Err("the certificate authority does not contain valid PEM certificates".to_owned()),
    }
}

/// Adds the description of the cluster if the user's login plugin asks for it.
fn with_cluster_info(
    mut user: AuthInfo,
    cluster: &Cluster,
    authority: Option<Vec<u8>>,
) -> Result<AuthInfo, String> {
    if let Some(exec) = user.exec.as_mut().filter(|exec| exec.provide_cluster_info) {
        // Keep kube from reading the CA file again: it has been read already, and may be a pipe.
        let without_authority = Cluster {
            certificate_authority: None,
            certificate_authority_data: None,
            ..cluster.clone()
        };
        let info = ExecAuthCluster::try_from(&without_authority);
        exec.cluster = Some(ExecAuthCluster {
            certificate_authority_data: authority,
            ..info.map_err(|error| error.to_string())?
        });
    }
    Ok(user)
}

fn in_cluster() -> Option<Found> {
    let mut config = Config::incluster().ok()?;
    config.default_namespace = own_namespace().unwrap_or_else(|| "default".to_owned());
    Some(Found {
        config,
        context: None,
        origin: UserOrigin::default(),
    })
}

/// The namespace of the pod that baoctl runs in. As in client-go, it applies to every context
/// that has no namespace, even one for another cluster.
fn own_namespace() -> Option<String> {
    pod_namespace(|name| env::var_os(name), Path::new(SERVICE_ACCOUNT))
}

fn pod_namespace(variable: impl Fn(&str) -> Option<OsString>, account: &Path) -> Option<String> {
    let variable = |name| variable(name).filter(|value| !value.is_empty());
    let is_in_pod = variable("KUBERNETES_SERVICE_HOST").is_some()
        && variable("KUBERNETES_SERVICE_PORT").is_some()
        && account.join("token").is_file();
    if !is_in_pod {
        return None;
    }
    if let Some(namespace) = variable("POD_NAMESPACE") {
        return namespace.into_string().ok();
    }
    let text = input::read_text(&account.join("namespace"), Limit::TOKEN).ok()?;
    Some(text.trim().to_owned()).filter(|namespace| !namespace.is_empty())
}

#[cfg(test)]
mod tests {
    use std::{fs, process};

    use super::*;

    #[test]
    fn a_changed_kubeconfig_renews_the_credentials_but_never_selects_another_server() {
        let file = env::temp_dir().join(format!("baoctl-resolved-{}", process::id()));
        let resolved = ResolvedContexts::default();
        for (current, host, user, expected) in [
            ("a", "a", "first", "first"),
            ("b", "a", "renewed", "renewed"),
            ("a", "b", "foreign", "renewed"),
            ("[", "a", "invalid", "renewed"),
        ] {
            let text = [
                &format!("current-context: {current}"),
                "contexts:",
                "- {name: a, context: {cluster: a, user: a}}",
                "- {name: b, context: {cluster: b}}",
                "clusters:",
                &format!("- {{name: a, cluster: {{server: {host}.invalid}}}}"),
                "- {name: b, cluster: {server: b.invalid}}",
                &format!("users: [{{name: a, user: {{username: {user}}}}}]"),
            ];
            fs::write(&file, text.join("\n")).expect("written");
            for context in [None, Some("a".to_owned())] {
                let target = Target {
                    kubeconfig: Some(file.clone()),
                    context,
                    ..Target::default()
                };
                let config = resolved.find(&target).expect(user).config;
                assert_eq!(config.cluster_url.host(), Some("a.invalid"), "{user}");
                assert_eq!(config.auth_info.username.as_deref(), Some(expected));
            }
        }
        fs::remove_file(file).expect("removed");
    }

    #[test]
    fn only_a_missing_or_empty_kubeconfig_falls_back_to_the_pod() {
        let directory = env::temp_dir().join(format!("baoctl-default-config-{}", process::id()));
        fs::create_dir_all(&directory).expect("a directory");
        let file = directory.join("config");
        assert!(selects_no_cluster(&file));
        for (text, falls_back) in [
            ("", true),
            ("apiVersion: v1\nkind: Config\ncurrent-context: ''\n", true),
            ("clusters: [\n", false),
            ("current-context: a\ncurrent-context: a\n", false),
            ("current-context: undefined\n", false),
            ("apiVersion: v1\nkind: Secret\n", false),
            ("Unauthorized\n", false),
        ] {
            fs::write(&file, text).expect("written");
            assert_eq!(selects_no_cluster(&file), falls_back, "{text}");
        }
        // These paths cannot be read as files, even by root.
        assert!(!selects_no_cluster(&directory));
        assert!(!selects_no_cluster(&file.join("config")));
        fs::remove_dir_all(directory).expect("removed");
    }

    #[test]
    fn the_namespace_of_a_pod_comes_from_its_variable_or_its_service_account() {
        let account = env::temp_dir().join(format!("baoctl-pod-namespace-{}", process::id()));
        fs::create_dir_all(&account).expect("a directory");
        let namespace = |host: &str, named: &str| {
            let variable = |name: &str| match name {
                "POD_NAMESPACE" => Some(named.into()),
                _ => Some(host.into()),
            };
            pod_namespace(variable, &account)
        };
        fs::write(account.join("namespace"), "mounted\n").expect("written");
        assert_eq!(namespace("api", "named"), None, "no token is mounted");
        fs::write(account.join("token"), "t").expect("written");
        assert_eq!(namespace("", "named"), None, "not in a pod");
        assert_eq!(namespace("api", "named").as_deref(), Some("named"));
        assert_eq!(namespace("api", "").as_deref(), Some("mounted"));
        fs::remove_dir_all(account).expect("removed");
    }
}
