# The round trip to the API server takes 400 ms, as it does from another continent or
# over a slow VPN. Each connection to a server needs two seconds of handshakes.
#
# Ends with exit code 0. The upgrade only takes longer.
name: a cluster with high latency
cluster: { leader: 1, roundTrip: 400ms }
to: 2.7.2
expect: { exit: 0, leaderMoves: 1 }
