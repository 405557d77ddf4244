# The volume on which the example Jobs keep their snapshots. Create it once:
#   kubectl apply -f examples/pipelines/snapshot-claim.yaml
#
# Keep it out of the Argo CD Application. A claim can stay Pending until the Job mounts it, and
# a PostSync hook would wait for it forever. Each upgrade adds a snapshot, and baoctl deletes none, so
# size it for many copies of the cluster's data. docs/guides/gitops.md shows how to delete old ones.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: baoctl-snapshots
  namespace: vault
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 2Gi
