package experiment

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// experimentWith returns an experiment on processes, from words such as "etcd size=1".
func experimentWith(t *testing.T, words string) Experiment {
	t.Helper()
	fields := strings.Fields(words)
	x := New(Named(fields[0]))
	x.Place = systems.Processes
	x.Store = runtest.Store(t)
	for _, field := range fields[1:] {
		name, value, _ := strings.Cut(field, "=")
		settings := x.Settings()
		if err := settings[slices.IndexFunc(settings, func(s systems.Setting) bool { return s.Name == name })].Set(value); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(x.System.Find(t.Context(), x.Place, systems.NoHardware), places.FindDisks(t.Context(), x.Place)); err != nil {
		t.Skip(err)
	}
	return x
}

// recoverFromLastImage lets a node restart under load, and then starts a new cluster from the file of the leader's last image.
// Each point is saved at the given pass.
func recoverFromLastImage(t *testing.T, words string, pass int, majorityFirst bool) Result {
	t.Helper()
	x := experimentWith(t, words)
	x.Schedule = filepath.Join(t.TempDir(), "schedule.txt")
	// A server that syncs once a second needs three syncs for the second pass of its first crash point.
	if err := os.WriteFile(x.Schedule, []byte("at 4s for 10ms kill-node\nat 4100ms for 20s await recovery\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	x.Healthy = 100 * time.Millisecond
	x.FitLoad()
	workload := xslices.Find(x.System.Describe().Workloads, func(w systems.Workload) bool { return w.Name == x.Workload })
	isUnsynced := len(workload.Unsynced) > 0 // so a leader that loses power may lose writes by design
	request := crashimage.Request{Kills: isUnsynced, PowerLosses: !isUnsynced, PassOf: func(nemesis.CrashPoint) int { return pass }}
	first, err := x.Record(t.Context(), Watch{Images: &request})
	first.Images.Release()
	ofLeader := slices.DeleteFunc(first.Images.Images, func(i *crashimage.Image) bool { return i.Crashes[0].Role != string(nemesis.AtLeader) })
	if err != nil || len(ofLeader) == 0 {
		t.Fatalf("no image of the leader: %v, %+v", err, first.Images)
	}
	image := slices.MaxFunc(ofLeader, func(a, b *crashimage.Image) int { return len(a.History) - len(b.History) })

	x = experimentWith(t, words)
	x.CrashImage = filepath.Join(t.TempDir(), crashimage.FileName)
	if err := outfile.Owned(x.CrashImage).WriteWith(crashimage.Recovery{Image: image, MajorityFirst: majorityFirst}.Write); err != nil {
		t.Fatal(err)
	}
	r, err := Run(t.Context(), x, Watch{})
	if err != nil {
		t.Fatal(err)
	}
	if writes := r.Verdict.Tested.Writes.OK; int64(writes) <= r.Counts.OK-int64(r.Verdict.Tested.Reads.OK) {
		t.Errorf("the history has only the %d writes of the recovery itself", writes)
	}
	return r
}

// etcd keeps its addresses in its files, PostgreSQL runs as another user, and ZooKeeper's clients cache the keys.
// PostgreSQL gets registers, since a healthy primary and its standby may show transactions in opposite orders.
func TestCorrectServersRecoverFromAnImage(t *testing.T) {
	for words, majorityFirst := range map[string]bool{
		"etcd election-timeout=300ms":         true,
		"zookeeper size=3 tick-time=250ms":    true,
		"postgres workload=register":          false,
		"kraft workload=leadership":           true,
		"redis wait=2 set=appendfsync=always": false,
	} {
		t.Run(words, func(t *testing.T) {
			needs.Declare(t, needs.Servers, needs.Long)
			if r := recoverFromLastImage(t, words, 1, majorityFirst); r.Verdict.Kept != verdicts.Holds || r.MajorityServed != majorityFirst {
				t.Errorf("%s: %s; the majority served: %v", r.Verdict.Kept, r.Verdict.Reason, r.MajorityServed)
			}
		})
	}
}

// ZooKeeper's files have the old sessions of all brokers, so each broker exits until its session has expired.
func TestKafkaWithZooKeeperRecoversFromAnImage(t *testing.T) {
	needs.Declare(t, needs.Kafka)
	if r := recoverFromLastImage(t, "kafka-zk workload=log", 1, false); r.Verdict.Kept != verdicts.Holds {
		t.Errorf("%s: %s", r.Verdict.Kept, r.Verdict.Reason)
	}
}

func TestARecoveryFindsTheWritesThatWereNotSynced(t *testing.T) {
	needs.Declare(t, needs.Servers)
	for setting, want := range map[string]verdicts.Answer{"always": verdicts.Holds, "everysec": verdicts.Violated} {
		const pass = 2 // the first may come just as the load begins, when all writes are synced
		r := recoverFromLastImage(t, "redis size=2 set=appendfsync="+setting, pass, false)
		if r.Verdict.Kept != want {
			t.Errorf("with %s: %s: %s", setting, r.Verdict.Kept, r.Verdict.Reason)
		}
	}
}
