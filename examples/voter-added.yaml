# Another user adds a voter that has no pod while prod-2 is being replaced. With four
# voters, quorum now requires all three servers.
#
# baoctl finishes the current pod and replaces no other, because that would block all
# writes. It halts after a minute.
#
# Ends with exit code 5, VotersAreNoPods. Remove the voter with the command that the
# halt prints, then run `baoctl resume`.
name: a voter without a pod is added during the upgrade
to: 2.7.2
faults:
  - when: { event: podReady, pod: prod-2 }
    what: { addVoter: { id: prod-lost } }
expect: { exit: 5 }
