package main

import (
	"errors"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
)

func TestWatchingBrokersThatSpeakKafkasProtocol(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	cluster := launchKraft(t)
	t.Run("prometheus", func(t *testing.T) { prometheusReads(t, cluster.ClientAddr("b1")) })
	t.Run("alarm", func(t *testing.T) { alarmIsToldAndRecorded(t, cluster) })
}

func TestResultsOfWatchingTheToysBrokers(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	// With short sessions, a busy machine would get brokers fenced.
	cluster := launchKraftWithSessionTimeout(t, 20*time.Second)
	command := []string{"watch", "kafka", "--interval=200ms", "--addr", cluster.ClientAddr("b2")}
	patience.Until(t, "all brokers to join the cluster", func() bool {
		out, _ := stalemate(t, "", slices.Concat(command, []string{"--once"})...)
		return strings.Contains(out, "4 brokers agree") // the toy lists its active controller too
	})
	watch := func(want string, code int, args ...string) {
		t.Helper()
		out, got := stalemate(t, "", slices.Concat(command, args)...)
		if got != code || !strings.Contains(out, want) {
			t.Errorf("%v: exit code %d, want %d and %q:\n%s", args, got, code, want, out)
		}
	}
	watch("PASS: ", exitHolds, "--once")
	watch(" brokers agree on who leads; partitions: ", exitHolds, "--time=1s", "--listen=127.0.0.1:0", "--all-metadata=false")
	watch("\n  - topics, topic ids, ", exitHolds, "--once")
	watch("\n  - topics, topic ids, ", exitHolds, "--once", "--all-metadata")
	watch("not checked: the rest of what the brokers know, what they do, and their controller (leave out --all-metadata=false)", exitHolds, "--once", "--all-metadata=false")
	watch(`"answer": "holds"`, exitHolds, "--once", "--json")
	watch("UNDECIDED: the metadata log was not compared", exitUndecided, "--time=3s", "--controllers=1@127.0.0.1:1")
	if err := cluster.Kill(t.Context(), "b3"); err != nil {
		t.Fatal(err)
	}
	watch("UNDECIDED: broker 3 does not answer", exitUndecided, "--once")
}

func TestWatchesThatAreRefused(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		rule string
		args []string
		code int
		want string
	}{
		{"no address", nil, exitUsage, "--addr is required"},
		{"two ends", []string{"--addr=127.0.0.1:1", "--once", "--time=1m"}, exitUsage, "once"},
		{"no time between questions", []string{"--addr=127.0.0.1:1", "--interval=0s"}, exitUsage, "--interval"},
		{"no regular expression", []string{"--addr=127.0.0.1:1", "--topics=("}, exitUsage, "--topics"},
		{"a setting without a value", []string{"--addr=127.0.0.1:1", "-X", "security.protocol"}, exitUsage, "key=value"},
		{"no file", []string{"--addr=127.0.0.1:1", "--command-config=missing"}, exitUsage, "missing"},
		{"a result without an end", []string{"--addr=127.0.0.1:1", "--json"}, exitUsage, "need --once or --time"},
		{"a format for histories", []string{"--addr=127.0.0.1:1", "--once", "--report=svg=x"}, exitUsage, "expected html, json, junit or markdown"},
		{"an unset variable for ZooKeeper", []string{"--addr=127.0.0.1:1", "--zookeeper="}, exitUsage, "--zookeeper"},
		{"an unset variable for controllers", []string{"--addr=127.0.0.1:1", "--controllers="}, exitUsage, "--controllers"},
		{"a controller without a port", []string{"--addr=127.0.0.1:1", "--controllers=localhost"}, exitUsage, "expected host:port"},
		{"a login for ZooKeeper without it", []string{"--addr=127.0.0.1:1", "--user=alice"}, exitUsage, "--zookeeper"},
		{"only leaders, but a store", []string{"--addr=127.0.0.1:1", "--zookeeper=127.0.0.1:1", "--all-metadata=false"}, exitUsage, "leave out --all-metadata=false"},
		{"an unknown allowance", []string{"--addr=127.0.0.1:1", "--allow=stale"}, exitUsage, "expected unchecked-zookeeper or unchecked-controller"},
		{"no rate", []string{"--addr=127.0.0.1:1", "--zookeeper=127.0.0.1:1", "--compare-rate=0"}, exitUsage, "at least 1"},
		{"nobody there for some time", []string{"--addr=127.0.0.1:1", "--time=1h"}, exitFailed, "no broker answers: 127.0.0.1:1: "},
		{"nobody there", []string{"--addr=127.0.0.1:1", "--once"}, exitFailed, "no broker answers: 127.0.0.1:1: "},
	} {
		out, code := stalemate(t, "", append([]string{"watch", "kafka"}, test.args...)...)
		if code != test.code || !strings.Contains(out, test.want) {
			t.Errorf("%s: exit code %d: %s", test.rule, code, out)
		}
	}
}

func TestAWatchOfKafkaWithoutAnEndOutlastsAnOutage(t *testing.T) {
	t.Parallel()
	address := freeAddress(t)
	w := startWatch(t, "kafka", "--addr=127.0.0.1:1", "--interval=20ms", "--page-after=50ms", "--listen", address)
	defer w.stop()
	w.await("unknown state")
	for path, want := range map[string]string{"/healthz": "ok", "/metrics": `stalemate_kafka_verdict{cluster="",answer="undecided"} 1`} {
		response, err := http.Get("http://" + address + path)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(response.Body)
		if errors.Join(err, response.Body.Close()) != nil || !strings.Contains(string(body), want) {
			t.Errorf("%s: %v\n%s", path, err, body)
		}
	}
}

// watched is a watch that runs, and tells of alarms.
type watched struct {
	*testing.T
	*exec.Cmd
	store, told string
	out         strings.Builder
	code        int // with which it is to end
}

// startWatch starts a watch that keeps its evidence.
func startWatch(t *testing.T, args ...string) *watched {
	t.Helper()
	dir := t.TempDir()
	w := &watched{T: t, store: filepath.Join(dir, "store"), told: filepath.Join(dir, "told")}
	args = append([]string{"watch"}, args...)
	w.Cmd = program(t, append(args, "--store", w.store, "--notify", `echo "$STALEMATE_EVENT $STALEMATE_KEY $STALEMATE_FOLDER" >>"$TOLD"`)...)
	w.Env = append(os.Environ(), "TOLD="+w.told, "PGUSER=postgres")
	w.Stdout, w.Stderr = &w.out, &w.out
	if err := w.Start(); err != nil {
		t.Fatal(err)
	}
	return w
}

// await waits until the watch tells of something.
func (w *watched) await(want string) {
	w.Helper()
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		if text, _ := os.ReadFile(w.told); strings.Contains(string(text), want) {
			return
		}
	}
	_ = w.Process.Kill()
	_ = w.Wait()
	w.Fatalf("never told: %s\n%s", want, w.out.String())
}

func (w *watched) stop() {
	w.Helper()
	_ = w.Process.Signal(os.Interrupt)
	if err := w.Wait(); w.ProcessState.ExitCode() != w.code {
		w.Errorf("%v: %s", err, w.out.String())
	}
}

// shows ends the watch, and checks what it kept.
func (w *watched) shows(want string) {
	w.Helper()
	w.stop()
	verdict, code := stalemate(w.T, "", "check", "--verbose", filepath.Join(w.store, "latest"))
	if code != exitViolated || !strings.Contains(strings.Join(strings.Fields(verdict), " "), want) {
		w.Errorf("exit code %d: %s\n%s", code, verdict, w.out.String())
	}
}

// separate does something to the links between a node and others, in both directions.
func separate(t *testing.T, how func(from, to string) error, node string, others []string) {
	t.Helper()
	for _, other := range others {
		if other == node {
			continue
		}
		if err := errors.Join(how(node, other), how(other, node)); err != nil {
			t.Fatal(err)
		}
	}
}

// alarmIsToldAndRecorded cuts off a broker, and heals it.
func alarmIsToldAndRecorded(t *testing.T, cluster *processes.Cluster) {
	w := startWatch(t, "kafka", "--time=1h", "--interval=200ms", "--page-after=2s", "--addr", cluster.ClientAddr("b1"))
	w.code = exitViolated // though it is interrupted
	separate(t, cluster.Links().Cut, "b3", cluster.Nodes())
	w.await("alarm broker-3 " + w.store)
	separate(t, cluster.Links().Heal, "b3", cluster.Nodes())
	w.await("resolved broker-3 " + w.store)
	w.shows("through b3")
}
