{{/* The pod template. Its argument is a list of the chart's values and baoctl's arguments. */}}
{{- define "baoctl.pod" -}}
{{- $values := first . -}}
metadata:
  labels: {{ merge (dict "app.kubernetes.io/name" $values.name) $values.podLabels | toJson }}
  annotations: {{ toJson $values.podAnnotations }}
spec:
  restartPolicy: Never
  serviceAccountName: {{ quote $values.name }}
  automountServiceAccountToken: true
  # After SIGTERM, baoctl waits for the server that it is replacing.
  terminationGracePeriodSeconds: 900
  imagePullSecrets: {{ toJson $values.imagePullSecrets }}
  nodeSelector: {{ toJson $values.nodeSelector }}
  tolerations: {{ toJson $values.tolerations }}
  securityContext:
    runAsNonRoot: true
    seccompProfile: { type: RuntimeDefault }
    {{- with $values.userId }}
    runAsUser: {{ int64 . }}
    runAsGroup: {{ int64 . }}
    fsGroup: {{ int64 . }}
    # Otherwise, each run would make the snapshots readable for the group.
    fsGroupChangePolicy: OnRootMismatch
    {{- end }}
  containers:
    - name: baoctl
      image: {{ quote $values.image }}
      command: [baoctl]
      args: {{ toJson (last .) }}
      env:
        # Idle runs soon displace the log of an upgrade. Its recording stays in baoctl/runs.
        - { name: XDG_STATE_HOME, value: /snapshots }
      # Neither Flux nor Argo CD shows a log.
      terminationMessagePolicy: FallbackToLogsOnError
      resources: {{ toJson $values.resources }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: { drop: [ALL] }
      volumeMounts:
        - { name: snapshots, mountPath: /snapshots }
        - { name: ca, mountPath: /ca, readOnly: true }
  volumes:
    - name: snapshots
      persistentVolumeClaim: { claimName: {{ printf "%s-snapshots" $values.name | quote }} }
    - name: ca
      {{- if $values.ca.secret }}
      # A pod that waits for a missing Secret would report nothing, and block later runs.
      secret:
        secretName: {{ quote $values.ca.secret }}
        items: [{ key: {{ quote $values.ca.key }}, path: ca.crt }]
        optional: true
      {{- else }}
      emptyDir: {}
      {{- end }}
{{- end }}

{{/* The spec of the Job that applies the changes. */}}
{{- define "baoctl.job" -}}
{{- $args := list "upgrade" "rolling" .Values.cluster (print "--namespace=" .Release.Namespace) "--unattended" "--snapshot=/snapshots/" }}
{{- $args = append $args (printf "--timeout=%dm" (int64 .Values.timeoutMinutes)) }}
{{- $args = append $args (print "--accept-one-way=" .Values.maxVersion) }}
{{- $args = concat $args (list (print "--auth-mount=" .Values.auth.mount) (print "--auth-role=" .Values.auth.role)) }}
{{- $args = append $args (empty .Values.ca.secret | ternary "--allow-plain-http" "--ca-cert=/ca/ca.crt") }}
{{- with .Values.ca.serverName }}{{ $args = append $args (print "--tls-server-name=" .) }}{{ end }}
{{- if .Values.allowDowntime }}{{ $args = append $args "--allow-downtime" }}{{ end }}
{{- if .Values.hasUnsealer }}{{ $args = append $args "--wait-for-unseal" }}{{ end -}}
# A pod that cannot start blocks every later run until this deadline.
activeDeadlineSeconds: {{ mul (add .Values.timeoutMinutes 15) 60 }}
backoffLimit: 3
podFailurePolicy:
  rules:
    - action: Ignore
      onPodConditions: [{ type: DisruptionTarget, status: "True" }]
    # Retry only if an earlier Job still runs, the cluster was unreachable, or the pod was stopped.
    - action: FailJob
      onExitCodes: { containerName: baoctl, operator: NotIn, values: [9, 10, 137, 143] }
template:
  {{- include "baoctl.pod" (list .Values (concat $args .Values.extraArgs)) | nindent 2 }}
{{- end }}
