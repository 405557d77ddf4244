# Another user or a reloader runs `kubectl rollout restart` while an upgraded pod is the
# leader and prod-0 is still on the old version. The upgraded pods are now outdated
# again.
#
# With the partition, Kubernetes would replace them in turn, without waiting for them to
# catch up or stepping down the leader. It replaces the first one immediately. baoctl
# holds the others with OnDelete, reports who changed the template, and replaces them
# itself, leader last.
#
# Ends with exit code 0 after two leader changes.
name: the rollout is restarted during the upgrade
to: 2.7.2
cluster: { leader: 0, replicas: 5 }
faults:
  - when: { event: leaderChanged }
    what: { restartRollout: {} }
expect: { exit: 0 }
