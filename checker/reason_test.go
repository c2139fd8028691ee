package checker

import "testing"

func TestAReasonDoesNotRepeatWhatTheLevelsSay(t *testing.T) {
	const reason, rest = notLinearizable + "; the rest is open", "the rest is open"
	for _, c := range []struct {
		class              Class
		kept, linearizable Answer
		want               string
	}{
		{ClassUndecided, Holds, Violated, rest},
		{ClassUndecided, Violated, Violated, rest},
		{ClassUndecided, Undecided, Violated, reason},
		{ClassUndecided, Holds, Undecided, reason},
		{ClassDivergent, Violated, Violated, reason},
	} {
		v := &Verdict{Verdict: c.class, Kept: c.kept, Reason: reason, Levels: map[Level]Answer{Linearizable: c.linearizable}}
		if _, found := v.ReasonParts(); found != c.want {
			t.Errorf("%+v: got %q", c, found)
		}
	}
}
