# Flux Kustomizations for the OpenBaoCluster `prod` in the namespace `vault`. They apply a commit
# in three steps: pause the operator, apply the spec, and upgrade to it.
#
# `./openbao` holds the OpenBaoCluster, `./openbao-pause` the first Job with the policy and its
# binding, and `./openbao-upgrade` the second Job. Flux runs a Job again only if the Job has
# changed, so the policy denies a new version or image until you change the annotation
# `example.com/release` of both Jobs. It needs Kubernetes 1.30.
# Do not set ttlSecondsAfterFinished: Flux would recreate the pause Job on its own.
#
# Before you add these Jobs, create the cluster, copy baoctl's image to a registry, and create
# the ServiceAccount. Both Jobs must use the same one, because a pause belongs to its user:
#   kubectl create serviceaccount baoctl -n vault
#   baoctl rbac prod -n vault --subject serviceaccount:baoctl | kubectl apply -f -
# Flux does not rerun a failed Job. See docs/guides/operator.md for failures and limits.
#
# The upgrade Job also needs the claim in snapshot-claim.yaml.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: openbao-pause
  namespace: flux-system
spec:
  sourceRef: { kind: GitRepository, name: flux-system }
  path: ./openbao-pause
  interval: 10m
  prune: true
  wait: true
  # Replace the Job when it changes.
  force: true
  timeout: 35m
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: openbao
  namespace: flux-system
spec:
  dependsOn: [{ name: openbao-pause }]
  sourceRef: { kind: GitRepository, name: flux-system }
  path: ./openbao
  interval: 10m
  prune: true
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: openbao-upgrade
  namespace: flux-system
spec:
  dependsOn: [{ name: openbao }]
  sourceRef: { kind: GitRepository, name: flux-system }
  path: ./openbao-upgrade
  interval: 10m
  prune: true
  wait: true
  force: true
  timeout: 4h10m
---
apiVersion: batch/v1
kind: Job
metadata:
  name: baoctl-pause
  namespace: vault
spec:
  backoffLimit: 3
  activeDeadlineSeconds: 1800
  template:
    metadata:
      annotations:
        example.com/release: 2.7.2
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
    metadata:
      annotations:
        example.com/release: 2.7.2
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
# Denies a new version or image unless the pause Job has run, or baoctl is upgrading the cluster.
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
        Change the annotation example.com/release of both Jobs, or revert this commit.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: baoctl-pause.vault
spec:
  policyName: baoctl-pause.vault
  validationActions: [Deny]
