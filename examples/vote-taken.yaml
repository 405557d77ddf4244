# Another user makes prod-1 a permanent non-voter while prod-2 is being replaced.
#
# The server responds and replicates, but does not count toward quorum. baoctl does not
# count it as serving, and waits for it to become a voter.
#
# Ends with exit code 5, NotVoter. Promote the server with the command that the halt
# prints, then run `baoctl resume`.
name: a server is demoted during the upgrade
to: 2.7.2
faults:
  - when: { event: podReplaced, pod: prod-2 }
    what: { demote: { on: prod-0 } }
expect: { exit: 5 }
