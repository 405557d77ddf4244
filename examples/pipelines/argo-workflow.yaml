# Argo Workflows: upgrades the cluster `prod` in the namespace `vault`, from inside the
# same Kubernetes cluster.
#
# On a pull request (the command exits with the result of the check):
#   argo submit -n vault --from workflowtemplate/openbao --entrypoint preflight --wait
# After the merge (the workflow waits until you approve it with `argo resume`):
#   argo submit -n vault --from workflowtemplate/openbao
# After you fix the cause of a halt:
#   argo submit -n vault --from workflowtemplate/openbao --entrypoint resume
#
# You need:
# - The release's image with a shell (docs/guides/installation.md), preferably pinned by digest.
# - The ServiceAccount and its permissions, as described in examples/job.yaml. Set
#   `automountServiceAccountToken: true` on the ServiceAccount, because Argo creates the
#   pods and relies on that setting. Argo also requires permission to create and patch
#   `workflowtaskresults`.
# - An artifact repository.
apiVersion: argoproj.io/v1alpha1
kind: WorkflowTemplate
metadata:
  name: openbao
  namespace: vault
spec:
  entrypoint: upgrade
  serviceAccountName: baoctl
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    fsGroup: 65532
    seccompProfile: { type: RuntimeDefault }
  arguments:
    parameters:
      # Preflight and upgrade take the same flags. An irreversible upgrade needs more:
      #   --to 2.7.2 --accept-one-way=2.7 --snapshot /backup/prod.snap
      # Save the snapshot on storage that outlives the pod: a run that is resumed within
      # an hour does not take another.
      - name: upgrade
        value: --to 2.7.2
  templates:
    - name: upgrade
      steps:
        - - name: preflight
            template: preflight
        - - name: approve
            template: approve
        - - name: change
            template: change

    - name: approve
      suspend: {}

    - name: preflight
      container: &container
        image: registry.example.com/baoctl:0.9.0-shell
        command: [sh, -c]
        args:
          - baoctl preflight prod -n vault $UPGRADE -o json > /out/preflight.json
        env:
          - name: UPGRADE
            value: "{{workflow.parameters.upgrade}}"
          # The operator's NetworkPolicy blocks direct connections from other pods.
          - name: BAOCTL_CONNECT
            value: port-forward
        resources:
          requests: { cpu: 100m, memory: 64Mi }
          limits: { memory: 256Mi }
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: { drop: [ALL] }
        volumeMounts:
          - name: out
            mountPath: /out
      volumes: &volumes
        - name: out
          emptyDir: {}
      outputs:
        artifacts:
          - name: preflight
            path: /out/preflight.json

    - name: change
      # After a lost pod or these exit codes, a retry finishes the upgrade. Investigate
      # any other exit code first (docs/guides/runbook.md).
      retryStrategy: &retryStrategy
        limit: "2"
        retryPolicy: Always
        expression: lastRetry.status == "Error" || asInt(lastRetry.exitCode) in [10, 124, 137, 143]
      container:
        <<: *container
        args:
          - baoctl upgrade rolling prod -n vault $UPGRADE --unattended --timeout 2h --record /out/upgrade.ndjson
      volumes: *volumes
      outputs: &events
        artifacts:
          - name: events
            path: /out/upgrade.ndjson

    - name: resume
      retryStrategy: *retryStrategy
      container:
        <<: *container
        args:
          - baoctl resume prod -n vault --yes --timeout 2h --record /out/upgrade.ndjson
      volumes: *volumes
      outputs: *events
