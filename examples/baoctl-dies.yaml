# baoctl is killed four times: before a write, after a write whose response is lost,
# while a pod is replaced, and after the leadership transfer. It is run again each
# time.
#
# Progress is stored on the OpenBaoCluster and in the cluster. Each new process reads
# it, waits for the previous lease to expire, and continues.
#
# Ends with exit code 0. On a real cluster, run the same command again, or:
#   baoctl resume prod -n vault
# To simulate a crash before and after every write, run:
#   baoctl rehearse rolling --to 2.7.2 --crashes
name: baoctl is killed four times and run again
to: 2.7.2
faults:
  - when: { write: 4 }
    what: { crash: { side: before } }
  - when: { write: 11 }
    what: { crash: { side: noReply } }
  - when: { event: podReplaced, pod: prod-0, after: 2s }
    what: { crash: {} }
  - when: { event: leaderChanged }
    what: { crash: { side: after } }
expect: { exit: 0 }
