package explain

import "testing"

func TestManyStatesAreCounted(t *testing.T) {
	for want, states := range map[string][]string{
		"one of 5 states that begin with [1 2 …": {"[1 2 1]", "[1 2 2]", "[1 2 3]", "[1 2 4]", "[1 2 5]"},
		"one of 5 states, such as 1":             {"1", "2", "3", "4", "5"},
	} {
		if got := describeStates(states); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
