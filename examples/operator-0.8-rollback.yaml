# The first new pod cannot start. Operator 0.8 has no rollback, so baoctl restores the earlier
# pod template and removes the operator's record of the upgrade.
#
# Ends with exit code 0, with every pod on the old version again.
name: a rollback beside operator 0.8
cluster: { operator: "0.8", lock: since0.6 }
to: 2.7.2
back: true
faults:
  - when: { event: podReplaced, pod: prod-2 }
    what: { crashLoop: {} }
expect: { exit: 0 }
