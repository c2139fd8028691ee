package storytest

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A history breaks a requirement, and something is removed from its file. Then the violation is still found, or the
// answer is undecided, or the file is refused, or the pass names what it could not see.
//
// That the full history breaks the requirement is the checker's own answer. Other tests compare that with the definitions.
func TestNoRemovalGivesASilentPass(t *testing.T) {
	t.Parallel()
	trial := removalTrial{T: t, counts: map[string]int{}, asked: map[string]int{}}
	tellers := storytellers()
	for seed := 0; trial.counts[countedCases] < scale.Count(t, 1000) || seed < len(tellers); seed++ {
		trial.try(seed, tellers[seed%len(tellers)])
	}
	floors := []string{"answer violated", "answer undecided", "answer refused"}
	for _, m := range checker.Models() {
		floors = append(floors, "model "+m.String())
	}
	if trial.counts[countedCases] >= casesForRareKinds {
		floors = append(floors, "answer named")
		for _, d := range demands() {
			floors = append(floors, "requirement "+d.name)
		}
		for _, r := range removals() {
			floors = append(floors, "without "+r.name)
		}
	}
	for _, name := range floors {
		if trial.counts[name] < scale.Floor(t, 4) {
			t.Errorf("only %d cases: %s", trial.counts[name], name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(trial.counts)) {
		t.Logf("%6d %s", trial.counts[name], name)
	}
}

const countedCases = "counted"

// casesForRareKinds is how many cases it takes to meet every requirement and removal several times.
const casesForRareKinds = 10_000

// A demand is one requirement.
type demand struct {
	name    string
	options judge.Options
}

// demands returns every level, condition and limit.
func demands() []demand {
	none := checker.Options{Promise: checker.None}
	all := []demand{
		{"max-overlap", judge.Options{Check: none, MaxOverlap: 100 * time.Millisecond}},
		{"max-outage", judge.Options{Check: none, MaxOutage: 500 * time.Millisecond}},
		{"max-staleness", judge.Options{Check: checker.Options{Promise: checker.None, MaxStaleness: 3 * time.Millisecond}}},
	}
	for _, condition := range policy.Conditions() {
		all = append(all, demand{string(condition), judge.Options{Check: none, FailOn: []verdicts.About{condition}}})
	}
	for _, level := range verdicts.Levels() {
		if level != checker.None {
			all = append(all, demand{string(level), judge.Options{Check: checker.Options{Promise: level}}})
		}
	}
	return all
}

// isBrokenIn reports whether a failure is caused by the demand. The final lists of all nodes can fail a
// history by themselves.
func (d demand) isBrokenIn(v *checker.Verdict) bool {
	return d.options.Check.Promise != checker.None || slices.ContainsFunc(v.Final.Requirements, func(r checker.Requirement) bool {
		return string(r.About) == d.name && r.Status == verdicts.StatusBroken
	})
}

type removalTrial struct {
	*testing.T
	counts map[string]int
	// asked says how often each requirement was chosen for each model.
	asked map[string]int
}

// try draws a story that breaks something, and applies the removals to it.
func (t removalTrial) try(seed int, tell storyteller) {
	random := rand.New(rand.NewPCG(uint64(seed), 87))
	const maxStories = 100
	for range maxStories {
		s := tell(t.T, random)
		file := saveEvents(t.T, s.events)
		d, full := t.brokenDemand(s, file, random)
		if full == nil {
			continue
		}
		for _, r := range removals() {
			if r.isRare && random.IntN(8) > 0 {
				continue
			}
			if texts := r.files(file); texts != nil {
				t.judgeRest(seed, d, full, r, texts, r.takesProof(full, file))
			}
		}
		return
	}
	t.Fatalf("seed %d: no story breaks anything", seed)
}

// brokenDemand returns a requirement that a story breaks and the verdict, or nil. It prefers
// requirements that were seldom chosen.
func (t removalTrial) brokenDemand(s fullStory, file savedFile, random *rand.Rand) (demand, *checker.Verdict) {
	all := slices.DeleteFunc(demands(), func(d demand) bool {
		if s.hasLeaders {
			return d.options.Check.Promise != checker.None
		}
		return s.model.Ask(d.options.Check.Promise) != nil || slices.Contains(d.options.FailOn, verdicts.AboutUntested)
	})
	random.Shuffle(len(all), func(a, b int) { all[a], all[b] = all[b], all[a] })
	pair := func(d demand) string { return fmt.Sprint(s.hasLeaders, s.model, d.name) }
	slices.SortStableFunc(all, func(a, b demand) int { return t.asked[pair(a)] - t.asked[pair(b)] })
	h, err := histories.FromEvents(s.events)
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range all {
		d.options.Check.Model = s.model
		d.options.Check.Default = s.initial
		if unread := judge.Judge(t.Context(), judge.Subject{History: h}, d.options); unread.Answer() != checker.Violated {
			continue // which saves the time of reading
		}
		if result := t.judgeFiles(d, file.String()); result.Answer() == checker.Violated && d.isBrokenIn(result.Verdict) {
			t.asked[pair(d)]++
			return d, result.Verdict
		}
	}
	return demand{}, nil
}

// judgeFiles reads and judges files as the command does.
func (t removalTrial) judgeFiles(d demand, texts ...string) judge.Result {
	var sources []split.Source
	for n, text := range texts {
		plain, err := histories.Decompress(strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		sources = append(sources, split.Source{Name: fmt.Sprint("file", n), Text: plain})
	}
	read, err := formats.Read(d.options.Reading(convert.Options{}), sources...)
	if err != nil {
		return judge.Failed("", err)
	}
	return judge.Files(t.Context(), judge.Subject{}, read, d.options)
}

// judgeRest judges what a removal has left. tookProof is set if that lacks an operation on which the violation rests.
func (t removalTrial) judgeRest(seed int, d demand, full *checker.Verdict, r removal, texts []string, tookProof bool) {
	result := t.judgeFiles(d, texts...)
	answer := cmp.Or(string(result.Answer()), "refused")
	switch {
	case result.Answer() != checker.Holds:
	case slices.ContainsFunc(result.Verdict.Parts(), func(v *verdicts.PathResult) bool { return slices.ContainsFunc(r.namedBy, v.Warns) }):
		answer = "named"
	case tookProof, r.takesFinalReads && !hasLag(result.Verdict):
		t.counts["not counted, without "+r.name]++
		return
	default:
		kind := fmt.Sprintf("silent pass without %s: %s, %s", r.name, full.Model, d.name)
		if t.counts[kind]++; t.counts[kind] == 1 {
			t.Errorf("seed %d: %s\nwas: %v\nis: %v %q\n%.8000s", seed, kind, full.Final.Requirements, result.Verdict.Final.Requirements, result.Verdict.Warnings(), strings.Join(texts, "\n"))
		}
	}
	for _, name := range []string{countedCases, "answer " + answer, "model " + full.Model, "requirement " + d.name, "without " + r.name} {
		t.counts[name]++
	}
}

// hasLag reports whether a history shows old reads. Consumers of messages are always behind, which is no such sign.
func hasLag(v *checker.Verdict) bool { return v.Levels[checker.Linearizable] == checker.Violated }

// takesProof reports whether a removal takes away the answer of an operation that proves some anomaly.
func (r removal) takesProof(full *checker.Verdict, file savedFile) bool {
	if r.takes == nil {
		return false
	}
	if slices.ContainsFunc(file, func(e savedRecord) bool { return e.text("type") == "fail" && r.takes(e) }) {
		return true // any proof may rest on the absence of a failed operation, and none lists it
	}
	ofLog := cmp.Or(full.WithLog, &verdicts.WithLog{}).Anomalies
	for _, v := range full.Parts() {
		for _, a := range slices.Concat(v.Anomalies, ofLog) {
			for _, w := range a.Witness {
				later := file[w.Index+1:]
				if at := slices.IndexFunc(later, recordsWith("process", file[w.Index].text("process"))); at >= 0 && r.takes(later[at]) {
					return true
				}
			}
		}
	}
	return false
}
