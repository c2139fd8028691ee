package checktest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Scripted returns the history of a story in which client 0 is the default.
func Scripted(t *testing.T, story string) *histories.History {
	t.Helper()
	return script.History(t, "default process=0", story)
}

// Case is a history with what is true of it. It is an alias, so that tables may leave out the names of fields.
type Case = struct {
	Script  string
	Options checker.Options
	// Want has parts separated by commas. The first is the answer for the promise, "no pass" if it
	// may be violated or undecided, "no fail" if it may hold or be undecided, "nothing" for
	// ErrNothingChecked, or "refused: " and a part of another error. The others are facts about the
	// verdict as factsOf lists them, or "says " and a part of one of its texts. One that begins with
	// "no " must not be true.
	Want string
}

func factsOf(v *checker.Verdict) []string {
	facts := []string{
		"model " + v.Model, "paths " + strings.Join(v.ReadPaths, "+"),
		fmt.Sprint(v.Reads, " reads"), fmt.Sprint(v.Operations, " operations"), fmt.Sprint(v.Unknown, " unknown"), fmt.Sprint(len(v.Anomalies), " shown"),
	}
	for l, a := range v.Levels {
		facts = append(facts, fmt.Sprint(l, " ", a))
	}
	for k, n := range v.AnomalyCounts {
		shown := slices.DeleteFunc(slices.Clone(v.Anomalies), func(a checker.Anomaly) bool { return a.Kind != k })
		facts = append(facts, string(k), fmt.Sprint(n, " ", k), fmt.Sprint(len(shown), " ", k, " shown"))
	}
	facts = append(facts, "engine "+string(v.Engine), fmt.Sprint("strongest ", v.StrongestHeld), fmt.Sprint(len(v.Convergence), " healed"))
	for _, n := range v.Notes {
		facts = append(facts, "warning "+string(n.Code))
	}
	for _, n := range v.WhyUndecided() {
		facts = append(facts, "doubt "+string(n.Code))
	}
	for _, e := range v.Episodes {
		facts = append(facts, "episode "+string(e.Kind))
	}
	if v.Lost != nil && v.Lost.Writes > 0 {
		facts = append(facts, "writes lost", fmt.Sprint(v.Lost.Writes, " writes lost"))
	}
	for name, p := range v.Paths {
		facts = append(facts, "path "+name, fmt.Sprint("path ", name, " ", p.Kept))
	}
	for fact, is := range map[string]bool{
		"may hide": v.MayHide, "bound undecided": v.BoundUndecided,
		"lower bounds": v.LowerBounds, "upper bounds": v.StalenessMostMS != nil,
		"versions unused": v.Warns(verdicts.CodeVersionsUnused),
		"last lists":      v.Warns(verdicts.CodeLastLists), "wants final reads": v.Warns(verdicts.CodeNoFinalReads),
	} {
		if is {
			facts = append(facts, fact)
		}
	}
	slices.Sort(facts)
	return facts
}

// CheckScripts checks the script of each case, and compares the verdict with what the case wants.
func CheckScripts(t *testing.T, cases []Case) {
	t.Helper()
	for _, c := range cases {
		v, err := checker.Check(t.Context(), Scripted(t, c.Script), c.Options)
		want := strings.Split(c.Want, ", ")
		c.Script = c.Script[max(len(c.Script)-500, 0):] // to show
		if text, refused := strings.CutPrefix(c.Want, "refused: "); refused || c.Want == "nothing" {
			isRightKind := err != nil && errors.Is(err, checker.ErrNothingChecked) != refused
			if !isRightKind || (refused && !strings.Contains(err.Error(), text)) {
				t.Errorf("%s\ngot the error %v, want %s", c.Script, err, c.Want)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s\ngot the error %v, want %s", c.Script, err, c.Want)
			continue
		}
		facts, texts := factsOf(v), append([]string{v.Reason}, v.Warnings()...)
		for _, a := range v.Anomalies {
			texts = append(texts, a.Text)
		}
		untrue := func(fact string) bool {
			fact, missing := strings.CutPrefix(fact, "no ")
			if text, ok := strings.CutPrefix(fact, "says "); ok {
				return strings.Contains(strings.Join(texts, "\n"), text) == missing
			}
			return slices.Contains(facts, fact) == missing
		}
		if !fitsAnswer(want[0], v.Kept) || slices.ContainsFunc(want[1:], untrue) {
			t.Errorf("%s\ngot %s, %s\n%s\nwant %s", c.Script, v.Kept, strings.Join(facts, ", "), strings.Join(texts, "\n"), c.Want)
		}
	}
}

// fitsAnswer reports whether an answer is the wanted one. "no pass" and "no fail" each allow two answers.
func fitsAnswer(want string, got checker.Answer) bool {
	switch want {
	case "no pass":
		return got != checker.Holds
	case "no fail":
		return got != checker.Violated
	}
	return string(got) == want
}

func CheckJSONL(t *testing.T, text string, log *histories.Log, o checker.Options) *checker.Verdict {
	t.Helper()
	h, err := histories.ReadHistory(strings.NewReader(text), histories.ReadOptions{Format: histories.JSONL})
	if err != nil {
		t.Fatal(err)
	}
	var v *checker.Verdict
	if log == nil {
		v, err = checker.Check(t.Context(), h, o)
	} else {
		v, err = checker.CheckWithLog(context.Background(), h, log, o)
	}
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// ModelOf returns the built-in model of an object.
func ModelOf(object *model.Model) checker.Model {
	m, _ := checker.ParseModel(object.Name)
	return m
}

// LoggedAs returns a log with entries "key value", "key value version" or "key value uncertain".
func LoggedAs(t *testing.T, complete bool, entries ...string) *histories.Log {
	t.Helper()
	log := &histories.Log{Complete: complete}
	for n, entry := range entries {
		var key, value, version int64
		read, _ := fmt.Sscan(entry, &key, &value, &version)
		w := histories.LogWrite{Order: int64(n), Key: histories.Int(key), Value: histories.Int(value), Uncertain: strings.HasSuffix(entry, "uncertain")}
		if read == 3 {
			w.Version = histories.At(version)
		}
		log.Writes = append(log.Writes, w)
	}
	return log
}

func VerdictOf(t *testing.T, script string, o checker.Options) *checker.Verdict {
	t.Helper()
	v, err := checker.Check(t.Context(), Scripted(t, script), o)
	if err != nil {
		t.Fatalf("%s: %v", script, err)
	}
	return v
}

func ParseEDN(t *testing.T, edn string) histories.Value {
	t.Helper()
	v, err := histories.ParseEDN(edn)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// ByOwnClients gives each operation of a script a client of its own.
func ByOwnClients(scripts ...string) string {
	operations := strings.Split(strings.Join(scripts, "; "), "; ")
	for n := range operations {
		operations[n] += fmt.Sprint(" process=", n)
	}
	return strings.Join(operations, "; ")
}

// ObjectOf returns the sequential specification of a built-in model.
func ObjectOf(m checker.Model) *model.Model {
	return catalog.All[slices.Index(checker.Models(), m)].Object
}

// Builder adds events in tests.
type Builder struct{ histories.Builder }

func (b *Builder) MustAdd(t *testing.T, e histories.Event) {
	t.Helper()
	if err := b.Add(&e); err != nil {
		t.Fatal(err)
	}
}
