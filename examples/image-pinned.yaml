# An admission policy adds the digest to every image, as Kyverno's mutateDigest does, so
# the stored image differs from the one that baoctl wrote.
#
# baoctl takes the target image from the API server's response and saves it in the run
# record. Here baoctl is killed after replacing one pod, and the next process reads the
# image from that record.
#
# Ends with exit code 0. After the crash, run:
#   baoctl resume prod -n vault
name: an admission policy pins the image, and baoctl is killed
to: 2.7.2
cluster: { pinsImages: templates }
faults:
  - when: { event: podReplaced, pod: prod-2 }
    what: { crash: {} }
expect: { exit: 0, leaderMoves: 1 }
