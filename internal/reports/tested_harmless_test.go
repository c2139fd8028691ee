package reports

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestHarmlessFailuresAreExplained(t *testing.T) {
	tested := &verdicts.Tested{Writes: verdicts.Outcomes{OK: 9, Failed: 6, Accepted: 4, Declined: 2, Conflicts: 3}}
	const want = "writes: 9 ok, 6 failed (harmless: 3 lost a race with another client, and 2 were leader changes that the controller rightly refused), 0 unknown, and 4 accepted moves; "
	if got := Tested(tested); !strings.HasPrefix(got, want) {
		t.Errorf("got %q", got)
	}
}
