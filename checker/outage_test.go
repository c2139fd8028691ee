package checker_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// withOutage returns a history in which clients use n1, n2 and n3, and writes have an outcome from 2 s
// to 12 s. more are further steps.
func withOutage(t *testing.T, outcome string, more ...string) *histories.History {
	t.Helper()
	story := append([]string{"default lasts=1ns"}, more...)
	for n := range 30 {
		at := time.Duration(n)*time.Second/2 + time.Nanosecond
		result := "ok"
		if n >= 4 && n <= 24 {
			result = outcome
		}
		story = append(story, fmt.Sprintf("%v n%d write %d %s", at, 1+n%3, n, result))
	}
	return script.History(t, append(story, "15s read 29")...)
}

func TestWhatAnOutageSaysOfTheMajority(t *testing.T) {
	fault := func(name, fields string) []string {
		return []string{"1.9s start-" + name + " " + fields, "12.1s stop-" + name + " " + fields}
	}
	three := "0s members n1 n2 n3"
	roles := []string{"0s members c1 role=controller", three + " role=broker"}
	for name, test := range map[string]struct {
		events   []string
		want     verdicts.Majority
		headline bool
	}{
		"one of three is cut off":      {fault("isolate", "n1"), verdicts.MajoritySpared, true},
		"one of three is partitioned":  {fault("partition", "n1"), verdicts.MajoritySpared, true},
		"a partition names two":        {append(fault("partition", "n1 n2"), three), verdicts.MajorityUnknown, false},
		"a power loss dropped nothing": {append(fault("power-loss", `n1 n2 no-effect="only a kill"`), three), verdicts.MajorityNo, false},
		"two are shut down":            {append(fault("terminate", "n1 n2 shuts-down=true"), three), verdicts.MajorityNo, false},
		"there may be more nodes":      {fault("kill", "n1 n2"), verdicts.MajorityUnknown, false},
		"there are no more":            {append(fault("kill", "n1 n2"), three), verdicts.MajorityNo, false},
		"a fault without targets":      {append(fault("partition", ""), three), verdicts.MajorityUnknown, false},
		"a fault of unknown kind":      {fault("mystery", "n1"), verdicts.MajorityUnknown, false},
		"a node that no client uses":   {fault("kill", "db"), verdicts.MajorityUnknown, false},
		"a leader that no client uses": {append(fault("kill", "n1"), "0s c1 leads"), verdicts.MajorityUnknown, false},
		"the only controller":          {append(fault("kill", "c1"), roles...), verdicts.MajorityUnknown, false},
		"one broker":                   {append(fault("kill", "n1"), roles...), verdicts.MajoritySpared, true},
		"faults may not be recorded":   {nil, verdicts.MajorityUnknown, false},
		"only members are recorded":    {[]string{three}, verdicts.MajorityUnknown, false},
		"the fault lasts longer":       {[]string{"1.9s start-kill n1"}, verdicts.MajoritySpared, false},
		"a node did not come back": {append(fault("isolate", "n1"), three,
			"0.5s start-kill n2", `1s stop-kill n2 error="no start"`), verdicts.MajorityUnknown, false},
		"a node has left": {append(fault("isolate", "n1"), three,
			"0.5s start-remove n2", "1s stop-remove n2"), verdicts.MajorityUnknown, false},
	} {
		v, err := checker.Check(t.Context(), withOutage(t, "fail", test.events...), checker.Options{})
		if err != nil || len(v.Outages) != 1 {
			t.Fatalf("%s: %+v, %v", name, v, err)
		}
		if o := v.Outages[0]; o.Majority != test.want || (o.Unexplained() != nil) != test.headline || o.LengthMS != 10000 || v.Answer() != checker.Holds {
			t.Errorf("%s: %+v", name, o)
		}
		if text := v.Outages[0].Text; strings.Contains(text, "majority") != (test.want == verdicts.MajorityNo) {
			t.Errorf("%s: %s", name, text)
		}
	}
}

func TestAnOutageNamesTheNodesTriedOnlyIfThatIsTrueOfAllOfIt(t *testing.T) {
	const (
		start   = "default lasts=1s; 0s members a b c; 0s..1ms a write 1; 1.5s start-isolate a; 2s a write 2 fail; "
		rest    = "; 5s stop-isolate a; 6s a write 4 fail; 7.5s start-isolate a; 8s a write 5 fail; 9.5s stop-isolate a; 11s..11001ms b write 6; 13s..13001ms b read 6"
		summary = "From 2.0 s to 9.0 s no write succeeded for 7.0 s, under isolate a."
	)
	for write, want := range map[string]string{
		"4s a write 3 fail": summary + " All writes that began in that time went to a.",
		"4s b write 3 fail": summary,
		"4s write 3 fail":   summary,
	} {
		v, err := checker.Check(t.Context(), script.History(t, start+write+rest), checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := v.Outages[0].Text; got != want {
			t.Errorf("%s:\ngot  %s\nwant %s", write, got, want)
		}
	}
}

func TestAWriteOfUnknownOutcomeEndsNoOutage(t *testing.T) {
	h := withOutage(t, "info")
	h.Operations[30].Result = h.Operations[10].Argument // the read shows that one took effect
	v, err := checker.Check(t.Context(), h, checker.Options{})
	if err != nil || len(v.Outages) != 1 || v.Outages[0].LengthMS != 10000 {
		t.Fatalf("%+v, %v", v, err)
	}
}

func TestAnOutageNeedsClientsThatTry(t *testing.T) {
	const served = "0ms 0: n1 write 1; 100ms..110ms 2: n2 read 1; "
	for name, test := range map[string]struct {
		events string
		model  checker.Model
		want   checker.Answer // for a limit of a second
	}{
		"one node is slow":          {served + "200ms..5000ms 1: n1 read 1", checker.Register, checker.Undecided},
		"both nodes are slow":       {served + "150ms 2: n2 read pending; 200ms..5000ms 1: n1 read 1", checker.Register, checker.Violated},
		"n2 served long ago":        {served + "2000ms..5000ms 1: n1 read 1", checker.Register, checker.Violated},
		"a client writes on":        {served + "200ms 2: n2 read pending; 5000ms 3: n1 write 1", checker.Leadership, checker.Violated},
		"a move fails last":         {served + "150ms 3: n1 invoke write 1; 200ms 2: n2 read pending; 400ms final-reads; 5000ms 3: n1 fail write 1", checker.Leadership, checker.Undecided},
		"the system settles":        {served + "200ms 2: n2 read fail; 3000ms final-reads; 3100ms 2: n2 read fail; 3200ms 2: n2 read 1", checker.Leadership, checker.Undecided},
		"a change is seen late":     {served + "200ms..5000ms 3: write 1", checker.Leadership, checker.Undecided},
		"only the system writes on": {served + "200ms 2: n2 read pending; 5000ms 3: write 1", checker.Leadership, checker.Holds},
	} {
		v := checktest.CheckJSONL(t, script.JSONL(t, test.events), nil, checker.Options{Model: test.model})
		if got := v.LimitOutages(time.Second); got.Kept != test.want || (len(v.Outages) > 0) != (test.want == checker.Violated) {
			t.Errorf("%s: %+v, with the outages %+v", name, got, v.Outages)
		}
	}
}

func TestALimitOnOutagesNeedsClientsThatWriteDuringAFault(t *testing.T) {
	const before, after = "0s 0: n1 write 1; 100ms 1: n1 read 1; ", "; 3s 0: n2 write 2; 3.1s 1: n2 read 2"
	const readsGoOn = "; 900ms 1: n2 read 1; 1.7s 1: n2 read 1; 2.5s 1: n2 read 1"
	const writesGoOn = "; 800ms 0: n2 write 1; 1.6s 0: n2 write 1; 2.4s 0: n2 write 1"
	for name, test := range map[string]struct {
		events string
		want   checker.Answer // for a limit of a second
	}{
		"nobody writes":              {before + "1s start-pause n1; 2s stop-pause n1" + readsGoOn + after, checker.Undecided},
		"nobody reads":               {before + "1s start-pause n1; 2s stop-pause n1" + writesGoOn + after, checker.Holds},
		"the fault never ends":       {before + "1s start-pause n1" + readsGoOn + after, checker.Undecided},
		"clients go on":              {before + "1s start-pause n1; 2s stop-pause n1" + readsGoOn + writesGoOn + after, checker.Holds},
		"they rest before a fault":   {before + "3.2s start-pause n1; 3.3s stop-pause n1" + after + "; 3.4s 0: n2 write 3; 3.5s 1: n2 read 3", checker.Holds},
		"they wait for the heal":     {before + "200ms start-pause n1; 2s stop-pause n1; 2.9s final-reads; 3s 1: n2 read 1", checker.Undecided},
		"they wait for the restart":  {before + "200ms start-kill n1; 200ms start-kill n1; 900ms stop-kill n1; 9s stop-kill n1; 20s final-reads; 21s 1: n2 read 1", checker.Holds},
		"they never write again":     {before + "200ms start-pause n1; 300ms stop-pause n1" + readsGoOn, checker.Undecided},
		"they have not written yet":  {"0s 1: n1 read nil; 1s start-pause n1; 2.9s stop-pause n1" + after, checker.Undecided},
		"they back off":              {before + "200ms 0: n1 write 3 fail" + after, checker.Undecided},
		"they rest after a conflict": {before + "200ms 0: n1 cas [3 4] fail" + after, checker.Holds},
		"they stop after a failure":  {before + "200ms 1: n1 read nil fail; 20s final-reads; 21s 1: n2 read 1", checker.Holds},
	} {
		v := verdictWithoutPromise(t, script.History(t, test.events))
		if got := v.LimitOutages(time.Second); got.Kept != test.want || len(v.Outages) > 0 {
			t.Errorf("%s: %+v, with the outages %+v", name, got, v.Outages)
		}
	}
}

func TestTheErrorOfTheClocksLengthensNoOutage(t *testing.T) {
	h := withOutage(t, "fail")
	h.ClockError = 100 * time.Millisecond
	for i := range h.Operations {
		h.Operations[i].Return += int64(h.ClockError)
	}
	v := verdictWithoutPromise(t, h)
	for limit, want := range map[time.Duration]checker.Answer{
		10500 * time.Millisecond: checker.Holds,
		9950 * time.Millisecond:  checker.Undecided,
		9899 * time.Millisecond:  checker.Violated,
	} {
		if got := v.LimitOutages(limit); got.Kept != want {
			t.Errorf("%+v, want %s", got, want)
		}
	}
}

func TestRareReadsDoNotHideThatOnlyACutOffNodeAcknowledgedWrites(t *testing.T) {
	events := "0s 0: n1 write 0; 100ms 1: n2 read 0; 200ms 1: n3 read 0; 1s start-isolate n1"
	for second := 2; second < 10; second++ {
		events += fmt.Sprintf("; %[1]ds 0: n1 write %[1]d; %[1]d.5s 1: n2 write 10%[1]d fail", second)
	}
	events += "; 10s stop-isolate n1; 10.1s 1: n2 write 200; 13s 1: n2 read 200"
	v := checktest.CheckJSONL(t, script.JSONL(t, events), nil, checker.Options{})
	if got := v.LimitOutages(5 * time.Second); got.Kept != checker.Undecided || !v.LongestOutage.IfWritesLost {
		t.Errorf("%+v, with the longest outage %+v", got, v.LongestOutage)
	}
}

func TestALimitOnOutagesHoldsOnlyIfThatIsShown(t *testing.T) {
	untimed := withOutage(t, "ok")
	untimed.Operations[3].Call = histories.UnknownTime
	seldom := withOutage(t, "fail")
	seldom.Operations = slices.Delete(seldom.Operations, 5, 24)
	for name, test := range map[string]struct {
		h     *histories.History
		limit time.Duration
		want  checker.Answer
	}{
		"as long as the limit":    {withOutage(t, "fail"), 10500 * time.Millisecond, checker.Holds},
		"the last rest may count": {withOutage(t, "fail"), 10 * time.Second, checker.Undecided},
		"longer":                  {withOutage(t, "fail"), 9999 * time.Millisecond, checker.Violated},
		"none":                    {withOutage(t, "ok"), time.Millisecond, checker.Holds},
		"a time is missing":       {untimed, time.Hour, checker.Undecided},
		"nobody tried in between": {seldom, time.Second, checker.Undecided},
	} {
		v, err := checker.Check(t.Context(), test.h, checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		v.OutageLimit = v.LimitOutages(test.limit)
		if v.Answer() != test.want || v.HistoryResult.Answer() != checker.Holds {
			t.Errorf("%s: %+v", name, v.OutageLimit)
		}
	}
}

// BenchmarkOutages measures a million operations, of which ten overlap.
func BenchmarkOutages(b *testing.B) {
	h := &histories.History{Functions: []string{"read", "write"}, Nodes: []string{""}}
	for n := range int64(1_000_000) {
		h.Operations = append(h.Operations, histories.Operation{Call: n * 1000, Return: n*1000 + n*7919%20000, F: histories.Func(n * 7919 % 13 % 2), Outcome: histories.Happened})
	}
	for b.Loop() {
		checker.MeasureOutages(new(checker.Verdict), h)
	}
}
