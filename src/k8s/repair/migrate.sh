# Copies file or pebbledb storage to Raft, and changes nothing in other stores but their locks. It runs
# after common.sh. The input is the source's type, the paths of the source and of the volume from the Raft
# path, the content of a lock, and a setting of the operation, such as the migration's configuration.
export LC_ALL=C
kind=${4%% *} rest=${4#* }
source=${rest%% *} rest=${rest#* }
root=${rest%% *} rest=${rest#* }
lock_text=${rest%% *} setting=${rest#* }
work=$aside-work checksum=.$aside-checksum

# The file with which no server starts on a store (docs/facts/openbao.md, O48).
lock_file() {
	case $1 in
	file) echo "$2/core/_migration" ;;
	raft) echo "$2/raft/snapshots" ;;
	*) echo "$2/marker.locked-by-baoctl" ;;
	esac
}

is_locked() {
	[ -f "$(lock_file "$@")" ] && [ -s "$(lock_file "$@")" ]
}

lock() {
	! is_locked "$@" || return 0
	target=$(lock_file "$@")
	# A server deletes an empty key, and waits forever on an incomplete one.
	printf '%s\n' "$lock_text" >"$2/.baoctl-lock"
	mkdir -p "${target%/*}"
	[ ! -d "$target" ] || rmdir "$target" 2>/dev/null || mv "$target" "$target-$aside"
	flush
	mv "$2/.baoctl-lock" "$target"
	flush
	is_locked "$@" || fail "a server has started on the $1 storage in $2"
}

unlock() {
	! is_locked "$@" || rm "$(lock_file "$@")"
	flush
}

lock_unless_kept() {
	# No server can use a directory that its user cannot change.
	[ "$1 $(cd "$2" && pwd -P)" = "$kept" ] || [ ! -w "$2" ] || lock "$@"
}

# Locks a path that may have no store yet. An unrelated file in its way also keeps a server from it.
lock_default() {
	parent=$(lock_file "$@")
	parent=${parent%/*}
	[ -e "$parent" ] || [ -L "$parent" ] || [ ! -w . ] || mkdir "$parent"
	[ ! -d "$parent" ] || [ ! -w "$parent" ] || lock_unless_kept "$@"
}

# Leaves one store on the volume that a server can start on.
lock_all_but() (
	kept="$1 $(cd "$2" && pwd -P)"
	cd "$root"
	each_store lock_unless_kept
	# The chart's own storage stanzas would start an empty server, which a job could initialize.
	lock_default file .
	lock_default raft .
	lock_default pebbledb pebbledb
)

# Runs a command on the entries of a store. Its directory can also hold other stores and logs.
with_entries() (
	kind=$1 destination=$(pwd -P)
	cd "$2" || exit
	shift 2
	here=$(pwd -P) words=$#
	for entry in *; do
		case $kind/$entry in
		pebbledb/marker.locked-by-baoctl) continue ;;
		pebbledb/[0-9]*.* | pebbledb/CURRENT | pebbledb/MANIFEST-* | pebbledb/OPTIONS-* | pebbledb/marker.*) ;;
		pebbledb/* | file/lost+found | file/baoctl-*) continue ;;
		file/auth | file/core | file/logical | file/namespaces | file/sys) ;;
		*)
			case $destination/ in "$here/$entry"/*) continue ;; esac
			[ ! -e "$entry/core/_keyring" ] || continue
			# The name of each key's file starts with an underscore.
			[ -n "$(find "./$entry" -name 'baoctl-*-work' -prune -o -type f -name '_*' -print | head -n 1)" ] || continue
			;;
		esac
		set -- "$@" "./$entry"
	done
	[ $# -gt "$words" ] || exit
	"$@"
)

# Prints a format of stat for each file with data. An audit log can share a directory with keys.
stat_data() {
	format=$1 pattern='*'
	shift
	[ "$kind" != file ] || pattern='_*'
	find "$@" -type f -name "$pattern" ! -path '*/core/_migration' -exec stat -c "$format" {} +
}

# Modes and owners are left out, because the kubelet changes them when a pod starts.
describe() {
	stat_data '%n %s %y' "$@" | sort | sha256sum
}

# The checksum that baoctl 0.3.0 stored.
describe_all() {
	find "$@" -type f ! -path '*/core/_migration' -exec stat -c '%n %s %y' {} + | sort | sha256sum
}

newest() {
	sort -n | tail -n 1
}

highest_version() {
	tr -cd '0-9a-z.\n-' | sort -t. -k1,1n -k2,2n -k3,3n | tail -n 1
}

size() {
	du -skc "$@" 2>/dev/null | tail -n 1 | cut -f1
}

copy() {
	cp -RL "$@" "$destination/$work/source"
}

has_namespaces() {
	[ -n "$(find "$1/namespaces" -type f 2>/dev/null | head -n 1)" ]
}

# Runs a command with the type and the directory of each initialized store.
each_store() {
	find . -maxdepth 6 \( -name 'baoctl-*' -o -name lost+found -o -name auth -o -name logical -o -name namespaces -o -name sys \) -prune \
		-o -type f \( -path '*/core/_keyring' -o -name LOCK -o -name vault.db \) -print 2>/dev/null | sort |
		while IFS= read -r file; do
			directory=${file%/*}
			case $file in
			*/vault.db)
				grep -q core/keyring "$file" || [ $? -ne 1 ] || continue
				"$1" raft "$directory"
				;;
			*/LOCK)
				[ -n "$(find "$directory" -maxdepth 1 \( -name '[0-9]*.sst' -o -name '[0-9]*.log' \) -size +0)" ] || continue
				"$1" pebbledb "$directory"
				;;
			*) "$1" file "${directory%/core}" ;;
			esac
		done
}

print_store() {
	version= used=0 written= features=
	if [ "$1" = file ]; then
		version=$(ls "$2/core/versions" 2>/dev/null | highest_version)
		! has_namespaces "$2" || features=" namespaces"
		! ls "$2"/logical/*/oidc_tokens/_config >/dev/null 2>&1 || features="$features issuer"
	elif [ "$1" = raft ]; then
		# The keys of the database are not encrypted. With -o, the grep of BusyBox can miss some.
		version=$(grep -a core/versions/ "$2/vault.db" | tr -cs 'a-z0-9./' '\n' | sed -n 's|.*core/versions/||p' | highest_version)
	fi
	if [ "$1" != raft ]; then
		used=$(with_entries "$@" size)
		written=$(with_entries "$@" stat_data %Y | newest)
	elif ! is_locked "$@"; then
		# A server that exits on the lock changes this file too.
		written=$(stat -c %Y "$2/vault.db")
	fi
	! is_locked "$@" || features="$features locked"
	chosen=$(stat -c %Y "$2"/.baoctl-*-checksum "$2/.baoctl-selected" 2>/dev/null | newest)
	printf '%s %s %s %s;' "$1" "$(printf %s "$2" | tr -c 'A-Za-z0-9/._-' '?')" "$used" "$version$features written=$written chosen=$chosen"
}

convert() {
	[ "$kind" != file ] || ! has_namespaces "$source" ||
		fail "a namespace was created after the plan, and OpenBao cannot move it to Raft. Cancel the migration"
	rm -rf "$work" "$checksum"
	mkdir -p "$work/source" "$work/raft"
	before=$(with_entries "$kind" "$source" describe)
	# bao refuses a locked source, and opening pebbledb rewrites its files.
	errors=$(with_entries "$kind" "$source" copy 2>&1) || fail "$(echo "$errors" | head -n 1)"
	cd "$work"
	# A server that was killed while it wrote a key leaves incomplete JSON, which bao cannot copy.
	find source -type f -name '_*.temp' ! -exec grep -q '[}]$' {} \; -exec rm {} +
	printf '%s\n' "$setting" >config.json
	# bao also exits with 0 if a signal stops it halfway.
	bao operator migrate -config=config.json -reset >log 2>&1 &&
		bao operator migrate -config=config.json -log-level=error >log 2>&1 &&
		grep -q '^Success' log ||
		fail "bao operator migrate did not finish: $(tail -n 3 log)"
	cd ..
	[ "$(with_entries "$kind" "$source" describe)" = "$before" ] || fail "the old files changed during the copy, so a server still uses them"
	# Raft must take no write while the source can start, even if its lock was removed meanwhile.
	lock "$kind" "$source"
	lock_all_but raft .
	echo "$before" >"$checksum"
	for name in raft node-id; do
		keep $name
		[ ! -e "$work/raft/$name" ] || mv "$work/raft/$name" .
	done
	flush
	rmdir vault.db
}

case $operation in
scan)
	cd "$path"
	for tool in find stat $4; do
		command -v "$tool" >/dev/null || fail "the image has no $tool"
	done
	[ -w . ] || fail "user $(id -u) cannot write to the volume"
	found=$(each_store print_store)
	# shellcheck disable=SC2046
	set -- $(df -Pk . | tail -n 1)
	report "$4;${found}end"
	;;
lock)
	cd "$path"
	lock "$kind" "$source"
	;;
select)
	cd "$path"
	lock_all_but "$kind" "$source"
	echo "$aside" >"$source/.baoctl-selected"
	unlock "$kind" "$source"
	;;
unlock)
	cd "$path"
	if [ -f "$checksum" ] && [ -f vault.db ] && [ ! -f "$work/raft/vault.db" ]; then
		report locked
	else
		rm -f "$checksum"
		unlock "$kind" "$source"
	fi
	;;
migrate)
	cd "$path"
	[ ! -d vault.db ] || convert
	[ -f "$checksum" ] || fail "the server is no longer blocked. Cancel the migration, and start it again"
	if [ -f "$work/raft/vault.db" ]; then
		# A server that starts just after the block was removed creates an empty database.
		keep vault.db
		mv -f "$work/raft/vault.db" .
	fi
	flush
	rm -rf "$work"
	;;
check-source)
	cd "$path"
	before=$(cat "$checksum")
	for method in describe describe_all; do
		[ "$(with_entries "$kind" "$source" $method || true)" = "$before" ] || continue
		lock_all_but raft .
		report unchanged
		break
	done
	;;
clean)
	rm -rf "${path:?}/$work"
	;;
*)
	fail "unknown operation $operation"
	;;
esac
