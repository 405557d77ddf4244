"""Worker nodes. Each has its own namespaces, containerd, kubelet and kube-proxy, and a link to the bridge."""

import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterable
from pathlib import Path

from . import cgroups, kubeconfig, network, node, privacy
from .component import Component
from .errors import StackError
from .network import ip
from .pki import Authority
from .waiting import until

VARIABLE = "BAOCTL_REAL_NODES"
_MAX_NODES = 7
_START_SECONDS = 180
# With cgroup v1, a whole worker would otherwise get the CPU share of one thread of the API server.
_CPU_SHARES = 6 * 1024
# A worker receives the mounts below the folder of the volumes, which is the only shared mount.
_NAMESPACES = ("--pid", "--fork", "--kill-child", "--mount-proc", "--propagation=slave", "--net", "--ipc", "--uts")


def requested_nodes() -> int:
    """Return the number of nodes that the environment selects."""
    text = os.environ.get(VARIABLE) or "1"
    if not (text.isdecimal() and 1 <= int(text) <= _MAX_NODES):
        raise StackError(f"{VARIABLE} must be a number from 1 to {_MAX_NODES}, not {text!r}")
    return int(text)


class Worker:
    """One node, as the control plane's sandbox sees it. Only its disk survives `kill`."""

    def __init__(self, number: int, workdir: Path, authority: Authority) -> None:
        self.name = _name(number)
        self._number, self._folder = number, workdir / self.name
        logs = workdir / "logs" / self.name
        for folder in (self._folder, logs):
            folder.mkdir()
        # The stack keeps only its own log folder after a run.
        (self._folder / "logs").symlink_to(logs)
        client = authority.leaf(self.name, f"system:node:{self.name}", ["system:nodes"])
        kubeconfig.write(self._folder / "kubeconfig", network.API_SERVER, authority.certificate, self.name, *client)
        authority.leaf(f"{self.name}-server", self.name, [], [f"IP:{_address(number)}"], server=True)
        command = ["unshare", *_NAMESPACES, sys.executable, "-m", "stack.workers", number, workdir]
        self._machine = Component(self.name, command, logs)
        self._lock = threading.RLock()
        self._rules = ""
        self._missing_images: set[str] = set()

    @property
    def is_on(self) -> bool:
        return bool(self._machine.running)

    @property
    def socket(self) -> str:
        """The path of its containerd's socket."""
        return f"/proc/{self._machine.pid}/root{node.SOCKET}"

    def start(self) -> None:
        """Power the node on, and give it the policies and images that it has missed."""
        with self._lock:
            if self.is_on:
                return
            pid = self._machine.start().pid
            self._machine.ready(lambda: os.readlink(f"/proc/{pid}/ns/net") != os.readlink("/proc/self/ns/net"))
            peer = ("name", "eth0", "address", _mac_address(self._number), "netns", str(pid))
            ip("link", "add", self.name, "up", "type", "veth", "peer", *peer)
            _route_to(self._number, network.BRIDGE)
            self._load_rules(self._rules)
            self._machine.ready(
                lambda: os.path.exists(self.socket) and node.containerd_answers(self.socket), _START_SECONDS
            )
            self.add_images(())
            # Connect last, so that the kubelet gets no pod before its image.
            self.connect()

    def kill(self) -> None:
        """Power the node off."""
        with self._lock:
            if self.is_on:
                # Remove the link first, or the kernel would reset the node's connections.
                ip("link", "delete", self.name)
                self._machine.stop(signal.SIGKILL)

    def cut(self) -> None:
        """Drop the node's packets in both directions. Its pods keep running."""
        ip("link", "set", self.name, "nomaster")

    def connect(self) -> None:
        """Undo `cut`."""
        ip("link", "set", self.name, "master", network.BRIDGE)

    def add_images(self, references: Iterable[str]) -> None:
        """Import these images now, or at the next start if the node is off."""
        with self._lock:
            if not self.is_on:
                self._missing_images.update(references)
                return
            for reference in {*self._missing_images, *references}:
                with tempfile.TemporaryDirectory(dir=self._folder) as scratch:
                    node.import_image(reference, Path(scratch), os.environ["BAOCTL_REAL_PAUSE"], self.socket)
            self._missing_images.clear()

    def set_rules(self, script: str) -> None:
        """Load an nftables script now, and at each later start."""
        with self._lock:
            if self.is_on and script != self._rules:
                self._load_rules(script)
            self._rules = script

    def _load_rules(self, script: str) -> None:
        command = ["nsenter", "--target", str(self._machine.pid), "--net", "nft", "--file", "-"]
        done = subprocess.run(command, input=script + "\n", capture_output=True, text=True)
        if done.returncode:
            raise StackError(f"nft failed on {self.name}: {done.stderr.strip()}")


def obey(pipe: Path, workers: dict[str, Worker]) -> None:
    """Run commands such as `kill worker-2` from a named pipe, until the process is interrupted."""
    actions = {"kill": Worker.kill, "start": Worker.start, "cut": Worker.cut, "connect": Worker.connect}
    # Opening it for writing too prevents an end of file after each command.
    with open(os.open(pipe, os.O_RDWR)) as lines:
        for line in lines:
            action, _, name = line.strip().partition(" ")
            try:
                if action not in actions or name not in workers:
                    raise StackError(f"expected {'|'.join(actions)} {'|'.join(workers)}")
                actions[action](workers[name])
                print(f"{line.strip()}: done", flush=True)
            except StackError as error:
                print(f"{line.strip()}: {error}", flush=True)


def _name(number: int) -> str:
    return f"worker-{number}"


def _address(number: int) -> str:
    return f"10.244.0.{number + 1}"


def _pod_range(number: int) -> str:
    return f"10.244.{number}.0/24"


def _mac_address(number: int) -> str:
    return f"02:0a:f4:00:00:{number + 1:02x}"


def _route_to(number: int, device: str) -> None:
    ip("route", "replace", _pod_range(number), "via", _address(number))
    # With a fixed neighbor, a dead node is silent, as in a cloud. Otherwise, callers get an error after 3 s.
    ip("neighbor", "replace", _address(number), "lladdr", _mac_address(number), "dev", device)


def _set_up_network(number: int, cni: Path) -> None:
    until("the link to the bridge", lambda: "eth0" in dict(socket.if_nameindex()).values())
    ip("link", "set", "lo", "up")
    ip("address", "add", f"{_address(number)}/24", "dev", "eth0")
    ip("link", "set", "eth0", "up")
    ip("route", "add", "default", "via", network.NODE_IP)
    for other in set(range(1, _MAX_NODES + 1)) - {number}:
        _route_to(other, "eth0")
    Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
    addresses = {
        "type": "host-local",
        # On disk, so that a pod gets a new address after a reboot, as it usually does.
        "dataDir": str(cni / "addresses"),
        "routes": [{"dst": "0.0.0.0/0"}],
        "ranges": [[{"subnet": _pod_range(number)}]],
    }
    # Pods are routed, so that NetworkPolicies see every packet with its own source address.
    settings = {"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "ptp", "ipam": addresses}]}
    cni.mkdir(exist_ok=True)
    (cni / "10-pods.conflist").write_text(json.dumps(settings))


def _boot(number: int, workdir: Path) -> None:
    """Run as the node's first process."""
    name, address = _name(number), _address(number)
    folder, logs, pki = workdir / name, workdir / "logs" / name, workdir / "pki"
    cgroups.enter(name, _CPU_SHARES)
    # The new /proc shows the host's tunables again, and the kubelet would write them.
    privacy.hide_host(folder)
    socket.sethostname(name)
    _set_up_network(number, folder / "cni")
    node.containerd(folder, logs).start().ready(node.containerd_answers, _START_SECONDS)
    pair = pki / f"{name}-server.crt", pki / f"{name}-server.key"
    node.kubelet(folder, logs, pki / "ca.crt", pair, folder / "kubeconfig", name, address, f"zone-{number}").start()
    node.proxy(folder, logs, workdir / "state" / "proxy.kubeconfig", name, address, routed=True).start()
    while True:
        os.wait()


if __name__ == "__main__":
    _boot(int(sys.argv[1]), Path(sys.argv[2]))
