# The first new pod cannot start, and the user responds to the halt by rolling back. No
# server on the new version has led, so the rollback is allowed.
#
# Ends with exit code 0, with every pod on the old version again.
name: a rollback before the point of no return
cluster: { leader: 1 }
to: 2.7.2
back: true
faults:
  - when: { event: podReplaced, pod: prod-2 }
    what: { crashLoop: {} }
expect: { exit: 0 }
