package experiment

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/stalemate-io/stalemate/internal/journal"
	"github.com/stalemate-io/stalemate/systems/own"
)

// watchdogFlag, as the first argument, makes any program that imports this package the watchdog of
// the run whose folder follows. If the run's program dies, the watchdog does what Clean would.
const watchdogFlag = "--stalemate-watchdog"

// watchdogTime is how long the watchdog tries to remove a run's data. Nodes have to recover first,
// and to notice that the clients are gone.
const watchdogTime = 2 * time.Minute

// The watchdog is here and not a command, so that it also works in tests and in users' programs.
func init() {
	if len(os.Args) != 3 || os.Args[1] != watchdogFlag {
		return
	}
	_, _ = io.Copy(io.Discard, os.Stdin) // which ends with the run's program
	if err := cleanAfterDeath(os.Args[2]); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	os.Exit(0)
}

// cleanAfterDeath cleans the folder of a run whose program has ended. Its journals stay locked a moment
// longer, and for as long as a Compose that it started still works.
func cleanAfterDeath(dir string) error {
	for end := time.Now().Add(watchdogTime); ; {
		time.Sleep(100 * time.Millisecond)
		err := cleanFolder(context.Background(), dir, watchdogTime, os.Stdout)
		if !errors.Is(err, journal.ErrInUse) || time.Now().After(end) {
			return err
		}
	}
}

// watchdogLog is the file in a run's folder in which its watchdog says what it did.
const watchdogLog = "watchdog.log"

// outlivesProgram reports whether a run breaks what does not end with this program: containers of the
// user, or whatever the commands of a file break.
func (p *plan) outlivesProgram() bool {
	_, adopts := p.choice()
	s, ofFile := p.System.(*own.System)
	return adopts || p.Pods != "" || (ofFile && s.HasCommandFaults())
}

// guardContainers starts a watchdog if the run needs one.
func (p *plan) guardContainers(dir string) (stop func(), err error) {
	if !p.outlivesProgram() {
		return func() {}, nil
	}
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	log, err := os.Create(filepath.Join(dir, watchdogLog))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd := exec.Command(program, watchdogFlag, dir)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, detached()
	if _, err = cmd.StdinPipe(); err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("the watchdog: %w", err)
	}
	return func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		_ = os.Remove(log.Name())
	}, nil
}
