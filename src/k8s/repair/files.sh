# Changes the Raft files of one server. It runs in a helper pod, and deletes no data.
# Arguments: the operation, the Raft path, the subdirectory for the old files, peers.json.
#
# A server opens vault.db before its Raft log. A directory of that name therefore blocks it
# from starting, without a change to the StatefulSet.
set -eu
operation=$1 path=$2 aside=$3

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

block() {
	# A restarting server can create a new vault.db between the two commands.
	for _ in 1 2 3; do
		[ ! -d vault.db ] || break
		keep vault.db
		mkdir vault.db || true
	done
	[ -d vault.db ]
	keep raft
	keep node-id
}

mkdir -p "$path"
cd "$path"
case $operation in
inspect)
	[ -w . ] || { echo "user $(id -u) cannot write to the Raft path" && exit 1; }
	used=0
	[ ! -f vault.db ] || used=$(du -sk vault.db | cut -f1)
	[ ! -d raft ] || used=$((used + $(du -sk raft | cut -f1)))
	# shellcheck disable=SC2046
	set -- $(df -Pk . | tail -n 1)
	id=
	[ ! -f node-id ] || id=$(head -c 200 node-id)
	echo "$used $4 $id" >"${RESULT:-/dev/termination-log}"
	;;
set-aside)
	block
	;;
discard)
	aside=$aside-unfinished
	block
	;;
unblock)
	if [ -d vault.db ]; then
		# A server that was starting when it was blocked can still have created this.
		keep raft
		rmdir vault.db
	fi
	;;
put-back)
	# Without a database to put back, the server stays blocked.
	if [ -f "$aside/vault.db" ]; then
		[ ! -f vault.db ] || { echo "another database is in its place" && exit 1; }
		if [ -d vault.db ]; then
			keep raft
			for name in raft node-id; do
				[ ! -e "$aside/$name" ] || mv "$aside/$name" .
			done
			rmdir vault.db
		fi
		mv "$aside/vault.db" .
		rmdir "$aside" 2>/dev/null || true
	fi
	;;
recover)
	# The server deletes peers.json when it reads it, and must never get it a second time.
	if [ ! -e "$aside/.copied" ]; then
		mkdir -p "$aside"
		cp -R vault.db raft "$aside"
		[ ! -e node-id ] || cp node-id "$aside"
		printf '%s\n' "$4" >"$aside/.peers.json"
		sync
		: >"$aside/.copied"
	fi
	[ ! -e "$aside/.peers.json" ] || mv "$aside/.peers.json" raft/peers.json
	;;
withdraw)
	rm -f raft/peers.json
	;;
*)
	echo "unknown operation $operation"
	exit 2
	;;
esac
sync
