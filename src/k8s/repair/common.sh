# The start of each script that works on a server's volume. Arguments: the operation, the Raft path,
# the subdirectory for the old files, the operation's input, and the latest Unix time at which a
# helper may start.
#
# A script can be killed between any two commands. Repeating or undoing the operation recovers.
set -eu
operation=$1 path=$2 aside=$3 deadline=${5:-}

report() {
	echo "$1"
	[ -z "$deadline" ] || echo "$1" >"${RESULT:-/dev/termination-log}"
}

fail() {
	echo "$1"
	exit 1
}

# Without an argument, sync also waits for the mounts of other pods.
flush() {
	sync -f . 2>/dev/null || sync
}

keep() {
	[ -e "$1" ] || return 0
	mkdir -p "$aside"
	target=$aside/$1 number=0
	while [ -e "$target" ]; do
		number=$((number + 1))
		target=$aside/$1.$number
	done
	mv "$1" "$target"
}

# A node that returns after an outage would otherwise act on a decision that no longer holds.
[ -z "$deadline" ] || [ "$(date +%s)" -le "$deadline" ] ||
	fail "it started too late, or the node's clock is ahead of the API server's"

