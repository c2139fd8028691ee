package helper

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// daemonStartTime is how long a server may take to listen after its start command has left no process behind. It may
// have become a daemon, or be the child of a supervisor.
const daemonStartTime = 10 * time.Second

// commandControl stops a server with signals, and starts it with the user's command.
type commandControl struct {
	Management
	// These describe the latest start. The command leads a session of its own, which a server usually stays in.
	session int
	began   time.Time
	exit    chan error
}

func (c *commandControl) listProcesses(listener int) []int {
	tree := readProcessTree()
	return tree.selectProcesses(func(process int) bool {
		if listener != 0 {
			return tree.isInFamily(process, listener)
		}
		return c.session != 0 && statNumber(process, sessionField) == c.session
	})
}

// beginStop refuses to stop a server that could not be started again.
func (c *commandControl) beginStop() error {
	if c.StartCommand == "" {
		return errors.New("its server has no unit of systemd and no start command, so it could not be started again")
	}
	return nil
}

func (*commandControl) awaitStop() error { return nil }

func (c *commandControl) shutDown(listener int) (timedOutAfter time.Duration, err error) {
	processes := c.listProcesses(listener)
	if listener != 0 {
		_ = syscall.Kill(listener, syscall.SIGTERM) // it may have ended
	}
	if awaitEnd(processes, systems.DefaultGracePeriod) == nil {
		return 0, nil
	}
	killAll(processes)
	return systems.DefaultGracePeriod, awaitEnd(processes, killTimeout)
}

// start runs the command as the user who has logged in. Its output is dropped, since the server outlives this helper.
func (c *commandControl) start() error {
	cmd := exec.Command("/bin/sh", "-c", c.StartCommand)
	shell := fmt.Sprint("/proc/", c.LoginShell)
	environment, err := os.ReadFile(shell + "/environ")
	if err != nil {
		return err
	}
	cmd.Env = strings.FieldsFunc(string(environment), func(r rune) bool { return r == 0 })
	cmd.Dir, _ = os.Readlink(shell + "/cwd")
	user, err := credentialOf(shell)
	if err != nil {
		return err
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Credential: user}
	if err := cmd.Start(); err != nil {
		return err
	}
	exit := make(chan error, 1)
	go func() { exit <- cmd.Wait() }()
	c.session = cmd.Process.Pid
	c.began = time.Now()
	c.exit = exit
	return nil
}

func (c *commandControl) errIfStartFailed() error {
	select {
	case err := <-c.exit:
		if err != nil {
			return fmt.Errorf("the start command has failed: %w", err)
		}
	default:
	}
	if time.Since(c.began) < daemonStartTime || len(c.listProcesses(0)) > 0 {
		return nil
	}
	return errors.New("the start command has left no process")
}

// credentialLines matches the user, the group and the further groups in /proc/PID/status.
var credentialLines = regexp.MustCompile(`(?ms)^Uid:\s+(\d+).*^Gid:\s+(\d+).*^Groups:([^\n]*)`)

func credentialOf(processDir string) (*syscall.Credential, error) {
	status, err := os.ReadFile(processDir + "/status")
	if err != nil {
		return nil, err
	}
	match := credentialLines.FindSubmatch(status)
	if match == nil {
		return nil, fmt.Errorf("%s/status names no user", processDir)
	}
	var ids []uint32
	for _, field := range bytes.Fields(bytes.Join(match[1:], []byte(" "))) {
		id, err := strconv.ParseUint(string(field), 10, 32)
		if err != nil {
			return nil, err
		}
		ids = append(ids, uint32(id))
	}
	return &syscall.Credential{Uid: ids[0], Gid: ids[1], Groups: ids[2:]}, nil
}
