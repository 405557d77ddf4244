{{/* The OpenBao chart follows global.namespace, so an umbrella chart moves both. */}}
{{- define "baoctl.namespace" -}}
{{ dig "namespace" "" (.Values.global | default dict) | default .Release.Namespace }}
{{- end }}

{{/* The labels that select baoctl's pods. */}}
{{- define "baoctl.selector" -}}
{{ dict "app.kubernetes.io/name" .Values.name "app.kubernetes.io/instance" .Release.Name | toJson }}
{{- end }}

{{/* Flux can give the chart another version for each commit. A pod therefore lacks that label, because a Job is immutable. */}}
{{- define "baoctl.podLabels" -}}
{{- $standard := dict "app.kubernetes.io/version" .Chart.AppVersion "app.kubernetes.io/managed-by" .Release.Service -}}
{{ merge (include "baoctl.selector" . | fromJson) (.Values.commonLabels | default dict) $standard | toJson }}
{{- end }}

{{- define "baoctl.labels" -}}
{{- $chart := printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimAll "-._" -}}
{{ merge (include "baoctl.podLabels" . | fromJson) (dict "helm.sh/chart" $chart) | toJson }}
{{- end }}

{{/* The OpenBao chart also accepts plain names in global.imagePullSecrets. */}}
{{- define "baoctl.imagePullSecrets" -}}
{{- $secrets := list }}
{{- range concat (.Values.imagePullSecrets | default list) (dig "imagePullSecrets" nil (.Values.global | default dict) | default list) }}
{{- $secrets = append $secrets (kindIs "string" . | ternary (dict "name" .) .) }}
{{- end -}}
{{ uniq $secrets | toJson }}
{{- end }}

{{/* A request above the default CPU limit raises it, because the pod would otherwise be invalid. */}}
{{- define "baoctl.resources" -}}
{{- $resources := deepCopy (.Values.resources | default dict) }}
{{- $request := get ($resources.requests | default dict) "cpu" | toString }}
{{- $millicores := trimSuffix "m" $request | float64 | mulf (hasSuffix "m" $request | ternary 1 1000) }}
{{- if and (eq (get ($resources.limits | default dict) "cpu" | toString) "500m") (gt $millicores 500.0) }}
{{- $_ := set $resources.limits "cpu" $request }}
{{- end -}}
{{ toJson $resources }}
{{- end }}

{{/* Both policies deny the last step of OpenBao's guide to pebbledb, so one command marks both objects. */}}
{{- define "baoctl.pebbledbAdvice" -}}
{{- $objects := printf "configmap/%s-config statefulset/%s" .Values.cluster .Values.cluster -}}
{{- $command := printf "kubectl -n %s annotate %s baoctl.openbao.org/migrated-to=pebbledb" (include "baoctl.namespace" .) $objects -}}
If you have already moved the data to pebbledb, do not revert. Run `{{ $command }}`, and apply this change again.
{{- end }}
