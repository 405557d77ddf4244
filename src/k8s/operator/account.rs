//! Finds the operator's ServiceAccount in its admission policy, and reads settings from the
//! Deployments that run as that account.

use k8s_openapi::api::{apps::v1::Deployment, core::v1::PodSpec};
use kube::{Api, Client, ResourceExt, api::ListParams};
use serde_json::Value;

use crate::{
    k8s::{
        client::{errors::port_error, impersonation::OperatorAccount, wire},
        names::is_name,
    },
    model::platform::ApiGroup,
    ports::PortError,
};

/// Finds the operator's ServiceAccount by reading the operator's admission policy. The policy is
/// trusted because only cluster administrators can write it. A Deployment is not trusted: any user
/// who can create one, in any namespace, can give it the operator's labels.
///
/// # Errors
///
/// The policies cannot be read, or none names an account.
pub async fn find_operator(client: &Client) -> Result<OperatorAccount, PortError> {
    let path = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies";
    let policies = wire::get::<Value>(client, "validatingadmissionpolicies", path).await?;
    policies
        .iter()
        .filter_map(|list| list["items"].as_array())
        .flatten()
        .filter(|policy| policy["metadata"]["name"].as_str().is_some_and(is_the_lock))
        .map(|policy| &policy["spec"])
        .find_map(|spec| account_in_variables(spec).or_else(|| account_in(&spec.to_string())))
        .ok_or_else(|| PortError::NotFound("the operator's admission policy".to_owned()))
}

/// Whether this is the name of the operator's policy that restricts writes to the objects it
/// manages. Helm charts add the release name to the policy's name, so this matches a substring.
fn is_the_lock(name: &str) -> bool {
    name.contains("lock-managed-resource") || name.contains("lock-controller-statefulset")
}

/// Reads the account from a newer operator's policy. Such a policy holds the account's namespace
/// and name in two variables, each a CEL string literal.
fn account_in_variables(spec: &Value) -> Option<OperatorAccount> {
    let literal = |name: &str| {
        let mut variables = spec["variables"].as_array()?.iter();
        let text = variables.find(|it| it["name"] == name)?["expression"].as_str()?;
        let text = text.trim().strip_prefix(['\'', '"'])?;
        text.strip_suffix(['\'', '"']).filter(|text| is_name(text))
    };
    Some(OperatorAccount {
        namespace: literal("operator_namespace")?.to_owned(),
        name: literal("controller_serviceaccount_name")?.to_owned(),
    })
}

/// The first ServiceAccount in a policy's text that is not in `kube-system` or `cert-manager`.
fn account_in(text: &str) -> Option<OperatorAccount> {
    text.split("system:serviceaccount:")
        .skip(1)
        .filter_map(|rest| {
            let end = rest
                .find(|c: char| !(c.is_ascii_alphanumeric() || "-.:".contains(c)))
                .unwrap_or(rest.len());
            let (namespace, name) = rest[..end].split_once(':')?;
            (is_name(namespace) && is_name(name)).then(|| OperatorAccount {
                namespace: namespace.to_owned(),
                name: name.to_owned(),
            })
        })
        .find(|account| !matches!(account.namespace.as_str(), "kube-system" | "cert-manager"))
}

/// Returns the operator's default image for the executor, the Job that steps the leader down
/// (`docs/facts/operator.md` P29).
///
/// The image runs with the upgrade ServiceAccount's access to OpenBao. So it is taken only from
/// Deployments in the operator's namespace that run as the operator's ServiceAccount.
pub(crate) async fn executor_image(
    client: &Client,
    named: Option<&OperatorAccount>,
    group: ApiGroup,
) -> Result<String, PortError> {
    let account = match named {
        Some(account) => account.clone(),
        None => match find_operator(client).await {
            Ok(account) => account,
            Err(PortError::Forbidden(_) | PortError::NotFound(_)) => {
                return Err(unnamed(
                    "no admission policy identifies the operator's ServiceAccount",
                ));
            }
            Err(error) => return Err(error),
        },
    };
    let deployments = deployments(client, &account)
        .await
        .map_err(|error| match error {
            PortError::Forbidden(_) => {
                unnamed(&format!("you cannot list the Deployments of {account}"))
            }
            error => error,
        })?;
    let mut images: Vec<String> = deployments
        .into_iter()
        .filter_map(|deployment| deployment.spec.template.spec)
        .filter_map(|pod| image_in(&pod, group))
        .collect();
    images.sort();
    images.dedup();
    match images.as_slice() {
        [image] => Ok(image.clone()),
        [] => Err(unnamed(&format!(
            "no Deployment that runs as {account} specifies its version"
        ))),
        _ => Err(unnamed(&format!(
            "the Deployments that run as {account} use different images: {}",
            images.join(", ")
        ))),
    }
}

/// The Deployments that run as this account.
async fn deployments(
    client: &Client,
    account: &OperatorAccount,
) -> Result<Vec<Deployment>, PortError> {
    let api: Api<Deployment> = Api::namespaced(client.clone(), &account.namespace);
    let listed = api.list(&ListParams::default()).await;
    let mut all = listed.map_err(|it| port_error("deployments", it))?.items;
    all.retain(|it| {
        let pod = it.spec.template.spec.as_ref();
        pod.and_then(|it| it.service_account_name.as_ref()) == Some(&account.name)
    });
    Ok(all)
}

/// The operator's Deployment as `NAMESPACE/NAME`, if it has no Ready pod.
pub(crate) async fn stopped_operator(client: &Client) -> Result<Option<String>, PortError> {
    let account = find_operator(client).await?;
    let all = deployments(client, &account).await?;
    let first = all
        .first()
        .ok_or_else(|| PortError::NotFound("the operator's Deployment".to_owned()))?;
    let is_ready = |it: &Deployment| it.status.as_ref().and_then(|it| it.ready_replicas) > Some(0);
    Ok((!all.iter().any(is_ready)).then(|| format!("{}/{}", account.namespace, first.name_any())))
}

fn unnamed(why: &str) -> PortError {
    PortError::Invalid(format!(
        "cannot determine the executor image: the OpenBaoCluster does not specify one, and {why}; \
         set spec.upgrade.image, or specify the operator's ServiceAccount with \
         --as-operator=NAMESPACE/NAME"
    ))
}

fn image_in(pod: &PodSpec, group: ApiGroup) -> Option<String> {
    let value = |name: &str| {
        pod.containers
            .iter()
            .filter_map(|container| container.env.as_ref())
            .flatten()
            .find(|var| var.name == name)
            .and_then(|var| var.value.clone())
            .filter(|value| !value.is_empty())
    };
    if let Some(image) = value("OPERATOR_UPGRADE_IMAGE") {
        return Some(image);
    }
    let repository = value("OPERATOR_UPGRADE_IMAGE_REPOSITORY")
        .unwrap_or_else(|| group.executor_repository().to_owned());
    Some(format!("{repository}:{}", value("OPERATOR_VERSION")?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_operator_account_is_found_in_a_policy_that_also_lists_system_accounts() {
        let text = r#"request.userInfo.username == "system:serviceaccount:kube-system:job-controller" ||
            request.userInfo.username == "system:serviceaccount:openbao-operator-system:openbao-operator-controller""#;
        let account = account_in(text).expect("an account");
        assert_eq!(
            account.to_string(),
            "openbao-operator-system/openbao-operator-controller"
        );
        assert_eq!(
            account.user(),
            "system:serviceaccount:openbao-operator-system:openbao-operator-controller"
        );
    }

    #[test]
    fn the_account_is_found_in_the_variables_of_a_later_policy() {
        let policy = |namespace: &str| {
            serde_json::json!({ "variables": [
                { "name": "operator_namespace", "expression": namespace },
                { "name": "controller_serviceaccount_name", "expression": "'controller'\n" },
            ] })
        };
        let account = account_in_variables(&policy("\"ops\"")).expect("an account");
        assert_eq!(account.to_string(), "ops/controller");
        assert_eq!(account_in_variables(&policy("request.namespace")), None);
        assert_eq!(account_in_variables(&policy("'a' + 'b'")), None);
    }

    #[test]
    fn the_executor_image_follows_the_deployment_and_then_the_api_group() {
        let image = |group, env: Value| {
            let pod = serde_json::json!({ "containers": [{ "name": "manager", "env": env }] });
            image_in(&serde_json::from_value(pod).expect("a pod"), group).expect("an image")
        };
        let version = serde_json::json!({ "name": "OPERATOR_VERSION", "value": "0.7.0" });
        let whole =
            serde_json::json!({ "name": "OPERATOR_UPGRADE_IMAGE", "value": "mirror/up@sha256:1" });
        assert_eq!(
            image(ApiGroup::KubeBao, serde_json::json!([version])),
            "ghcr.io/kubebao/openbao-upgrade:0.7.0"
        );
        assert_eq!(
            image(ApiGroup::OpenBao, serde_json::json!([version, whole])),
            "mirror/up@sha256:1"
        );
    }

    #[test]
    fn an_account_is_given_as_namespace_and_name() {
        assert!("a/b".parse::<OperatorAccount>().is_ok());
        for wrong in ["a", "a/", "/b", "a/b/c", "a/B"] {
            assert!(wrong.parse::<OperatorAccount>().is_err(), "{wrong}");
        }
    }
}
