# The node of a standby is lost before that pod is due to be replaced.
#
# After 40 s, Kubernetes marks the pod as not Ready, but the pod's status gives no
# reason. baoctl replaces no other pod, waits five minutes for the node, then halts and
# prints the recovery commands.
#
# Ends with exit code 5, NodeLost.
name: a node is lost
to: 2.7.2
faults:
  - when: { event: podReplaced }
    what: { loseNode: { on: prod-1, for: 1h } }
expect: { exit: 5, halt: NodeLost }
