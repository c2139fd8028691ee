package helper

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// serviceGroup matches the control group of a system service. A user's own services are below user.slice.
var serviceGroup = regexp.MustCompile(`(?m)^\d+:(?:name=systemd)?:.*/system\.slice/(?:[^/\n]+\.slice/)*([^/\n]+\.service)(?:/.*)?$`)

// unitOf returns the service of systemd that a process belongs to, or "".
func unitOf(process int) string {
	groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", process))
	return unitIn(groups)
}

func unitIn(groups []byte) string {
	if match := serviceGroup.FindSubmatch(groups); match != nil {
		return string(match[1])
	}
	return ""
}

func (tree processTree) processesOfUnit(unit string) []int {
	return tree.selectProcesses(func(process int) bool { return unitOf(process) == unit })
}

// wrappers are the programs that may run a server within its own unit.
var wrappers = []string{"sh", "bash", "dash", "busybox", "su", "runuser", "sudo"}

// withOwnUnit adds the unit that runs a server and nothing else but its manager, if systemctl can start that again. A
// server that somebody has started by hand may be in the unit of sshd or cron, which a fault must never stop.
func (t socketTable) withOwnUnit(server Server) Server {
	unit := unitOf(server.PID)
	// systemd forgets a transient unit when that stops.
	if unit == "" || unitProperty(unit, "LoadState") != "loaded" || unitProperty(unit, "Transient") == "yes" {
		return server
	}
	if !t.tree.isAloneIn(unit, server.PID) {
		server.Manager = t.managerOf(server.PID, unit)
		if server.Manager == 0 {
			return server
		}
	}
	server.Unit = unit
	server.HasStopCommand = unitProperty(unit, "ExecStop") != ""
	return server
}

// isAloneIn reports whether a unit has only a server and its wrappers.
func (tree processTree) isAloneIn(unit string, server int) bool {
	for _, process := range tree.processesOfUnit(unit) {
		program, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", process))
		isWrapper := slices.Contains(wrappers, filepath.Base(program)) || slices.Contains(wrappers, commandName(process))
		wrapsServer := isWrapper && tree.isInFamily(server, process)
		if !wrapsServer && !tree.isInFamily(process, server) {
			return false
		}
	}
	return true
}

// mainProcessOf returns 0 if a unit has none.
func mainProcessOf(unit string) int {
	process, _ := strconv.Atoi(unitProperty(unit, "MainPID"))
	return process
}

func systemctl(args ...string) (output string, err error) {
	out, err := exec.Command("systemctl", args...).CombinedOutput()
	output = string(bytes.TrimSpace(out))
	if err != nil {
		return "", fmt.Errorf("systemctl %s: %w: %s", strings.Join(args, " "), err, output)
	}
	return output, nil
}

// unitProperty returns "" if systemd does not answer.
func unitProperty(unit, name string) string {
	line, _ := systemctl("show", "--property="+name, "--", unit)
	return strings.TrimPrefix(line, name+"=")
}

// onlyThisUnit keeps systemd from also stopping the units that require one, as Kafka's often requires ZooKeeper's.
const onlyThisUnit = "--job-mode=ignore-dependencies"

// unitControl stops and starts a server through systemd. A stopped unit stays down whatever its setting Restart says.
type unitControl struct {
	unit string
	// bound are the units that systemd has stopped together with it, because of their setting BindsTo.
	bound []string
	// startsAlone keeps a start from bringing up the units that this one requires, which a fault may have stopped.
	startsAlone bool
}

func (u *unitControl) listProcesses(int) []int { return readProcessTree().processesOfUnit(u.unit) }

// beginStop asks systemd to stop the unit, and does not wait.
func (u *unitControl) beginStop() error {
	for _, other := range strings.Fields(unitProperty(u.unit, "BoundBy")) {
		if unitProperty(other, "ActiveState") == "active" {
			u.bound = append(u.bound, other)
		}
	}
	_, err := systemctl("stop", "--no-block", onlyThisUnit, "--", u.unit)
	return err
}

func (u *unitControl) awaitStop() error {
	_, err := systemctl("stop", onlyThisUnit, "--", u.unit)
	return err
}

func (u *unitControl) shutDown(int) (timedOutAfter time.Duration, err error) {
	began := time.Now()
	err = u.awaitStop()
	if unitProperty(u.unit, "Result") == "timeout" {
		timedOutAfter = time.Since(began).Round(time.Second)
	}
	return timedOutAfter, err
}

func (u *unitControl) start() error {
	// A start does nothing to a unit that is still active without its server.
	if u.errIfStartFailed() != nil {
		if err := u.awaitStop(); err != nil {
			return err
		}
	}
	// This resets the count of starts, whose limit a few kills would exceed. It fails for a unit that is not loaded.
	_, _ = systemctl("reset-failed", "--", u.unit)
	// A server may report that it is ready only once a majority runs.
	command := []string{"start", "--no-block"}
	if u.startsAlone {
		command = append(command, onlyThisUnit)
	}
	_, err := systemctl(slices.Concat(command, []string{"--", u.unit}, u.bound)...)
	if err == nil {
		u.bound = nil
	}
	return err
}

func (u *unitControl) errIfStartFailed() error {
	hasJob := !slices.Contains([]string{"", "0"}, unitProperty(u.unit, "Job"))
	state := unitProperty(u.unit, "ActiveState")
	switch {
	case hasJob || state == "activating":
		return nil
	case state != "active":
		return fmt.Errorf("%s has ended with the result %s", u.unit, unitProperty(u.unit, "Result"))
	case len(u.listProcesses(0)) == 0: // RemainAfterExit keeps it active, which systemd sets for init scripts
		return fmt.Errorf("%s has no process left", u.unit)
	}
	return nil
}
