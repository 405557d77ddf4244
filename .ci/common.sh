# shellcheck shell=bash
# Shared by .ci/run and .ci/stage: the build cache, and the tools in it.

cache=$(realpath -m "${BAOCTL_CI_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/baoctl-ci}")
export CARGO_TARGET_DIR=$cache/target
# baoctl is compiled once per run. Rehearsals are a third faster with optimization across
# codegen units, which Cargo.toml turns off to keep rebuilds short.
export CARGO_INCREMENTAL=0 CARGO_PROFILE_RELEASE_LTO=false
export PYTHONDONTWRITEBYTECODE=1
# With these set, tests would rewrite their expectations or run another binary.
unset BLESS BAOCTL
shellcheck_package=shellcheck=0.11.0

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

# conda_install PACKAGE...: prints the directory of an environment with these conda-forge packages.
conda_install() {
	local prefix installer
	prefix=$cache/conda/$(echo "$@" | tr -c 'a-z0-9.\n' -)
	installer=$(type -P micromamba mamba conda | head -n 1) || true
	[ -f "$prefix/complete" ] || {
		rm -rf "$prefix"
		"${installer:?requires micromamba, mamba or conda}" create --quiet --yes --prefix "$prefix" \
			--override-channels --channel conda-forge "$@" >&2 && touch "$prefix/complete"
	} || return
	echo "$prefix"
}
