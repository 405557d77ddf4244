# The leader hangs while only prod-2 runs the new version and prod-0 is behind, so
# prod-2 becomes leader long before the planned point of no return. From then on, no 2.6
# server can become active, whatever autopilot reports.
#
# baoctl never steps down an upgraded leader while an older voter remains. It warns that
# the failure tolerance is lower than it appears, and upgrades the remaining pods
# immediately, with all safety checks.
#
# Ends with exit code 0. No action is required.
name: the leader hangs and the first upgraded server takes over
to: 2.7.2
faults:
  - when: { event: nodeUnsealed, pod: prod-2 }
    what: { slowReplication: { on: prod-0, for: 30s } }
  - when: { event: podReady, pod: prod-2, after: 1s }
    what: { freezeNode: { on: leader, for: 20s } }
expect: { exit: 0, leaderMoves: 1 }
