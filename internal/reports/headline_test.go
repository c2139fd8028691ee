package reports

import (
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// judgedSteps judges a run of steps that are 100 ms apart.
func judgedSteps(t *testing.T, steps string) *verdicts.Verdict {
	t.Helper()
	h := script.History(t, "default every=100ms", steps)
	v, err := checker.Check(t.Context(), h, checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	v.Tested = checker.NewTested(h, checker.Model{})
	return v
}

// everyReport returns the reports of a verdict by their names, each in one line.
func everyReport(t *testing.T, v *verdicts.Verdict) map[string]string {
	t.Helper()
	one := []Judged{{Name: "run", Verdict: v, Ruling: (*policy.Policy)(nil).Judge(v, "", time.Time{})}}
	all := map[string]string{}
	for name, write := range map[string]func(*strings.Builder) error{
		"text":     func(b *strings.Builder) error { return Text(b, "run", v, TextOptions{}) },
		"line":     func(b *strings.Builder) error { return ByPromises("run", v).Line(b, TextOptions{}) },
		"markdown": func(b *strings.Builder) error { return Markdown(b, one) },
		"overview": func(b *strings.Builder) error { return Markdown(b, append(one, one...)) },
		"junit":    func(b *strings.Builder) error { return JUnit(b, one) },
		"sarif":    func(b *strings.Builder) error { return SARIF(b, one, "test") },
	} {
		var b strings.Builder
		if err := write(&b); err != nil {
			t.Fatal(err)
		}
		all[name] = strings.Join(strings.Fields(b.String()), " ")
	}
	return all
}

func TestStalenessIsALowerBoundIfTheOrderOfWritesIsOpen(t *testing.T) {
	// Nothing shows the order of the two writes to x.
	const steps = "a leads; 1: a invoke write x 1; 2: a invoke write x 2; 1: a ok write x 1; 2: a ok write x 2; 1: a invoke write y 3; 1: a ok write y 3; " +
		"start-isolate a; b leads; 1: b invoke write y 4; 1: b ok write y 4; 3: a invoke read y nil path=get; 3: a ok read y 3 path=get; " +
		"3: a invoke read x nil path=get; 3: a ok read x 1 path=get"
	for _, more := range []string{"", "; 4: b invoke read y nil path=sync; 4: b ok read y 4 path=sync"} {
		v := judgedSteps(t, steps+more)
		for name, text := range everyReport(t, v) {
			if !strings.Contains(text, "at least 100 ms") || strings.Contains(text, "at most") {
				t.Errorf("%s: %s", name, text)
			}
		}
	}
}

func TestReportsSayIfStaleLeaderReadsWereNotTested(t *testing.T) {
	const (
		used     = "1: a invoke write x 1; 1: a ok write x 1; 2: a invoke read x nil; 2: a ok read x 1"
		replaced = "a leads; " + used + "; start-isolate a; b leads; 1: b invoke write x 2; 1: b ok write x 2"
	)
	for steps, want := range map[string]string{
		used:               "",
		"a leads; " + used: "stale-leader reads were not tested: the leader never changed.",
		replaced:           "stale-leader reads were not tested: no read reached an old leader",
		replaced + "; 2: a invoke read x nil; 2: a fail read x nil": "",
	} {
		v := judgedSteps(t, steps)
		all := everyReport(t, v)
		for name, text := range all {
			if v.Answer() != verdicts.Holds || !strings.Contains(strings.ToLower(text), want) || (want == "" && strings.Contains(text, "not tested")) {
				t.Errorf("%s of %s: %s", name, steps, text)
			}
		}
		if got := ByPromises("", v).Ending(TextOptions{Width: 1000}); strings.Contains(got, "stale-leader reads were not tested") != (want != "") {
			t.Errorf("%s: %s", steps, got)
		}
		if reads, _ := v.Tested.OldLeaderReads(); reads > 0 && !strings.Contains(all["text"], "1 change of leader, with 1 read at an old leader after its successor's first write") {
			t.Errorf("%s: %s", steps, all["text"])
		}
	}
}

func TestAHeadlineBeginsWithItsFindingAndAgreesWithItsResult(t *testing.T) {
	const (
		fresh   = "1: a invoke write x 1; 1: a ok write x 1; 2: a invoke read x nil; 2: a ok read x 1"
		regress = fresh + "; 1: a invoke write x 2; 1: a ok write x 2; 2: a invoke read x nil; 2: a ok read x 2; 2: a invoke read x nil; 2: a ok read x 1"
	)
	unpromised := func(v *verdicts.Verdict) {
		v.Promise = verdicts.None
		v.Kept = verdicts.Holds
	}
	crash := func(v *verdicts.Verdict) {
		v.Tested.Crashes = []verdicts.Crash{{Node: "a", Line: "panic"}}
		v.Doubt(verdicts.CodeRunFailed, "the run failed")
	}
	// outage lasts from 5 s to 25 s, and its fault ends at some time.
	outage := func(majority verdicts.Majority, healedMS float64) func(*verdicts.Verdict) {
		fault := verdicts.OutageFault{Fault: verdicts.Fault{Name: "kill", ToMS: &healedMS}, Majority: majority}
		return func(v *verdicts.Verdict) {
			v.Outages = []verdicts.Outage{{Of: verdicts.Writes, FromMS: new(5000.0), ToMS: new(25000.0), LengthMS: 20000, Faults: []verdicts.OutageFault{fault}}}
		}
	}
	const passes = "PASS: without faults, every read saw the newest acknowledged write."
	const search = "The history does not show why. Search the logs of a up to 0.9 s for a restart, a restored snapshot or an update that arrived late."
	const maybeLost = "\n  - 1 acknowledged write appears to be lost. At 0.9 s, x went back from 2 to 1, and the newer values were never read again. " +
		"To tell, record the event final-reads, and read again after it."
	const divergent = "PASS: without faults, a went back from x = 2 to 1, which is allowed.\nAdd --fail-on divergence to fail on this. " + search + maybeLost
	const fails = "FAIL: without faults, a went back from x = 2 to 1.\n" + search
	const withOutage = passes + "\n  - No write succeeded for 20.0 s, beginning at 5.0 s."
	for _, test := range []struct {
		steps  string
		change func(*verdicts.Verdict)
		want   string
	}{
		{fresh, nil, passes},
		{"a leads; " + fresh, nil, passes + "\n  - Stale-leader reads were not tested: the leader never changed."},
		{fresh, func(v *verdicts.Verdict) { v.Warn(verdicts.CodePowerLossMild, "spared") },
			passes + "\n  - The loss of unsynced data was not fully tested."},
		{fresh, outage(verdicts.MajorityUnknown, 24000), withOutage},
		{fresh, outage(verdicts.MajorityNo, 7000), withOutage},
		{fresh, outage(verdicts.MajorityNo, 24000), passes},
		{regress, unpromised, divergent},
		{regress, nil, fails + maybeLost},
		{regress, crash, fails + "\n  - a ended by itself." + maybeLost},
		{fresh, crash, "UNDECIDED: a ended by itself.\n  - No broken promise was found."},
		{fresh, func(v *verdicts.Verdict) { v.Doubt(verdicts.CodeNoFault, "no fault took effect") }, "UNDECIDED: no fault took effect."},
		{fresh, func(v *verdicts.Verdict) { v.OutageLimit = v.LimitOutages(time.Millisecond) },
			"FAIL: without faults, no write, or no read, succeeded for 100 ms."},
	} {
		v := judgedSteps(t, test.steps)
		if test.change != nil {
			test.change(v)
		}
		var b strings.Builder
		if err := Text(&b, "run", v, TextOptions{Width: 1000, Brief: true}); err != nil {
			t.Fatal(err)
		}
		if got, _, _ := strings.Cut(b.String(), "\n\n"); got != test.want {
			t.Errorf("got  %s\nwant %s", got, test.want)
		}
	}
}

func TestTheTopicOfARunIsNamedOnce(t *testing.T) {
	const key = "stalemate-dnygnv0-11"
	h := script.History(t, "default every=1s key="+key, "a leads key="+key, "1: a write 1 version=1; start-isolate a; b leads key="+key,
		"1: b write 2 version=2; 2: a read 1 version=1; a claims key="+key, "3: c read 2 version=2; 3: c read 1 version=1; 3: c read 2 version=2")
	v, err := checker.Check(t.Context(), h, checker.Options{Names: divergence.Names{Keys: map[string]string{key: "partition 11"}}})
	if err != nil {
		t.Fatal(err)
	}
	v.Tested = checker.NewTested(h, checker.Model{})
	v.Tested.Topic = "stalemate-dnygnv0"
	text := strings.Join(strings.Fields(briefText(t, v)), " ")
	if strings.Count(text, v.Tested.Topic) != 1 {
		t.Errorf("want the topic once: %s", text)
	}
	for _, want := range []string{"c went back from partition 11 = 2 to 1", "also the deposed leader a served stale reads of partition 11", "read partition 11 -> 1"} {
		if !strings.Contains(text, want) {
			t.Errorf("want %q in: %s", want, text)
		}
	}
}
