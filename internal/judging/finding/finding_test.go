package finding_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const (
	// The deposed leader a serves a stale read of x.
	staleLeader = "default every=1s; a leads; 0: a write x 1 version=1; start-isolate a; b leads; 0: b write x 2 version=2; 1: a read x 1 version=1; a claims; stop-isolate a"
	// c goes back on y, and recovers.
	goesBack = "0: b write y 1 version=1; 0: b write y 2 version=2; 2: c read y 2 version=2; 2: c read y 1 version=1; 2: c read y 2 version=2"
	// The write of 2 to z is in no final read.
	losesWrite = "0: b write z 1; 0: b write z 2; final-reads; 3: b read z 1; 3: c read z 1; 3: a read z 1"
)

func TestTheFindingIsTheWorstThatBreaksARequirement(t *testing.T) {
	failOn := func(conditions ...verdicts.About) policy.Flags { return policy.Flags{FailOn: conditions} }
	for name, test := range map[string]struct {
		steps  []string
		level  verdicts.Level
		flags  policy.Flags
		kind   finding.Kind
		node   string
		breaks verdicts.About // empty for a pass
		others []finding.Kind
	}{
		"a stale leader alone": {[]string{staleLeader}, verdicts.Linearizable, policy.Flags{}, finding.StaleLeader, "a", verdicts.AboutLevel, nil},
		"a divergence is worse": {[]string{staleLeader, goesBack}, verdicts.Linearizable, policy.Flags{}, finding.Divergence, "c", verdicts.AboutLevel,
			[]finding.Kind{finding.StaleLeader}},
		"a divergence that breaks nothing": {[]string{staleLeader, goesBack}, verdicts.None, failOn(verdicts.AboutStaleLeader), finding.StaleLeader, "a",
			verdicts.AboutStaleLeader, []finding.Kind{finding.Divergence}},
		"the order of the conditions does not matter": {[]string{staleLeader, goesBack}, verdicts.None, failOn(verdicts.AboutStaleLeader, verdicts.AboutDivergence),
			finding.Divergence, "c", verdicts.AboutDivergence, []finding.Kind{finding.StaleLeader}},
		"a pass has the worst of all": {[]string{staleLeader, goesBack}, verdicts.None, policy.Flags{}, finding.Divergence, "c", "", []finding.Kind{finding.StaleLeader}},
		"a limit that no read breaks": {[]string{staleLeader}, verdicts.None, policy.Flags{MaxOverlap: time.Millisecond}, finding.StaleLeader, "a", verdicts.AboutOverlap, nil},
	} {
		t.Run(name, func(t *testing.T) {
			got := choose(t, test.level, test.flags, test.steps...)
			var others []finding.Kind
			for _, other := range got.Others {
				others = append(others, other.Kind)
			}
			var breaks verdicts.About
			if got.Requirement != nil {
				breaks = got.Requirement.About
			}
			if got.Kind != test.kind || got.Incident == nil || got.Incident.Node != test.node || breaks != test.breaks || !slices.Equal(others, test.others) {
				t.Fatalf("got kind %d, which breaks %q, beside %v: %+v", got.Kind, breaks, others, got.Incident)
			}
			if got.Proof == nil || got.Proof.Witness[len(got.Proof.Witness)-1].Node != test.node {
				t.Errorf("want a proof that ends at %s, got %+v", test.node, got.Proof)
			}
		})
	}
}

func TestALostWriteIsToldOnceWithItsOwnProof(t *testing.T) {
	got := choose(t, verdicts.Linearizable, policy.Flags{}, staleLeader, losesWrite)
	if got.Kind != finding.Loss || got.Story() == nil || got.Story().LostChange != "the change of z to 2" {
		t.Fatalf("got kind %d: %+v", got.Kind, got.Incident)
	}
	isLostWrite := func(op verdicts.Witness) bool { return op.F == "write" && op.Key == "z" && op.Value.Display() == "2" }
	if got.Proof == nil || !slices.ContainsFunc(got.Proof.Witness, isLostWrite) {
		t.Errorf("the proof lacks the lost write: %+v", got.Proof)
	}
	if len(got.Others) != 1 || got.Others[0].Kind != finding.StaleLeader {
		t.Errorf("want only the stale leader besides, got %+v", got.Others)
	}
}

func choose(t *testing.T, level verdicts.Level, flags policy.Flags, steps ...string) finding.Result {
	t.Helper()
	v, err := checker.Check(t.Context(), script.History(t, steps...), checker.Options{Promise: level})
	if err != nil {
		t.Fatal(err)
	}
	return finding.Choose(v, (*policy.Policy)(nil).Rule(v, policy.Request{Flags: flags}))
}
