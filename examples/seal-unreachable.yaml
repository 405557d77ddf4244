# The new pods cannot reach the seal service, so the server repeatedly exits at startup.
#
# The halt identifies the cause from the server's log, and does not suggest a different
# image.
#
# Ends with exit code 5, CrashLoop. Restore access to the service, then run:
#   baoctl resume prod -n vault
name: the seal service is unreachable
to: 2.7.2
faults:
  - when: { after: 0s }
    what:
      crashLoop:
        log: 'Error configuring seal "transit": Put "https://seal:8200/v1/transit/encrypt/k": dial tcp 10.0.0.9:8200: connect: connection refused'
expect: { exit: 5, halt: CrashLoop }
