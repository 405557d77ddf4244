# Every new pod takes five minutes longer than usual to start, as it would when
# replaying gigabytes of log.
#
# baoctl distinguishes a pod that is still starting from a broken one. It waits for up
# to --start-timeout, which is 12 minutes by default.
#
# Ends with exit code 0, five minutes later than usual. No action is required.
name: a pod takes five minutes to start
to: 2.7.2
faults:
  - when: { event: podTerminating, pod: prod-2 }
    what: { slowStart: { by: 300s } }
expect: { exit: 0, leaderMoves: 1 }
