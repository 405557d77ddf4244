{{- if eq .Values.trigger "argocd" }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ quote .Values.name }}
  namespace: {{ include "baoctl.namespace" . | quote }}
  labels: {{ include "baoctl.labels" . }}
  annotations:
    # Argo CD creates this Job just after it has applied the StatefulSet. In another phase or wave, the
    # sync would wait for healthy pods, and so block the commit that corrects them.
    argocd.argoproj.io/hook: Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation
spec:
  {{- include "baoctl.job" . | nindent 2 }}
{{- else }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ quote .Values.name }}
  namespace: {{ include "baoctl.namespace" . | quote }}
  labels: {{ include "baoctl.labels" . }}
spec:
  schedule: {{ quote .Values.schedule }}
  concurrencyPolicy: Forbid
  # A run that is delayed by an upgrade would count as older than that upgrade's success, and hide its own failure.
  startingDeadlineSeconds: 20
  jobTemplate:
    metadata:
      labels: {{ include "baoctl.labels" . }}
    spec:
      # The stock alert KubeJobFailed fires for a failed Job after 15 minutes, even if later ones succeed.
      ttlSecondsAfterFinished: 600
      {{- include "baoctl.job" . | nindent 6 }}
{{- end }}
