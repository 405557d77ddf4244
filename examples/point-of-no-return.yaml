# After a 2.7 server has led, no 2.6 server can lead again. This run first completes
# every step before that point.
#
# With --until-point-of-no-return, baoctl replaces the standbys and stops with exit code
# 7 before the leader steps down. You can still roll back at that stage. `baoctl resume`
# continues the upgrade.
#
# Ends with exit code 0 after one leader change.
name: the run stops before the point of no return
to: 2.7.2
until: pointOfNoReturn
expect: { exit: 0, leaderMoves: 1 }
