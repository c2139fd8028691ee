package place

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/machine/background"
)

// WatchdogFlag, as the first argument, makes any program that imports package experiment the watchdog of
// the run whose folder follows. If the run's program dies, the watchdog does what stalemate clean would.
const WatchdogFlag = "--stalemate-watchdog"

// watchdogLog is the file in a run's folder in which its watchdog says what it did.
const watchdogLog = "watchdog.log"

// outlivesProgram reports whether a run breaks what does not end with this program: containers or pods of
// the user, or whatever the commands of a file break.
func outlivesProgram(site plan.Site) bool {
	hasCommandFaults := site.System.Abilities().HasCommandFaults
	return site.UsersHosts || (hasCommandFaults != nil && hasCommandFaults())
}

// StartWatchdog starts a watchdog for the folder of a run, if that needs one.
func StartWatchdog(site plan.Site, dir string) (stop func(), err error) {
	if !outlivesProgram(site) {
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
	cmd := exec.Command(program, WatchdogFlag, dir)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, background.DetachedProcAttr()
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
