{{- $role := printf "%s-%s" .Values.name .Values.cluster }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote .Values.name }}
  namespace: {{ include "baoctl.namespace" . | quote }}
  labels: {{ include "baoctl.labels" . }}
  annotations:
    # Argo CD starts no sync for a change that affects only a hook.
    baoctl.openbao.org/job-checksum: {{ include "baoctl.job" . | sha256sum | quote }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ quote $role }}
  namespace: {{ include "baoctl.namespace" . | quote }}
  labels: {{ include "baoctl.labels" . }}
{{ .Files.Get "rules.yaml" | replace "CLUSTER" .Values.cluster }}
  {{- range $resource, $names := dict "configmaps" .Values.configSources.configMaps "secrets" .Values.configSources.secrets }}
  {{- if $names }}
  # to check the rest of the server configuration
  - apiGroups: [""]
    resources: [{{ $resource }}]
    resourceNames: {{ toJson $names }}
    verbs: [get]
  {{- end }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ quote $role }}
  namespace: {{ include "baoctl.namespace" . | quote }}
  labels: {{ include "baoctl.labels" . }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ quote $role }}
subjects:
  - kind: ServiceAccount
    name: {{ quote .Values.name }}
    namespace: {{ include "baoctl.namespace" . | quote }}
