# Argo CD hooks for the OpenBaoCluster `prod` in the namespace `vault`. Put them in the same
# Application. Each sync pauses the operator, applies the spec, and then upgrades to it.
# Turn off sync retries, as in argo-cd-application.yaml. The policy at the end needs
# Kubernetes 1.30, and a project that allows its cluster-scoped kinds.
#
# Before you add these Jobs, create the cluster, copy baoctl's image to a registry, and create
# the ServiceAccount. Both Jobs must use the same one, because a pause belongs to its user:
#   kubectl create serviceaccount baoctl -n vault
#   baoctl rbac prod -n vault --subject serviceaccount:baoctl | kubectl apply -f -
# See docs/guides/operator.md for failures and limits.
#
# The upgrade Job also needs the claim in snapshot-claim.yaml.
apiVersion: batch/v1
kind: Job
metadata:
  name: baoctl-pause
  namespace: vault
  annotations:
    argocd.argoproj.io/hook: PreSync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation
spec:
  backoffLimit: 3
  activeDeadlineSeconds: 1800
  template:
    spec:
      restartPolicy: Never
      serviceAccountName: baoctl
      automountServiceAccountToken: true
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: baoctl
          image: registry.example.com/baoctl:0.9.0
          command: [baoctl]
          args: [pause, prod, --namespace=vault, --reason=gitops-sync, --wait, --timeout=20m]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: baoctl-upgrade
  namespace: vault
  annotations:
    # Do not use a Sync hook here. Within a wave, Argo CD creates Jobs before it applies custom
    # resources, so baoctl could read the old spec and end the pause.
    argocd.argoproj.io/hook: PostSync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation
spec:
  # Retry after a lost pod and after the exit codes that are safe to retry. Any other exit
  # code needs a person (docs/guides/runbook.md).
  backoffLimit: 3
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions: [{ type: DisruptionTarget, status: "True" }]
      - action: FailJob
        onExitCodes: { containerName: baoctl, operator: NotIn, values: [10, 124, 137, 143] }
  activeDeadlineSeconds: 14400
  template:
    spec:
      restartPolicy: Never
      serviceAccountName: baoctl
      automountServiceAccountToken: true
      terminationGracePeriodSeconds: 900
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        fsGroup: 65532
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: baoctl
          image: registry.example.com/baoctl:0.9.0
          command: [baoctl]
          workingDir: /snapshots
          # The target is spec.version and spec.image. If they match the running servers, this
          # ends the pause and exits 0. For the BlueGreen strategy, replace `rolling` with
          # `bluegreen`.
          args:
            - upgrade
            - rolling
            - prod
            - --namespace=vault
            - --unattended
            - --timeout=2h
            # Each run that restarts a server adds a file, and baoctl deletes none.
            - --snapshot=/snapshots/
            # Add this for the irreversible upgrade to 2.7.
            # - --accept-one-way=2.7
            # The operator's NetworkPolicy blocks direct connections from other pods.
            - --connect=port-forward
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: snapshots, mountPath: /snapshots }
      volumes:
        - { name: snapshots, persistentVolumeClaim: { claimName: baoctl-snapshots } }
---
# Denies a new version or image in a sync without hooks, such as a selective sync or self-healing.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: baoctl-pause.vault
spec:
  matchConstraints:
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: vault } }
    resourceRules:
      - apiGroups: [openbao.org, kubebao.org]
        apiVersions: ["*"]
        resources: [openbaoclusters]
        resourceNames: [prod]
        operations: [UPDATE]
        scope: Namespaced
  validations:
    # A diff is a dry run. A repair also pauses the operator, but unpauses it without an upgrade.
    - expression: >-
        request.dryRun ||
        object.spec.version == oldObject.spec.version &&
        object.spec.?image.orValue('') == oldObject.spec.?image.orValue('') ||
        object.spec.?paused.orValue(false) && object.metadata.?annotations.orValue({}).exists(key,
        key == 'baoctl.openbao.org/pause-requested' ||
        key == 'baoctl.openbao.org/run' && !object.metadata.annotations[key].contains('"repair":'))
      # After the default reason, Invalid, a forced apply would delete the cluster and create it again.
      reason: Forbidden
      message: >-
        The operator would apply this spec.version or spec.image without checks, consent or a snapshot.
        Sync the whole Application, so that its hooks run, or revert this commit.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: baoctl-pause.vault
spec:
  policyName: baoctl-pause.vault
  validationActions: [Deny]
