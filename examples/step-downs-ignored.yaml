# The leader accepts every step-down request but never steps down. This was observed on
# a 2.6.1 server that had lost quorum and was re-elected.
#
# baoctl halts after three requests. The leader keeps serving, and its log shows that a
# step-down is still queued. Restarting that server moves leadership, as a step-down
# would.
#
# Ends with exit code 5, StepDownIgnored. Run the two commands that baoctl prints.
name: the leader accepts step-downs but remains leader
to: 2.7.2
faults:
  - when: { after: 0s }
    what: { ignoreStepDowns: { on: leader } }
expect: { exit: 5, leaderMoves: 0 }
