# Another user drains two nodes during the upgrade: a standby's node just after the run
# starts, then the leader's node while prod-2 is being replaced.
#
# The first drain evicts its pod, and baoctl waits for that pod to return and catch up.
# The second is refused by the disruption budget while another pod is down; kubectl
# drain would keep retrying.
#
# Ends with exit code 0. No action is required.
name: nodes are drained during the upgrade
to: 2.7.2
faults:
  - when: { event: runStarted, after: 200ms }
    what: { drain: { on: standby } }
  - when: { event: podTerminating, pod: prod-2, after: 1s }
    what: { drain: { on: leader } }
expect: { exit: 0 }
