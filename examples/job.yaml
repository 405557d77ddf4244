# Upgrades the cluster `prod` in the namespace `vault` from inside Kubernetes. Use this
# if the cluster is unreachable from outside, or if you cannot stay connected. Create
# the permissions, then the Job:
#   baoctl rbac prod -n vault --subject serviceaccount:baoctl | kubectl apply -f -
#   kubectl apply -f examples/job.yaml
#   kubectl logs -n vault -f job/baoctl
#
# While the Job runs, `baoctl status prod -n vault` and `baoctl pause prod -n vault`
# work from any machine.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: baoctl
  namespace: vault
# Only the Job's own pod gets a token.
automountServiceAccountToken: false
---
apiVersion: batch/v1
kind: Job
metadata:
  name: baoctl
  namespace: vault
spec:
  # If a pod is lost or stopped, its replacement finishes the upgrade. The Job fails
  # immediately on any exit code that you need to investigate before a retry. If the
  # pod's node is lost, Kubernetes waits until the node is removed. To continue sooner,
  # run `baoctl resume prod -n vault` from any machine.
  backoffLimit: 3
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
            status: "True"
      - action: FailJob
        onExitCodes:
          containerName: baoctl
          operator: NotIn
          values: [10, 124, 137, 143]
  # The overall deadline, including retries. Keep it longer than --timeout. When it
  # expires, the pod is asked to stop, and you can resume the upgrade.
  activeDeadlineSeconds: 14400
  # The log is kept for a week.
  ttlSecondsAfterFinished: 604800
  template:
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
    spec:
      restartPolicy: Never
      serviceAccountName: baoctl
      # The kubelet renews the token in this volume, and baoctl rereads it.
      automountServiceAccountToken: true
      # When asked to stop, baoctl continues to its next safe point, which can take as
      # long as a pod's startup.
      terminationGracePeriodSeconds: 900
      # Prefer a node without an OpenBao server, so that losing or draining one node
      # does not stop both. Avoid draining any node during the upgrade.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    openbao.org/cluster: prod
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: baoctl
          # The release's image in your registry, preferably pinned by digest.
          image: registry.example.com/baoctl:0.9.0
          command: [baoctl]
          # An irreversible upgrade also requires --accept-one-way=2.7, and --snapshot with
          # a file on a volume that outlives the pod.
          args:
            - upgrade
            - rolling
            - prod
            - --namespace=vault
            - --to=2.7.2
            - --yes
            - --timeout=2h
            # The operator's NetworkPolicy blocks direct connections from other pods.
            - --connect=port-forward
          resources:
            requests:
              cpu: 100m
              memory: 64Mi
            limits:
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
