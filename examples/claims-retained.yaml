# The StatefulSets' retention policy deletes volume claims on scale-down and on
# deletion.
#
# baoctl sets blue's policy to Retain before it removes blue, so blue's claims remain.
#
# Ends with exit code 0 after one leader change. No action is required.
name: blue's claims survive a retention policy of Delete
to: 2.6.2
cluster:
  strategy: blueGreen
  version: 2.6.1
  lock: since0.4
  retention: { whenScaled: Delete, whenDeleted: Delete }
expect: { exit: 0, leaderMoves: 1 }
