{{- if .Values.admissionPolicy }}
{{- $namespace := include "baoctl.namespace" . }}
{{- /* The policy outlives this release, and must not be in the way of another. */}}
{{- $name := printf "%s.%s.storage-%s" .Values.name $namespace (printf "%s/%s" .Release.Namespace .Release.Name | sha256sum | trunc 8) }}
{{- $config := printf "%s-config" .Values.cluster }}
# Chart 0.30 has OpenBao 2.7 and pebbledb storage. With either, a server that has file storage restarts without its data.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ quote $name }}
  labels: {{ include "baoctl.labels" . }}
  annotations: {{- include "baoctl.kept" . | nindent 4 }}
spec:
  failurePolicy: Ignore
  paramKind: { apiVersion: v1, kind: ConfigMap }
  matchConstraints:
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ quote $namespace }}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [statefulsets]
        resourceNames: [{{ quote .Values.cluster }}]
        operations: [CREATE, UPDATE]
        scope: Namespaced
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [configmaps]
        resourceNames: [{{ quote $config }}]
        operations: [UPDATE]
        scope: Namespaced
  variables:
    - name: isConfig
      expression: request.kind.kind == 'ConfigMap'
    # The storage stanzas of the present configuration, and then those of a new one. A match of a block comment hides its stanzas.
    - name: storage
      expression: >-
        (variables.isConfig ? [dyn(oldObject), dyn(object)] : [dyn(params)])
        .map(config, config.data.map(key, string(config.data[key])).join('\n'))
        .map(text, text.findAll(r'(?ms)^\s*/\*.*?\*/|(^|[{,])\s*"?(storage|backend)"?[\s:=\[{]+"?\w+'))
    {{- include "baoctl.versions" . | nindent 4 }}
  validations:
    # A StatefulSet that already has 2.7 can still be corrected or reverted.
    - expression: >-
        !variables.storage[0].exists(it, it.endsWith('file')) ||
        (variables.isConfig
          ? !variables.storage[1].exists(it, it.endsWith('pebbledb'))
          : variables.versions[0] < 2007 || size(variables.versions) == 2 && variables.versions[1] >= 2007)
      message: >-
        This server has its data in file storage, which OpenBao 2.7 and the pebbledb storage of chart 0.30 cannot read.
        Do not reinstall the release. Revert this change, and first move the data to Raft: baoctl migrate {{ .Values.cluster }} -n {{ $namespace }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ quote $name }}
  labels: {{ include "baoctl.labels" . }}
spec:
  policyName: {{ quote $name }}
  validationActions: [Deny]
  paramRef: { name: {{ quote $config }}, namespace: {{ quote $namespace }}, parameterNotFoundAction: Allow }
---
# This binding matches nothing. Once no bound policy reads ConfigMaps, an API server stops updating its copy of them until
# it restarts (kubernetes#130887). After a reinstallation, this policy and any other would then read outdated ones.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ printf "%s-cache" $name | quote }}
  labels: {{ include "baoctl.labels" . }}
  annotations: {{- include "baoctl.kept" . | nindent 4 }}
spec:
  policyName: {{ quote $name }}
  validationActions: [Audit]
  matchResources:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector:
      matchLabels: { baoctl.openbao.org/unused: "true" }
{{- end }}
