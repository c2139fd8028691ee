package html

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
)

func TestThePageCountsTheSystemsOwnLog(t *testing.T) {
	for _, test := range []struct {
		without, with checker.Answer
		want          string
	}{
		{checker.Holds, checker.Holds, "Every promise was kept."},
		{checker.Undecided, checker.Holds, "Every promise was kept, as the system's own log shows"},
		{checker.Undecided, checker.Undecided, "Not decided: linearizable was promised."},
		{checker.Holds, checker.Violated, "The system's own log shows a broken promise"},
		{checker.Violated, checker.Holds, "Promise broken: linearizable was promised."},
	} {
		withLog := &checker.WithLog{Kept: test.with}
		if test.without == checker.Undecided {
			withLog.Judgement = &checker.Verdict{Promise: checker.Linearizable, Kept: test.with, Levels: map[checker.Level]checker.Answer{checker.Linearizable: test.with}}
		}
		p := &pageView{}
		p.sentence(Input{Verdict: &checker.Verdict{Promise: checker.Linearizable, Kept: test.without, WithLog: withLog}})
		if !strings.HasPrefix(p.Promise, test.want) {
			t.Errorf("%s without the log, %s with it: %q, expected %q", test.without, test.with, p.Promise, test.want)
		}
	}
}

func TestTheHeadlineOfAViolationOfNoClass(t *testing.T) {
	v := &checker.Verdict{
		Verdict: checker.ClassUndecided, Kept: checker.Violated, Levels: map[checker.Level]checker.Answer{checker.Linearizable: checker.Violated},
		Reason: "n1 served 1 stale read",
	}
	p := &pageView{}
	p.sentence(Input{Verdict: v})
	if !strings.HasPrefix(p.Sentence, "It is not linearizable") || !strings.Contains(p.Sentence+p.More, v.Reason) {
		t.Errorf("%s %s", p.Sentence, p.More)
	}
}
