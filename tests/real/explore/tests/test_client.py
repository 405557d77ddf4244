"""How long clients were interrupted."""

import unittest

from explore.client import Request, interrupted_seconds


class InterruptionTest(unittest.TestCase):
    def test_interruptions_add_up_and_an_occasional_success_does_not_end_one(self):
        for results, seconds in (("++++", 0), ("+--+++-+++", 3), ("--+--+--+++", 8), ("+++--", 2)):
            requests = [Request(at, it == "+") for at, it in enumerate(results)]
            self.assertEqual(interrupted_seconds(requests, len(results)), seconds, results)
