package own

import (
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/driving/rolelines"
	"github.com/stalemate-io/stalemate/internal/systems"
)

var (
	processDelays   = rolelines.Delays{Silence: 100 * time.Millisecond}
	terminalDelays  = rolelines.Delays{Line: 50 * time.Millisecond, Silence: 250 * time.Millisecond}
	containerDelays = rolelines.Delays{Line: 50 * time.Millisecond, Silence: 500 * time.Millisecond}
	podDelays       = rolelines.Delays{Line: 200 * time.Millisecond, Silence: 3 * time.Second}
)

func (f *file) readPattern(n *yaml.Node, to *string, check func(string) error) error {
	if err := f.scalar(n, "a pattern for a line of output", to); err != nil {
		return err
	}
	*to = strings.TrimRight(*to, "\n")
	if err := check(*to); err != nil {
		return f.fail(n.Line, "%v", err)
	}
	return nil
}

// Phrases implements systems.SystemAbilities.Phrases.
func (s *System) Phrases() systems.Phrases { return s.patterns.Phrases() }
