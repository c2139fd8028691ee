package main

import (
	"cmp"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/hosttest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// changeUnit returns a script that adds settings to the section Service of a unit.
func changeUnit(name string, settings ...string) string {
	return "mkdir -p /run/units/" + name + ".service.d\n" +
		"cat >/run/units/" + name + ".service.d/test.conf <<'END'\n[Service]\n" + strings.Join(settings, "\n") + "\nEND\n" +
		"systemctl daemon-reload\n"
}

// killDuringFault kills stalemate once its first fault is in force.
func killDuringFault(t *testing.T, c *exec.Cmd) {
	t.Helper()
	startUntilFault(t, c)
	if err := c.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = c.Wait() // it was killed
}

func TestFaultsAreRefusedIfAHostIsMissing(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	hosttest.Install(t, "zookeeper")
	const missing = "server 2 at h2.internal:2888 is in none of the given hosts"
	for _, words := range []string{"run zookeeper --faults isolate-leader --yes", "run zookeeper --faults kill --dry-run", "hunt zookeeper --dry-run"} {
		_, said, code := outcome(t, program(t, strings.Fields(words+" --ssh h3,h1")...))
		if code != 254 || !strings.Contains(strings.Join(strings.Fields(said), " "), missing) {
			t.Errorf("%s: exit code %d: %s", words, code, said)
		}
	}
	requireOutput(t, program(t, strings.Fields("run zookeeper --time 3s --ssh h3,h1")...), `(?m)^PASS: `)
	requireOnEachHost(t, nothingIsLeft)
}

func TestServersThatExecStopEndsAreStartedAgain(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	hosttest.Install(t, "zookeeper", "bystander")
	// Like the script of Kafka, this signals processes by their name. systemd takes that for a clean end.
	requireOnEachHost(t, changeUnit("zookeeper", "ExecStop=-/usr/bin/pkill -u server python3|java"))
	c := onHosts(t, "run zookeeper --yes", "at 1s for 3s terminate-node h1", "at 20s for 3s kill-node h2")
	requireOutput(t, c, `(?s)on h1, python3 at port 8000 also ended.*bystander.service\s+was\s+started\s+again.*on h2, python3`)
	requireOnEachHost(t, hosttest.ZooKeeperServes+"\n"+othersAreReached)

	killDuringFault(t, onHosts(t, "run zookeeper --yes", "at 1s for 5m kill-all"))
	for _, script := range []string{hosttest.ZooKeeperServes, othersAreReached, noDataIsLeft, nothingIsLeft} {
		hosttest.Await(t, script)
	}

	// Nothing could start this one again.
	requireOnEachHost(t, `cp /usr/bin/python3 /var/lib/bystander/java
		sudo -u server setsid /var/lib/bystander/java -m http.server 8001 --directory org.apache.zookeeper.server.quorum.QuorumPeerMain </dev/null &>/dev/null &`)
	hosttest.Await(t, "exec 3<>/dev/tcp/localhost/8001")
	requireOutput(t, onHosts(t, "run zookeeper --faults kill --dry-run"), `the\s+ExecStop\s+of\s+zookeeper.service\s+may\s+also\s+end\s+process`)
}

func TestAServerUnderAnInitScriptIsStartedUntilItStays(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	hosttest.Install(t, "zookeeper")
	// This is what systemd makes of an init script.
	requireOnEachHost(t, "systemctl stop zookeeper\n"+changeUnit("zookeeper", "Type=forking", "RemainAfterExit=yes", "GuessMainPID=no", "Restart=no",
		"ExecStart=", `ExecStart=/bin/sh -c "/var/lib/zookeeper/start &"`)+"systemctl start zookeeper")
	hosttest.Await(t, hosttest.ZooKeeperServes)
	requireOnEachHost(t, hosttest.ExitOnce)
	requireOutput(t, onHosts(t, "run zookeeper --yes", "at 1s for 2s kill-node h1"), `(?s)1 of 1 took effect.*h1 refused to start|h1 refused to start.*1 of 1 took effect`)
	requireOnEachHost(t, hosttest.ZooKeeperServes)

	killDuringFault(t, onHosts(t, "run zookeeper --yes", "at 1s for 5m kill-all"))
	for _, script := range []string{hosttest.ZooKeeperServes, noDataIsLeft, nothingIsLeft} {
		hosttest.Await(t, script)
	}
}

func TestFaultsHitPatroniTogetherWithItsServer(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	hosttest.Install(t, "zookeeper", "patroni")
	const run = "run postgres --user postgres --rate 20 "
	requireOutput(t, onHosts(t, run+"--faults kill --dry-run"), `(?s)(faults hit all of patroni.service.*2181, 2888, 3888, 5432 and 8008.*){3}`)
	for _, fault := range []string{"isolate-leader", "kill-leader"} {
		c := onHosts(t, run+"--yes --restart-within 2m", "at 2s for 40s "+fault)
		out, said, code := outcome(t, c)
		// Replication is asynchronous, so the run may lose writes. But the old primary's restart is no crash.
		if code > 2 || strings.Contains(out, "crashed") || !hasReplacedLeader(t, c) {
			t.Fatalf("%s: exit code %d:\n%s%s", fault, code, said, out)
		}
		hosttest.Await(t, "curl -fsS localhost:8008/readiness")
	}
	requireOnEachHost(t, nothingIsLeft)
}

// hasReplacedLeader reports whether the first fault of a finished run has led to a new leader.
func hasReplacedLeader(t *testing.T, c *exec.Cmd) bool {
	t.Helper()
	var verdict struct {
		Tested struct {
			Faults []struct {
				LeaderChanged bool `json:"leader_changed"`
			}
		}
	}
	text, err := os.ReadFile(filepath.Join(c.Dir, "store", "latest", "verdict.json"))
	if err := cmp.Or(err, json.Unmarshal(text, &verdict)); err != nil {
		t.Fatal(err)
	}
	return len(verdict.Tested.Faults) > 0 && verdict.Tested.Faults[0].LeaderChanged
}
