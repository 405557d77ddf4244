# The new image cannot be pulled. While this run waits for it, its process is suspended
# and another run takes the lease.
#
# When the first process wakes up, it detects the lost lease immediately. It stops
# waiting and does not record a halt.
#
# Ends with exit code 9, LeaseLost. To see which run holds the lease, run:
#   baoctl status prod -n vault
name: the lease is lost while a run waits for its image
to: 2.7.2
faults:
  - when: { after: 0s }
    what: { imageMissing: {} }
  - when: { write: 16 }
    what: { suspend: { for: 40s } }
  - when: { write: 16, after: 35s }
    what: { secondDriver: {} }
expect: { exit: 9 }
