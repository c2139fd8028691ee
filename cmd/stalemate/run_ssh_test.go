package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/testing/hosttest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

const (
	// nothingIsLeft succeeds on a host that has no file, process, interface or setting of a helper.
	nothingIsLeft = `
		left="$(ls -d /tmp/stalemate* /sys/class/net/stalemate* 2>/dev/null || true)$(ip rule | grep port || true)"
		left+=$(pgrep -a helper || pgrep -a journalctl || pgrep -ax tail || true)
		echo "$left"
		[ -z "$left" ]
		grep -x 0 /proc/sys/net/ipv4/conf/eth0/rp_filter`
	// noDataIsLeft succeeds if ZooKeeper has only its own five znodes.
	noDataIsLeft = `exec 3<>/dev/tcp/localhost/2181; echo srvr >&3; timeout 2 grep 'Node count: 5$' <&3`
	// othersAreReached succeeds if a host reaches the other services of all hosts.
	othersAreReached = `for h in h1 h2 h3; do for port in 22 8000; do timeout 3 bash -c "exec 3<>/dev/tcp/$h.internal/$port"; done; done`
	// startByHand takes ZooKeeper away from systemd, and starts it as the user who logs in.
	startByHand = `
		systemctl stop zookeeper
		chown -R tester /var/lib/zookeeper
		sudo -u tester setsid /var/lib/zookeeper/start </dev/null >>/var/lib/zookeeper/out 2>&1 &`
)

// onHosts returns a command for the hosts, whose folder has a schedule with the given lines.
func onHosts(t *testing.T, words string, schedule ...string) *exec.Cmd {
	t.Helper()
	c := program(t, append(strings.Fields(words), "--ssh", hosttest.List)...)
	if len(schedule) > 0 {
		c.Args = append(c.Args, "--schedule", "schedule.txt")
		if err := os.WriteFile(filepath.Join(c.Dir, "schedule.txt"), []byte(strings.Join(schedule, "\n")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

func requireOutput(t *testing.T, c *exec.Cmd, pattern string) {
	t.Helper()
	out, said, _ := outcome(t, c)
	if !regexp.MustCompile(pattern).MatchString(said + out) {
		t.Fatalf("%s: want %s, found:\n%s%s", c.Args[1:], pattern, said, out)
	}
}

func requireOnEachHost(t *testing.T, script string) {
	t.Helper()
	if err := hosttest.OnEach(script); err != nil {
		t.Fatalf("%s\n%v", script, err)
	}
}

// startUntilFault starts a run, and returns once its first fault is in force.
func startUntilFault(t *testing.T, c *exec.Cmd) {
	t.Helper()
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	awaitFault(t, c)
}

// awaitFault returns once the first fault of a run is in force.
func awaitFault(t *testing.T, c *exec.Cmd) {
	t.Helper()
	for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		// The history has one event before the fault is injected, and one after.
		history, _ := os.ReadFile(filepath.Join(c.Dir, "store", "latest", "history.jsonl"))
		if strings.Count(string(history), `"f":"start-`) >= 2 {
			return
		}
	}
	t.Fatal("no fault began")
}

func TestHostsAreShownAndLeftAloneWithoutAConfirmation(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	hosttest.Install(t, "zookeeper", "bystander")
	const plan = `(?s)h3 \(10.97.0.13\)\n +java .*QuorumPeerMain, process \d+, started by zookeeper.service\n.* ports 2888 and 3888\n.*kill-leader: `
	requireOutput(t, onHosts(t, "run zookeeper --faults kill --dry-run"), plan)
	requireOutput(t, onHosts(t, "run zookeeper --faults kill"), plan+".*--yes allows it")
	requireOutput(t, onHosts(t, "hunt zookeeper"), "(?s)trials choose from .*--yes allows it")
	requireOutput(t, onHosts(t, "run etcd"), "no host serves clients")
	requireOnEachHost(t, nothingIsLeft)
	requireOnEachHost(t, `systemctl show -p NRestarts -p ActiveState zookeeper | tr -d '\n' | grep -x NRestarts=0ActiveState=active`)
	// A server logs each request that it does not understand.
	requireOnEachHost(t, `[ -z "$(journalctl -q -u bystander -u sshd | grep -i 'code 400\|invalid' || true)" ]`)
}

func TestEachFaultEndsWhenStalemateIsKilled(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	hosttest.Install(t, "zookeeper", "bystander")
	for _, fault := range []string{"isolate-all", "slow-link", "reset-connections-all", "hold-connections-leader", "pause-all", "kill-all", "terminate-leader"} {
		t.Run(fault, func(t *testing.T) {
			c := onHosts(t, "run zookeeper --yes", "at 1s for 5m "+fault)
			startUntilFault(t, c)
			requireOnEachHost(t, othersAreReached)
			if err := c.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			_ = c.Wait() // it was killed
			for _, script := range []string{hosttest.ZooKeeperServes, noDataIsLeft, nothingIsLeft} {
				hosttest.Await(t, script)
			}
		})
	}
}

func TestFaultsEndWhenTheConnectionIsLost(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	hosttest.Install(t, "zookeeper")
	setUplink := func(state string) {
		if out, err := exec.Command("ip", "link", "set", "uplink", state).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	c := onHosts(t, "run zookeeper --yes", "at 1s for 30s kill-node h1", "at 1s for 30s isolate-node h2", "at 1s for 30s pause-node h3")
	var said strings.Builder
	c.Stderr = &said
	startUntilFault(t, c)
	setUplink("down")
	defer setUplink("up")
	err := c.Wait()
	if c.ProcessState.ExitCode() != 3 || !strings.Contains(said.String(), "the connection through ssh was lost") {
		t.Errorf("%v: %s", err, &said)
	}
	// The hosts are asked without the network, so that they have not heard from stalemate.
	for _, host := range strings.Split(hosttest.List, ",") {
		const retry = `until bash -ec "$0"; do sleep 1; done`
		if out, err := exec.Command("ip", "netns", "exec", host, "timeout", "90", "bash", "-c", retry, hosttest.ZooKeeperServes).CombinedOutput(); err != nil {
			t.Errorf("%s: %v: %s", host, err, out)
		}
	}
	setUplink("up")
	hosttest.Await(t, nothingIsLeft)
}

func TestAServerWithoutAUnitIsKilledOnlyWithAStartCommand(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	hosttest.Install(t, "zookeeper")
	requireOnEachHost(t, startByHand)
	t.Cleanup(func() { requireOnEachHost(t, "pkill -KILL -u tester java") })
	hosttest.Await(t, hosttest.ZooKeeperServes)
	requireOutput(t, onHosts(t, "run zookeeper --faults kill --yes"), "no unit of systemd, so it could not be started again.*--start-command")

	c := onHosts(t, "run zookeeper --yes", "at 1s for 2s kill-node h1", "at 15s for 2s terminate-node h2")
	c.Args = append(c.Args, "--start-command", "/var/lib/zookeeper/start")
	requireOutput(t, c, "2 of 2 took effect")
	requireOnEachHost(t, hosttest.ZooKeeperServes+"; pgrep -u tester java")
	requireOnEachHost(t, nothingIsLeft)
}

func TestKafkaBesideItsZooKeeperPassesLastReplica(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	hosttest.Install(t, "zookeeper", "kafka")
	requireOutput(t, onHosts(t, "run kafka --trouble last-replica --yes"), `(?ms)ports 2181, 2888, 3888 and 9092.*^PASS: `)
	// A broker exits at its start as long as its old session lasts.
	c := onHosts(t, "run kafka --workload data --yes", "at 1s for 5m kill-leader")
	killDuringFault(t, c)
	hosttest.Await(t, "exec 3<>/dev/tcp/localhost/9092")
	hosttest.Await(t, nothingIsLeft)
}

func TestACrashOnAHostIsReportedAlthoughSystemdRestartsTheServer(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	hosttest.Install(t, "zookeeper")
	c := onHosts(t, "run zookeeper --yes", "at 1s for 1s slow-link", "at 15s for 1s kill-node h1")
	var said strings.Builder
	c.Stdout = &said
	c.Stderr = &said
	startUntilFault(t, c)
	requireOnEachHost(t, `[ "$(hostname)" != h1 ] || pkill -KILL -u server java`)
	if err := c.Wait(); err == nil || !regexp.MustCompile(`h1 (ended by itself|crashed)`).MatchString(said.String()) {
		t.Errorf("%v: %s", err, &said)
	}
}

func TestAHuntSharesTheConnections(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	hosttest.Install(t, "zookeeper")
	requireOutput(t, onHosts(t, "hunt zookeeper --time 2m --shrink-for 0 --repeat 0 --yes"), `(?m)^Faults that took effect, \d+ a minute`)
	requireOnEachHost(t, nothingIsLeft)
}

func TestAFileNamesHosts(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	hosttest.Install(t, "zookeeper")
	c := program(t, "run", "zk.yaml", "--time", "3s")
	if err := os.WriteFile(filepath.Join(c.Dir, "zk.yaml"), []byte("ssh: [h1, tester@h2, 'ssh://h3']\nclient: zookeeper\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	requireOutput(t, c, `(?m)^PASS: `)
}
