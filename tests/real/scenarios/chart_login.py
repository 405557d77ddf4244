"""A user who is logged in with kubectl and bao upgrades a chart cluster with one command."""

import subprocess
import tempfile
from pathlib import Path
from typing import Any

from fixture.chart import ChartCluster
from stack import images
from stack.scenarios_run import Context

from .base import NAMESPACE, ON, Baoctl, Scenario, Stage, check, entry
from .chart import served
from .chart_case import FROM, TO, Entry, check_secret, pending
from .kubernetes_auth import login_flags
from .rest import pod_uids
from .restarted import renewed
from .terminal import Terminal, shell


def logged_in(ctx: Context) -> Entry:
    """With TLS and auto-unseal, baoctl finds the cluster, the target, the CA and the token without flags."""
    cluster = pending(ctx, tls=True)
    folder, environment = shell(ctx)
    token = log_in(ctx, cluster, environment["HOME"])
    pods = pod_uids(cluster)
    with served(ctx, cluster, TO) as beside:
        terminal = Terminal(f"baoctl upgrade rolling -n {NAMESPACE}", folder, environment)
        # Nothing in the environment shows which cluster the token belongs to.
        check(terminal.until("Send it to"), f"baoctl did not ask about the token: {terminal.seen[-2000:]}")
        # The terminal keeps the second answer until the plan's confirmation reads it.
        terminal.press("y\ny\n")
        code = terminal.ended()
        (ctx.workdir / "terminal.stdout").write_text(terminal.seen)
        check(token not in terminal.seen, "baoctl printed the token")
        check(code == 0, f"exit code {code}: {terminal.seen[-2000:]}")
    renewed(pods, cluster)
    check_secret(cluster)
    return entry(FROM, TO, [], beside, exit_code=code)


def log_in(ctx: Context, cluster: ChartCluster, home: str) -> str:
    """Run `bao login` with a token that has only baoctl's policy, and return that token.

    The BAO_* variables are set for this command only, so baoctl has to find the CA in the cluster.
    """
    policy = Baoctl(ctx, "rbac", "--openbao-policy", output="human").finish().stdout
    cluster.admin("PUT", "sys/policies/acl/baoctl", {"policy": policy})
    token = cluster.admin("POST", "auth/token/create", {"policies": ["baoctl"], "ttl": "8h"}).body["auth"][
        "client_token"
    ]
    leader = cluster.node(cluster.leader_ordinal())
    with tempfile.TemporaryDirectory() as scratch:
        bao, ca = Path(scratch, "bao"), Path(scratch, "ca.pem")
        images.extract_bao(FROM, bao)
        ca.write_text(cluster.ca)
        environment = {
            "HOME": home,
            "BAO_ADDR": f"https://{leader.address}:{leader.port}",
            "BAO_CACERT": str(ca),
            "BAO_TLS_SERVER_NAME": leader.host,
        }
        command = [str(bao), "login", "-no-print", "-"]
        done = subprocess.run(command, input=token, env=environment, capture_output=True, text=True, timeout=60)
    check(done.returncode == 0, f"bao login failed: {done.stderr}")
    return token


def credentials(ctx: Context) -> Entry:
    """Preflight with short-lived tokens, a token from the printed command, and Kubernetes auth."""
    cluster = pending(ctx, tls=True)

    def preflight(*flags: str, token: str = "", expect: int = 0) -> dict[str, Any]:
        run = Baoctl(ctx, "preflight", *ON, *flags, output="json", environment={"BAO_TOKEN": token})
        return {finding["id"]: finding for finding in run.finish(expect=expect).result["findings"]}

    def short_token(**limits: str) -> str:
        return cluster.admin("POST", "auth/token/create", {"ttl": "60s", **limits}).body["auth"]["client_token"]

    preflight(token=short_token())
    lifetime = preflight(token=short_token(explicit_max_ttl="60s"), expect=3)["auth.lifetime"]
    check(lifetime["verdict"] == "fail", f"a token that cannot be renewed passed: {lifetime}")

    _, policy, create = ([it["command"]["program"], *it["command"]["args"]] for it in lifetime["nextSteps"])
    script = 'read -r BAO_TOKEN && export BAO_TOKEN BAO_SKIP_VERIFY=true && bao policy write baoctl - >&2 && "$@"'
    text = Baoctl(ctx, *policy[1:], output="human").finish().stdout
    shell_in_pod = ("exec", "-i", "-n", NAMESPACE, cluster.leader(), "--", "sh", "-c", script, "sh")
    preflight(token=ctx.stack.kubectl(*shell_in_pod, *create, input=f"{cluster.token()}\n{text}").stdout.strip())

    login = preflight(*login_flags(ctx, cluster))["auth.login"]
    check("auth/kubernetes" in login["message"], f"preflight used another credential: {login}")
    return entry(FROM, TO, exit_code=0)


SCENARIOS = [
    Scenario("chart-login", Stage.REAL, "after `bao login` and `helm upgrade`, only -n is needed", logged_in),
    Scenario(
        "chart-credentials", Stage.REAL, "token lifetimes, the printed token command, Kubernetes auth", credentials
    ),
]
