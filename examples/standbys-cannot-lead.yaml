# The new servers cannot write to their audit sink, for example because the new image's
# user has no access to the directory. They are still Ready, unsealed and in sync as
# voters, and autopilot reports them as healthy.
#
# Before it steps down the leader, baoctl sends each of them a read that must not be
# forwarded. A server whose setup failed redirects that read. baoctl halts while the old
# leader is still serving, and shows that server's log. After a step-down, neither
# version could have led, because even a failed activation makes the upgrade
# irreversible.
#
# Ends with exit code 5, CannotLead. Fix the audit sink, restart the named pod, then
# run:
#   baoctl resume prod -n vault
name: the new servers are Ready but cannot lead
to: 2.7.2
faults:
  - when: { after: 0s }
    what: { cannotLead: {} }
expect: { exit: 5, leaderMoves: 0 }
