# The leader is killed while the first pod is being replaced, so two of three voters are
# down for a few seconds.
#
# baoctl replaces no other pod until a leader has been active for 12 s and every voter
# has caught up. Then it continues.
#
# Ends with exit code 0. No action is required. There are usually two leader changes,
# and baoctl requests one of them. There is only one if the old leader restarts first
# and is re-elected. The election, not baoctl, causes the write pause of 8-15 s.
name: the leader dies while prod-2 is replaced
to: 2.7.2
faults:
  - when: { event: podReplaced, pod: prod-2, after: 800ms }
    what: { killNode: { on: leader } }
expect: { exit: 0 }
