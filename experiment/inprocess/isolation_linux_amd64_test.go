package inprocess_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// These tests keep a node apart from the other nodes, and from the real machine.

func TestALargeDirectoryIsListedInOrder(t *testing.T) {
	needs.Declare(t, needs.Slow)
	expectLogged(t, onNode(t, "n2", func(n *inprocess.Node) {
		for i := range 600 {
			must(0, os.WriteFile(fmt.Sprint(n.Dir, "/", i*7%600), nil, 0o600))
		}
		dir := must(os.Open(n.Dir))
		must(dir.Readdirnames(1))
		must(dir.Seek(0, io.SeekStart))
		names := must(dir.Readdirnames(0))
		n.Log.Print(len(names), " sorted: ", slices.IsSorted(names))
	}), "", "600 sorted: true")
}

func TestEachNodeHasItsOwnUmask(t *testing.T) {
	needs.Declare(t, needs.Slow)
	expectLogged(t, withHabit(t, func(_ context.Context, n *inprocess.Node) {
		if mask, sets := map[string]int{"n1": 0o077, "n2": 0}[n.Name]; sets {
			syscall.Umask(mask)
		}
		time.Sleep(time.Millisecond)
		n.Log.Print(n.Name, " ", must(must(os.Create("new")).Stat()).Mode())
	}), "", "n1 -rw-------", "n2 -rw-rw-rw-", "n3 -rw-r--r--")
}

func TestANodeCannotChangeTheFilesOfTheTest(t *testing.T) {
	needs.Declare(t, needs.Slow)
	const file = "testdata/kill-n2.txt"
	mode := must(os.Stat(file)).Mode()
	expectLogged(t, onNode(t, "n2", func(n *inprocess.Node) {
		must(0, os.Symlink(must(filepath.Abs(file)), "file"))
		must(0, os.Symlink(must(filepath.Abs("testdata")), "directory"))
		_, opened := os.OpenFile("file", os.O_WRONLY, 0)
		for i, err := range []error{
			opened, must(os.Open(file)).Chmod(mode), os.Chmod("file", mode), os.Mkdir("directory/server", 0o700),
			os.Link("directory/kill-n2.txt", "link"),
		} {
			check(errors.Is(err, syscall.EROFS), fmt.Sprint(i, err))
		}
		n.Log.Print("all refused")
	}), "", "all refused")
}

func TestAUnixSocketLeadsOnlyToItsOwnNode(t *testing.T) {
	needs.Declare(t, needs.Slow)
	outside := must(net.Listen("unix", ""))
	defer outside.Close()
	expectLogged(t, withHabit(t, func(_ context.Context, n *inprocess.Node) {
		_, err := net.Dial("unix", outside.Addr().String())
		check(errors.Is(err, syscall.ECONNREFUSED), err)
		var heard []string
		for _, name := range []string{"admin.sock", "@admin", os.TempDir() + "/admin.sock"} {
			_ = os.Remove(name) // only a restart has one
			l := must(net.Listen("unix", name))
			go func() { must(must(l.Accept()).Write([]byte(n.Name))) }()
			time.Sleep(time.Millisecond)
			heard = append(heard, string(must(io.ReadAll(io.LimitReader(must(net.Dial("unix", name)), 2)))))
		}
		n.Log.Print(n.Name, heard)
	}), "kill-node,folder-power-loss-node", "n1[n1 n1 n1]", "n2[n2 n2 n2]")
}

func TestADaemonEndsWithItsNodeAndWithNoOther(t *testing.T) {
	needs.Declare(t, needs.Slow)
	daemons := map[string]int{}
	c := withHabit(t, func(_ context.Context, n *inprocess.Node) {
		shell := exec.Command("sh")
		shell.Stdin = strings.NewReader("env -i setsid sleep 1000 >&- 2>&- & echo $!")
		pid := must(strconv.Atoi(strings.TrimSpace(string(must(shell.Output())))))
		if former := daemons[n.Name]; former != 0 {
			sleeps := func(pid int) bool {
				return exec.Command("grep", "-q", "(sleep) S", fmt.Sprint("/proc/", pid, "/stat")).Run() == nil
			}
			n.Log.Print("own: ", sleeps(former), ", other: ", sleeps(daemons["n1"]))
		}
		daemons[n.Name] = pid
		n.Log.Print("daemon ", pid)
	})
	c.Settings = map[string]string{}
	setSchedule(t, c, "3s", "at 1s for 1s kill-node n2")
	logged := fileOfRun(c.Run(t, "").Dir, "servers.tsv")
	if !strings.Contains(logged, "own: false, other: true") {
		t.Error(logged)
	}
	for _, found := range regexp.MustCompile(`daemon (\d+)`).FindAllStringSubmatch(logged, -1) {
		if state, _ := stateOf(must(strconv.Atoi(found[1]))); state == "S" {
			t.Errorf("the %s is left", found[0])
		}
	}
}
