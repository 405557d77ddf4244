# The least-privilege permissions for upgrading the cluster `prod` in the namespace `vault`,
# as printed by `baoctl rbac --no-trial`. For your own cluster, run:
#   baoctl rbac CLUSTER -n NAMESPACE --subject group:GROUP | kubectl apply -f -
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: baoctl-prod-rolling-a60e8579
  namespace: vault
rules:
  # to read the OpenBaoCluster; to update the OpenBaoCluster
  - apiGroups: [openbao.org]
    resources: [openbaoclusters]
    resourceNames: [prod]
    verbs: [get, patch]
  # to save progress in the status
  - apiGroups: [openbao.org]
    resources: [openbaoclusters/status]
    resourceNames: [prod]
    verbs: [patch]
  # to watch for changes
  - apiGroups: [openbao.org]
    resources: [openbaoclusters]
    verbs: [list, watch]
  # to read the StatefulSets; to set the update strategy and the pod template
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch, patch]
  # to read the pods
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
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
    resourceNames: [prod-config]
    verbs: [get]
  # to read the CA certificate of the servers
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [prod-tls-ca]
    verbs: [get]
  # to read the ServiceAccount used to log in; to create the ServiceAccount used to log in
  - apiGroups: [""]
    resources: [serviceaccounts]
    verbs: [get, create]
  # to request a token for the login
  - apiGroups: [""]
    resources: [serviceaccounts/token]
    resourceNames: [prod-upgrade-serviceaccount]
    verbs: [create]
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
  # to detect a migration between API groups
  - apiGroups: [kubebao.org]
    resources: [openbaoclusters]
    resourceNames: [prod]
    verbs: [get]
  # to pass the operator's admission lock
  - apiGroups: [openbao.org]
    resources: [openbaoclusters]
    resourceNames: [prod]
    verbs: [maintenance]
  # to clean up the ServiceAccount that baoctl created for the login
  - apiGroups: [""]
    resources: [serviceaccounts]
    resourceNames: [prod-upgrade-serviceaccount]
    verbs: [patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: baoctl-prod-rolling-a60e8579
  namespace: vault
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: baoctl-prod-rolling-a60e8579
subjects:
  - kind: Group
    apiGroup: rbac.authorization.k8s.io
    name: openbao-upgraders
---
# For blue/green upgrades, use this Role (--for bluegreen) instead of the one above.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: baoctl-prod-bluegreen-a60e8579
  namespace: vault
rules:
  # to read the OpenBaoCluster; to update the OpenBaoCluster
  - apiGroups: [openbao.org]
    resources: [openbaoclusters]
    resourceNames: [prod]
    verbs: [get, patch]
  # to save progress in the status
  - apiGroups: [openbao.org]
    resources: [openbaoclusters/status]
    resourceNames: [prod]
    verbs: [patch]
  # to watch for changes
  - apiGroups: [openbao.org]
    resources: [openbaoclusters]
    verbs: [list, watch]
  # to read the StatefulSets; to set the update strategy and the pod template; to create and delete the blue and green resources; to scale the blue or green StatefulSet
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch, create, patch, delete]
  # to read the pods
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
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
  # to check for running operator Jobs; to run the pre-promotion hook
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch, create, delete]
  # to read the blue and green configuration; to create and delete the blue and green resources
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, create, patch, delete]
  # to read the CA certificate of the servers
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [prod-tls-ca]
    verbs: [get]
  # to read the ServiceAccount used to log in; to create the ServiceAccount used to log in
  - apiGroups: [""]
    resources: [serviceaccounts]
    verbs: [get, create]
  # to request a token for the login
  - apiGroups: [""]
    resources: [serviceaccounts/token]
    resourceNames: [prod-upgrade-serviceaccount]
    verbs: [create]
  # to check where client traffic goes; to switch client traffic
  - apiGroups: [""]
    resources: [services]
    verbs: [get, list, patch]
  # to check where client traffic goes
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  # to check that no volume is deleted with its pod; to delete the blue or green volumes
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list, delete]
  # to check the quota for green
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [list]
  # to allow only one baoctl process at a time
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
  # to detect a migration between API groups
  - apiGroups: [kubebao.org]
    resources: [openbaoclusters]
    resourceNames: [prod]
    verbs: [get]
  # to pass the operator's admission lock
  - apiGroups: [openbao.org]
    resources: [openbaoclusters]
    resourceNames: [prod]
    verbs: [maintenance]
  # to clean up the ServiceAccount that baoctl created for the login
  - apiGroups: [""]
    resources: [serviceaccounts]
    resourceNames: [prod-upgrade-serviceaccount]
    verbs: [patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: baoctl-prod-bluegreen-a60e8579
  namespace: vault
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: baoctl-prod-bluegreen-a60e8579
subjects:
  - kind: Group
    apiGroup: rbac.authorization.k8s.io
    name: openbao-upgraders
---
# Required only for --as-operator, which impersonates the operator's ServiceAccount for the
# writes that the admission lock denies, instead of using the maintenance permission.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: baoctl-vault-prod-as-operator-a60e8579
  namespace: openbao-operator-system
rules:
  # to impersonate the operator for writes that its admission policy restricts
  - apiGroups: [""]
    resources: [serviceaccounts]
    resourceNames: [openbao-operator-controller]
    verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: baoctl-vault-prod-as-operator-a60e8579
  namespace: openbao-operator-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: baoctl-vault-prod-as-operator-a60e8579
subjects:
  - kind: Group
    apiGroup: rbac.authorization.k8s.io
    name: openbao-upgraders
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: baoctl-vault-prod-as-operator-a60e8579
rules:
  # to impersonate the groups of the operator's ServiceAccount
  - apiGroups: [""]
    resources: [groups]
    resourceNames: ["system:serviceaccounts", "system:serviceaccounts:openbao-operator-system", "system:authenticated"]
    verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: baoctl-vault-prod-as-operator-a60e8579
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: baoctl-vault-prod-as-operator-a60e8579
subjects:
  - kind: Group
    apiGroup: rbac.authorization.k8s.io
    name: openbao-upgraders
