package forensics

import "testing"

func TestADoubtLeavesOnlyADivergenceDecided(t *testing.T) {
	for before, want := range map[string]string{OneOrder: "undecided: first", Divergent: "divergent: ", Undecided: "undecided: "} {
		r := Report{Verdict: before}
		r.Doubt("first")
		r.Doubt("second")
		if got := r.Verdict + ": " + r.Because; got != want || len(r.Warnings) != 2 {
			t.Errorf("%s became %q with the warnings %q, want %q", before, got, r.Warnings, want)
		}
	}
}
