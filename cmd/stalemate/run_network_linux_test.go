package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// addressesFile is an experiment whose nodes all listen on the same port.
const addressesFile = `name: store
ports: 80
processes:
  n1: ${stalemate} lab store --host ${ip} --port 80 --followers ${n2.ip}:80,${n3.ip}:80
  n2: &follower ${stalemate} lab store --host 0.0.0.0 --port 80
  n3: *follower
writes: n1
leader: n1
client: {read: 'GET /${key}', write: 'PUT /${key}'}
reads: {get: linearizable}
rate: 100
`

func needNamespaces(t *testing.T) {
	t.Helper()
	if err := places.FindNetwork(); err != nil {
		t.Skip(err)
	}
	t.Parallel()
}

func TestFaultsReachNodesWithTheirOwnAddresses(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	for i, fault := range []string{"isolate-node n2", "slow-link 1s n2", "reset-connections-node 50ms n2", "hold-connections-leader"} {
		t.Run(fault, func(t *testing.T) {
			if i > 0 { // after the partition
				needs.Declare(t, needs.Long)
			}
			needNamespaces(t)
			c := program(t, "run", "store.yaml", "--schedule", "schedule.txt", "--settle", "5s")
			write(t, c.Dir, "store.yaml", addressesFile)
			write(t, c.Dir, "schedule.txt", "at 500ms for 3s "+fault)
			out, said, _ := outcome(t, c)
			text, err := os.ReadFile(filepath.Join(c.Dir, "store", "latest", "verdict.json"))
			var v verdicts.Verdict
			if err == nil {
				err = json.Unmarshal(text, &v)
			}
			if err != nil || len(v.Tested.Faults) != 1 || !v.Tested.Faults[0].TookEffect {
				t.Fatalf("%v\n%s\n%s", err, out, said)
			}
			if strings.HasPrefix(fault, "isolate") && (v.Kept != verdicts.Violated || !strings.Contains(strings.Join(strings.Fields(out), " "), "n2 was cut off")) {
				t.Errorf("the node that was cut off is not found stale:\n%s", out)
			}
		})
	}
}

func TestNothingOfANetworkOutlivesAKill(t *testing.T) {
	needs.Declare(t, needs.Servers)
	needNamespaces(t)
	c := program(t, "run", "store.yaml", "--faults", "isolate-node", "--time", "30s") // or a stale read may end it before the fault
	write(t, c.Dir, "store.yaml", addressesFile)
	mark := "MARK=" + c.Dir
	c.Env = append(c.Environ(), mark)
	said, err := c.StderrPipe()
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(said); lines.Scan() && !strings.Contains(lines.Text(), "is cut off"); {
	}
	marked := func() (n int) {
		all, _ := filepath.Glob("/proc/[0-9]*/environ")
		for _, file := range all {
			if env, _ := os.ReadFile(file); bytes.Contains(env, []byte(mark+"\x00")) {
				n++
			}
		}
		return n
	}
	if n := marked(); n < 5 {
		t.Errorf("%d processes run, want at least stalemate, its dialler and three nodes", n)
	}
	_ = c.Process.Kill()
	_ = c.Wait()
	for end := time.Now().Add(30 * time.Second); marked() > 0; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("%d processes are left", marked())
		}
	}
}
