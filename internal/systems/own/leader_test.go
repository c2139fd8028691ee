package own

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestALeaderCommandThatHangsGetsAWarning(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	s, err := read(t, aNode+aClient+aRead+"leader: sleep 60\n")
	must(t, err)
	r, err := s.Start(t.Context(), systems.Processes, t.TempDir(), systems.Needs{})
	must(t, err)
	defer r.Close()
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := r.Leader(ended); err == nil || len(r.Abilities().ListWarnings()) > 0 {
		t.Errorf("the end of a run: got %v and a warning", err)
	}
	limited, cancel := context.WithTimeout(t.Context(), hangThreshold+time.Second)
	defer cancel()
	_, err = r.Leader(limited)
	const want = "redis.yaml:5: the command leader hung"
	if warnings := r.Abilities().ListWarnings(); err == nil || !strings.Contains(err.Error(), want) || len(warnings) != 1 || !strings.Contains(warnings[0], want) {
		t.Errorf("got %v and %q", err, warnings)
	}
}
