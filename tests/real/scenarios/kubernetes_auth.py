"""Lets baoctl log in with Kubernetes auth."""

from fixture.chart import ChartCluster
from stack.network import API_SERVICE_IP
from stack.scenarios_run import Context

from .base import Baoctl


def login_flags(ctx: Context, cluster: ChartCluster) -> tuple[str, ...]:
    """Create a role with the policy that baoctl prints, and return the flags that use it."""
    policy = Baoctl(ctx, "rbac", "--openbao-policy", output="human").finish().stdout
    role = {
        "bound_service_account_names": ["default"],
        "bound_service_account_namespaces": [cluster.namespace],
        "token_policies": ["baoctl"],
    }
    cluster.admin("PUT", "sys/policies/acl/baoctl", {"policy": policy})
    cluster.admin("POST", "sys/auth/kubernetes", {"type": "kubernetes"})
    cluster.admin("POST", "auth/kubernetes/config", {"kubernetes_host": f"https://{API_SERVICE_IP}"})
    cluster.admin("POST", "auth/kubernetes/role/upgrade", role)
    return "--auth-role", "upgrade", "--service-account", "default"
