# Operator 0.8 publishes the pod template, baoctl replaces the pods while it is paused, and the
# operator completes its record.
#
# Ends with exit code 0.
name: an upgrade beside operator 0.8
cluster: { operator: "0.8", lock: since0.6 }
to: 2.7.2
expect: { exit: 0 }
