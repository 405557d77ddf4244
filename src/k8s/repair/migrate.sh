# Copies file or pebbledb storage to Raft, and changes nothing in the source but its lock. It runs after
# common.sh. The input is the source's type, its path from the Raft path, the content of its lock, and
# a setting of the operation, such as the migration's configuration.
export LC_ALL=C
kind=${4%% *} rest=${4#* }
source=${rest%% *} rest=${rest#* }
lock_text=${rest%% *} setting=${rest#* }
work=$aside-work checksum=.$aside-checksum

# The file with which no server starts on a store (docs/facts/openbao.md, O48).
lock_file() {
	case $1 in
	file) echo "$2/core/_migration" ;;
	*) echo "$2/marker.locked-by-baoctl" ;;
	esac
}

lock() {
	# A server deletes an empty key, and waits forever on an incomplete one.
	printf '%s\n' "$lock_text" >"$source/.baoctl-lock"
	flush
	mv "$source/.baoctl-lock" "$(lock_file "$kind" "$source")"
	flush
}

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
	find "$@" -type f -name "$pattern" ! -path ./core/_migration -exec stat -c "$format" {} +
}

# Modes and owners are left out, because the kubelet changes them when a pod starts.
describe() {
	stat_data '%n %s %y' "$@" | sort | sha256sum
}

# The checksum that baoctl 0.3.0 stored.
describe_all() {
	find "$@" -type f ! -path ./core/_migration -exec stat -c '%n %s %y' {} + | sort | sha256sum
}

newest() {
	sort -n | tail -n 1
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

stores() {
	find . -maxdepth 6 \( -name 'baoctl-*' -o -name lost+found -o -name auth -o -name logical -o -name namespaces -o -name sys \) -prune \
		-o -type f \( -path '*/core/_keyring' -o -name LOCK -o -name vault.db \) -print 2>/dev/null | sort |
		while IFS= read -r file; do
			directory=${file%/*} version= used=0 features=
			case $file in
			*/vault.db)
				kind=raft
				grep -q core/keyring "$file" || [ $? -ne 1 ] || continue
				;;
			*/LOCK)
				kind=pebbledb
				[ -n "$(find "$directory" -maxdepth 1 \( -name '[0-9]*.sst' -o -name '[0-9]*.log' \) -size +0)" ] || continue
				;;
			*)
				kind=file directory=${directory%/core}
				version=$(ls "$directory/core/versions" 2>/dev/null | tr -cd '0-9a-z.\n-' | sort -t. -k1,1n -k2,2n -k3,3n | tail -n 1)
				! has_namespaces "$directory" || features=" namespaces"
				! ls "$directory"/logical/*/oidc_tokens/_config >/dev/null 2>&1 || features="$features issuer"
				;;
			esac
			if [ $kind = raft ]; then
				written=$(stat -c %Y "$file")
			else
				used=$(with_entries $kind "$directory" size)
				written=$(with_entries $kind "$directory" stat_data %Y | newest)
				[ ! -s "$(lock_file $kind "$directory")" ] || features="$features locked"
			fi
			chosen=$(stat -c %Y "$directory"/.baoctl-*-checksum "$directory/.baoctl-unlocked" 2>/dev/null | newest)
			features="$features written=$written chosen=$chosen"
			printf '%s %s %s %s;' $kind "$(printf %s "$directory" | tr -c 'A-Za-z0-9/._-' '?')" "$used" "$version$features"
		done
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
	lock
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
	found=$(stores)
	# shellcheck disable=SC2046
	set -- $(df -Pk . | tail -n 1)
	report "$4;${found}end"
	;;
lock)
	cd "$path"
	lock
	;;
unlock)
	cd "$path"
	if [ "$setting" = always ]; then
		echo "$aside" >"$source/.baoctl-unlocked"
	elif [ -f "$checksum" ] && [ -f vault.db ] && [ ! -f "$work/raft/vault.db" ]; then
		report locked
		exit
	else
		rm -f "$checksum"
	fi
	rm -f "$(lock_file "$kind" "$source")"
	flush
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
		lock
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
