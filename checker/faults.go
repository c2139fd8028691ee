package checker

import (
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// Fault is a fault as a verdict names it.
type Fault struct {
	Name    string   `json:"name"`
	Targets []string `json:"targets,omitempty"`
	// FromMS and ToMS are absent if the history has no times, ToMS also if the fault never
	// ended.
	FromMS *float64 `json:"from_ms,omitempty"`
	ToMS   *float64 `json:"to_ms,omitempty"`
}

// Label returns the name of the fault and its targets.
func (f *Fault) Label() string {
	return strings.Join(append([]string{f.Name}, f.Targets...), " ")
}

func faultOf(f *histories.FaultSpan) Fault {
	return Fault{f.Name, f.Targets, words.KnownMS(f.From), words.KnownMS(f.To)}
}
