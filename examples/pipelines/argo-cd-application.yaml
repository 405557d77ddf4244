# The Argo CD Application for argo-cd-operator.yaml. The directory
# `openbao` contains the objects from that file, and the OpenBaoCluster.
# Do not put this file in that directory.
#
# Keep other workloads, hooks and sync waves out of this Application, because their health
# can block the sync. See docs/guides/operator.md for failures and limits.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: openbao
  namespace: argocd
spec:
  project: default
  source:
    repoURL: https://git.example.com/platform.git
    targetRevision: main
    path: openbao
  destination:
    server: https://kubernetes.default.svc
    namespace: vault
  syncPolicy:
    automated: {}
    # By default, Argo CD retries a failed automated sync five times. Each retry would delete
    # the failed Job with its log. The Job has its own retries for the failures that are safe
    # to retry.
    retry:
      limit: 0
