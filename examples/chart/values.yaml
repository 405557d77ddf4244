# Install this chart in the namespace of the OpenBao release. See docs/guides/gitops.md.

# The name of the OpenBao StatefulSet.
cluster: openbao
# baoctl's image. A chart from a registry already names the image that was pushed with it.
image: ""
# The last minor version of OpenBao that you accept, such as "2.6". Required.
# A later one can be irreversible, so raise this value yourself, and keep bots away from it.
maxVersion: ""
# What starts baoctl: `cronjob` for Flux and plain Helm, or `argocd` for a Sync hook.
trigger: cronjob

# The Secret with the CA of the servers' certificates. Without it, baoctl reaches the servers through the API
# server, so that no credential crosses the pod network unencrypted.
ca:
  secret: ""
  key: ca.crt
  # The name in the certificates, if they do not have the pods' DNS names.
  serverName: ""
# The login in OpenBao.
auth:
  mount: kubernetes
  role: baoctl
  # Set this if the role requires an audience.
  audience: ""
# A cluster of one or two servers is down while a server restarts. Set this to accept that for every commit.
# Otherwise, a change that needs a restart fails until you apply it.
allowDowntime: false
# Set this only if a program enters the unseal keys. Otherwise, a Shamir server is never restarted.
hasUnsealer: false
# Denies a new image whose tag is beyond maxVersion or has no minor version. For a server with file storage, it also
# denies OpenBao 2.7 and pebbledb. It needs permission to create cluster-scoped objects.
admissionPolicy: true
# The ConfigMaps and Secrets of further -config files, which baoctl must be able to read.
configSources:
  configMaps: []
  secrets: []

schedule: "*/5 * * * *"
# A run stops after this time, and the next one continues it.
timeoutMinutes: 30
# The claim for snapshots and for the recordings of upgrades. Uninstalling the chart keeps it.
snapshots:
  size: 2Gi
  storageClass: ""
# Further flags of `baoctl upgrade rolling`.
extraArgs: []
extraEnv: []
# For example, for the files of --client-cert and --client-key.
extraVolumes: []
extraVolumeMounts: []
# For a namespace with default-deny policies. baoctl then needs to reach only the API server.
networkPolicy:
  enabled: false
  # A policy cannot select the API server by its labels. Add its port, and those of your mesh's control plane,
  # such as 8080, 8086 and 8090 for Linkerd.
  egress:
    - ports: [{ port: 443, protocol: TCP }, { port: 6443, protocol: TCP }]
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]

# The name of this chart's objects. Change it for a second cluster in the namespace.
name: baoctl
# An umbrella chart shares these with the OpenBao chart.
global:
  namespace: ""
  imagePullSecrets: []
imagePullSecrets: []
# The labels of every object and pod.
commonLabels: {}
priorityClassName: ""
affinity: {}
nodeSelector: {}
tolerations: []
podLabels: {}
podAnnotations: {}
# Set this to null on OpenShift, which assigns the user and the group.
userId: 65532
resources:
  requests:
    cpu: 50m
    memory: 64Mi
  limits:
    cpu: 500m
    memory: 256Mi
