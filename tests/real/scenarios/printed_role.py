"""A ServiceAccount that has exactly the permissions that `baoctl rbac` prints."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from stack.scenarios_run import Context

from .base import NAME, NAMESPACE, Baoctl
from .rights import user

ACCOUNT = "upgrader"
USER = user(ACCOUNT)


@contextmanager
def printed_role(ctx: Context, *flags: str, namespace: str = NAMESPACE) -> Iterator[Path]:
    """Run `baoctl rbac` with these flags as an administrator, and yield a kubeconfig of the bound account."""
    subject = f"serviceaccount:{namespace}:{ACCOUNT}"
    run = Baoctl(ctx, "rbac", NAME, "-n", namespace, "--subject", subject, *flags, output="json")
    printed = run.finish().result
    account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": ACCOUNT, "namespace": namespace}}
    ctx.stack.apply(account, *printed["items"])
    try:
        yield ctx.stack.service_account_kubeconfig(namespace, ACCOUNT)
    finally:
        # Some of the roles are outside the namespace and would add to the next scenario's.
        ctx.stack.kubectl("delete", "--ignore-not-found", "-f", "-", input=json.dumps(printed))
