{{- if .Values.admissionPolicy }}
{{- $namespace := include "baoctl.namespace" . }}
{{- $name := printf "%s.%s" .Values.name $namespace }}
{{- $max := semver .Values.maxVersion }}
# baoctl can refuse an upgrade, but any pod that restarts gets the StatefulSet's image.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ quote $name }}
  labels: {{ include "baoctl.labels" . }}
spec:
  failurePolicy: Ignore
  # This block spells out its defaults, so that Argo CD sees no difference to the live object.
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
  variables:
    # The new image, and then the old one.
    - name: images
      expression: >-
        (oldObject == null ? [object] : [object, oldObject])
        .map(set, dyn(set).spec.template.spec.containers.filter(it, it.name == 'openbao')[0].image)
    # The digest of each image, or else its whole reference.
    - name: identities
      expression: variables.images.map(image, image.substring(image.indexOf('@') + 1))
    # The minor version of each image. It is 0 if the tag shows none.
    - name: versions
      expression: >-
        variables.images
        .map(image, image.split('@')[0].find(':v?[0-9]+[.][0-9]+[^/]*$').findAll('[0-9]+'))
        .map(numbers, size(numbers) < 2 ? 0 : int(numbers[0]) * 1000 + int(numbers[1]))
    # Dev mode has none, and neither has HA mode with a database.
    - name: hasDataVolume
      expression: >-
        oldObject.spec.?volumeClaimTemplates.orValue([]).exists(it, it.metadata.name != 'audit') ||
        oldObject.spec.template.spec.?volumes.orValue([])
        .exists(it, has(it.persistentVolumeClaim) || has(it.hostPath) || has(it.nfs))
    # The values of `baoctl migrate` add this init container. The commands in the denials set the annotations.
    - name: hasOtherStorage
      expression: >-
        [oldObject, object].exists(set,
        set.spec.template.spec.?initContainers.orValue([]).exists(it, it.name == 'raft-directory') ||
        !(set.metadata.?annotations[?'baoctl.openbao.org/storage'].orValue('') in ['', 'file']) ||
        set.metadata.?annotations[?'baoctl.openbao.org/migrated-to'].orValue('') == 'pebbledb')
    # One server has the same StatefulSet in both modes. Only HA mode gives its ServiceAccount the discovery Role,
    # which may patch pods. An account that may also delete them has its permissions from another Role.
    - name: isHa
      expression: >-
        oldObject.spec.replicas > 1 ||
        ['patch', 'delete'].filter(verb,
        authorizer.serviceAccount(request.namespace, oldObject.spec.template.spec.?serviceAccountName.orValue('default'))
        .group('').resource('pods').namespace(request.namespace).check(verb).allowed()) == ['patch']
  validations:
    - expression: >-
        variables.versions[0] > 0 ||
        size(variables.identities) == 2 && variables.identities[0] == variables.identities[1]
      message: >-
        The tag of the new image does not start with a minor version, so it could be an irreversible upgrade beyond
        maxVersion of baoctl's chart. Use a tag such as {{ .Values.maxVersion }}.1. To pin a digest, use {{ .Values.maxVersion }}.1@sha256:DIGEST.
    # A StatefulSet that is already beyond the limit can still be corrected or reverted.
    - expression: >-
        variables.versions[0] <= {{ add (mul $max.Major 1000) $max.Minor }} ||
        size(variables.versions) == 2 && variables.versions[0] <= variables.versions[1]
      message: >-
        An upgrade beyond OpenBao {{ .Values.maxVersion }} can be irreversible. Revert this change, or accept it by
        raising maxVersion in baoctl's chart. The next retry then succeeds. If there is none, sync again in Argo CD,
        or run flux reconcile helmrelease --reset.
        {{- if semverCompare "<2.7" $max.String }} If the data is still in file storage, run baoctl migrate first.{{ end }}
    {{- if semverCompare ">=2.7" $max.String }}
    {{- $address := printf "%s://127.0.0.1:8200" (empty .Values.ca.secret | ternary "http" "https") }}
    # Only the ConfigMap names the storage, and no policy may have a parameter (see storage-policy.yaml).
    - expression: >-
        oldObject == null || variables.versions[0] < 2007 || variables.versions[1] >= 2007 ||
        variables.identities[0] == variables.identities[1] ||
        !variables.hasDataVolume || variables.hasOtherStorage || variables.isHa
      # After the default reason, Invalid, a forced apply would create the StatefulSet again, which this rule admits.
      reason: Forbidden
      message: >-
        OpenBao 2.7 cannot start with file storage, which is the default of a standalone server. Do not reinstall the
        release. If the data is in file storage, revert this change, and move the data to Raft with
        `baoctl migrate {{ .Values.cluster }} -n {{ $namespace }}`. If the server runs on other storage, record that with
        `kubectl -n {{ $namespace }} annotate --overwrite statefulset {{ .Values.cluster }} baoctl.openbao.org/storage=$(kubectl -n {{ $namespace }}
        exec {{ .Values.cluster }}-0 -c openbao -- bao status -address={{ $address }} -tls-skip-verify -format=table
        | sed -n 's/^Storage Type *//p')`, and apply this change again.
        {{ include "baoctl.pebbledbAdvice" . }}
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ quote $name }}
  labels: {{ include "baoctl.labels" . }}
spec:
  policyName: {{ quote $name }}
  validationActions: [Deny]
{{- end }}
