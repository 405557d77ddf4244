# A cluster with the blue/green strategy is restarted. baoctl creates no second
# StatefulSet. It replaces the existing pods one at a time, leader last.
#
# Ends with exit code 0, with every pod replaced. No action is required.
name: a restart of a blue/green cluster
cluster: { strategy: blueGreen, version: 2.7.2, leader: 1 }
to: 2.7.2
restart: true
expect: { exit: 0, leaderMoves: 1 }
