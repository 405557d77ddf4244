# Every pod is restarted on its current version, leader last. A standby is cut off from
# the other servers for 40 s, just before it is due to be replaced.
#
# As in an upgrade, baoctl waits for that server to return and catch up.
#
# Ends with exit code 0, with every pod replaced. No action is required.
name: a restart while prod-0 is cut off for 40 s
cluster: { version: 2.7.2, leader: 1 }
to: 2.7.2
restart: true
faults:
  - when: { event: podDone, pod: prod-2 }
    what: { cutNode: { on: prod-0, for: 40s } }
expect: { exit: 0, leaderMoves: 1 }
