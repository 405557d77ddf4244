# Flux with the OpenBao Helm chart: anything that depends on `openbao-pods` waits until
# every pod runs the merged version. The HelmRelease alone is ready as soon as the pod
# template changes, before any pod is upgraded.
#
# `./openbao` contains the HelmRelease, and `./openbao-pods` contains the Job at the end
# of this file. The Job needs an image, a ServiceAccount, a token and a CA certificate,
# as described in argo-cd-chart.yaml.
#
# Flux does not rerun a failed Job. See docs/guides/pipelines.md for failures and limits.
#
# The upgrade Job also needs the claim in snapshot-claim.yaml.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: openbao
  namespace: flux-system
spec:
  sourceRef: { kind: GitRepository, name: flux-system }
  path: ./openbao
  interval: 10m
  prune: true
  wait: true
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: openbao-pods
  namespace: flux-system
spec:
  dependsOn: [{ name: openbao }]
  sourceRef: { kind: GitRepository, name: flux-system }
  path: ./openbao-pods
  interval: 10m
  prune: true
  wait: true
  # Replace the Job when its manifest changes.
  force: true
  # Longer than the Job's deadline.
  timeout: 4h10m
---
apiVersion: batch/v1
kind: Job
metadata:
  name: baoctl
  namespace: vault
spec:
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
          image: registry.example.com/baoctl:0.5.0
          command: [baoctl]
          workingDir: /snapshots
          # Flux reruns a Job only if the Job changes, so the Job also names the
          # version. Change both in one pull request: baoctl refuses to run if the pod
          # template specifies a different version.
          args:
            - upgrade
            - rolling
            - prod
            - --namespace=vault
            - --to=2.7.2
            - --yes
            - --timeout=2h
            # Add these for an irreversible upgrade, and remove them after it.
            # - --accept-one-way
            # - --snapshot=before-2.7.snap
            - --token-file=/run/secrets/openbao/token
            # If the servers have no TLS, pass --allow-plain-http instead.
            - --ca-cert=/run/secrets/openbao/ca.crt
          volumeMounts:
            - { name: snapshots, mountPath: /snapshots }
            - { name: token, mountPath: /run/secrets/openbao, readOnly: true }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
      volumes:
        - { name: snapshots, persistentVolumeClaim: { claimName: baoctl-snapshots } }
        - { name: token, secret: { secretName: baoctl-token } }
