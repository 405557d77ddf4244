# Flux with the OpenBao Helm chart: anything that depends on `openbao-pods` waits until
# every pod runs the merged version. The HelmRelease alone is ready as soon as the pod
# template changes, before any pod is upgraded.
#
# Use this layout, so that each change to the release runs the Job again:
#   openbao/release/helmrelease.yaml  your HelmRelease, with an exact chart version
#   openbao/kustomization.yaml        the third document of this file
#   openbao/job.yaml                  the last document
#
# The Job needs an image, a ServiceAccount, an OpenBao role and a CA certificate, as
# described in argo-cd-chart.yaml. See docs/guides/pipelines.md for failures and limits.
#
# The upgrade Job also needs the claim in snapshot-claim.yaml.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: openbao
  namespace: flux-system
spec:
  sourceRef: { kind: GitRepository, name: flux-system }
  path: ./openbao/release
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
  path: ./openbao
  interval: 10m
  prune: true
  wait: true
  # Replace the Job when its manifest changes.
  force: true
  # Longer than the Job's deadline.
  timeout: 4h10m
---
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: vault
resources: [job.yaml]
# The name of this ConfigMap ends in a hash of its files. List every file that has values or the
# chart's version, but none with an unencrypted secret.
configMapGenerator:
  - name: baoctl-release
    files: [release/helmrelease.yaml]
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
            # If the servers have no TLS, pass --allow-plain-http instead.
            - --ca-cert=/run/secrets/openbao/ca.crt
          volumeMounts:
            - { name: snapshots, mountPath: /snapshots }
            - { name: ca, mountPath: /run/secrets/openbao, readOnly: true }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
      volumes:
        - { name: snapshots, persistentVolumeClaim: { claimName: baoctl-snapshots } }
        - { name: ca, secret: { secretName: baoctl-ca } }
        # This reference changes the Job whenever the release changes.
        - { name: release, configMap: { name: baoctl-release } }
