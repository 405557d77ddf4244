rules:
  # to read the StatefulSets
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch]
  # to read the pods; for --allow-downtime with one or two replicas
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch, delete]
  # to diagnose a failing pod
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  # to diagnose a failing pod
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  # to evict a pod
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  # to connect to the OpenBao servers
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
  # to check the disruption budget
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list, watch]
  # to check for running operator Jobs
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [list, watch]
  # to read the seal and storage configuration
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [CLUSTER-config]
    verbs: [get]
  # to check where client traffic goes
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
  # to check where client traffic goes
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  # to check that no volume is deleted with its pod
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list]
  # to allow only one baoctl process at a time
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
  # to show what the pod template changes
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [get]
  # to find the version that a server last ran, if its pod cannot start
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [list]
  # to check the quota for a new pod
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [list]
  # to show each run in kubectl describe
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # to check that logins survive a restart
  - apiGroups: [authorization.k8s.io]
    resources: [localsubjectaccessreviews]
    verbs: [create]
  # to show why baoctl's CronJob starts no run
  - apiGroups: [batch]
    resources: [cronjobs]
    verbs: [list]
  # to try a change on a throwaway server; omit with --no-trial
  - apiGroups: [""]
    resources: [pods]
    verbs: [create]
  # to try a change on a throwaway server; omit with --no-trial
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames: [baoctl-CLUSTER-trial]
    verbs: [get, create]
  # to try a change on a throwaway server; omit with --no-trial
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [list]
  # to read the configuration that each server runs; omit with --no-trial
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames: [CLUSTER-0, CLUSTER-1, CLUSTER-2, CLUSTER-3, CLUSTER-4, CLUSTER-5, CLUSTER-6, CLUSTER-7, CLUSTER-8]
    verbs: [get, create]
  # to update the chart's labels without a restart; omit with --no-trial
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [CLUSTER-0, CLUSTER-1, CLUSTER-2, CLUSTER-3, CLUSTER-4, CLUSTER-5, CLUSTER-6, CLUSTER-7, CLUSTER-8]
    verbs: [patch]
