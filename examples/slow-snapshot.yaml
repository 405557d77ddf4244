# Somebody downloads a snapshot from the leader, slowly, when it is asked to
# step down. The step-down is accepted and waits for the download to end, and
# so does every write of the cluster's clients.
#
# baoctl says what the likely cause is, sends no second step-down, and goes on
# when the move has happened. The download ends before --step-down-timeout, so
# baoctl does not evict the leader (compare long-step-down.yaml).
#
# Ends with exit code 0. To be quicker, end the download.
name: a snapshot is downloaded slowly across the step-down
to: 2.7.2
faults:
  - when: { event: podReplaced, pod: prod-0 }
    what: { holdDownload: { on: leader, for: 30s } }
expect: { exit: 0, leaderMoves: 1 }
