# A service mesh webhook adds an init container to every new pod. That container fails,
# so the OpenBao container never starts.
#
# The halt names the init container and shows its log. It does not blame the target
# image.
#
# Ends with exit code 5, CrashLoop.
name: an init container fails
to: 2.7.2
faults:
  - when: { after: 0s }
    what: { failInit: {} }
expect: { exit: 5, halt: CrashLoop }
