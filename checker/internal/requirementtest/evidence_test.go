package requirementtest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/asyncstore"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// runsInFull is the number of runs of the simulated store that each property tries in make test-long.
const runsInFull = 20_000

// trial is one rendering of a run, with its verdict.
type trial struct {
	*asyncstore.Story
	seed    uint64
	verdict *checker.Verdict
}

func newTrial(t *testing.T, seed uint64, story *asyncstore.Story) trial {
	t.Helper()
	return trial{story, seed, checkStory(t, story, checker.Options{Promise: checker.OrderedLag})}
}

func (c trial) String() string { return fmt.Sprintf("seed %d\n%s", c.seed, c.Story) }

// answers returns the answers about ordered lag and the conditions, by their names.
func (c trial) answers() map[string]checker.Answer {
	answers := map[string]checker.Answer{string(checker.OrderedLag): c.verdict.Answer()}
	for _, condition := range []checker.Requirement{lostWrites, divergence, staleLeader} {
		answers[nameOf(condition)] = policy.Measure(condition, c.verdict)
	}
	return answers
}

func (c trial) holds(condition checker.Requirement) bool {
	return policy.Measure(condition, c.verdict) == checker.Holds
}

// requireShare fails a test if too few of its runs were of a kind that it is about.
func requireShare(t *testing.T, kind string, count, minPercent int) {
	t.Helper()
	runs := scale.Count(t, runsInFull)
	t.Logf("%d of %d runs: %s", count, runs, kind)
	if 100*count < minPercent*runs {
		t.Errorf("the runs are too one-sided: fewer than %d %% are of this kind: %s", minPercent, kind)
	}
}

func TestAHistoryThatShowsALossOrAStuckNodeNeverPasses(t *testing.T) {
	t.Parallel()
	failed := failures{}
	defer failed.logCounts(t)
	var losses, concurrentLosses, stuck int
	for seed := range uint64(scale.Count(t, runsInFull)) {
		run := asyncstore.Simulate(seed)
		story := run.Render(run.Recorded)
		if !story.ShowsLoss && !story.ShowsStuck {
			continue
		}
		c := newTrial(t, seed, story)
		if c.ShowsLoss {
			losses++
		}
		if c.ShowsLoss && run.Writers > 1 {
			concurrentLosses++
		}
		if c.ShowsStuck {
			stuck++
		}
		if c.ShowsLoss && c.holds(lostWrites) {
			failed.add(t, "lost-writes holds although a read shows a loss", c.String())
		}
		if c.ShowsLoss && c.holds(divergence) {
			failed.add(t, "divergence holds although a read shows a loss", c.String())
		}
		if c.ShowsStuck && c.holds(divergence) {
			failed.add(t, "divergence holds although a final read shows a stuck node", c.String())
		}
	}
	requireShare(t, "a read shows a loss", losses, 8)
	requireShare(t, "a read shows a loss among concurrent writers", concurrentLosses, 4)
	requireShare(t, "a read shows a stuck node", stuck, 1)
}

func TestTheLossOfTheLastOfManyConcurrentWritesNeverPasses(t *testing.T) {
	t.Parallel()
	failed := failures{}
	defer failed.logCounts(t)
	for seed := range uint64(scale.Count(t, 1000)) {
		run := asyncstore.SimulateLastWriteLost(seed)
		c := newTrial(t, seed, run.Render(run.Recorded))
		if len(c.Lost) != 1 || !c.ShowsLoss {
			t.Fatalf("the store should show one loss, but the truth is %+v\n%s", c.Truth, c)
		}
		if c.holds(lostWrites) || c.holds(divergence) {
			failed.add(t, "a condition holds", c.String())
		}
	}
}

func TestAStoreIsAccusedOnlyOfWhatItDid(t *testing.T) {
	t.Parallel()
	failed := failures{}
	defer failed.logCounts(t)
	var lossless, lagging int
	for seed := range uint64(scale.Count(t, runsInFull)) {
		run := asyncstore.Simulate(seed)
		c := newTrial(t, seed, run.Render(run.Recorded))
		if len(c.Discarded) == 0 {
			lossless++
		}
		if len(c.Discarded) == 0 && policy.Measure(lostWrites, c.verdict) == checker.Violated {
			failed.add(t, "a store that lost nothing breaks lost-writes", c.String())
		}
		if len(c.Discarded) > 0 && c.verdict.ProvenLosses() > len(c.Discarded) {
			failed.add(t, "more writes are proven lost than were discarded", c.String())
		}
		if !c.IsHealthy {
			continue
		}
		if c.MaxStaleness > 0 {
			lagging++
		}
		if policy.Measure(divergence, c.verdict) == checker.Violated {
			failed.add(t, "a healthy store breaks divergence", c.String())
		}
		limit := checker.Requirement{About: verdicts.AboutStaleness, Limit: c.MaxStaleness + time.Millisecond}
		if policy.Measure(limit, c.verdict) == checker.Violated {
			failed.add(t, "a healthy store breaks a limit above its true staleness", c.String())
		}
	}
	requireShare(t, "nothing was lost", lossless, 40)
	requireShare(t, "a healthy store lagged", lagging, 10)
}

func TestTheWriteOfAnotherOwnerProvesNoLoss(t *testing.T) {
	t.Parallel()
	failed := failures{}
	defer failed.logCounts(t)
	lagging := 0
	for seed := range uint64(scale.Count(t, runsInFull)) {
		run := asyncstore.SimulateQuietOwner(seed)
		c := newTrial(t, seed, run.Render(run.Recorded))
		if c.MaxStaleness > 5*time.Second {
			lagging++
		}
		for name, answer := range c.answers() {
			if answer == checker.Violated {
				failed.add(t, "a store without faults breaks "+name, c.String())
			}
		}
	}
	requireShare(t, "a node lagged for seconds", lagging, 30)
}

// additions each add one kind of evidence.
var additions = map[string]func(*asyncstore.Evidence){
	"versions":      func(e *asyncstore.Evidence) { e.Versions = true },
	"the log":       func(e *asyncstore.Evidence) { e.Log = true },
	"leaders":       func(e *asyncstore.Evidence) { e.Leaders = true },
	"roles":         func(e *asyncstore.Evidence) { e.Roles = true },
	"faults":        func(e *asyncstore.Evidence) { e.Faults = true },
	"further reads": func(e *asyncstore.Evidence) { e.FurtherReads = true },
	"final reads":   func(e *asyncstore.Evidence) { e.FinalReads = true },
	"everything":    func(e *asyncstore.Evidence) { *e = asyncstore.AllEvidence },
}

// runsBeyondTheRules are the known exceptions among the first 20,000, each for one answer. All four stores roll back a write.
var runsBeyondTheRules = map[uint64]string{
	10654: nameOf(staleLeader),        // final reads prove that the write which the old leader returned is lost
	11553: nameOf(staleLeader),        // the old leader returns its own write, which is newer than its successor's
	17708: nameOf(staleLeader),        // versions show that a rolled-back write of unknown outcome was the newer one
	19833: string(checker.OrderedLag), // final reads return a lost value that was written again
}

func TestMoreTrueEvidenceNeverTurnsAFailureIntoAPass(t *testing.T) {
	t.Parallel()
	failed := failures{}
	defer failed.logCounts(t)
	compared := map[string]int{}
	for seed := range uint64(scale.Count(t, runsInFull)) {
		run := asyncstore.Simulate(seed)
		before := newTrial(t, seed, run.Render(run.Recorded))
		var broken []string
		for name, answer := range before.answers() {
			if answer == checker.Violated {
				broken = append(broken, name)
			}
		}
		if len(broken) == 0 {
			continue
		}
		for addition, add := range additions {
			evidence := run.Recorded
			add(&evidence)
			story := run.Render(evidence)
			if story.String() == before.Story.String() {
				continue
			}
			compared[addition]++
			after := newTrial(t, seed, story).answers()
			for _, name := range broken {
				// Without versions, a write that is rolled back looks older than an overlapping write that stays. So
				// the old leader seems to have served a stale read, and versions show that it did not.
				mayBeCorrected := name == nameOf(staleLeader) && evidence.Versions != run.Recorded.Versions && len(story.Discarded) > 0
				if after[name] == checker.Holds && !mayBeCorrected && runsBeyondTheRules[seed] != name {
					failed.add(t, "adding "+addition+" makes "+name+" hold", fmt.Sprintf("%s\nholds as\n%s", before, story))
				}
			}
		}
	}
	for addition := range additions {
		requireShare(t, "a failure was checked again with "+addition, compared[addition], 2)
	}
}

func TestTheVerifierRefusesNoPassOfAHealthyStore(t *testing.T) {
	t.Parallel()
	failed := failures{}
	defer failed.logCounts(t)
	var healthy, verified int
	for seed := range uint64(scale.Count(t, runsInFull)) {
		run := asyncstore.Simulate(seed)
		story := run.Render(run.Recorded)
		if !story.IsHealthy {
			continue
		}
		healthy++
		c := newTrial(t, seed, story)
		if len(c.verdict.Facts.Verifications) > 0 {
			verified++
		}
		for _, verification := range c.verdict.Facts.Verifications {
			if verification.Refusal != "" {
				failed.add(t, "the verifier refuses "+string(verification.About), verification.Refusal+"\n"+c.String())
			}
		}
	}
	requireShare(t, "the store was healthy", healthy, 30)
	requireShare(t, "the verifier was asked about a healthy store", verified, 10)
}

// maxUndecidedPerMille limits the healthy, fully recorded runs in which ordered lag, lost-writes or divergence is
// undecided, by whether the store has appends. Such stores have no versions, so if a follower lacks the last append
// before a failover and the key is then overwritten, nothing shows that the append was kept.
var maxUndecidedPerMille = map[bool]int{false: 8, true: 70}

func TestAHealthyStoreThatIsFullyRecordedPasses(t *testing.T) {
	t.Parallel()
	failed := failures{}
	defer failed.logCounts(t)
	// Most systems have no log that can be read, so the pass must not depend on one.
	evidence := asyncstore.AllEvidence
	evidence.Log = false
	healthy := map[bool]int{}
	undecided := map[bool][]string{}
	for seed := range uint64(scale.Count(t, runsInFull)) {
		run := asyncstore.Simulate(seed)
		story := run.Render(evidence)
		if !story.IsHealthy {
			continue
		}
		healthy[run.Appends]++
		c := newTrial(t, seed, story)
		answers := c.answers()
		delete(answers, nameOf(staleLeader)) // a deposed leader of a healthy store does serve stale reads
		isDecided := true
		for name, answer := range answers {
			isDecided = isDecided && answer != checker.Undecided
			if answer == checker.Violated {
				failed.add(t, "a healthy store breaks "+name, c.String())
			}
		}
		if !isDecided {
			undecided[run.Appends] = append(undecided[run.Appends], c.String())
		}
	}
	requireShare(t, "the store was healthy", healthy[false], 25)
	for hasAppends, limit := range maxUndecidedPerMille {
		t.Logf("with appends: %v; %d of %d healthy runs are undecided", hasAppends, len(undecided[hasAppends]), healthy[hasAppends])
		if 1000*(len(undecided[hasAppends])-1) <= limit*healthy[hasAppends] { // a small sample may have one more
			continue
		}
		for _, history := range undecided[hasAppends] {
			failed.add(t, "too many healthy runs are undecided", history)
		}
	}
}
