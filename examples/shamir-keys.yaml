# A Helm chart cluster uses a Shamir seal. The key holders unseal each new pod after 20
# seconds.
#
# baoctl never handles unseal keys. It prints the unseal command, waits up to 30 minutes
# for each pod, and replaces no other pod in the meantime.
#
# Ends with exit code 0. The only required action is to unseal the pods.
name: key holders unseal each new pod
cluster: { strategy: chart, keysAfter: 20s }
to: 2.7.2
expect: { exit: 0, leaderMoves: 1 }
