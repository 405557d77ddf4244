# The servers are healthy, but baoctl cannot reach them for ten minutes, for example
# because the CA was rotated or a proxy blocks WebSockets.
#
# baoctl does not report an unreachable server as down. It waits two minutes, then halts
# and shows the last observed cluster state and its time.
#
# Ends with exit code 5, Unobservable. Fix the connection, then run:
#   baoctl resume prod -n vault
name: no server is reachable for ten minutes
to: 2.7.2
faults:
  - when: { event: podDone, pod: prod-2 }
    what: { cutConnections: { for: 600s } }
expect: { exit: 5 }
