package virtual

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/experiment/internal/place/virtual/kernel"
	"github.com/stalemate-io/stalemate/experiment/internal/seeded"
)

// Program is a main package that some nodes run, each start in a real process. The user's functions are then clients,
// which run in this process as a part of the node.
type Program struct {
	Source seeded.Source
	// Built is set before a run.
	Built seeded.Main
	Nodes []string
	// Command is called within the node, before each start.
	Command func(Machine) (args, env []string)
	// RestartAfter is 0 if an exit is a finding.
	RestartAfter time.Duration
}

// ProgramOf returns that of a node, or nil.
func (s *Store) ProgramOf(node string) *Program {
	for i, p := range s.Programs {
		if slices.Contains(p.Nodes, node) {
			return &s.Programs[i]
		}
	}
	return nil
}

// The directories beside a node's own have these suffixes. One has a link to its program, so that the command of each
// process names its node.
const (
	ProgramDirSuffix = ".bin"
	tempDirSuffix    = ".tmp"
)

const (
	// restTime is after how long a program counts as started, even if it still waits for its disk.
	restTime = time.Second
	// connectEvery is the pause between two tries to make a client.
	connectEvery = 50 * time.Millisecond
)

// runProgram starts the program, reports that, and makes its client. A server may not listen before it has found its peers.
func (p *process) runProgram(m Machine, started chan<- error) {
	err := p.execProgram(m)
	started <- err
	for err == nil && p.callStart(m) != nil {
		time.Sleep(connectEvery)
	}
}

func (p *process) execProgram(m Machine) (err error) {
	n := p.node
	args, env := n.program.Command(m)
	starting, rests := context.WithTimeout(context.Background(), restTime)
	defer rests()
	program := kernel.Program{TempDir: m.Dir + tempDirSuffix, Clock: n.currentClock, Rests: rests, Ended: p.programEnded}
	program.GuestCommand = seeded.GuestCommand{
		Main: n.program.Built, Path: filepath.Join(m.Dir+ProgramDirSuffix, n.program.Built.Name), Dir: m.Dir, Args: args,
		Env: slices.Concat(usualEnvironment(), []string{"HOME=" + m.Dir, "TMPDIR=" + program.TempDir, "HOSTNAME=" + n.name}, env),
	}
	isFirst := false
	seeded.AsKernel(func() { isFirst, err = install(program) })
	if err != nil {
		return err
	}
	if n.name == n.cluster.place.DebuggedNode {
		program.Debugging = seeded.StopAtExit
		if isFirst {
			program.Debugging |= seeded.StopAtStart
		}
	}
	if err := n.cluster.place.Kernel.Exec(program); err != nil {
		return err
	}
	<-starting.Done()
	return nil
}

// usualEnvironment has few of the test's variables, so that a schedule plays alike in another shell.
func usualEnvironment() []string {
	env := []string{"TZ=UTC", "GOGC=400", "GORACE=halt_on_error=1 atexit_sleep_ms=0"}
	for _, name := range []string{"PATH", "LD_LIBRARY_PATH", "GOGC", "GOMEMLIMIT"} {
		if value, ok := os.LookupEnv(name); ok {
			env = append(env, name+"="+value)
		}
	}
	return env
}

// install makes the files that a program needs beside its node's directory.
func install(p kernel.Program) (isFirst bool, err error) {
	if err := os.Mkdir(filepath.Dir(p.Path), 0o700); errors.Is(err, fs.ErrExist) {
		return false, nil
	}
	return true, errors.Join(os.Symlink(string(p.Main.Program), p.Path), os.Mkdir(p.TempDir, 0o700))
}

func (n *node) currentClock() seeded.Clock {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.clock
}

// restartLater does what a supervisor would, unless a fault kills the node meanwhile. That fault then starts it.
func (n *node) restartLater() {
	kills := n.kills.Load()
	seeded.OutsideOfNodes(func() {
		time.AfterFunc(n.program.RestartAfter, func() {
			n.gate.awaitOpen(context.Background())
			if n.kills.Load() == kills {
				_ = n.start(context.Background()) // the cluster's method Died has the error
			}
		})
	})
}

// These match parts of what Go's runtime prints when it ends a program.
var (
	crashStart = regexp.MustCompile(`(?m)^(panic: |fatal error: |WARNING: DATA RACE|SIG[A-Z]+: )`)
	// firstStack skips that of a thread, which is called goroutine 0.
	firstStack      = regexp.MustCompile(`(?ms)^goroutine [1-9].*?\n\n`)
	varyingInStacks = regexp.MustCompile(`(?m)\(((0x|\{|_|\.\.\.)[^()\n]*)?\)$| \+0x[0-9a-f]+| in goroutine \d+$| (gp|mp|m|fp|sp|pc)=\w+`)
	goroutineNumber = regexp.MustCompile(`([Gg]oroutine) \d+`)
	address         = regexp.MustCompile(`0x[0-9a-f]{6,}`)
)

func (p *process) programEnded(status int, lastWords string) {
	p.node.cluster.place.Supervisor.ProgramEnded(p.Start, lastWords)
	p.printed.flush()
	start := crashStart.FindStringIndex(lastWords)
	if start == nil {
		fmt.Fprint(p.printed, lastWords)
		p.exit(status)
		return
	}
	before := address.ReplaceAllString(lastWords[:start[0]], "0x…")
	e := Exit{Start: p.Start, Status: status, Text: before + repeatableCrash(lastWords[start[0]:]), isCrash: true}
	e.Line, _, _ = strings.Cut(e.Text[len(before):], "\n")
	fmt.Fprint(p.printed, e.Text)
	p.endByItself(e)
}

// repeatableCrash returns the message and the first stack of a crash, without the numbers that differ between plays.
// It indents all lines but the first, so that they count as one record of the log.
func repeatableCrash(text string) string {
	if stack := firstStack.FindStringIndex(text); stack != nil {
		text = text[:stack[1]]
	}
	text = varyingInStacks.ReplaceAllString(text, "")
	text = goroutineNumber.ReplaceAllString(text, "$1")
	text = address.ReplaceAllString(text, "0x…")
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == '\n' }), "\n  ") + "\n"
}
