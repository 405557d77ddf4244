# Argo CD with the OpenBao Helm chart: the sync finishes when every pod runs the merged
# version. Without this Job, the sync finishes as soon as the pod template changes, and
# no pod is upgraded.
#
# After you initialize the cluster, add this file next to the chart in the Application, or
# to the chart's `extraObjects`. Turn off sync retries, as in argo-cd-application.yaml.
# See docs/guides/pipelines.md for failures and limits.
#
# The cluster is the StatefulSet `prod` in the namespace `vault`. You need:
# - The release's image (docs/guides/installation.md), preferably pinned by digest.
# - The Role, which you create once:
#     baoctl rbac prod -n vault --kind statefulset --subject serviceaccount:baoctl | kubectl apply -f -
# - A role in OpenBao's Kubernetes auth method, with which the Job logs in:
#     baoctl rbac --openbao-policy | bao policy write baoctl -
#     bao write auth/kubernetes/role/baoctl bound_service_account_names=baoctl bound_service_account_namespaces=vault token_policies=baoctl
# - The servers' CA certificate, under the key `ca.crt` in the Secret `baoctl-ca`. If the servers
#   have no TLS (the chart's default), replace --ca-cert with --allow-plain-http, and remove the volume.
# - --allow-downtime if you have one or two servers, and --wait-for-unseal if you unseal them manually.
#
# The upgrade Job also needs the claim in snapshot-claim.yaml.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: baoctl
  namespace: vault
automountServiceAccountToken: false
---
apiVersion: batch/v1
kind: Job
metadata:
  name: baoctl
  namespace: vault
  annotations:
    # Keep the Job in the StatefulSet's sync wave. Argo CD applies the StatefulSet first, and
    # then creates the Job without a health check. A PostSync hook or a later wave would wait
    # for all pods to be Ready, so baoctl could never replace a broken pod.
    argocd.argoproj.io/hook: Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation
spec:
  # After a lost pod or these exit codes, the next pod finishes the upgrade. Any other
  # exit code fails the sync; investigate it first (docs/guides/runbook.md).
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
  activeDeadlineSeconds: 14400
  template:
    spec:
      restartPolicy: Never
      serviceAccountName: baoctl
      automountServiceAccountToken: true
      terminationGracePeriodSeconds: 900
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    component: server
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: baoctl
          image: registry.example.com/baoctl:0.6.0
          command: [baoctl]
          workingDir: /snapshots
          args:
            - upgrade
            - rolling
            - prod
            - --namespace=vault
            - --yes
            - --timeout=2h
            # Each run that restarts a server adds a file, and baoctl deletes none.
            - --snapshot=/snapshots/
            # Add this for an irreversible upgrade, and remove it afterwards.
            # - --accept-one-way
            - --auth-role=baoctl
            - --ca-cert=/run/secrets/openbao/ca.crt
          volumeMounts:
            - { name: snapshots, mountPath: /snapshots }
            - name: ca
              mountPath: /run/secrets/openbao
              readOnly: true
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
      volumes:
        - { name: snapshots, persistentVolumeClaim: { claimName: baoctl-snapshots } }
        - name: ca
          secret:
            secretName: baoctl-ca
