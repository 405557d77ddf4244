# Two servers freeze, so there is no leader. While this run waits for one, its process
# is suspended and another run takes the lease.
#
# When the first process wakes up, it has lost the lease. It makes no further writes,
# and does not record its halt on the OpenBaoCluster.
#
# Ends with exit code 9, LeaseLost. To see which run holds the lease, run:
#   baoctl status prod -n vault
name: the lease is lost while a run waits for a leader
cluster: { leader: 1 }
to: 2.7.2
faults:
  - when: { event: operatorQuiet }
    what: { freezeNode: { on: prod-0, for: 20m } }
  - when: { event: operatorQuiet }
    what: { freezeNode: { on: prod-1, for: 20m } }
  - when: { event: operatorQuiet, after: 30s }
    what: { suspend: { for: 20s } }
  - when: { event: operatorQuiet, after: 48s }
    what: { secondDriver: {} }
expect: { exit: 9 }
