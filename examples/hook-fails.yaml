# The hook that must succeed before green is promoted fails.
#
# baoctl halts and shows the last lines of the hook's log. Blue is unchanged, and the
# green servers are in sync as non-voters.
#
# Ends with exit code 5, HookFailed. Fix the problem and run `baoctl resume`, which runs
# the hook again, or remove green with `baoctl upgrade abort`.
name: the pre-promotion hook fails
to: 2.6.2
cluster: { strategy: blueGreen, version: 2.6.1, prePromotionHook: true }
faults:
  - when: { after: 1s }
    what: { hookFails: {} }
expect: { exit: 5, leaderMoves: 0 }
