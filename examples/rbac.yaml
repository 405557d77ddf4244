# What baoctl needs to upgrade the cluster `prod` in the namespace `vault`, and nothing
# more, as `baoctl rbac` prints it. For a cluster of yours:
#   baoctl rbac CLUSTER -n NAMESPACE --subject group:GROUP | kubectl apply -f -
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: baoctl-prod-rolling
  namespace: vault
rules:
  # the resource
  - apiGroups: [openbao.org]
    resources: [openbaoclusters]
    resourceNames: [prod]
    verbs: [get, patch]
  # the checkpoint
  - apiGroups: [openbao.org]
    resources: [openbaoclusters/status]
    resourceNames: [prod]
    verbs: [patch]
  # to see changes
  - apiGroups: [openbao.org]
    resources: [openbaoclusters]
    verbs: [list, watch]
  # to see the workload; partition and template
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch, patch]
  # to see the pods
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
  # to explain a pod that fails
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  # to explain a pod that fails
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  # to release a pod
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  # to reach the nodes
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
  # the disruption budget
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list, watch]
  # the operator's Jobs
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [list, watch]
  # seal and storage
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [prod-config]
    verbs: [get]
  # the nodes' CA
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [prod-tls-ca]
    verbs: [get]
  # the login's account
  - apiGroups: [""]
    resources: [serviceaccounts]
    verbs: [get, create]
  # the login
  - apiGroups: [""]
    resources: [serviceaccounts/token]
    resourceNames: [prod-upgrade-serviceaccount]
    verbs: [create]
  # where clients are sent
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
  # where clients are sent
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  # to see that no volume goes with its pod
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list]
  # one driver at a time
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: baoctl-prod-rolling
  namespace: vault
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: baoctl-prod-rolling
subjects:
  - kind: Group
    apiGroup: rbac.authorization.k8s.io
    name: openbao-upgraders
---
# Only for blue/green upgrades, in place of the Role above: --for bluegreen.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: baoctl-prod-bluegreen
  namespace: vault
rules:
  # the resource
  - apiGroups: [openbao.org]
    resources: [openbaoclusters]
    resourceNames: [prod]
    verbs: [get, patch]
  # the checkpoint
  - apiGroups: [openbao.org]
    resources: [openbaoclusters/status]
    resourceNames: [prod]
    verbs: [patch]
  # to see changes
  - apiGroups: [openbao.org]
    resources: [openbaoclusters]
    verbs: [list, watch]
  # to see the workload; partition and template; to make and remove a colour
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, watch, create, patch, delete]
  # to stop a colour
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    verbs: [patch]
  # to see the pods
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
  # to explain a pod that fails
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  # to explain a pod that fails
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  # to release a pod
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  # to reach the nodes
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
  # the disruption budget
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list, watch]
  # the operator's Jobs; the pre-promotion hook
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch, create, delete]
  # a colour's configuration; to make and remove a colour
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, create, patch, delete]
  # the nodes' CA
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [prod-tls-ca]
    verbs: [get]
  # the login's account
  - apiGroups: [""]
    resources: [serviceaccounts]
    verbs: [get, create]
  # the login
  - apiGroups: [""]
    resources: [serviceaccounts/token]
    resourceNames: [prod-upgrade-serviceaccount]
    verbs: [create]
  # where clients are sent; to move the clients
  - apiGroups: [""]
    resources: [services]
    verbs: [get, list, patch]
  # where clients are sent
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  # to see that no volume goes with its pod; the volumes of a colour
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list, delete]
  # room for green
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [list]
  # one driver at a time
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: baoctl-prod-bluegreen
  namespace: vault
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: baoctl-prod-bluegreen
subjects:
  - kind: Group
    apiGroup: rbac.authorization.k8s.io
    name: openbao-upgraders
---
# Only for --as-operator: writes that the operator's admission lock denies to everybody
# else are sent as the operator's own account.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: baoctl-vault-prod-as-operator
  namespace: openbao-operator-system
rules:
  # to send what the admission lock guards as the operator
  - apiGroups: [""]
    resources: [serviceaccounts]
    resourceNames: [openbao-operator-controller]
    verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: baoctl-vault-prod-as-operator
  namespace: openbao-operator-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: baoctl-vault-prod-as-operator
subjects:
  - kind: Group
    apiGroup: rbac.authorization.k8s.io
    name: openbao-upgraders
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: baoctl-vault-prod-as-operator
rules:
  # the groups of the operator's account, named beside it
  - apiGroups: [""]
    resources: [groups]
    resourceNames: ["system:serviceaccounts", "system:serviceaccounts:openbao-operator-system", "system:authenticated"]
    verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: baoctl-vault-prod-as-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: baoctl-vault-prod-as-operator
subjects:
  - kind: Group
    apiGroup: rbac.authorization.k8s.io
    name: openbao-upgraders
