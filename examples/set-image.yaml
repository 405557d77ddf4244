# No other tool manages the pod template of this Helm chart cluster, so baoctl sets the
# new image. It is killed immediately afterwards, before it learns the resulting
# revision.
#
# When baoctl runs again, it finds its image in the template and upgrades the pods.
#
# Ends with exit code 0. After the crash, run the same command again or `baoctl resume`.
name: baoctl sets the chart's image and is then killed
cluster: { version: 2.6.2, leader: 1, strategy: chart }
to: 2.7.2
setImage: true
faults:
  - when: { write: 4 }
    what: { crash: {} }
expect: { exit: 0, leaderMoves: 1 }
