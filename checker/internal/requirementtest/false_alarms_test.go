package requirementtest

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/asyncstore"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// maxFalseAlarmsPerMille limits the healthy stores that do not pass if only ordered lag is required.
const maxFalseAlarmsPerMille = 5

// alarmOf returns why a verdict does not pass under ordered lag without any further flag, or "" if it passes.
func alarmOf(v *checker.Verdict) string {
	switch status := v.JudgeLossUnder(checker.OrderedLag).Status; {
	case v.Answer() != checker.Holds:
		return "ordered lag is " + string(v.Answer())
	case status == verdicts.LossProven, status == verdicts.LossSuspected:
		return "a loss is " + string(status)
	case len(v.Facts.LastingLags) > 0:
		return "a lag lasts"
	}
	return ""
}

// falseAlarms counts the healthy stores that were checked, and keeps those that did not pass.
type falseAlarms struct {
	checked, count int
	byKind         failures
}

func (f *falseAlarms) add(v *checker.Verdict, history fmt.Stringer) {
	f.checked++
	if alarm := alarmOf(v); alarm != "" {
		f.count++
		f.byKind[alarm] = append(f.byKind[alarm], history.String())
	}
}

func (f *falseAlarms) requireFew(t *testing.T) {
	t.Helper()
	t.Logf("%d of %d healthy stores do not pass", f.count, f.checked)
	if f.checked == 0 || 1000*(f.count-2) > maxFalseAlarmsPerMille*f.checked { // a small sample may have two more
		t.Errorf("more than %d in 1000 healthy stores do not pass", maxFalseAlarmsPerMille)
		f.byKind.logCounts(t)
	}
}

func TestHealthyStoresRaiseFewAlarms(t *testing.T) {
	t.Parallel()
	// A plain store has unique values, and its history has roles and final reads.
	t.Run("plain", func(t *testing.T) {
		alarms := falseAlarms{byKind: failures{}}
		for seed := range uint64(scale.Count(t, runsInFull)) {
			run := asyncstore.Simulate(seed)
			evidence := run.Recorded
			evidence.Roles = true
			evidence.FinalReads = true
			if story := run.Render(evidence); story.IsHealthy && !run.RepeatedValues {
				c := newTrial(t, seed, story)
				alarms.add(c.verdict, c)
			}
		}
		alarms.requireFew(t)
	})
	t.Run("any evidence", func(t *testing.T) {
		alarms := falseAlarms{byKind: failures{}}
		for seed := range uint64(scale.Count(t, runsInFull)) {
			run := asyncstore.Simulate(seed)
			if story := run.Render(run.Recorded); story.IsHealthy {
				c := newTrial(t, seed, story)
				alarms.add(c.verdict, c)
			}
		}
		alarms.requireFew(t)
	})
	t.Run("with a failover", func(t *testing.T) {
		alarms := falseAlarms{byKind: failures{}}
		for seed := range uint64(scale.Count(t, runsInFull)) {
			if r := simulateStore(seed); r.isHealthy {
				alarms.add(r.checkOrderedLag(t), r)
			}
		}
		alarms.requireFew(t)
	})
	t.Run("steady lag and five values", func(t *testing.T) {
		alarms := falseAlarms{byKind: failures{}}
		for seed := range uint64(scale.Count(t, runsInFull/10)) {
			r := simulateSteadyLag(seed)
			alarms.add(r.checkOrderedLag(t), r)
		}
		alarms.requireFew(t)
	})
}

func (r *recording) checkOrderedLag(t *testing.T) *checker.Verdict {
	t.Helper()
	verdict, err := checker.Check(t.Context(), script.History(t, r.steps...), checker.Options{Promise: checker.OrderedLag})
	if err != nil {
		t.Fatalf("%v\n%s", err, r)
	}
	return verdict
}

// simulateSteadyLag records Jepsen's usual test of a register, with five values, a fault and no names of nodes. Every
// read returns the value of half a second ago.
func simulateSteadyLag(seed uint64) *recording {
	const lagMS = 500
	random := rand.New(rand.NewPCG(seed, 2))
	r := &recording{about: fmt.Sprint("steady lag ", seed)}
	type write struct{ at, value int }
	var pending []write
	visible := "nil"
	now := 0
	read := func(client int) {
		for ; len(pending) > 0 && pending[0].at+lagMS <= now; pending = pending[1:] {
			visible = fmt.Sprint(pending[0].value)
		}
		r.record(now, "%d: read %s", client, visible)
	}
	clients := 2 + random.IntN(4)
	operations := 30 + random.IntN(100)
	for i := range operations {
		now += 20 + random.IntN(130)
		switch {
		case i == operations/3:
			r.record(now, "start-partition")
		case i == 2*operations/3:
			r.record(now, "stop-partition")
		case chance(random, 40):
			pending = append(pending, write{at: now, value: random.IntN(5)})
			r.record(now, "%d: write %d", random.IntN(clients), pending[len(pending)-1].value)
		default:
			read(random.IntN(clients))
		}
	}
	now += 2 * lagMS
	read(0)
	return r
}

func TestAHistoryThatShowsALossRaisesAnAlarm(t *testing.T) {
	t.Parallel()
	failed := failures{}
	defer failed.logCounts(t)
	losses := 0
	for seed := range uint64(scale.Count(t, runsInFull)) {
		run := asyncstore.Simulate(seed)
		story := run.Render(run.Recorded)
		if !story.ShowsLoss {
			continue
		}
		losses++
		if c := newTrial(t, seed, story); alarmOf(c.verdict) == "" {
			failed.add(t, "ordered lag passes", c.String())
		}
	}
	requireShare(t, "a read shows a loss", losses, 8)
}

// These histories are too rare for a small sample of seeds.
func TestRareLossesRaiseAnAlarm(t *testing.T) {
	t.Parallel()
	for name, seed := range map[string]uint64{
		"the first answer of a leader's new term is a short sum":           7002014,
		"the next leader writes the lost value again, with its version":    108652,
		"a leader's sum is short, and it answers last as a deposed leader": 9005382,
		"a leader that is elected again lacks its own addition":            11035115,
		"the next leader lacks a compare-and-set, on a key with appends":   11061502,
	} {
		run := asyncstore.Simulate(seed)
		c := newTrial(t, seed, run.Render(run.Recorded))
		if !c.ShowsLoss {
			t.Errorf("%s: the history shows no loss: %s", name, c)
		}
		if alarmOf(c.verdict) == "" {
			t.Errorf("%s: a lost write passes: %s", name, c)
		}
	}
}
