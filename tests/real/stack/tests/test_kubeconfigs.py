"""A kubeconfig that is used outside the stack's network namespace cannot reach another host."""

import ipaddress
import json
import tempfile
import unittest
from pathlib import Path
from unittest import mock
from urllib.parse import urlsplit

from stack.cluster import Stack


class KubeconfigsTest(unittest.TestCase):
    def test_each_identity_gets_a_loopback_address(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            stack = Stack(Path(folder))
            with mock.patch.object(stack, "api", return_value={"status": {"token": "token"}}):
                account = stack.service_account_kubeconfig("vault", "pipeline")
            for file in (stack.kubeconfig, stack.kubeconfig_for("user"), account):
                (cluster,) = json.loads(file.read_text())["clusters"]
                host = urlsplit(cluster["cluster"]["server"]).hostname
                self.assertTrue(ipaddress.ip_address(host).is_loopback, file.name)
