# The operator's upgrade is stuck at the last pod, and the admission lock allows only
# the operator to write to the StatefulSet. baoctl writes only to the OpenBaoCluster. It
# steps down the old leader, clears the operator's failure so that the operator replaces
# that pod, and completes the steps that the operator cannot.
#
# Ends with exit code 0.
name: a stuck upgrade is finished by writing only to the OpenBaoCluster
cluster: { operator: stuck, lock: before0.4 }
to: 2.7.2
crOnly: true
expect: { exit: 0 }
