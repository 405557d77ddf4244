//! The one integration binary; `tests/it/layering.rs` fails when a file beside
//! this one is not listed.

mod api_groups;
mod artifacts; // what is shipped beside the code says what the code says
mod at_rest; // what commands say of a cluster that nobody upgrades
mod bao_archive; // recorded snapshots pass, and nothing cut or changed does
mod bao_backends; // the mounts of every namespace, and the storage type
mod bao_changes; // each change of the raft membership, to the letter
mod bao_credentials; // which token and CA a command chooses
mod bao_download; // a download becomes a file, and no other file is touched
mod bao_server; // a TLS server on the loopback to test sockets against
mod bao_tls; // real sockets: certificates, keep-alive, dropped requests
mod bao_token; // logins, renewals, and tokens that never show
mod bao_wire; // each request to OpenBao, to the letter
mod bao_world; // what the wire tests stand on
mod chart; // clusters of the plain Helm chart, which have no resource
mod ci_logs; // text from a cluster cannot control a CI system or break a report
mod circles; // no files of a room that lead back to themselves
mod cli; // the binary as it is typed
mod cluster_list; // status --all-namespaces
mod compatibility; // released interfaces and stored data still work
mod completion; // what a shell offers on Tab, and one value for a script
mod connection_failures; // which failures preflight retries, and a rotated CA
mod documents; // pipelines and documents say only what the program accepts
mod downtime;
mod exit_codes; // every exit code of the table is one a process ends with
mod fleet; // waves on simulated clusters, and the Job manifests
mod fuzz; // how input is spoilt, and what has to hold all the same
mod fuzz_bao; // every answer of OpenBao's, spoilt, and snapshots that are none
mod fuzz_colours; // every object of a blue/green cluster, spoilt
mod fuzz_kube; // every object of Kubernetes', spoilt
mod fuzz_values; // versions, durations, names, flags, configurations
mod generated_docs; // the generated tables and picture are current
mod golden; // texts that are kept as they were read
mod green; // the recorded green from the recorded blue
mod halts; // all that a person reads when a run halts
mod hangup; // a closed terminal, and one that a run is to outlive
mod implicit_token;
mod input_files; // encodings and size limits of the files that users provide
mod kube_login; // credentials for the API server are renewed
mod kube_responses; // Retry-After and endless responses
mod kube_wire; // each request to Kubernetes, to the letter
mod kubeconfigs; // kubeconfigs are read as kubectl reads them
mod layering; // the import arrows
mod live; // the view of a run on a terminal
mod mock_api; // a scripted API server with TLS
mod packaging; // what packagers start from
mod pipelines; // the examples fit the rules of Argo CD, GitLab and Pod Security
mod port_forward;
mod program; // the program as a test runs it
mod proxies; // what stands between this machine and the API server
mod rbac; // the least Role is enough, and is taken
mod redaction;
mod rehearse; // scenarios, seeds and crashes in the embedded cluster
mod rehearse_operator; // rehearsals with the operator in each of its states
mod rehearse_verdict; // what a rehearsal says about itself
mod reports; // the files that a command leaves for a pipeline
mod schemas; // what machines read is what its schema says
mod served; // an embedded cluster that the program finds by its kubeconfig
mod slow_forward; // a port-forward that is slow to open
mod snapshot;
mod support_bundle; // the archive, with planted credentials
mod version_data;
mod wrong_rules; // each that must be caught still stands for a right one
