# The target image does not exist in the registry, so the first replaced pod cannot pull
# it.
#
# baoctl distinguishes a failed pull from a slow one, waits 30 s, and halts. The other
# two voters keep serving, and no other pod is changed. baoctl does not roll back or
# retry automatically.
#
# Ends with exit code 5, ImagePullFailed. Push the image, then run:
#   baoctl resume prod -n vault
name: the target image is missing
to: 2.7.2
faults:
  - when: { after: 0s }
    what: { imageMissing: {} }
expect: { exit: 5 }
