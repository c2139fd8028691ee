package reports

import (
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
)

func TestHarmlessFailuresAreExplained(t *testing.T) {
	tested := &checker.Tested{Writes: checker.Outcomes{OK: 9, Failed: 6, Accepted: 4, Declined: 2, Conflicts: 3}}
	const want = "writes: 9 ok, 6 failed (harmless: 3 lost a race with another client, and 2 were leader changes that the controller rightly refused), 0 unknown, and 4 accepted moves; "
	if got := Tested(tested); !strings.HasPrefix(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestAContradictionDoesNotHideADeposedLeader(t *testing.T) {
	fork := checker.Episode{Kind: checker.EpisodeContradiction, Text: "fork"}
	deposed := checker.Episode{Kind: checker.EpisodeDeposedLeader, DeposedLeader: true, Text: "deposed"}
	lag := checker.Episode{Kind: checker.EpisodeLag, Text: "lag"}
	for _, test := range []struct {
		episodes []checker.Episode
		want     []string
	}{
		{[]checker.Episode{fork, deposed, deposed, lag}, []string{"fork", "deposed"}},
		{[]checker.Episode{deposed, deposed, lag}, []string{"deposed"}},
		{[]checker.Episode{fork, lag}, []string{"fork"}},
		{nil, nil},
	} {
		if got := ByPromises("", &checker.Verdict{Kept: checker.Violated, Episodes: test.episodes}).Opening().paragraphs(); !slices.Equal(got, test.want) {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}
