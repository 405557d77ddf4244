# A pod with a shell that mounts the claim for snapshots, for 15 minutes. docs/guides/gitops.md has its commands.
apiVersion: v1
kind: Pod
metadata:
  name: baoctl-shell
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 0
  securityContext:
    runAsNonRoot: true
    # Only baoctl's user can read a snapshot.
    runAsUser: 65532
    runAsGroup: 65532
    seccompProfile: { type: RuntimeDefault }
  containers:
    - name: shell
      image: busybox:1.37
      command: [sleep, "900"]
      workingDir: /snapshots
      volumeMounts: [{ name: snapshots, mountPath: /snapshots }]
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: { drop: [ALL] }
  volumes:
    - { name: snapshots, persistentVolumeClaim: { claimName: baoctl-snapshots } }
