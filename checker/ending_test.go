package checker

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/storytest"
)

// endingModels has for each model two changes, and reads of the states after them.
var endingModels = []struct {
	model                     Model
	first, second, old, fresh string
}{
	{Register, "write 1", "write 2", "read 1", "read 2"},
	{CASRegister, "write 1", "cas [1,2]", "read 1", "read 2"},
	{Counter, "add 1", "add 1", "read 1", "read 2"},
	{Counter, "add 5", "add -1", "read 5", "read 4"},
	{Set, "add 1", "add 2", "read [1]", "read [1,2]"},
	{KeyValue, `write "a"`, `append "b"`, `read "a"`, `read "ab"`},
	{Bank, "read {0,5,1,5}", "transfer {:from,0,:to,1,:amount,1}", "read {0,5,1,5}", "read {0,4,1,6}"},
	{ListAppend, "txn [[:append,1,1]]", "txn [[:append,1,2]]", "txn [[:r,1,nil]] >[[:r,1,[1]]]", "txn [[:r,1,nil]] >[[:r,1,[1,2]]]"},
	{RWRegister, "txn [[:w,1,1]]", "txn [[:w,1,2]]", "txn [[:r,1,nil]] >[[:r,1,1]]", "txn [[:r,1,nil]] >[[:r,1,2]]"},
	{Registers, "txn [[:w,1,1]]", "txn [[:w,1,2]]", "txn [[:r,1,nil]] >[[:r,1,1]]", "txn [[:r,1,nil]] >[[:r,1,2]]"},
}

// checkEndings checks scripts in every model. Each follows two changes at the node a.
func checkEndings(t *testing.T, wants map[string]string) {
	t.Helper()
	for _, m := range endingModels {
		words := strings.NewReplacer("FIRST", m.first, "SECOND", m.second, "OLD", m.old, "FRESH", m.fresh,
			"@a", `node="a" process=1`, "@b", `node="b" process=2`)
		for script, want := range wants {
			script = words.Replace(`FIRST node="a"; SECOND node="a"; ` + script)
			t.Run(m.model.String(), func(t *testing.T) {
				checkScripts(t, []scriptCase{{script, Options{Model: m.model, Promise: None}, want}})
			})
		}
	}
}

func TestAWriteThatTheLastReadsLackMayBeLost(t *testing.T) {
	const (
		doubtful = "holds, warning maybe-lost, no says nil on"
		plain    = "holds, no warning maybe-lost"
	)
	checkEndings(t, map[string]string{
		"OLD @a":                                 doubtful,
		"OLD @b; OLD @b":                         doubtful,
		"nemesis start-kill a; OLD @b":           doubtful,
		"FRESH @a; nemesis start-kill a; OLD @b": doubtful,
		`FRESH @a path="x"; nemesis start-kill a; OLD @b path="y"`: doubtful,
		"OLD @b": plain,
		"FRESH @a; nemesis start-kill b; OLD @b; OLD @b": plain,
		"nemesis start-kill a; OLD @b; FRESH @b":         plain,
	})
}

func TestAStaleNodeWithoutAFinalReadIsNamed(t *testing.T) {
	const (
		named = "holds, warning no-final-reads, says whether b "
		plain = "holds, no warning no-final-reads"
	)
	checkEndings(t, map[string]string{
		"OLD @b; final; FRESH @a":                    named,
		"OLD @b; final; FRESH @a; OLD @b type=:fail": named,
		`OLD @b path="y"; final; FRESH @b path="x"`:  named,
		"OLD @b; final; FRESH @a; FRESH @b":          plain,
		"OLD @b; FRESH @b; final; FRESH @a":          plain,
	})
}

func TestACounterThatGrowsButStaysShortMayHaveLostAnAddition(t *testing.T) {
	script := "add 1"
	for sum := range 100 {
		script += fmt.Sprintf(`; add 1 node="a"; read %d node="b" process=1`, sum+1)
	}
	checkScripts(t, []scriptCase{{script, Options{Promise: OrderedLag}, "holds, warning maybe-lost"}})
}

func TestANodeThatLooksStuckNeedsAFinalRead(t *testing.T) {
	const (
		begun = "0 leads a; 1 write a x; 2 write a y; "
		end   = "; 20 final-reads a; 21 read a y"
	)
	for steps, want := range map[string]Answer{
		"3 read b x": Holds,
		"9 read b x": Undecided,
		"3 start-isolate b; 8 stop-isolate b; 9 read b x":  Holds,
		"3 start-isolate b; 8 stop-isolate b; 15 read b x": Undecided,
		"3 leads b; 4 leads a; 9 read b x":                 Holds, // only leaders have answered
	} {
		v, err := Check(storytest.FromTimedSteps(t, begun+steps+end), Options{Promise: OrderedLag})
		if err != nil {
			t.Fatal(err)
		}
		if v.Answer() != want {
			t.Errorf("%s: %s, %v", steps, v.Answer(), v.Notes)
		}
	}
}

func TestTheLastOfManyCountersMayHaveLostAnAddition(t *testing.T) {
	var fresh strings.Builder
	for key := range 3000 {
		fmt.Fprintf(&fresh, "add 1 key=%d; read 1 key=%[1]d; ", key)
	}
	const stale = "add 1 key=3000; nemesis start-kill a; read 0 key=3000 process=1; read 0 key=3000 process=1"
	checkScripts(t, []scriptCase{
		{fresh.String() + stale, Options{Promise: None}, "holds, warning maybe-lost, says every read of 3000"},
		{fresh.String() + stale + "; read 1 key=3000 process=1", Options{Promise: None}, "holds, no warning maybe-lost"},
	})
}

func TestALastReadThatWasNotExaminedDoesNotCountAsFresh(t *testing.T) {
	h := scripted(t, `add 1 node="a"; read 0 node="b" process=1; read 1 node="b" process=1`)
	o := Options{Model: Counter, Promise: OrderedLag}
	for work, wantWarnings := range map[int]bool{0: false, mostEndingWork + 1: true} {
		v, err := Check(h, o)
		if err != nil {
			t.Fatal(err)
		}
		e := newEnding(h, o.modelOf(v), o, v)
		e.work = work
		lost := e.unseenWriteWarning(t.Context(), v)
		e.reviewUnreadNodes(t.Context(), v)
		if (lost != "") != wantWarnings || v.Warns(CodeNoFinalReads) != wantWarnings {
			t.Errorf("after the work %d: %q, %v", work, lost, v.Notes)
		}
	}
}
