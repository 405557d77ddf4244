# A client downloads a snapshot from the leader very slowly. The leader accepts
# the step-down, but the download would block it, and all writes, for 25 minutes.
#
# After --step-down-timeout (30s), baoctl evicts the old leader: its pod is the
# next to be replaced, and the other voters have a quorum and have caught up.
# The eviction interrupts the download.
#
# Ends with exit code 0. No action is required.
name: a download blocks the step-down until the leader is evicted
to: 2.7.2
faults:
  - when: { event: podDone, pod: prod-0 }
    what: { holdDownload: { on: leader, for: 1500s } }
expect: { exit: 0, leaderMoves: 1 }
