# A standby is cut off from the other servers for 40 s, just before it is due to be
# replaced.
#
# baoctl detects from the server's own responses that it has fallen behind. It replaces
# no pod until two observations show that the server has caught up.
#
# Ends with exit code 0, about 30 s later than usual. No action is required.
name: prod-0 is cut off from the other servers for 40 s
to: 2.7.2
faults:
  - when: { event: podDone, pod: prod-2 }
    what: { cutNode: { on: prod-0, for: 40s } }
expect: { exit: 0, leaderMoves: 1 }
