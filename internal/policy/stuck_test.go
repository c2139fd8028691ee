package policy

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestNoDivergenceDoesNotHoldBesideANodeThatLooksStuck(t *testing.T) {
	const (
		writes    = "1s n1 write x 1; 2s n1 write x 2; 3s n1 read x 2; "
		stuck     = "4s n2 read x 1; 59s n1 read x 2; 60s n2 read x 1; "
		finalAtN1 = "70s final-reads; 71s n1 read x 2; "
	)
	for story, want := range map[string]verdicts.Answer{
		writes + stuck + finalAtN1:                                                              verdicts.Undecided, // the sample stuck-and-unread
		writes + stuck:                                                                          verdicts.Undecided,
		writes + stuck + finalAtN1 + "72s n2 read x 1":                                          verdicts.Violated,
		writes + stuck + finalAtN1 + "72s n2 read x 2":                                          verdicts.Holds,
		writes + "3.5s n2 read x 1; " + finalAtN1:                                               verdicts.Holds,
		writes + "3.5s start-isolate n2; " + stuck + "61s stop-isolate n2":                      verdicts.Holds,
		"1s n1 add 1; 2s n1 add 1; 59s n1 add 1; 60s n2 read 1; 70s final-reads; 71s n1 read 3": verdicts.Undecided,
		"1s n1 add 1; 2s n1 add 1; 59s n1 add 1; 60s n2 read 2; 70s final-reads; 71s n1 read 3": verdicts.Holds,
	} {
		for _, promise := range []verdicts.Level{verdicts.None, verdicts.Eventual, verdicts.OrderedLag} {
			v, err := checker.Check(t.Context(), script.History(t, story), checker.Options{Promise: promise})
			if err != nil {
				t.Fatal(err)
			}
			if got, why := checkNoDivergenceInHistory(v); got != want {
				t.Errorf("%s\nwith the promise %s, no divergence is %s (%s), want %s", story, promise, got, why, want)
			}
		}
	}
}
