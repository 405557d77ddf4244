# The StatefulSet sets minReadySeconds, so a pod must be Ready for 30 s before it is
# available. Kubernetes replaces no other pod until then.
#
# baoctl reports that wait, and does not mistake it for a stalled rollout.
#
# Ends with exit code 0.
name: pods become available after 30 s
cluster:
  minReadySeconds: 30
to: 2.7.2
expect: { exit: 0, leaderMoves: 1 }
