# The Raft configuration has two voters whose pods were removed by a scale-down. Quorum
# requires all three remaining servers, so each restart would block all writes.
#
# Ends with exit code 3. Preflight names both voters and prints the command that removes
# each.
name: two voters have no pod
cluster:
  leader: 1
  deadVoters:
    - prod-3
    - prod-4
to: 2.7.2
expect: { exit: 3 }
