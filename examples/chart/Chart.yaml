apiVersion: v2
name: baoctl
description: Applies each change of an OpenBao Helm release to its servers, under Flux or Argo CD
version: 0.9.0
appVersion: 0.9.0
# ValidatingAdmissionPolicy is stable from this version.
kubeVersion: ">=1.30.0-0"
