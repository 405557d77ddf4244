# baoctl is down after upgrading the first pod, and a failover makes that server the
# leader. The next user tries to return to the old version. No server on the old version
# can lead any more, so a rollback would leave the cluster without a leader. Preflight
# refuses, and prints the command that finishes the upgrade.
#
# Ends with exit code 0: the rehearsal runs that command, and every pod is upgraded.
name: a rollback is attempted after the new version has led
cluster: { leader: 1 }
to: 2.7.2
back: true
faults:
  - when: { event: podDone, pod: prod-2 }
    what: { crash: { away: 60s } }
  - when: { event: podDone, pod: prod-2, after: 2s }
    what: { cutNode: { on: prod-0, for: 40s } }
  - when: { event: podDone, pod: prod-2, after: 2s }
    what: { deletePod: { on: prod-1 } }
expect: { exit: 0 }
