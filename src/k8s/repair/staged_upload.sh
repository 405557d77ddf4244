# shellcheck shell=sh
# Receives a snapshot in the leader's container, and uploads it from there. Arguments: a directory
# on the data volume, the size, the SHA-256, whether the seal key differs, and the flags of `bao`.
#
# Standard input has the snapshot, and then a line with the token. baoctl sends that line after
# this script has printed "verified", so a copy that outlives baoctl is never uploaded.
set -eu
# containerd closes standard input as soon as an output is closed, so this keeps the original open.
exec 5>&2 2>&1
directory=$1 size=$2 checksum=$3 force=$4
shift 4

fail() {
	echo "$1"
	exit 1
}

# The copy has no name, so the kernel frees it however this script ends.
umask 077
exec 3>"$directory/baoctl-upload-$$"
rm "$directory/baoctl-upload-$$"

# A slow copy can take any time. One that has stopped growing has lost its connection.
exec 4<&0
head -c "$size" <&4 >&3 &
copy=$!
{
	last=
	while sleep 60 && now=$(stat -Lc %s "/proc/$$/fd/3") && [ "$now" != "$last" ]; do last=$now; done
	kill "$copy"
} >/dev/null 2>&1 3>&- 4<&- 5>&- &
status=0
wait "$copy" || status=$?
kill $! 2>/dev/null || true
[ "$status" = 0 ] || fail "the copy is incomplete"
found=$(sha256sum </dev/fd/3)
[ "${found%% *}" = "$checksum" ] || fail "the copy has another checksum"
echo verified

# baoctl first downloads its backup.
BAO_TOKEN=$(timeout 7200 head -n 1)
[ -n "$BAO_TOKEN" ] || fail "no token has arrived"
unset BAO_NAMESPACE VAULT_NAMESPACE BAO_WRAP_TTL VAULT_WRAP_TTL BAO_AGENT_ADDR VAULT_AGENT_ADDR
unset BAO_PROXY_ADDR VAULT_PROXY_ADDR BAO_HTTP_PROXY VAULT_HTTP_PROXY
unset HTTP_PROXY HTTPS_PROXY http_proxy https_proxy
export BAO_MAX_RETRIES=0 BAO_CLIENT_TIMEOUT=1800 BAO_DISABLE_REDIRECTS=true BAO_CLI_NO_COLOR=true
leader=$(bao read -format=json "$@" sys/leader 2>&1) || fail "$leader"
# A standby omits this field.
case $leader in *'"is_self": true'*) ;; *) fail standby ;; esac

export BAO_TOKEN
bao operator raft snapshot restore -force="$force" "$@" /dev/fd/3 &
upload=$!
# Like a direct upload, this one ends with baoctl's connection.
{ read -r _ <&4 || kill "$upload"; } >/dev/null 2>&1 3>&- 5>&- &
status=0
wait "$upload" || status=$?
kill $! 2>/dev/null || true
[ "$status" != 0 ] || echo accepted
exit "$status"
