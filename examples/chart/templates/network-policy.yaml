{{- if (.Values.networkPolicy).enabled }}
# With this policy, baoctl reaches the servers through the API server. A rule for their ingress could cut off their clients.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ quote .Values.name }}
  namespace: {{ include "baoctl.namespace" . | quote }}
  labels: {{ include "baoctl.labels" . }}
spec:
  podSelector:
    matchLabels: {{ include "baoctl.selector" . }}
  policyTypes: [Ingress, Egress]
  egress: {{ toJson .Values.networkPolicy.egress }}
{{- end }}
