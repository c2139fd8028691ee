package checker_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// answeredAt returns the two events of a successful operation.
func answeredAt(node, path, f, value string) string {
	rest := fmt.Sprintf(`"process":0,"f":%q,"key":"t-0","node":%q,"path":%q,"value":%s}`+"\n", f, node, path, value)
	return `{"type":"invoke",` + rest + `{"type":"ok",` + rest
}

func finalReadsEvent(settled bool) string {
	return fmt.Sprintf(`{"process":"nemesis","type":"info","f":"final-reads","settled":%v}`+"\n", settled)
}

func TestBrokersThatFellSilentAreNamed(t *testing.T) {
	read := func(node, path string) string { return answeredAt(node, path, "read", `"b1/0"`) }
	before := read("b1", "broker") + read("b2", "broker") + read("c1", "leader") + finalReadsEvent(true)
	o := checker.Options{Model: checker.Leadership, Default: histories.String("b1/0")}
	for _, test := range []struct{ rule, final, want string }{
		{"all answer; nobody asks the controller again", read("b1", "broker") + read("b2", "broker"), ""},
		{"one does not", read("b1", "broker"), "b2 answered none of the final reads over the path broker"},
		{"none does", "", "no node answered the final reads"},
	} {
		answer, want := checker.Holds, []verdicts.Note(nil)
		if test.want != "" {
			answer, want = checker.Undecided, []verdicts.Note{{Code: verdicts.CodeNoFinalAnswer, Text: test.want}}
		}
		if v := checktest.CheckJSONL(t, before+test.final, nil, o); v.Answer() != answer || !slices.Equal(v.WhyUndecided(), want) {
			t.Errorf("%s: %s, doubts %v", test.rule, v.Answer(), v.WhyUndecided())
		}
	}
}

func TestAHistoryThatNeverSettledDoesNotPass(t *testing.T) {
	for _, test := range []struct {
		name, before, final string
		log                 *histories.Log
		want                checker.Answer
	}{
		{"a register", answeredAt("n1", "", "write", "1"), answeredAt("n1", "", "read", "1"), nil, checker.Undecided},
		{"with a log", answeredAt("n1", "", "write", "1"), answeredAt("n1", "", "read", "1"), &histories.Log{}, checker.Undecided},
		{"two paths", answeredAt("n1", "", "write", "1"), answeredAt("n1", "a", "read", "1") + answeredAt("n1", "b", "read", "1"), nil, checker.Undecided},
		{"a set", answeredAt("n1", "", "add", "1"), answeredAt("n1", "", "read", "[1]"), nil, checker.Undecided},
		{"lists", answeredAt("n1", "", "txn", `[["append",1,1]]`), answeredAt("n1", "", "txn", `[["r",1,[1]]]`), nil, checker.Undecided},
		{"a violation", answeredAt("n1", "", "write", "1"), answeredAt("n1", "", "read", "2"), nil, checker.Violated},
	} {
		v := checktest.CheckJSONL(t, test.before+finalReadsEvent(false)+test.final, test.log, checker.Options{})
		doubted := slices.ContainsFunc(v.WhyUndecided(), func(n verdicts.Note) bool { return n.Code == verdicts.CodeUnsettled })
		if v.Answer() != test.want || !v.Warns(verdicts.CodeUnsettled) || doubted != (test.want == checker.Undecided) || len(v.StrongestHeld) == 0 {
			t.Errorf("%s: %s, strongest held %v, doubts %v, warnings %v", test.name, v.Answer(), v.StrongestHeld, v.WhyUndecided(), v.Notes)
		}
		for name, path := range v.Paths {
			if path.Kept != checker.Holds {
				t.Errorf("%s: path %s: %s, doubts %v", test.name, name, path.Kept, path.WhyUndecided())
			}
		}
		if v := checktest.CheckJSONL(t, test.before+finalReadsEvent(true)+test.final, test.log, checker.Options{}); v.Answer() == checker.Undecided || v.Warns(verdicts.CodeUnsettled) {
			t.Errorf("%s, settled: %s, warnings %v", test.name, v.Answer(), v.Notes)
		}
	}
}

func TestTheSystemsLogRemovesNoDoubt(t *testing.T) {
	v := verdicttest.OfHistory(verdicts.HistoryResult{
		PathResult: verdicts.PathResult{Kept: checker.Undecided, Reason: "open"},
		WithLog:    &verdicts.WithLog{Kept: checker.Holds},
	})
	v.Doubt(verdicts.CodeRunFailed, "it failed")
	v.Doubt(verdicts.CodeRunFailed, "it failed")
	want := []verdicts.Note{{Code: verdicts.CodeRunFailed, Text: "it failed"}}
	if v.Answer() != checker.Undecided || !slices.Equal(v.Notes, want) || !slices.Equal(v.WhyUndecided(), want) {
		t.Errorf("%s, warnings %v, doubts %v", v.Answer(), v.Notes, v.WhyUndecided())
	}
}

func TestAStoredVerdictGetsItsCodes(t *testing.T) {
	const unsettled = "the system had not settled before the final reads"
	v, err := migrate.ParseVerdict([]byte(`{"format": 1, "holds": "undecided", "reason": "`+unsettled+`",
		"warnings": ["the history has no write, so nothing could be stale", "`+unsettled+`"],
		"paths": {"a": {"holds": "undecided", "reason": "`+unsettled+`"}, "b": {"holds": "undecided", "reason": "out of time"}, "c": {"holds": "violated"}}}`), "verdict.json")
	if err != nil {
		t.Fatal(err)
	}
	codes := func(notes []verdicts.Note) (all []verdicts.Code) {
		for _, n := range notes {
			all = append(all, n.Code)
		}
		return all
	}
	got := fmt.Sprint(codes(v.Notes), codes(v.WhyUndecided()), codes(v.Paths["a"].WhyUndecided()), codes(v.Paths["b"].WhyUndecided()), codes(v.Paths["c"].WhyUndecided()))
	if want := "[no-write unsettled] [unsettled] [unsettled] [not-decided] []"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestTheReasonNamesThePathThatIsUndecided(t *testing.T) {
	history := answeredAt("n1", "", "write", "1") + answeredAt("n1", "free", "read", "2") +
		answeredAt("n1", "late", "read", "1") + answeredAt("n1", "", "write", "3")
	v := checktest.CheckJSONL(t, history, nil, checker.Options{Promises: map[string]checker.Level{"free": checker.None, "late": checker.Eventual}})
	if want := "; path late: " + v.Paths["late"].Reason; v.Kept != checker.Undecided || v.Class != checker.ClassDivergent || !strings.HasSuffix(v.WhyUndecided()[0].Text, want) {
		t.Errorf("%s, %s: %v, want the end %q", v.Class, v.Kept, v.WhyUndecided(), want)
	}
}

func TestVeryManyPathsOfTransactionsAreCheckedAsOneHistory(t *testing.T) {
	var text strings.Builder
	for p := range 600 {
		for _, kind := range []string{"invoke", "ok"} {
			fmt.Fprintf(&text, `{"process":0,"type":%q,"f":"txn","path":"p%d","value":[["append",%[2]d,1],["r",%[2]d,[1]]]}`+"\n", kind, p)
		}
	}
	if v := checktest.CheckJSONL(t, text.String(), nil, checker.Options{}); v.Kept != checker.Holds || !v.Warns(verdicts.CodeManyPaths) {
		t.Errorf("%s with the warnings %q", v.Kept, v.Warnings())
	}
}
