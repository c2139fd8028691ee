package rolelines

import (
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestWhatALineShows(t *testing.T) {
	patterns := Patterns{Leads: "leader( is ${node})?$", Resigns: "not leader", Works: `(ran|did) (?P<token>\w+)`}
	for line, want := range map[string][]systems.RoleSign{
		"I am leader":     {{Kind: systems.Leading}},
		"I am not leader": {{Kind: systems.Following}},
		"leader is a1":    {{Kind: systems.Leading}},
		"leader is a10":   nil,
		"ran 0000000010":  {{Kind: systems.Working, Token: histories.At(10)}},
		"ran 0x1f":        {{Kind: systems.Working, Token: histories.At(31)}},
		"ran as leader":   {{Kind: systems.Leading}, {Kind: systems.Working}},
	} {
		if got := patterns.of("a1").signs(line, time.Time{}, time.Time{}); !slices.Equal(got, want) {
			t.Errorf("%s: expected %v, found %v", line, want, got)
		}
	}
}
