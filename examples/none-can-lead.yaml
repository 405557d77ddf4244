# Only prod-1 runs the new version when baoctl is suspended and the leader hangs. prod-0
# is behind, so prod-1 becomes leader, and no 2.6 server can lead again. While baoctl is
# still suspended, prod-1's node is drained, and the partition recreates the pod on
# 2.6.2. The cluster now has three healthy voters, and none of them can lead.
#
# When baoctl wakes up, it finds the cause in the servers' logs. Because the
# irreversible upgrade was accepted, it upgrades one pod, which becomes leader.
#
# Ends with exit code 0. No action is required.
name: the new version has led, and no server runs it any more
cluster: { leader: 2 }
to: 2.7.2
faults:
  - when: { event: nodeUnsealed, pod: prod-1 }
    what: { slowReplication: { on: prod-0, for: 60s } }
  - when: { event: podReady, pod: prod-1 }
    what: { suspend: { for: 70s } }
  - when: { event: podReady, pod: prod-1, after: 5s }
    what: { freezeNode: { on: prod-2, for: 30s } }
  - when: { event: podReady, pod: prod-1, after: 50s }
    what: { drain: { on: prod-1 } }
expect: { exit: 0 }
