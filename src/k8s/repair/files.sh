# Changes the Raft files of one server, and deletes no data. It runs after common.sh in a helper pod,
# except that some operations also run in the server's. The input is peers.json.

# A server opens vault.db before its Raft log. A directory of that name therefore blocks it
# from starting, without a change to the StatefulSet.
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

# Moving the lock of a migration aside would let two stores on the volume start.
case $operation in
inspect | set-aside) [ ! -f "$path/raft/snapshots" ] || fail "a migration has locked its storage. Run baoctl migrate" ;;
esac

case $operation in
probe-node)
	report "$(cat /proc/self/attr/current 2>/dev/null | tr -d '\0' || true)"
	exit
	;;
probe-log)
	[ -f "$path/vault.db" ]
	# BusyBox's grep is slow on zeros. A file that cannot be read is not blank.
	{ tr -d '\0' <"$path/raft/raft.db" || echo CurrentTerm; } | grep -q CurrentTerm || [ $? -ne 1 ] || report blank
	exit
	;;
inspect)
	used=0 id=
	[ ! -f "$path/vault.db" ] || used=$(du -sk "$path/vault.db" | cut -f1)
	[ ! -d "$path/raft" ] || used=$((used + $(du -sk "$path/raft" | cut -f1)))
	[ ! -f "$path/node-id" ] || id=$(head -c 200 "$path/node-id")
	while [ ! -d "$path/" ]; do path=${path%/*}; done
	cd "$path/"
	[ -w . ] || fail "user $(id -u) cannot write to the Raft path"
	# shellcheck disable=SC2046
	set -- $(df -Pk . | tail -n 1)
	report "$used $4 $id"
	exit
	;;
esac

mkdir -p "$path"
cd "$path"
case $operation in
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
		[ ! -f vault.db ] || [ ! -e "$aside/raft" ] || fail "another database is in its place"
		for name in raft node-id; do
			if [ -e "$aside/$name" ]; then
				keep "$name"
				mv "$aside/$name" .
			fi
		done
		[ ! -d vault.db ] || rmdir vault.db
		# A server that started without a database has created an empty one. With the old Raft log
		# in place, it could neither join nor be initialized.
		keep vault.db
		mv "$aside/vault.db" .
		rmdir "$aside" 2>/dev/null || true
	fi
	;;
copy | recover)
	# The server deletes peers.json when it reads it, and must never get it a second time.
	if [ ! -e "$aside/.copied" ]; then
		if [ ! -e "$aside/.saved" ]; then
			mkdir -p "$aside"
			cp -R vault.db raft "$aside"
			[ ! -e node-id ] || cp node-id "$aside"
			flush
			: >"$aside/.saved"
		fi
		[ "$operation" = recover ] || exit 0
		printf '%s\n' "$4" >"$aside/.peers.json"
		flush
		: >"$aside/.copied"
	fi
	[ "$operation" = copy ] || [ ! -e "$aside/.peers.json" ] || mv "$aside/.peers.json" raft/peers.json
	;;
withdraw)
	[ ! -e raft/peers.json ] || [ ! -e "$aside/.copied" ] || mv raft/peers.json "$aside/.withdrawn"
	if [ ! -e "$aside/.copied" ] || [ -e "$aside/.peers.json" ] || [ -e "$aside/.withdrawn" ]; then
		report unread
	fi
	;;
*)
	echo "unknown operation $operation"
	exit 2
	;;
esac
flush
