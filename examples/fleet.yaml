# yaml-language-server: $schema=../docs/schema/fleet.json
#
# Upgrades staging, then production. To try it on simulated clusters, run:
#   baoctl rehearse fleet examples/fleet.yaml
apiVersion: baoctl.openbao.org/v1
kind: Fleet
name: openbao
to: 2.7.2
waves:
  - name: staging
    # Production starts only if this cluster is still healthy after two minutes.
    soak: 2m
    waivers: [acceptOneWay]
    clusters:
      - { context: staging, namespace: vault, name: openbao }

  - name: production
    parallelism: 2
    waivers: [acceptOneWay]
    clusters:
      # Every OpenBaoCluster with this label, in any namespace.
      - context: production-eu
        kind: openbaocluster
        selector: tier=production
      # A Helm chart cluster. Run `helm upgrade` with the new image first.
      - context: production-us
        kind: statefulset
        namespace: vault
        name: openbao
        access:
          tokenFile: secrets/production-us.token
          caCert: secrets/production-us-ca.crt
