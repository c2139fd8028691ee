package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// expectDeposedBroker runs real Kafka, and fails unless it passes and names the deposed leader of a partition.
func expectDeposedBroker(t *testing.T, args ...string) {
	t.Helper()
	needs.Declare(t, needs.Kafka)
	store := runtest.Store(t)
	out, code := stalemate(t, "", slices.Concat([]string{"run"}, args, []string{"--store", store})...)
	text, err := os.ReadFile(filepath.Join(store, "latest", "verdict.json"))
	if err != nil || code != exitHolds {
		t.Fatalf("exit code %d, %v: %s", code, err, out)
	}
	v, err := migrate.ParseVerdict(text, "verdict.json")
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(v.Episodes, func(e verdicts.Episode) bool { return e.DeposedLeader })
	// Two warnings are true of some runs: the isolated broker may be the controller, and a read may come between two partitions' updates.
	isUnexpected := func(n verdicts.Note) bool {
		return n.Code != verdicts.CodeDeposedController && n.Code != verdicts.CodeSkew
	}
	if i < 0 || slices.ContainsFunc(v.Notes, isUnexpected) || v.Paths["broker"] == nil {
		t.Fatalf("expected a deposed leader, the path broker and no other warning: %s", out)
	}
	e := v.Episodes[i]
	if e.Key == "" || e.Path != "fetch" || e.Successor.Node == e.Node || len(e.Faults()) == 0 || !slices.Contains(e.Faults()[0].Targets, e.Node) {
		t.Errorf("got the episode %+v", e)
	}
	for _, step := range v.Incident.Story() {
		if !strings.Contains(strings.Join(strings.Fields(out), " "), step.Text) {
			t.Errorf("the output lacks %q: %s", step.Text, out)
		}
	}
}

func TestKafkaOnRealServersNamesADeposedLeaderWithoutFlags(t *testing.T) {
	for _, system := range []string{"kafka-zk", "kafka-kraft"} {
		t.Run(system, func(t *testing.T) { expectDeposedBroker(t, system) })
	}
}

// The schedule keeps the pace of the cluster, so that this short test passes on a busy machine too.
func TestKafkaOnRealServersFailsOverOnce(t *testing.T) {
	schedule := filepath.Join(t.TempDir(), "schedule.txt")
	const lines = "at 2s await write\nat 2s for 2s isolate-key-leader\nat 2.01s for 50s await failover\n"
	if err := os.WriteFile(schedule, []byte(lines), 0o600); err != nil {
		t.Fatal(err)
	}
	expectDeposedBroker(t, "kafka-zk", "--schedule", schedule)
}

// Snapshots are frequent, so the controller that is replaced gets one, and lacks the beginning of the log.
func TestKafkaOnRealServersChangesVotersAndIsUpgraded(t *testing.T) {
	needs.Declare(t, needs.Kafka)
	dir := runtest.Store(t)
	write(t, dir, "s.txt", "at 5s for 1s replace-controller-leader\nat 7s rolling-upgrade\nat 8s for 1s remove-leader\nat 10s for 45s await recovery\n")
	const flags = "--server-version 3.9.2 --upgrade-to 4.3.1 --set metadata.log.max.record.bytes.between.snapshots=4096 --clients 6 --fail-on divergence,lost-writes"
	out, said, code := outcome(t, in(t, dir, strings.Fields("run kafka-kraft --json --schedule s.txt "+flags)...))
	v, err := migrate.ParseVerdict([]byte(out), "output")
	if err != nil || code != exitHolds {
		t.Fatalf("exit code %d, %v\n%s%s", code, err, out, said)
	}
	const upgrade = "6 of 6 nodes were upgraded to 4.3.1, and metadata.version was raised from 21 to "
	if m := v.Metadata; len(v.Tested.Faults) != 8 || !strings.HasSuffix(m.Controller, "3 of 3 voters") || !strings.HasPrefix(m.Upgrade, upgrade) ||
		!strings.HasSuffix(m.Upgrade, "along with 6 other features") {
		t.Errorf("got %d faults and %+v", len(v.Tested.Faults), m)
	}
	if former, _ := filepath.Glob(filepath.Join(dir, "store/latest/nodes/c?/former-*/data/meta.properties")); len(former) != 1 {
		t.Errorf("got the former disks %v, want one", former)
	}
}
