//go:build unix

package local

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
)

// watchdog is a shell script that kills a process group when this program dies. It reads
// the group's id and its mark from a pipe whose other end only this program has, and then waits for
// the end of the pipe. The leader's children in other groups are killed too. They would
// end by themselves without their leader, but not while they are paused. So is whatever
// has the mark, several times, since it may just be forking. The arguments are Command.Litter.
// It prefers /proc to ps, because macOS has only ps, and many Linux containers have only /proc.
const watchdog = `read -r leader mark || exit 0
read -r _
list_processes() { # id parent group
	[ -e /proc/self/stat ] || exec ps -A -o pid= -o ppid= -o pgid=
	for stat in /proc/[0-9]*/stat; do
		{ read -r line <"$stat"; } 2>/dev/null || continue
		set -- ${line##*) } # state parent group …
		echo "${line%% *} $2 $3"
	done
}
children=$(list_processes | while read -r pid parent group; do
	if [ "$parent" = "$leader" ] && [ "$group" != "$leader" ]; then echo "$pid"; fi
done)
kill -9 -$leader $children
[ "$mark" = 0 ] || for _ in 1 2 3; do
	for file in $(grep -ls "$mark" /proc/[0-9]*/limits /proc/[0-9]*/environ); do
		file=${file#/proc/}
		kill -9 "${file%/*}"
	done
done
for path; do rm -f "$path$leader"; done`

// guard is a running watchdog.
type guard struct {
	cmd  *exec.Cmd
	pipe *os.File
}

// newGuard starts a watchdog, before there is any process that could outlive this
// program.
func newGuard(litter ...string) (*guard, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("watchdog: %w", err)
	}
	defer r.Close()
	cmd := exec.Command("/bin/sh", append([]string{"-c", watchdog, "sh"}, litter...)...)
	cmd.Stdin = r
	// In its own group it survives both a kill of the guarded group and an interrupt
	// typed at the terminal.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		w.Close()
		return nil, fmt.Errorf("watchdog: %w", err)
	}
	return &guard{cmd, w}, nil
}

// watch sends the watchdog the group and the mark to kill.
func (g *guard) watch(leader int, m mark) error {
	_, err := fmt.Fprintln(g.pipe, leader, m)
	return err
}

// stop ends the watchdog. It is killed before its pipe ends, so it has no time to
// act.
func (g *guard) stop() {
	_ = g.cmd.Process.Kill()
	_ = g.cmd.Wait()
	g.pipe.Close()
}
