# Another user sets spec.paused to false during the upgrade. The operator could now run
# the same upgrade, and its workload controller would release the pods that baoctl
# holds.
#
# baoctl holds the pods with a partition, which the operator does not change. It pauses
# the operator again and halts, so that you can decide which of them continues.
#
# Ends with exit code 5, Unpaused. Find out who unpaused the operator, then run:
#   baoctl resume prod -n vault
name: another user unpauses the operator during the upgrade
cluster: { leader: 2 }
to: 2.7.2
faults:
  - when: { event: podTerminating, pod: prod-1, after: 100ms }
    what: { unpause: {} }
expect: { exit: 5 }
