# Green's image does not exist in the registry.
#
# baoctl halts 30 s after the kubelet reports the failure. Blue is unchanged: green has
# no voters, and its first pod never ran.
#
# Ends with exit code 5, ImagePullFailed. Push the image and run `baoctl resume`, or
# remove green with `baoctl upgrade abort`.
name: green's image is missing
to: 2.6.2
cluster: { strategy: blueGreen, version: 2.6.1 }
faults:
  - when: { after: 1s }
    what: { imageMissing: {} }
expect: { exit: 5, leaderMoves: 0 }
