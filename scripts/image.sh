# shellcheck shell=sh
# What the scripts that make images share; they source it. An image made here holds
# programs of this machine and the C libraries under them: neither a shell nor anything
# else. $self is the name of the script in what it says.

say() { printf '%s: %s\n' "${self:?}" "$*" >&2; }
fail() { say "$*"; exit 1; }

[ "$(uname -s)" = Linux ] || fail "this makes images on Linux only; elsewhere use the official image."
if [ -z "${STALEMATE_CONTAINERD:-}" ]; then
	command -v docker >/dev/null || fail "the docker command is missing; install Docker (Debian: apt-get install docker.io)."
	docker version >/dev/null 2>&1 || fail "no Docker engine answers; start one, or set DOCKER_HOST."
fi

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
mkdir -p "$root/tmp" "$root/etc"
echo 'root:x:0:0:root:/:/none' >"$root/etc/passwd"

# files NAME lists the files of what stalemate doctor calls by that name.
stalemate=$(dirname "$0")/../bin/stalemate
files() {
	{ "$stalemate" doctor --json || true; } | python3 -c '
import json, sys
for f in json.load(sys.stdin)["findings"]:
    if f["name"] == sys.argv[1]: print("\n".join(f.get("files") or [f.get("where", "")]))' "$1"
}

# find_prefix PATH sets $prefix to the folder into which the package of a program was unpacked,
# and makes its libraries available. For an installed program it stays empty.
prefix=
find_prefix() {
	case $1 in ?*/usr/*) prefix=${1%/usr/*} ;; *) return 0 ;; esac
	LD_LIBRARY_PATH="$(echo "$prefix"/usr/lib/*-linux-gnu):$(echo "$prefix"/lib/*-linux-gnu)"
	export LD_LIBRARY_PATH
}

# add_libraries PROGRAM... adds the libraries that programs need, at their usual paths.
add_libraries() {
	for library in $(ldd "$@" 2>/dev/null | grep -o '/[^ ]*' | grep -v ':$' | sort -u); do
		case $library in "$root"*) continue ;; esac
		place=$root${library#"$prefix"}
		mkdir -p "$(dirname "$place")"
		cp -L "$library" "$place"
	done
}

# add_server TITLE NAME PROGRAM adds a server that is one program, with its libraries.
add_server() {
	program=$(files "$1")
	[ -x "$program" ] || fail "$1 is missing: bin/stalemate doctor --get $2"
	mkdir -p "$root/bin"
	cp -L "$program" "$root/bin/$3"
	find_prefix "$program"
	add_libraries "$program"
}

# import_to_nodes is like import for the nodes of with-kubernetes. It writes the format of docker save.
import_to_nodes() (
	name=$1 entrypoint=null command=null variable=PATH=/bin
	shift
	for change; do
		case $change in
		ENTRYPOINT*) entrypoint=${change#* } ;;
		CMD*) command=${change#* } ;;
		ENV*) variable=${change#* } ;;
		esac
	done
	archive=$(mktemp -d)
	trap 'rm -rf "$archive"' EXIT
	cd "$archive" || exit
	tar -C "$root" -cf layer.tar .
	cat >config.json <<-END
		{"os": "linux", "architecture": "$(dpkg --print-architecture)",
		 "config": {"Entrypoint": $entrypoint, "Cmd": $command, "Env": ["$variable"]},
		 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum layer.tar | cut -c 1-64)"]}}
	END
	printf '[{"Config": "config.json", "RepoTags": ["%s"], "Layers": ["layer.tar"]}]' "$name" >manifest.json
	for socket in $STALEMATE_CONTAINERD; do
		tar -c manifest.json config.json layer.tar | ctr --address "$socket" --namespace k8s.io images import - >/dev/null
	done
)

# import NAME CHANGE... makes the image, with settings in the words of a Dockerfile.
import() {
	if [ -n "${STALEMATE_CONTAINERD:-}" ]; then
		import_to_nodes "$@"
		return
	fi
	name=$1
	shift
	for change; do
		set -- "$@" --change "$change"
		shift
	done
	tar -C "$root" -c . | docker import "$@" - "$name" >/dev/null
	say "$name is $(docker image inspect --format '{{.Size}}' "$name" | awk '{printf "%.0f MB", $1 / 1e6}')"
}
