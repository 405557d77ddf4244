# An admission policy adds the digest to the images of pods, but not to pod templates.
#
# baoctl identifies an upgraded pod by its revision, not by its image reference.
#
# Ends with exit code 0. No action is required.
name: an admission policy pins the images of pods
to: 2.7.2
cluster: { pinsImages: pods }
expect: { exit: 0, leaderMoves: 1 }
