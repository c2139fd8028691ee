package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func electionRun(t *testing.T, text, flags string) *exec.Cmd {
	t.Helper()
	return experimentCommand(t, "run", "leads: became leader\n"+text, flags)
}

// experimentCommand returns a command on an experiment, in whose text SCRIPTS stands for testdata/elections.
func experimentCommand(t *testing.T, command, text, flags string) *exec.Cmd {
	t.Helper()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip(err)
	}
	scripts, err := filepath.Abs("testdata/elections")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "app.yaml")
	text = strings.ReplaceAll(text, "SCRIPTS", "'"+scripts+"'")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return program(t, append([]string{command, file}, strings.Fields(flags)...)...)
}

const (
	twoInstances = "instances: 2\ncommand: "
	queued       = "instances: 3\ncommand: python3 SCRIPTS/candidates.py candidate ${store.host} ${store.port}\n" +
		"store: queue\nprocesses:\n  queue: python3 SCRIPTS/candidates.py store ${port}"
)

func TestATerminalBringsTheLinesThatABufferWouldKeep(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	c := electionRun(t, twoInstances+"python3 -E SCRIPTS/instance.py ${dir}/../terms\nterminal: true", "--faults pause-leader")
	expectWithoutSecrets(t, c, exitViolated, "verdict two leaders")
}

func TestALogFileIsReadAndKeptWithoutSecrets(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	const command = "python3 SCRIPTS/instance.py ${dir}/../terms --password hunter2b >${dir}/app.log\n"
	c := electionRun(t, twoInstances+command+"log-file: ${dir}/app.log\nworks: worked", "--faults pause-leader --by-work")
	expectWithoutSecrets(t, c, exitViolated, "did double work")
}

func TestProcessesThatOutliveTheirInstanceAreTold(t *testing.T) {
	needs.Declare(t, needs.Servers)
	if runtime.GOOS != "linux" {
		t.Skip("only Linux shows them")
	}
	t.Parallel()
	c := electionRun(t, twoInstances+"sleep 600 & python3 SCRIPTS/instance.py ${dir}/../terms", "--faults pause-leader")
	expectWithoutSecrets(t, c, exitViolated, "left processes running, which stalemate killed")
}

func TestACutBehindAProxyThatMovesNoLeadIsUndecided(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	c := electionRun(t, queued+" forever", "--faults isolate-leader --depose-within 1s")
	expectWithoutSecrets(t, c, exitUndecided, "isolate-leader moved no lead", "${ip}")
}

func TestStandbysThatLostTheirPlacesTakeTheLead(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	c := electionRun(t, queued, "--schedule schedule.txt")
	if err := os.WriteFile(filepath.Join(c.Dir, "schedule.txt"), []byte("at 1s for 4s expire-standbys\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	expectWithoutSecrets(t, c, exitViolated, "of them at once", "took effect: expire-standbys", "kill-leader")
}
