"""Which changes the ledger still expects after a loss."""

import tempfile
import unittest
from pathlib import Path

from explore.ledger import Change, Ledger, stored_in


class LedgerTest(unittest.TestCase):
    def test_a_volume_shows_its_writes_in_a_database_or_as_files(self):
        with tempfile.TemporaryDirectory() as folder:
            volume = Path(folder)
            (volume / "raft").mkdir()
            (volume / "raft/raft.db").write_bytes(b"\0logical/id/write-12-end\xffwrite-3-")
            (volume / "_write-7-end").write_text("write-8-end")
            self.assertEqual(stored_in([volume]), {"write-12-end", "write-7-end"})

    def test_only_the_changes_that_the_remaining_volumes_can_lack_are_forgiven(self):
        ledger = Ledger()
        kept = [Change(1, "write-1-end"), Change(2, "write-1-end", "first"), Change(3, "write-2-end")]
        destroyed = [Change(4, "write-2-end", "second"), Change(5, "write-3-end")]
        later = [Change(7, "write-4-end")]
        ledger.changes = [*kept, *destroyed, *later]
        ledger.forgive_all_but({"write-1-end", "write-2-end"}, until=6)
        self.assertEqual(ledger.expected(), [*kept, *later])

    def test_consent_excuses_neither_the_writes_of_the_source_nor_those_after_the_recovery(self):
        ledger = Ledger()
        kept, lacking, during, after = (Change(it, f"write-{it}-end") for it in range(4))
        ledger.changes += [kept, lacking]
        ledger.accept_loss({kept.key})
        ledger.changes.append(during)
        self.assertEqual((ledger.consent.witness, ledger.expected()), (lacking.key, [kept]))
        ledger.recovered()
        ledger.changes.append(after)
        self.assertEqual(ledger.expected(), [kept, after])

    def test_consent_that_was_not_used_excuses_nothing(self):
        ledger = Ledger()
        ledger.changes.append(Change(1, "write-1-end"))
        ledger.accept_loss(set())
        ledger.consent = None
        self.assertEqual(ledger.expected(), ledger.changes)
