package virtual

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/kernel"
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
	// Once is set for a tool that sets the cluster up. Its Nodes have programs of their own.
	Once bool
}

// ProgramOf returns the program that a node runs, or nil.
func (s *System) ProgramOf(node string) *Program {
	for i, p := range s.Programs {
		if !p.Once && slices.Contains(p.Nodes, node) {
			return &s.Programs[i]
		}
	}
	return nil
}

// The directories beside a node's own have these suffixes. One has a link to its program, so that the command of each
// process names its node.
const (
	ProgramDirSuffix = ".bin"
	toolDirSuffix    = ".tools"
	tempDirSuffix    = ".tmp"
)

const (
	// assumeStartedAfter is after how long a program counts as started, even if it still waits for its disk.
	assumeStartedAfter = time.Second
	// connectRetryInterval is the pause between two tries to make a client.
	connectRetryInterval = 50 * time.Millisecond
)

// runProgram starts the program, reports that, and makes its client. A server may not listen before it has found its peers.
func (p *incarnation) runProgram(started chan<- error) {
	err := p.startProgram()
	started <- err
	for err == nil && p.callStart() != nil {
		time.Sleep(connectRetryInterval)
	}
}

func (p *incarnation) startProgram() error {
	program := p.commandOf(p.node.program)
	starting, rests := context.WithTimeout(context.Background(), assumeStartedAfter)
	defer rests()
	program.Output = p.printed
	program.Rests = rests
	program.Ended = p.programEnded
	if err := p.execProgram(program); err != nil {
		return err
	}
	<-starting.Done()
	return nil
}

// commandOf asks the user's functions how to start a program.
func (p *incarnation) commandOf(main *Program) kernel.Program {
	m := p.machine
	var args, env []string
	p.Files.Install(func() { args, env = main.Command(m) })
	program := kernel.Program{TempDir: m.Dir + tempDirSuffix, IsTool: main.Once, Clock: p.node.currentClock}
	suffix := ProgramDirSuffix
	if main.Once {
		suffix = toolDirSuffix
	}
	program.GuestCommand = seeded.GuestCommand{
		Main: main.Built, Path: filepath.Join(m.Dir+suffix, main.Built.Name), Dir: m.Dir, Args: args,
		Env: slices.Concat(usualEnvironment(), []string{"HOME=" + m.Dir, "TMPDIR=" + program.TempDir, "HOSTNAME=" + m.Name}, env),
	}
	return program
}

func (p *incarnation) execProgram(program kernel.Program) (err error) {
	place := p.node.cluster.deployment
	isFirst := false
	seeded.AsKernel(func() { isFirst, err = installProgram(program) })
	if err != nil {
		return err
	}
	if p.Node == place.DebuggedNode && !program.IsTool {
		program.Debugging = seeded.StopAtExit
		if isFirst {
			program.Debugging |= seeded.StopAtStart
		}
	}
	return place.Kernel.Exec(program)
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

// installProgram makes the files that a program needs beside its node's directory.
func installProgram(p kernel.Program) (isFirst bool, err error) {
	target := string(p.Main.Program)
	if linked, err := os.Readlink(p.Path); err == nil && linked == target {
		return false, nil
	}
	// An earlier tool may have had the same name.
	return true, errors.Join(os.MkdirAll(filepath.Dir(p.Path), 0o700), os.RemoveAll(p.Path), os.Symlink(target, p.Path), os.MkdirAll(p.TempDir, 0o700))
}

func (n *node) currentClock() seeded.Clock {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.clock
}

// restartLater does what a supervisor would, unless a fault kills the node meanwhile. That fault then starts it.
func (n *node) restartLater(e Exit) {
	n.mu.Lock()
	n.exits++
	n.lastExit = e
	n.mu.Unlock()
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

// exitsWarning says why a node is down that keeps exiting, which its supervisor would hide.
func (n *node) exitsWarning() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.exits < 2 {
		return nil
	}
	return []string{fmt.Sprintf("%s has exited %d times by itself, last with status %d: %s", n.name, n.exits, n.lastExit.Status, cmp.Or(n.lastExit.Line, "it printed nothing"))}
}

// These match parts of what Go's runtime prints when it ends a program.
var (
	crashStart = regexp.MustCompile(`(?m)^(panic: |fatal error: |WARNING: DATA RACE|SIG[A-Z]+: )`)
	// firstStack matches the first stack in a dump. It skips the stack of a thread, which is called goroutine 0.
	firstStack      = regexp.MustCompile(`(?ms)^goroutine [1-9].*?\n\n`)
	varyingInStacks = regexp.MustCompile(`(?m)\(((0x|\{|_|\.\.\.)[^()\n]*)?\)$| \+0x[0-9a-f]+| in goroutine \d+$| (gp|mp|m|fp|sp|pc)=\w+`)
	goroutineNumber = regexp.MustCompile(`([Gg]oroutine) \d+`)
	address         = regexp.MustCompile(`0x[0-9a-f]{6,}`)
)

func (p *incarnation) programEnded(status int, lastWords string) {
	p.node.cluster.deployment.Supervisor.ProgramEnded(p.IncarnationID, lastWords)
	p.printed.flush()
	start := crashStart.FindStringIndex(lastWords)
	if start == nil {
		fmt.Fprint(p.printed, lastWords)
		p.recordExit(status)
		return
	}
	before := address.ReplaceAllString(lastWords[:start[0]], "0x…")
	e := Exit{IncarnationID: p.IncarnationID, Status: status, Text: before + repeatableCrash(lastWords[start[0]:]), IsCrash: true}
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
