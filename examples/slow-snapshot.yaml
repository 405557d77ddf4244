# A client is slowly downloading a snapshot from the leader when baoctl requests the
# step-down. The leader accepts the request, but the step-down and all client writes
# wait for the download.
#
# baoctl reports the likely cause, sends no second request, and continues when
# leadership has moved. The download ends before --step-down-timeout, so baoctl does not
# evict the leader (compare long-step-down.yaml).
#
# Ends with exit code 0. To finish sooner, cancel the download.
name: a slow snapshot download delays the step-down
to: 2.7.2
faults:
  - when: { event: podReplaced, pod: prod-0 }
    what: { holdDownload: { on: leader, for: 30s } }
expect: { exit: 0, leaderMoves: 1 }
