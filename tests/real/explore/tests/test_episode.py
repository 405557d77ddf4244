"""Drawing, saving and reading episodes."""

import unittest
from pathlib import Path

from explore import episode


class EpisodeTest(unittest.TestCase):
    def test_a_replay_file_holds_the_whole_episode(self):
        for seed in range(200):
            drawn = episode.draw(seed)
            self.assertEqual(episode.parse(drawn.name, drawn.as_json()), drawn)
            self.assertEqual(episode.draw(seed), drawn)

    def test_a_few_hundred_seeds_use_every_action_and_every_change(self):
        actions = [action for seed in range(400) for action in episode.draw(seed).actions]
        self.assertEqual({it["do"] for it in actions}, set(episode.ARGUMENTS))
        changes = {it["change"] for it in actions if "change" in it}
        self.assertEqual(changes, {*episode.GOOD_VALUES, *episode.BAD_VALUES})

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
        ):
            with self.assertRaisesRegex(ValueError, reason):
                episode.parse("replay", text)
