# What baoctl knows about OpenBao releases. docs/reference/version-data.md describes the format.
#
# "Release notes" are the files in website/content/community/release-notes of
# github.com/openbao/openbao, at commit 3004a9d. "Changelog" is its CHANGELOG.md at v2.6.2.
apiVersion: baoctl.openbao.org/v1
kind: VersionData
asOf: 2027-01-02

releases:
  - versions: [2.0.0, 2.0.1, 2.0.2, 2.0.3, 2.1.0, 2.1.1, 2.2.0, 2.2.1, 2.2.2, 2.3.1, 2.3.2]
    source: Changelog
  - versions: [2.4.0, 2.4.1, 2.4.3, 2.4.4, 2.5.0, 2.5.1, 2.5.2, 2.5.3, 2.5.4, 2.5.5]
    source: Changelog
  - versions: [2.6.0, 2.6.1, 2.6.2, 2.6.3, 2.6.4, 2.6.5, 2.6.6]
    source: Release notes of 2.6
  - versions: [2.7.0, 2.7.1, 2.7.2, 2.7.3, 2.7.4]
    source: Release notes of 2.7

# 2.7 rewrites the built-in policy response-wrapping, and an older server then fails its setup.
irreversible:
  - since: 2.7.0
    source: Observed on real servers; docs/facts/openbao.md, O1

badPairs:
  - fromBefore: 2.6.0
    to: [2.6.0, 2.6.1, 2.6.2]
    problem: >-
      under an older leader, a 2.6.0-2.6.2 standby sends no echo heartbeats, never becomes healthy
      and cannot forward requests (openbao#3899); upgrade to 2.6.3 or newer instead
    source: Release notes of 2.6.3, GH-3900; docs/facts/openbao.md, O3
  - to: [2.5.0]
    problem: 2.5.0 does not auto-unseal with cloud KMS seals; upgrade to 2.5.5 or newer instead
    source: Changelog of 2.5.1, GH-2505

badMigrations:
  - versions: [2.5.0]
    fixedIn: 2.5.1
    problem: 2.5.0 cannot unseal data that was moved from file storage to Raft (openbao#2466)
    source: Changelog of 2.5.1, GH-2467

removals:
  - { since: 2.5.0, kind: seal, names: [aead], source: "Changelog of 2.5.0, GH-1910" }
  - { since: 2.5.0, kind: auditFormat, names: [jsonx], source: "Changelog of 2.5.0, GH-2047" }
  - since: 2.7.0
    kind: seal
    names: [alicloudkms, awskms, azurekeyvault, gcpckms, ocikms, pkcs11]
    source: Release notes of 2.7.0, GH-3337
  - { since: 2.7.0, kind: storage, names: [file], source: "Release notes of 2.7.0, GH-3879" }
  - since: 2.7.0
    kind: authMethod
    names: [ldap, kerberos, radius]
    source: Release notes of 2.7.0, GH-3882
  - since: 2.7.0
    kind: secretsEngine
    names: [ldap]
    aliases: [openldap]
    source: Release notes of 2.7.0, GH-3882

discontinuedImages:
  - since: 2.6.0
    tagSuffixes: [amd64, arm, arm64, ppc64le, riscv64, s390x]
    instead: Use the tag without the architecture, which is a multi-architecture image
    source: Changelog of 2.6.0, GH-3209; the suffixes are from goreleaser.linux.yaml at v2.5.5
  - since: 2.7.0
    repositories: [openbao-hsm, openbao-hsm-ubi]
    instead: Use the openbao or openbao-ubi image, and install the PKCS#11 KMS plugin
    source: Release notes of 2.7.0, GH-3337; the names are from goreleaser.hsm.yaml at v2.5.5

behaviorChanges:
  - since: [2.6.4, 2.7.1]
    mountType: kubernetes
    change: existing tokens from Kubernetes auth stop renewing, so applications must log in again
    source: GHSA-gf3j-hm38-jhh5; docs/facts/openbao.md, O44
  - since: [2.6.0]
    fixedIn: [2.7.0]
    affectsKeyBackups: true
    change: stored backups of unseal or recovery key shares become unreadable
    source: Release notes of 2.7.0, GH-3863
  - since: [2.7.0]
    fixedIn: [2.7.2]
    change: deleting a namespace fails until you upgrade to 2.7.2
    source: GH-4201
  - since: [2.7.0]
    mountType: pki
    change: PKI rejects names that end in a dot
    source: Release notes of 2.7.0
  - since: [2.6.5, 2.7.2]
    mountType: ssh
    change: >-
      SSH roles reject wildcards from identity templates, unless they set
      allow_wildcards_in_identity_templates
    source: Release notes of 2.6.5 and 2.7.2, GHSA-h76r-48x5-36hg
  - since: [2.7.4]
    mountType: database
    change: MySQL connection strings may no longer contain allowAllFiles
    source: Release notes of 2.7.4, GHSA-g232-fw5f-824v
  - since: [2.7.4]
    change: >-
      paths and parameters are normalized before the policy check, so a policy that relies on another
      spelling can stop matching
    source: Release notes of 2.7.4, GHSA-6746-jjxj-w8mv
  - since: [2.7.4]
    change: a token whose policies have conflicting control groups for one path gets an error
    source: Release notes of 2.7.4, GHSA-w9fh-5cq3-gq56

# Security fixes that have a GHSA or CVE identifier, except updates of dependencies. The sources
# name the releases that fix an advisory, but not the first release that has the flaw.
advisories:
  - ids: [CVE-2024-7594]
    fixedIn: [2.0.2, 2.1.0]
    source: Changelog of 2.0.2 and 2.1.0
  - ids: [CVE-2024-9180, CVE-2024-8185]
    fixedIn: [2.0.3, 2.1.0]
    source: Changelog of 2.0.3 and 2.1.0
  - ids: [CVE-2025-4166]
    fixedIn: [2.2.2]
    source: Changelog of 2.2.2
  - ids: [CVE-2025-52894, CVE-2025-52893]
    fixedIn: [2.3.1]
    source: Changelog of 2.3.1
  - ids: [CVE-2025-54996, CVE-2025-54997, CVE-2025-54998, CVE-2025-54999, CVE-2025-55000,
          CVE-2025-55001, CVE-2025-55003]
    fixedIn: [2.3.2]
    source: Changelog of 2.3.2
  - ids: [CVE-2025-59043]
    fixedIn: [2.4.1]
    source: Changelog of 2.4.1
  - ids: [GHSA-ghfh-fmx4-26h8, GHSA-rc54-2g2c-g36g]
    fixedIn: [2.4.3]
    source: Changelog of 2.4.3
  - ids: [GHSA-7ff4-jw48-3436]
    fixedIn: [2.4.4]
    source: Changelog of 2.4.4
  - ids: [CVE-2026-33757, CVE-2026-33758]
    fixedIn: [2.5.2]
    source: Changelog of 2.5.2
  - ids: [GHSA-7ccv-rp6m-rffr, GHSA-p49j-v9wc-wg57, GHSA-r65v-xgwc-g56j, GHSA-vv66-6rp4-wr4f,
          GHSA-6vgr-cp5c-ffx3, CVE-2026-5807, CVE-2026-3605]
    fixedIn: [2.5.3]
    source: Changelog of 2.5.3
  - ids: [GHSA-q8cj-789h-vg24, GHSA-7j6w-vvw2-5f9c, GHSA-v8v8-cm84-m686]
    fixedIn: [2.5.4]
    source: Changelog of 2.5.4
  - ids: [GHSA-6mwx-4547-5vc9, GHSA-8w8f-r2xv-4q4j, GHSA-c36x-h252-g9x2, GHSA-mwr2-wmgp-crj6]
    fixedIn: [2.5.5]
    source: Changelog of 2.5.5
  - ids: [GHSA-444v-8vxr-p36h, GHSA-34fc-gh42-pj53, GHSA-xp3c-3jw3-4vcr, GHSA-59w7-v8rr-pr4p]
    fixedIn: [2.6.0]
    source: Release notes of 2.6.0
  - ids: [GHSA-rh46-vc3j-w2w3, GHSA-g892-p242-8g86]
    fixedIn: [2.6.2]
    source: Release notes of 2.6.2
  - ids: [GHSA-j6wc-jpvg-xfxq]
    fixedIn: [2.6.3, 2.7.0]
    impact: code execution
    source: Release notes of 2.6.3 and 2.7.0
  - ids: [GHSA-8gmq-wv9h-fcwp, GHSA-fg5x-7whg-6c28, GHSA-cg72-x35g-xfp8,
          GHSA-hr5j-3j78-4vh2, GHSA-mjch-vcw3-hhmf, GHSA-8xxq-mq9m-xmhw, GHSA-x8fg-h69x-p28f,
          GHSA-2cjw-94fw-wqjx]
    fixedIn: [2.6.3, 2.7.0]
    source: Release notes of 2.6.3 and 2.7.0
  - ids: [GHSA-3237-j65r-m5rp, GHSA-q74w-hv5x-6hxf, GHSA-7m59-mp95-w6ph, GHSA-5v22-543h-wg96,
          GHSA-gf3j-hm38-jhh5]
    fixedIn: [2.6.4, 2.7.1]
    source: Release notes of 2.6.4 and 2.7.1
  - ids: [GHSA-736f-82w7-hj22, GHSA-q824-44ff-f5j5, GHSA-h76r-48x5-36hg]
    fixedIn: [2.6.5, 2.7.2]
    source: Release notes of 2.6.5 and 2.7.2
  - ids: [GHSA-5pmx-2p74-x478]
    fixedIn: [2.6.5, 2.7.2]
    source: >-
      Release notes of 2.7.2. The notes of 2.6.5 omit it; that version is from other projects that
      cite the advisory
  - ids: [GHSA-fgmw-h9wp-wc7g, GHSA-h8fh-pmch-cjww]
    fixedIn: [2.6.6, 2.7.3]
    source: Release notes of 2.6.6 and 2.7.3
  - ids: [GHSA-6746-jjxj-w8mv, GHSA-vpjc-grhc-rqh6, GHSA-w9fh-5cq3-gq56, GHSA-xjrm-7q3h-qvj3,
          GHSA-g232-fw5f-824v, GHSA-cqgp-rm3g-rc9g, GHSA-p9wc-mwjq-cj66]
    fixedIn: [2.7.4]
    source: Release notes of 2.7.4. No release of 2.6 has these fixes
