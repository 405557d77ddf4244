# A service mesh webhook adds a proxy sidecar to every new pod, and the first sidecar
# takes two minutes to become ready.
#
# OpenBao is running, but the pod is not Ready until the sidecar is. baoctl names the
# container that it is waiting for, then continues.
#
# Ends with exit code 0.
name: a sidecar takes two minutes to become ready
to: 2.7.2
faults:
  - when: { after: 0s }
    what: { holdSidecar: { for: 2m } }
expect: { exit: 0 }
