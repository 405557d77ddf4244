# A hook must succeed before green is promoted.
#
# baoctl creates the hook's Job when green is in sync, waits for it, and continues. The
# Job is removed by the end of the run.
#
# Ends with exit code 0 after one leader change. No action is required.
name: the pre-promotion hook succeeds
to: 2.6.2
cluster: { strategy: blueGreen, version: 2.6.1, prePromotionHook: true }
expect: { exit: 0, leaderMoves: 1 }
