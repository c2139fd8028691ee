package local

import (
	"os/exec"
	"syscall"
	"testing"
)

func TestADaemonThatEndsIsReapedWhileItsNodeRuns(t *testing.T) {
	scripts := map[string]string{
		"in its own session":  daemons["without an environment"],
		"in the node's group": `(sh -c 'echo $$; exec sleep 600' &)`,
	}
	for name, script := range scripts {
		t.Run(name, func(t *testing.T) {
			bystander := exec.Command("/bin/sh", "-c", "exit 7")
			bystander.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
			if err := bystander.Start(); err != nil {
				t.Fatal(err)
			}
			await(t, "another child to end", func() bool { return hasEnded(bystander.Process.Pid) })

			m, daemon := withDaemon(t, script)
			if err := syscall.Kill(daemon, syscall.SIGKILL); err != nil {
				t.Fatal(err)
			}
			await(t, "the daemon's id to be free", func() bool { return state(daemon) == "" })
			if err := m.Died(); err != nil {
				t.Error(err)
			}
			err := bystander.Wait()
			if bystander.ProcessState.ExitCode() != 7 {
				t.Errorf("the other child lost its exit status: %v", err)
			}
		})
	}
}
