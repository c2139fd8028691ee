package causetest

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// decoy is a fault that the history records, but that does nothing. The run is the same without it, so it is
// certainly not the cause of anything. Real faults are often like that, such as a slow disk at a node that writes nothing.
const decoy = "decoy"

// withDecoys adds decoys at random nodes and times to a schedule.
func withDecoys(schedule func(*toys.Cluster) []sim.Fault, seed uint64) func(*toys.Cluster) []sim.Fault {
	return func(k *toys.Cluster) []sim.Fault {
		rng := rand.New(rand.NewPCG(seed, 3))
		nodes := slices.Concat(k.Controllers, k.Brokers)
		for range 4 {
			start := warmup + time.Duration(rng.Int64N(int64(load)))
			length := 100*time.Millisecond + time.Duration(rng.Int64N(int64(2*time.Second)))
			fault := histories.Fault{Name: decoy, Targets: []string{string(nodes[rng.IntN(len(nodes))])}, What: fmt.Sprint("nothing, from ", start), Declared: true}
			k.At(start, func() { k.At(start+length, k.Inject(fault, nil)) })
		}
		return schedule(k)
	}
}

// namedFault matches the clause of an anomaly that names one fault as its cause.
var namedFault = regexp.MustCompile(`; (?:during|after) the fault (\S+)`)

// textsPerMistake allows for what no history shows: a node may lag by chance for longer than it does anywhere else in a
// short run, just when a decoy hits it.
const textsPerMistake = 500

// The checker knows only the history, so it may list a decoy among several possible causes. But it must not say that
// only decoys can be the cause.
func TestNoDecoyIsNamedAsTheCause(t *testing.T) {
	named := 0
	var wrong []string
	count := func(run, text string, isWrong bool) {
		named++
		if isWrong {
			wrong = append(wrong, run+": "+text)
		}
	}
	check := func(name string, trial toys.Trial) {
		trial.Schedule = withDecoys(trial.Schedule, trial.Seed)
		o, err := trial.Run(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		run := fmt.Sprintf("%s, %s, seed %d", trial.System, name, trial.Seed)
		for _, e := range slices.Concat(o.Verdict.Episodes, o.Verdict.OtherDivergences) {
			if len(e.Faults()) > 0 {
				count(run, e.Text, !slices.ContainsFunc(e.Faults(), func(f verdicts.Fault) bool { return f.Name != decoy }))
			}
		}
		for _, part := range o.Verdict.Parts() {
			for _, a := range part.Anomalies {
				if fault := namedFault.FindStringSubmatch(a.Text); fault != nil {
					count(run, a.Text, fault[1] == decoy)
				}
			}
		}
	}
	for seed := range uint64(scale.Count(t, 60)) {
		for _, toy := range []*toys.System{toys.NewPush(), toys.NewKraft()} {
			for _, family := range toys.Families() {
				check(family.Name, trialOf(toy.Cluster.System, family, seed))
			}
			trial := trialOf(toy.Cluster.System, toys.Families()[0], seed)
			trial.Schedule = withNemesis(toy, seed)
			check("nemesis", trial)
		}
	}
	t.Logf("%d of %d texts that name faults name only decoys:\n%s", len(wrong), named, strings.Join(wrong, "\n"))
	if len(wrong)*textsPerMistake > named {
		t.Errorf("more than one text in %d names only decoys", textsPerMistake)
	}
	if named < scale.Floor(t, 1000) {
		t.Errorf("only %d texts name a fault", named)
	}
}
