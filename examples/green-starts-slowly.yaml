# Green's pods start one after another, and each takes more than three minutes.
#
# baoctl applies `--start-timeout` to the pod that is starting, and not to the pods that
# the StatefulSet controller has yet to create.
#
# Ends with exit code 0 after eleven minutes and one leader change. No action is
# required.
name: green's pods start slowly
to: 2.6.2
cluster: { strategy: blueGreen, version: 2.6.1 }
faults:
  - when: { after: 1s }
    what: { slowStart: { by: 200s } }
expect: { exit: 0, leaderMoves: 1 }
