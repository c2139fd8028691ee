package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestTheWatchdogHealsTheFaultOfAFile(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	dir := elsewhere(t, "time: 5s", "time: 60s", "fault-for: 1s", "fault-for: 50s", "fault-every: 5s", "fault-every: 60s")
	run := in(t, dir, "run", "staging.yaml", "--yes")
	if err := run.Start(); err != nil {
		t.Fatal(err)
	}
	await := func(name string) {
		t.Helper()
		eventually(t, func() string {
			if exists(dir, name) {
				return ""
			}
			return "nothing was " + name
		})
	}
	await("broken")
	_ = run.Process.Kill()
	_ = run.Wait()
	await("healed")
	if out, _, _ := outcome(t, in(t, dir, "clean")); strings.Contains(out, "healing") || exists(dir, "broken") {
		t.Errorf("the watchdog left something: %s", out)
	}
}

func TestCleanHealsWhatAReleasedVersionLeft(t *testing.T) {
	t.Parallel()
	dir := program(t).Dir
	nodes := filepath.Join(dir, "store", "staging", "1", "nodes")
	if err := os.MkdirAll(nodes, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, n := range []string{"1", "2"} {
		write(t, nodes, "to-heal-"+n+".json", fmt.Sprintf(`{"heal":"touch healed%s","folder":%q,"timeout":60000000000}`, n, dir))
	}
	out, said, _ := outcome(t, in(t, dir, "clean"))
	if !strings.Contains(out, "healing: the command in ") || !exists(dir, "healed1") || !exists(dir, "healed2") || exists(nodes, "to-heal-1.json") {
		t.Errorf("%s%s", out, said)
	}
}
