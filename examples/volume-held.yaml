# The volume of the first recreated pod stays attached to another node.
#
# The pod's status shows only ContainerCreating, but its events name the volume. baoctl
# shows the events and waits eight minutes, because Kubernetes force-detaches a volume
# after six.
#
# Ends with exit code 5, VolumeFailed.
name: a volume stays attached to another node
to: 2.7.2
faults:
  - when: { after: 0s }
    what: { holdVolume: { on: prod-2 } }
expect: { exit: 5, halt: VolumeFailed }
