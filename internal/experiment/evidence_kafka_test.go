package experiment

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems/kafka"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// watched is a watch of brokers that say what a test lets them say, one round a second.
type watched struct {
	t     *testing.T
	judge watch.Judge
	story watch.Story
	// open has the keys of the alarms that have begun.
	open     map[string]bool
	evidence *KafkaEvidence
	rounds   []watch.Round
}

func newWatched(t *testing.T, pageAfter time.Duration) *watched {
	w := &watched{
		t: t, judge: watch.Judge{PageAfter: pageAfter}, open: map[string]bool{},
		evidence: NewKafkaEvidence(t.TempDir(), &kafka.Watcher{Cluster: "c", Began: time.Now()}, pageAfter),
	}
	return w
}

// say plays a round and returns the folders of alarms that began or ended in it.
func (w *watched) say(answers ...watch.Answer) map[string]string {
	w.t.Helper()
	asked := time.Duration(len(w.rounds)+1) * time.Second
	r := watch.Round{Asked: asked, Arrived: asked + 100*time.Millisecond, Answers: slices.Clone(answers)}
	w.rounds = append(w.rounds, r)
	w.evidence.Heard(r)
	s := w.judge.Round(r.Asked, r.Arrived, answers)
	folders, err := w.evidence.Next(w.t.Context(), s, w.changedAlarms(s))
	if err != nil {
		w.t.Fatal(err)
	}
	return folders
}

// changedAlarms gives each broker one alarm for all its findings.
func (w *watched) changedAlarms(s *watch.State) (changed []watch.Alarm) {
	w.story.Next(s)
	open := map[string]bool{}
	for _, f := range w.story.Unresolved() {
		key := fmt.Sprint("broker-", f.Broker)
		if !w.open[key] && !open[key] {
			own := slices.DeleteFunc(w.story.Confirmed(), func(other watch.Finding) bool { return other.Broker != f.Broker })
			changed = append(changed, watch.Alarm{Key: key, Text: f.String(), Findings: own})
		}
		open[key] = true
	}
	for key := range w.open {
		if !open[key] {
			changed = append(changed, watch.Alarm{Key: key, Over: true})
		}
	}
	w.open = open
	return changed
}

// verdict ends the evidence and checks the newest run.
func (w *watched) verdict() (*runs.Run, *verdicts.Verdict) {
	w.t.Helper()
	if err := w.evidence.Close(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
	run, err := runs.Open(filepath.Join(w.evidence.store, "latest"))
	if err != nil {
		w.t.Fatal(err)
	}
	v, err := Judge(w.t.Context(), run, checker.Options{})
	if err != nil {
		w.t.Fatal(err)
	}
	return run, v
}

// leads is the answer of a broker about a topic with one partition.
func leads(broker, leader, epoch int32) watch.Answer {
	return watch.Answer{Broker: broker, Version: 12, Offset: watch.None, Topics: []watch.Topic{
		{ID: watch.ID{1}, Name: "t", Partitions: []watch.Partition{{Leader: leader, Epoch: epoch}}},
	}}
}

func TestTheEvidenceShowsWhatTheAlarmSays(t *testing.T) {
	for _, tt := range []struct {
		name   string
		rounds [][3]watch.Answer // each lasts 10 s
		want   verdicts.Class
	}{
		{"a broker is behind", [][3]watch.Answer{{leads(1, 1, 5), leads(2, 1, 5), leads(3, 1, 5)}, {leads(1, 2, 6), leads(2, 2, 6), leads(3, 1, 5)}}, verdicts.ClassOrderedLag},
		{"a broker went back", [][3]watch.Answer{{leads(1, 1, 5), leads(2, 1, 5), leads(3, 1, 5)}, {leads(1, 1, 5), leads(2, 1, 5), leads(3, 2, 3)}}, verdicts.ClassDivergent},
		{"two leaders", [][3]watch.Answer{{leads(1, 1, 5), leads(2, 1, 5), leads(3, 1, 5)}, {leads(1, 2, 6), leads(2, 2, 6), leads(3, 3, 6)}}, verdicts.ClassDivergent},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newWatched(t, 5*time.Second)
			for _, x := range tt.rounds {
				for range 10 {
					w.say(x[:]...)
				}
			}
			if _, v := w.verdict(); v.Class != tt.want || v.Answer() != verdicts.Violated {
				t.Errorf("%v, %v; want %v", v.Class, v.Answer(), tt.want)
			}
		})
	}
}

func TestTheEvidenceKnowsWhoLedBefore(t *testing.T) {
	w := newWatched(t, 5*time.Second)
	w.say(leads(1, 2, 6), leads(2, 1, 5), leads(3, 1, 5))
	gone := watch.Answer{Broker: 1, Silence: "down", Offset: watch.None} // it alone knew the newest leader
	var folder string
	for range 100 {
		if f := w.say(gone, leads(2, 1, 5), leads(3, 1, 5)); f["broker-2"] != "" {
			folder = f["broker-2"]
		}
	}
	if _, v := w.verdict(); folder == "" || v.Class != verdicts.ClassOrderedLag || v.StaleReads == 0 {
		t.Errorf("folder %q: %v with %d stale reads", folder, v.Class, v.StaleReads)
	}
}

func TestWhatTheEvidenceCannotShowIsNotKept(t *testing.T) {
	w := newWatched(t, 5*time.Second)
	noID := func(a watch.Answer) watch.Answer {
		a.Version, a.Topics[0].ID = 9, watch.ID{}
		return a
	}
	w.say(noID(leads(1, 1, 5)), noID(leads(2, 1, 5)))
	for range 20 {
		if f := w.say(noID(leads(1, 2, 6)), noID(leads(2, 1, 5))); len(f) > 0 {
			t.Fatalf("kept %v", f)
		}
	}
}

// What brokers say is compared with the definition: an answer is stale if a later epoch of the same
// topic had arrived before it was asked for.
func TestTheEvidenceHasEveryStaleAnswerAndNoOther(t *testing.T) {
	needs.Declare(t, needs.Servers)
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 2))
		w := newWatched(t, 5*time.Second)
		var now [2]watch.Topic // as the controller knows them
		id := byte(0)
		create := func(i int) {
			id++
			now[i] = watch.Topic{ID: watch.ID{id}, Name: fmt.Sprint("t-", i)}
			for range 3 {
				now[i].Partitions = append(now[i].Partitions, watch.Partition{Leader: rng.Int32N(3) + 1})
			}
		}
		create(0)
		create(1)
		var said [3]watch.Answer
		stuck, folder, ids := 70+rng.IntN(30), "", map[string]watch.ID{}
		for round := range 150 {
			if rng.IntN(4) == 0 {
				p := &now[rng.IntN(2)].Partitions[rng.IntN(3)]
				*p = watch.Partition{Leader: rng.Int32N(4), Epoch: p.Epoch + 1}
				if p.Leader == 0 {
					p.Leader = watch.None
				}
			}
			if rng.IntN(30) == 0 && round < stuck {
				create(rng.IntN(2))
			}
			for i := range said {
				if said[i].Topics == nil || rng.IntN(4) > 0 && (i != 2 || round < stuck) {
					said[i] = watch.Answer{Broker: int32(i + 1), Version: 12, Offset: watch.None}
					for _, x := range now {
						x.Partitions = append([]watch.Partition(nil), x.Partitions...)
						said[i].Topics = append(said[i].Topics, x)
					}
				}
			}
			if f := w.say(said[:]...); f["broker-3"] != "" && folder == "" {
				folder = f["broker-3"]
				for _, x := range said[2].Topics {
					ids[x.Name] = x.ID
				}
			}
		}
		if folder == "" {
			continue // nothing changed that it missed
		}
		run, v := w.verdict()
		h, err := run.History()
		if err != nil {
			t.Fatal(err)
		}
		want := 0
		for _, key := range h.Keys {
			name, _ := key.AsString()
			var topic string
			var partition int
			if _, err := fmt.Sscanf(name, "t-%1s-%d", &topic, &partition); err != nil {
				t.Fatal(err)
			}
			want += stale(w.rounds, ids["t-"+topic], partition, run.Info.Started.Sub(w.evidence.watcher.Began))
		}
		if v.StaleReads != want || want == 0 {
			t.Errorf("seed %d: %d stale reads, want %d", seed, v.StaleReads, want)
		}
	}
}

// stale counts the stale answers about a partition since a time.
func stale(rounds []watch.Round, id watch.ID, partition int, since time.Duration) (n int) {
	newest := int32(-1)
	for _, r := range rounds {
		top := newest
		for _, a := range r.Answers {
			for _, x := range a.Topics {
				if x.ID != id || x.Partitions[partition].Leader < 0 {
					continue
				}
				epoch := x.Partitions[partition].Epoch
				if epoch < newest && r.Asked >= since-time.Millisecond {
					n++
				}
				top = max(top, epoch)
			}
		}
		newest = top
	}
	return n
}

func TestOldEvidenceMakesRoom(t *testing.T) {
	earlier, w := newWatched(t, 5*time.Second), newWatched(t, 5*time.Second)
	earlier.say(leads(1, 1, 5), leads(2, 1, 5))
	w.say(leads(1, 1, 5), leads(2, 1, 5))
	for range 30 {
		earlier.say(leads(1, 2, 9), leads(2, 1, 5))
	}
	old, _ := earlier.verdict()
	for n := range evidenceRuns + 3 {
		if err := os.CopyFS(filepath.Join(w.evidence.store, w.evidence.name, fmt.Sprintf("20200101T0000%02d.000Z", n)), os.DirFS(old.Dir)); err != nil {
			t.Fatal(err)
		}
	}
	for range 20 {
		w.say(leads(1, 2, 6), leads(2, 1, 5))
	}
	run, _ := w.verdict()
	left, err := filepath.Glob(filepath.Join(filepath.Dir(run.Dir), "2*"))
	if err != nil || len(left) != evidenceRuns || left[len(left)-1] != run.Dir {
		t.Errorf("%d are left: %v, %v", len(left), left, err)
	}
}
