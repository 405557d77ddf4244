# shellcheck shell=bash
# Shared by .ci/run and .ci/stage: the build cache, and the latest release.

cache=$(realpath -m "${BAOCTL_CI_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/baoctl-ci}")
export CARGO_TARGET_DIR=$cache/target
# baoctl is compiled once per run. Rehearsals are a third faster with optimization across
# codegen units, which Cargo.toml turns off to keep rebuilds short.
export CARGO_INCREMENTAL=0 CARGO_PROFILE_RELEASE_LTO=false
export PYTHONDONTWRITEBYTECODE=1
# With these set, tests would rewrite their expectations or run another binary.
unset BLESS BAOCTL
# The latest release. The library must keep its public API.
release=6d7c0f8c28e087e2d9ae9b86c6be04138d3ba485

# Reserves the cache for this checkout until the script exits.
open_cache() {
	mkdir -p "$cache"
	exec 9>"$cache/lock"
	flock --nonblock 9 || {
		echo "Waiting for another run that uses $cache"
		flock 9
	}
	# Cargo compares modification times, so it could mistake another checkout's build of
	# baoctl for this one's. The compiled dependencies stay.
	if [ -d "$CARGO_TARGET_DIR" ] && [ "$(cat "$cache/checkout" 2>/dev/null)" != "$PWD" ]; then
		cargo clean --locked --quiet --package baoctl
		cargo clean --locked --quiet --package baoctl --release
	fi
	echo "$PWD" >"$cache/checkout"
	rm -rf "$CARGO_TARGET_DIR/tmp"
	[ ! -d "$CARGO_TARGET_DIR" ] || mkdir "$CARGO_TARGET_DIR/tmp"
}

# Extracts the latest release from Git history into $cache/release.
extract_release() {
	if ! git cat-file -e "$release^{commit}" 2>/dev/null; then
		echo "Cannot check the public API: the release commit $release is not in this checkout." >&2
		echo "Use a clone with the full history. In a shallow clone, run: git fetch --unshallow" >&2
		return 1
	fi
	rm -rf "$cache/release"
	mkdir "$cache/release"
	git archive "$release" | tar --extract --touch --directory "$cache/release"
}
