# shellcheck shell=sh
# What the scripts that make images of Java programs share; they source it.
. "$(dirname "$0")/image.sh"

java=$(readlink -f "$(files Java)") || java=
[ -x "$java" ] || fail "Java is missing: bin/stalemate doctor --get java"
home=$(dirname "$(dirname "$java")")

# add_java MODULES puts a Java into /opt/jre, cut down to the modules with jlink where
# there is one, and the libraries under it.
add_java() {
	mkdir -p "$root/opt"
	if [ -x "$home/bin/jlink" ] && [ -d "$home/jmods" ]; then
		"$home/bin/jlink" --add-modules "$1" --strip-debug --no-header-files --no-man-pages --output "$root/opt/jre"
	else
		say "no jlink beside $java: the image will hold the whole Java runtime"
		cp -RL "$home" "$root/opt/jre"
	fi
	# The names of files of a Java runtime have no blanks.
	# shellcheck disable=SC2046
	add_libraries "$root/opt/jre/bin/java" $(find "$root/opt/jre" -name '*.so')
	# Native code in jars, such as the zstd that Kafka 3.8 loads at its start, needs this former part of the C library.
	threads=$(ldd "$root/opt/jre/bin/java" | grep -o '/[^ ]*/libc\.so' | sed 's/libc\.so$/libpthread.so.0/')
	[ ! -e "$threads" ] || cp -L "$threads" "$root$threads"
}
