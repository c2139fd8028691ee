# shellcheck shell=sh
# What the scripts that install tools for tests share; they source it.

as_root=
[ "$(id -u)" = 0 ] || as_root="sudo -n"

# quiet COMMAND...: what it says is shown only where it fails.
quiet() {
	if said=$("$@" 2>&1); then return 0; fi
	printf '%s\n' "$said" >&2
	return 1
}

# packages NAMES installs packages of Debian and Ubuntu, without starting a service.
updated=
packages() {
	command -v apt-get >/dev/null || return 1
	[ -n "$updated" ] || quiet ${as_root:+sudo -n} apt-get -q update || echo "the lists of packages are old; trying with them" >&2
	updated=yes
	# The packages' names must be split.
	# shellcheck disable=SC2086
	quiet $as_root env RUNLEVEL=1 SYSTEMD_OFFLINE=1 DEBIAN_FRONTEND=noninteractive apt-get -q install -y --no-install-recommends $1
}

# compose makes docker compose work for the rest of the script. It is kept in the cache, and
# comes from conda-forge if there is micromamba. Otherwise it is built, which takes minutes.
compose() {
	kept=${XDG_CACHE_HOME:-$HOME/.cache}/stalemate/compose
	plugin=$kept/cli-plugins/docker-compose
	# Another configuration has other contexts, so the engine is named.
	DOCKER_HOST=${DOCKER_HOST:-$(docker context inspect --format '{{.Endpoints.docker.Host}}')}
	export DOCKER_HOST DOCKER_CONFIG="$kept"
	if [ -x "$plugin" ]; then return 0; fi
	mkdir -p "$kept/cli-plugins"
	rm -rf "$plugin" "$kept/conda"
	if command -v micromamba >/dev/null &&
		quiet micromamba create --yes --prefix "$kept/conda" --override-channels --channel conda-forge 'docker-compose>=2'; then
		ln -s ../conda/bin/docker-compose "$plugin"
		return
	fi
	module=github.com/docker/compose/v5@v5.6.0
	go=${GO:-go}
	quiet "$go" mod download "$module" &&
		quiet env CGO_ENABLED=0 "$go" build -C "$("$go" list -m -f '{{.Dir}}' "$module")" -o "$plugin" ./cmd
}
