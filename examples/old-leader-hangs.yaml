# The target image cannot be pulled, and then the old leader hangs, so two of three
# voters are down. The user rolls back. baoctl first replaces the pod that never ran,
# which restores quorum long before the leader responds.
#
# Ends with exit code 0, with every pod on the old version again.
name: the old leader hangs as a rollback starts
cluster: { leader: 2 }
to: 2.7.2
back: true
faults:
  - when: { after: 0s }
    what: { imageMissing: {} }
  - when: { event: podReplaced, pod: prod-1 }
    what: { freezeNode: { on: leader, for: 5m } }
expect: { exit: 0 }
