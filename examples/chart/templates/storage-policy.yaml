{{- if .Values.admissionPolicy }}
{{- $namespace := include "baoctl.namespace" . }}
{{- /* Chart 0.8.0 told Helm to keep a policy and a binding with these names. An upgrade removes them only by replacing them. */}}
{{- $name := printf "%s.%s.storage-%s" .Values.name $namespace (printf "%s/%s" .Release.Namespace .Release.Name | sha256sum | trunc 8) }}
{{- $binding := printf "%s-cache" $name }}
{{- $config := printf "%s-config" .Values.cluster }}
# Chart 0.30 has pebbledb storage, with which a server that has file storage restarts without its data.
# Give no policy a parameter. Every extension API server would watch its kind, and become unready if it may not.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ quote $name }}
  labels: {{ include "baoctl.labels" . }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ quote $namespace }}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [configmaps]
        resourceNames: [{{ quote $config }}]
        operations: [UPDATE]
        scope: Namespaced
  variables:
    # The storage stanzas of the present configuration, and then those of the new one. A match of a block comment hides its stanzas.
    - name: storage
      expression: >-
        [oldObject, object]
        .map(config, config.data.map(key, string(config.data[key])).join('\n'))
        .map(text, text.findAll(r'(?ms)^\s*/\*.*?\*/|(^|[{,])\s*"?(storage|backend)"?[\s:=\[{]+"?\w+'))
  validations:
    - expression: >-
        !variables.storage[0].exists(it, it.endsWith('file')) ||
        !variables.storage[1].exists(it, it.endsWith('pebbledb')) ||
        [oldObject, object].exists(config, config.metadata.?annotations[?'baoctl.openbao.org/migrated-to'].orValue('') == 'pebbledb')
      message: >-
        This server has file storage, which OpenBao 2.7 and the pebbledb storage of chart 0.30 cannot read. Do not
        reinstall the release. If the data is still in file storage, revert this change, and move the data to Raft with
        `baoctl migrate {{ .Values.cluster }} -n {{ $namespace }}`. {{ include "baoctl.pebbledbAdvice" . }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ quote $binding }}
  labels: {{ include "baoctl.labels" . }}
spec:
  policyName: {{ quote $name }}
  validationActions: [Deny]
{{- end }}
