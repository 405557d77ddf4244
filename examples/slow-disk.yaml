# The disk of prod-2 is slow after its restart. For a minute, Raft entries reach it in
# batches 3 s apart.
#
# A Ready pod may not have caught up. baoctl compares the server's applied index with
# the leader's committed index twice before it counts the pod as done.
#
# Ends with exit code 0. No action is required.
name: prod-2 catches up slowly after its restart
to: 2.7.2
faults:
  - when: { event: podReplaced, pod: prod-2 }
    what: { slowReplication: { on: prod-2, for: 60s } }
expect: { exit: 0, leaderMoves: 1 }
