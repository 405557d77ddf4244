# Each of baoctl's writes arrives twice, as it can through a proxy that retries
# requests.
#
# Every write has a precondition: a resourceVersion, a UID or the value that it
# replaces. The duplicate is rejected or has no effect, and the invariant checker
# verifies this for each write.
#
# Ends with exit code 0. No action is required.
name: every write arrives twice
to: 2.7.2
faults:
  - when: { after: 0s }
    what: { repeatWrites: { times: 1000 } }
expect: { exit: 0, leaderMoves: 1 }
