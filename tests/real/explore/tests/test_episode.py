"""Drawing, saving and reading episodes."""

import unittest
from pathlib import Path

from explore import changes, episode, generator


class EpisodeTest(unittest.TestCase):
    def test_a_replay_file_holds_the_whole_episode(self):
        for seed in range(200):
            drawn = generator.draw(seed)
            self.assertEqual(episode.parse(drawn.name, drawn.as_json()), drawn)
            self.assertEqual(generator.draw(seed), drawn)

    def test_a_few_hundred_seeds_use_every_action_and_every_change(self):
        actions = [action for seed in range(600) for action in generator.draw(seed).actions]
        self.assertEqual({it["do"] for it in actions}, set(episode.ARGUMENTS))
        self.assertEqual({it["change"] for it in actions if "change" in it}, set(changes.CHANGES))

    def test_every_batch_is_mostly_planned_changes_and_a_third_single_servers(self):
        def is_planned(action):
            return action["do"] in ("cordon", "upgrade", "roll-out", "revert") and not action.get("kill")

        for first in range(0, 300, 7):
            batch = [generator.draw(it) for it in range(first, first + 30)]
            self.assertGreaterEqual(sum(all(map(is_planned, it.actions)) for it in batch), 15)
            self.assertEqual(sum(it.setup.replicas == 1 for it in batch), 10)

    def test_each_kept_replay_file_is_valid_and_expects_an_outcome(self):
        files = sorted(Path(episode.__file__).with_name("replays").iterdir())
        self.assertTrue(files)
        for file in files:
            self.assertNotEqual(episode.load(file).outcome, episode.DEAD_END, file)

    def test_an_invalid_file_is_refused_with_the_reason(self):
        for text, reason in (
            ("[]", "setup and actions"),
            ('{"setup": {}, "actions": [], "outcome": "fine"}', "none of these outcomes"),
            ('{"setup": {"size": 3}, "actions": []}', "unknown settings: size"),
            ('{"setup": {}, "actions": [{"do": "reboot"}]}', "none of these actions"),
            ('{"setup": {}, "actions": [{"do": "scale"}]}', "arguments: replicas"),
            ('{"setup": {"seal": "hsm"}, "actions": []}', "none of these: static"),
            ('{"setup": {"network_policy": true}, "actions": []}', "three nodes"),
            ('{"setup": {"tls": "false"}, "actions": []}', "wrong type: tls"),
        ):
            with self.assertRaisesRegex(ValueError, reason):
                episode.parse("replay", text)
