package missed

import (
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/asyncstore"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// inputOf takes the key "recorded" to be in the system's own record.
func inputOf(t *testing.T, kind written.Kind, steps ...string) Input {
	t.Helper()
	h := script.History(t, steps...).Fork()
	roles := recorded.RolesIn(h, nil, nil)
	index := written.NewIndex(h, roles, kind, model.Spec{Model: model.Register, Fallback: model.NilDatum, NilReads: model.NilAbsent})
	in := Input{History: h, Index: index, Roles: roles, Timeline: leaders.NewTimeline(h, roles, index, false), Kind: kind}
	for _, path := range h.Paths {
		in.IsPathLinearizable = append(in.IsPathLinearizable, path == "db")
	}
	in.RecordOverrulesReads = func(key written.Key) bool { return h.Keys[key].String() == "recorded" }
	in.IsOnRecord = func(key written.Key, _ written.Entry) bool { return in.RecordOverrulesReads(key) }
	if kind == written.Registers {
		in.Registers = func() (*histories.History, *written.Index) { return h, index }
	}
	in.FoundStale = func(written.Key, *histories.Operation) *histories.Operation { return nil }
	return in
}

func without(n int) []rule { return slices.Delete(slices.Clone(rules), n, n+1) }

// obstacles returns the positions of the reads that keep a condition from holding.
func obstacles(a *Account) (positions []int32) {
	for _, e := range slices.Concat(a.Unexplained, a.Lost) {
		positions = append(positions, e.Read.Invoked)
	}
	return positions
}

func TestSwitchingOffARuleCreatesNoPass(t *testing.T) {
	t.Parallel()
	kinds := map[string]written.Kind{"write": written.Registers, "add": written.Sets, "count": written.Counters}
	for seed := range uint64(scale.Count(t, 20_000)) {
		story := asyncstore.Generate(seed)
		in := inputOf(t, kinds[story.Kind], story.Steps...)
		whole := NewAccount(in)
		for n, r := range rules {
			if r.fate == Lost || r.ofRead == nil {
				continue // a proof may concern a later write than the one that an excuse shows to be kept
			}
			reduced := accountWith(in, without(n))
			for _, position := range obstacles(whole) {
				if !slices.Contains(obstacles(reduced), position) {
					t.Fatalf("seed %d: without the rule %q, the read at event %d is cleared\n%s", seed, r.name, position, story)
				}
			}
			if !slices.Equal(reduced.Behind, whole.Behind) {
				t.Fatalf("seed %d: without the rule %q, other nodes are behind\n%s", seed, r.name, story)
			}
		}
	}
}

// Each story is explained by its rule and by no other. Its counterexample differs in one step, and is unexplained.
func TestEachRuleNeedsItsEvidence(t *testing.T) {
	t.Parallel()
	const (
		begun   = "0s a leads; 1s a write x 1; 2s a write x 2; "
		killed  = begun + "2.1s start-kill a; 4s b leads; "
		goesOn  = "; 10s b write x 3; 11s c read x 3"
		deposed = "0s b leads; 0.5s b write x 1; 1s a leads; 2s a write x 2; 9s b read x 1; "
	)
	const hasCache = "; 8s b read x 3 path=cache; 20s b write y 1; 21s b read y nil path=cache; 22s b read y 1 path=cache"
	examples := map[string]struct{ story, counterexample string }{
		"the system's own record decides":         {"a write recorded 1; a read recorded nil", "a write x 1; a read x nil"},
		"a follower lags behind a healthy holder": {begun + "3s c read x 1; 4s a write x 3; 5s c read x 3", killed + "9s c read x 1" + goesOn},
		"the reader catches up":                   {killed + "5s b read x 1; 6s b read x 2", killed + "5s b read x 1; 6s c read x 2"},
		"the writes of the key have moved away from the reader": {
			"1s b write x 1; 2s a write x 2; 2.5s c write y 1; 3s b read x 1; 4s a write x 3; 5s a read x 3",
			"1s b write x 1; 2s a write x 2; 2.5s c write y 1; 3s b read x 1; 4s c write x 3; 5s a read x 3",
		},
		"a follower had a fault of its own": {
			killed + "1.5s start-isolate c; 9s c read x 1; 9.5s stop-isolate c" + goesOn,
			killed + "1.5s start-isolate d; 9s c read x 1; 9.5s stop-isolate d" + goesOn,
		},
		"the reader was a deposed leader": {
			"0s a leads; 1s a write x 1; 2s c write x 2; 3s b leads; 4s a read x 1; 5s b write x 3; 6s a read x 3",
			"0s a leads; 1s a write x 1; 2s a write x 2; 3s b leads; 4s a read x 1; 5s b write x 3; 6s a read x 3",
		},
		"a deposed leader catches up before it leads again": {
			deposed + "10s b resigns; 11s a write x 3; 12s b leads; 13s b read x 3",
			deposed + "10s b resigns; 11s a write x 3; 12s b leads; 12.5s b write x 4; 13s b read x 4",
		},
		"a survivor shows the write": {killed + "8s d read x 2; 9s c read x 1" + goesOn, killed + "8s a read x 2; 9s c read x 1" + goesOn},
		"a successor shows the write": {
			killed + "5s b read x 1; 6s c leads; 7s c read x 2",
			killed + "5s b read x 1; 6s d leads; 7s c read x 2",
		},
		"a leader applies its own write late": {
			"0s a leads; 1s a write x 1; 2s b write x 2; 2.01s a read x 1; 3s a write x 3; 4s a read x 3",
			"0s a leads; 1s a write x 1; 2s a write x 2; 2.01s a read x 1; 3s a write x 3; 4s a read x 3",
		},
		"the next version builds on the write": {
			"a leads; a write x 1 version=1; a write x 2 version=2; start-kill a; b leads; b read x 1 version=1; b write x 3 version=3",
			"a leads; a write x 1 version=1; a write x 2 version=2; start-kill a; b leads; b read x 1 version=1; b write x 3 version=30",
		},
		"only a cache lacks the write": {
			killed + "5s b read x 2 path=db; 6s b read x 1 path=cache; 7s b write x 3" + hasCache,
			killed + "5s b read x 2 path=other; 6s b read x 1 path=cache; 7s b write x 3" + hasCache,
		},
		"all final reads lack the write": {killed + "5s final-reads; 6s c read x 1", killed + "5s final-reads settled=false; 6s c read x 1"},
		"the next leader went on without the write": {
			killed + "5s b write y 1; 6s b read x 1",
			killed + "5s b read x 1; 6s b write y 1",
		},
	}
	for n, r := range rules {
		if r.fate.IsSuspicion() || r.ofRead == nil {
			continue // see the next two tests
		}
		example, exists := examples[r.name]
		if !exists {
			t.Fatalf("the rule %q has no example", r.name)
		}
		in := inputOf(t, written.Registers, example.story)
		if a := NewAccount(in); len(a.Unexplained) > 0 || (len(a.Lost) > 0) != (r.fate == Lost) {
			t.Errorf("%s: %d entries are unexplained, and %d lost", r.name, len(a.Unexplained), len(a.Lost))
		}
		if a := accountWith(in, without(n)); len(a.Unexplained) == 0 {
			t.Errorf("%s: another rule explains the example too", r.name)
		}
		if a := NewAccount(inputOf(t, written.Registers, example.counterexample)); len(a.Unexplained) == 0 {
			t.Errorf("%s: the counterexample is explained", r.name)
		}
	}
}

// Each story is found by its rule and by no other. Its counterexample differs in one step, and has no finding.
func TestEachRuleAboutTheWholeHistoryNeedsItsEvidence(t *testing.T) {
	t.Parallel()
	const (
		added    = "a add x 1; a add x 1; final-reads; a read x 1; "
		wentBack = "a write x 1; start-pause a; a write x 2; a read x 2; stop-pause a; a write y 5; "
		versions = "a leads; a write x 1 version=7; b leads; "
		deposed  = "a leads epoch=3; a write x 1; b leads epoch=4; b write x 2; a write x 3 said-role=leader said-epoch=3; "
		apart    = "1s a write x 1; 2s b write x 2; 3s a read x 1; 4s a write x 3; "
	)
	examples := map[string]struct {
		kind                  written.Kind
		story, counterexample string
	}{
		"all final sums are too small":                      {written.Counters, added + "b read x 1", added + "b read x 2"},
		"all nodes went on without the write after a fault": {written.Registers, wentBack + "a read y 5; a read x 1", wentBack + "a read x 1"},
		"the next leader reused the version":                {written.Registers, versions + "b write x 2 version=7", versions + "b write x 2 version=8"},
		"a deposed leader acknowledged the write":           {written.Registers, deposed + "a read x 3", deposed + "b read x 3"},
		"two writers never show each other's writes":        {written.Registers, apart + "5s b read x 2; 6s b write x 4", apart + "5s b read x 3; 6s b write x 4"},
	}
	for n, r := range rules {
		if r.ofHistory == nil {
			continue
		}
		example, exists := examples[r.name]
		if !exists {
			t.Fatalf("the rule %q has no example", r.name)
		}
		findingsOf := func(story string, table []rule) []Finding {
			in := inputOf(t, example.kind, story)
			in.Linearizable = verdicts.Violated
			in.Unfenced = in.Timeline.UnfencedWrites()
			return accountWith(in, table).Findings
		}
		if found := findingsOf(example.story, rules); len(found) != 1 || found[0].Fate != r.fate {
			t.Errorf("%s: got %+v, want one finding with the fate %d", r.name, found, r.fate)
		}
		if found := findingsOf(example.story, without(n)); len(found) > 0 {
			t.Errorf("%s: another rule finds %+v", r.name, found)
		}
		if found := findingsOf(example.counterexample, rules); len(found) > 0 {
			t.Errorf("%s: the counterexample has %+v", r.name, found)
		}
	}
}

func TestASuspicionNeedsASignThatLagCannotExplain(t *testing.T) {
	t.Parallel()
	const (
		begun  = "0s a leads; 1s a write x 1; 2s a write x 2; "
		cutOff = begun + "2.1s start-isolate a; "
	)
	for story, want := range map[string]Fate{
		cutOff + "3s c read x 2; 4s b leads; 5s c read x 1; 6s b write x 3; 7s c read x 3":     Abandoned,
		cutOff + "4s b leads; 5s b read x 1; 6s b write x 3; 7s b read x 3":                    Abandoned,
		cutOff + "3s b read x 1; 14s b read x 1; 15s b leads; 16s b write x 3; 17s b read x 3": Unexplained, // it led only later
		cutOff + "4s b leads; 5s c read x 1":                                                   Unexplained,
		cutOff + "3s stop-isolate a; 4s b leads; 5s c read x 1; 15s c read x 1":                Unseen,
		begun + "2.1s start-kill a; 3s c read x 1":                                             Unseen,
		begun + "2.05s a read x 2; 2.1s start-kill a; 3s c read x 1":                           Unseen,
		begun + "3s a read x 1": Unseen,
		// The new leader is still applying what it has inherited.
		cutOff + "2.5s a write x 3 info; 4s b leads; 5s b read x 1; 6s b read x 3; 7s b write x 4": Kept,
	} {
		got := Kept
		if open := NewAccount(inputOf(t, written.Registers, story)).Unexplained; len(open) > 0 {
			got = open[0].Fate
		}
		if got != want {
			t.Errorf("%s: got the fate %d, want %d", story, got, want)
		}
	}
}

func TestAnOldLeaderThatLeadsAgainLaterIsNotTheSuccessor(t *testing.T) {
	t.Parallel()
	const deposed = "1s b write x 1; 2s a write x 2; 9s b read x 1; "
	for steps, isExplained := range map[string]bool{
		"10s a write x 3; 11s a read x 3; 20s c write x 4; 30s b write x 5; 31s b read x 5": true,
		"10s a write x 3; 11s a read x 3; 20s c write y 4; 30s b write x 5; 31s b read x 5": false,
		"10s a write x 3; 11s a read x 3; 20s b write x 4; 30s c write x 5; 31s b read x 5": false,
		"20s c write x 4; 30s b write x 5; 31s b read x 5":                                  false, // a may have failed before the read
	} {
		if a := NewAccount(inputOf(t, written.Registers, deposed+steps)); (len(a.Unexplained) == 0) != isExplained {
			t.Errorf("%s: %d entries are unexplained", steps, len(a.Unexplained))
		}
	}
}

func TestWhichNodesLookStuck(t *testing.T) {
	t.Parallel()
	const begun = "0s a leads; 1s a write x 1; 1.5s c read x 1; "
	for steps, want := range map[string]bool{
		"2s a write x 2; 4s c read x 1":                                     false,
		"2s a write x 2; 9s c read x 1":                                     true,
		"2s start-isolate c; 3s a write x 2; 60s c read x 1":                false,
		"2s start-kill a; 3s b leads; 4s b write x 2; 60s c read x 1":       true,
		"2s start-isolate a; 3s b leads; 4s b write x 2; 60s c read x 1":    true,
		"2s start-isolate a; 3s b leads; 4s b write x 2; 60s a read x 1":    false,
		"2s a write x 2; 3s start-kill a; 60s c read x 1":                   false, // nobody has led since
		"2s start-kill c; 3s a write x 2; 9s c read x 1; 60s c read x 1":    true,  // it has restarted
		"2s a write x 2 info; 3s b read x 2; 9s b read x 2; 60s c read x 1": true,
	} {
		behind := NewAccount(inputOf(t, written.Registers, begun+steps)).Behind
		if len(behind) != 1 || behind[0].LooksStuck != want {
			t.Errorf("%s: got %+v, want one node that looks stuck: %v", steps, behind, want)
		}
	}
}

func TestASplitNeedsTwoSidesThatGoOnApart(t *testing.T) {
	t.Parallel()
	const begun = "1s a write x 1; 2s b write x 2; 3s a read x 1; 4s a write x 3; "
	for steps, want := range map[string]bool{
		"5s b read x 2; 6s b write x 4": true,
		"4.5s b write x 4; 4.6s a read x 3; 5s a write x 5; 5.5s b read x 4; 6s b write x 6; 6.5s b read x 6; 7s a read x 5; 7.5s a write x 7": true,
		"5s b read x 3; 6s b write x 4":                                      false,
		"4.5s a read x 3; 5s b read x 2":                                     false, // b takes no further write
		"4.2s c write y 1; 4.5s a read y 1; 20s b read x 2; 21s b write x 4": false,
	} {
		if split := NewAccount(inputOf(t, written.Registers, begun+steps)).FindingsWith(Split); (len(split) > 0) != want {
			t.Errorf("%s: got %+v, want a split: %v", steps, split, want)
		}
	}
}

func TestAFormerLeaderThatWritesFirstNeedsItsResignationAndTheNextVersion(t *testing.T) {
	t.Parallel()
	const story = "0s b leads; 0.5s b write x 1 version=1; 1s a leads; 2s a write x 2 version=2; 9s b read x 1 version=1; " +
		"10s b resigns; 11s a write x 3 version=3; 12s b leads; 13s b write x 4 version=4; 14s b read x 4 version=4"
	if a := NewAccount(inputOf(t, written.Registers, story)); len(obstacles(a)) > 0 {
		t.Errorf("not explained: %s", story)
	}
	for change, replacer := range map[string]*strings.Replacer{
		"it reuses a version":             strings.NewReplacer("version=4", "version=2"),
		"it lacks the last write":         strings.NewReplacer("version=4", "version=3"),
		"it never resigns":                strings.NewReplacer("10s b resigns; ", ""),
		"it lags as a follower":           strings.NewReplacer("10s b resigns; ", "", "9s b read", "3s b resigns; 9s b read"),
		"the holder stops before":         strings.NewReplacer("11s a write x 3 version=3; ", "", "version=4", "version=3"),
		"the holder was killed meanwhile": strings.NewReplacer("9s b read", "3s start-kill a; 4s stop-kill a; 9s b read"),
	} {
		if a := NewAccount(inputOf(t, written.Registers, replacer.Replace(story))); len(obstacles(a)) == 0 {
			t.Errorf("explained although %s", change)
		}
	}
}

func TestAWriteOfAnotherKeyProvesNoLossIfEachKeyHasItsOwnOrder(t *testing.T) {
	t.Parallel()
	const story = "1s a write x 1; 2s start-isolate a; 3s b write y 2; 4s b read y 2 path=p; 5s b read x nil path=p"
	for steps, want := range map[string]int{story: 1, "0s ordered-per-key p; " + story: 0} {
		if lost := NewAccount(inputOf(t, written.Registers, steps)).Lost; len(lost) != want {
			t.Errorf("%s: %d entries are lost, want %d", steps, len(lost), want)
		}
	}
}
