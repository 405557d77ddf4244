# A quota in the namespace is exhausted, so the API server rejects the first recreated
# pod.
#
# No pod exists, so Kubernetes reports the error in an event on the StatefulSet. baoctl
# shows it within seconds, waits a minute, and halts with the API server's message. The
# other two voters keep serving.
#
# Ends with exit code 5, PodRefused. Raise the quota, then run:
#   baoctl resume prod -n vault
name: a quota rejects the new pod
to: 2.7.2
faults:
  - when: { after: 0s }
    what: { refusePods: {} }
expect: { exit: 5, halt: PodRefused }
