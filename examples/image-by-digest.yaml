# The target image has both a tag and a digest.
#
# baoctl writes and compares the complete reference. It verifies the version that each
# server reports.
#
# Ends with exit code 0. No action is required.
name: the image is specified by tag and digest
to: 2.7.2
image: docker.io/openbao/openbao:2.7.2@sha256:0123456789012345678901234567890123456789012345678901234567890123
expect: { exit: 0, leaderMoves: 1 }
