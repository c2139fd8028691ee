package kubernetes

// The scripts that run in a helper's container. They need only what sh has built in, and sleep. The container
// has no volumes, so they change only its own copy of the image.
const (
	// enter goes to the directory of the helper's files.
	enter = "cd /tmp 2>/dev/null && [ -w . ] || cd /\n"

	// busy begins each command that keeps the container from ending.
	busy = enter + "echo $$ >stalemate.pid || exit\n"

	// idleScript is the container's own command. It ends on request, or after a minute without a busy command.
	// When its pod is deleted, it waits only for that command, so that clients see the server shut down.
	idleScript = enter + `trap 'limit=1' TERM
limit=60
idle=0
while [ $idle -lt $limit ] && [ ! -e stalemate.end ]; do
	sleep 1 || exit
	idle=$((idle + 1))
	if [ -s stalemate.pid ] && read -r pid <stalemate.pid && [ -d "/proc/$pid" ]; then idle=0; fi
done`

	// endScript is that request.
	endScript = enter + ": >stalemate.end"

	// toolsScript prints the processor, a file for the program, and the tools that are there. It only reads.
	//
	// Without chmod, no new file can be made executable. The program then takes the place of one that is,
	// and that these scripts do not need.
	toolsScript = `uname -m 2>/dev/null || echo "$HOSTTYPE"
file=./stalemate
if ! command -v chmod >/dev/null; then
	file=
	for other in /bin/* /usr/bin/* /usr/local/bin/*; do
		[ -f "$other" ] && [ -x "$other" ] || continue
		for tool in sh bash sleep gzip cat; do
			if [ "$other" -ef "$(command -v $tool)" ]; then continue 2; fi
		done
		file=$other
	done
fi
echo "$file"
for tool in sleep gzip cat bash; do
	if command -v $tool >/dev/null; then echo $tool; fi
done`
)
