package storytest

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// The faults "slow" and "drop" may or may not hold a write back, whereas "isolate" is sure to.
func TestACauseNeedsMoreThanTheRightTime(t *testing.T) {
	const start = "1s a leads; 2s a write x; 2.1s b read x; "
	for _, test := range []struct{ name, steps, want string }{
		{"lag that any node may have", "2.5s start-slow b; 3s a write y; 3.01s b read x; 3.5s stop-slow b; 4s b read y", ""},
		{"the same at a node that is cut off", "2.5s start-isolate b; 3s a write y; 3.01s b read x; 3.5s stop-isolate b; 4s b read y", "isolate"},
		{"much more lag", "2.5s start-slow b; 3s a write y; 3.9s b read x; 4s stop-slow b; 4.5s b read y", "slow"},
		{"lag that is usual in this history", "3s a write y; 3.3s b read x; 3.5s b read y; 6s start-slow b; 7s a write z; 7.4s b read y; 7.5s stop-slow b; 8s b read z", ""},
		{"an earlier fault from which the node may not have recovered",
			"2.2s start-drop a; 2.4s stop-drop a; 2.5s start-slow b; 3s a write y; 3.9s b read x; 4s stop-slow b; 4.5s b read y", "drop slow"},
		{"an earlier fault from which it has recovered",
			"2.2s start-drop a; 2.4s stop-drop a; 2.45s a write w; 2.48s b read w; 2.5s start-slow b; 3s a write y; 3.9s b read w; 4s stop-slow b; 4.5s b read y", "slow"},
		{"a later fault that prolongs short lag",
			"2.5s start-slow b; 3s a write y; 3.2s b read x; 3.25s stop-slow b; 3.3s start-drop a; 6s b read x; 6.5s stop-drop a; 7s b read y", "slow drop"},
	} {
		e, _ := worstEpisode(t, script.History(t, script.Instant, start+test.steps))
		if got := namesOf(e.Faults()); got != test.want {
			t.Errorf("%s: the causes are %q, want %q: %s", test.name, got, test.want, e.Text)
		}
	}
}
