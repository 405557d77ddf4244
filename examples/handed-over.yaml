# baoctl upgrades every pod except the leader, and stops. The user then hands the
# upgrade to the operator. The status records the progress, and the partition holds the
# old pod until the operator is ready to replace it.
#
# Ends with exit code 0. The operator steps down the leader with its own Job and
# finishes the upgrade.
name: the operator finishes an upgrade that baoctl started
cluster: { leader: 0, operator: since0.4 }
to: 2.7.2
until: pointOfNoReturn
handOver: true
expect: { exit: 0 }
