# The cluster has one server, and its new image does not exist in the registry, so there
# is no leader. The user responds to the halt by rolling back. The pod never ran, so
# baoctl replaces it without a leader.
#
# Ends with exit code 0, with the server on the old version again.
name: a single server fails to start and is rolled back
cluster: { replicas: 1, leader: 0 }
waivers:
  - allowDowntime
to: 2.7.2
back: true
faults:
  - when: { event: podReplaced, pod: prod-0 }
    what: { imageMissing: {} }
expect: { exit: 0 }
