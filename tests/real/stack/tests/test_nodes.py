"""The node count, the translation of NetworkPolicies, and the relay."""

import os
import socket
import unittest
from typing import Any
from unittest import mock

from stack import policies, workers
from stack.errors import StackError
from stack.relay import Relay


def _pod(namespace: str, app: str, address: str) -> policies.Object:
    return {
        "metadata": {"namespace": namespace, "labels": {"app": app}},
        "spec": {"containers": [{"ports": [{"name": app, "containerPort": 8200}]}]},
        "status": {"phase": "Running", "podIP": address},
    }


_PODS = [_pod("vault", "bao", "10.244.1.2"), _pod("vault", "web", "10.244.2.2"), _pod("other", "web", "10.244.3.2")]
_NAMESPACES = [{"metadata": {"name": it, "labels": {"team": it}}} for it in ("vault", "other")]


def _script(*rules: dict[str, Any]) -> list[str]:
    spec = {"podSelector": {"matchLabels": {"app": "bao"}}, "policyTypes": ["Ingress"], "ingress": rules}
    return policies.render([{"metadata": {"namespace": "vault"}, "spec": spec}], _PODS, _NAMESPACES).splitlines()


def _admitted(*rules: dict[str, Any]) -> list[str]:
    own = "ip daddr 10.244.1.2 "
    return [it.removeprefix(own).removesuffix(" accept") for it in _script(*rules) if it.startswith(own)]


class Policies(unittest.TestCase):
    def test_nothing_is_dropped_without_a_policy(self) -> None:
        self.assertNotIn("drop", policies.render([], _PODS, _NAMESPACES))

    def test_a_policy_isolates_only_its_pods_and_direction(self) -> None:
        self.assertEqual(_admitted(), [])
        self.assertIn("ip saddr 10.244.1.2 accept", _script())
        self.assertIn("ip daddr 10.244.2.2 accept", _script())

    def test_peers(self) -> None:
        others = {"matchExpressions": [{"key": "team", "operator": "NotIn", "values": ["vault"]}]}
        for peer, match in (
            ({"podSelector": {"matchLabels": {"app": "web"}}}, "ip saddr 10.244.2.2"),
            ({"namespaceSelector": others}, "ip saddr 10.244.3.2"),
            (
                {"ipBlock": {"cidr": "10.0.0.0/8", "except": ["10.1.0.0/16"]}},
                "ip saddr 10.0.0.0/8 ip saddr != 10.1.0.0/16",
            ),
        ):
            self.assertEqual(_admitted({"from": [peer]}), [match])

    def test_ports(self) -> None:
        for port, match in (
            ({}, "meta l4proto tcp"),
            ({"port": 8200, "endPort": 8201}, "tcp dport 8200-8201"),
            ({"port": "bao"}, "ip daddr 10.244.1.2 tcp dport 8200"),
        ):
            self.assertEqual(_admitted({"ports": [{"protocol": "TCP", **port}]}), [match])


class NodeCount(unittest.TestCase):
    def test_valid_counts(self) -> None:
        for text, count in (("", 1), ("3", 3)):
            with mock.patch.dict(os.environ, {workers.VARIABLE: text}):
                self.assertEqual(workers.requested_nodes(), count)

    def test_invalid_counts(self) -> None:
        for text in ("0", "8", "three"):
            with mock.patch.dict(os.environ, {workers.VARIABLE: text}):
                self.assertRaisesRegex(StackError, "from 1 to 7", workers.requested_nodes)


class Silence(unittest.TestCase):
    def test_an_open_connection_falls_silent_and_the_next_one_works(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as server, Relay(server.getsockname(), 2, 10) as relay:
            for _ in range(2):
                with socket.create_connection(("127.0.0.1", relay.port), 30) as client, server.accept()[0] as peer:
                    peer.sendall(b"a")
                    self.assertEqual(client.recv(1), b"a")
                    relay.silence()
                    peer.sendall(b"b")
                    peer.close()
                    client.settimeout(0.1)
                    self.assertRaises(socket.timeout, client.recv, 1)
