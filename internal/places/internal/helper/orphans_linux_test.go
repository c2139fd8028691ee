package helper

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestTheFirstProcessReapsOrphans(t *testing.T) {
	if os.Getpid() != 1 {
		cmd := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.run=^"+t.Name()+"$")
		cmd.SysProcAttr = &syscall.SysProcAttr{
			Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWPID,
			UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		}
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState == nil {
			t.Skip("no namespaces:", err)
		} else if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return
	}
	ReapOrphans()
	out, _ := exec.Command("sh", "-c", "sleep 600 >&- 2>&- & echo $!").Output() // there is no status to wait for
	orphan, err := strconv.Atoi(strings.TrimSpace(string(out)))
	if err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(time.Minute); syscall.Kill(orphan, syscall.SIGKILL) == nil; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("the orphan is not reaped")
		}
	}
}
