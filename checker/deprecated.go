package checker

import (
	"errors"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/histories"
)

// ErrEnginesDisagree has the text of the reason for which a verdict is undecided if two engines
// contradict each other.
//
// Deprecated: No function returns it. Test [Verdict.Answer] for [Undecided].
var ErrEnginesDisagree = errors.New(linear.EnginesDisagree)

// Resolution is what a system's own log says about the writes of a history.
//
// Deprecated: Use [WithLog].
type Resolution struct {
	// History is the history with the outcomes found in the log.
	History *histories.History
	// Happened, Never and Open are as in WithLog.
	Happened, Never, Open int
}

// Resolve settles the writes of unknown outcome with the system's own log.
//
// Deprecated: Use [CheckWithLog].
func Resolve(h *histories.History, log *histories.Log) *Resolution {
	r := resolve(h, log)
	return &Resolution{r.History, r.Happened, r.Never, r.Open}
}

// setHolds copies Kept to Holds in all parts of a verdict, which may be nil.
func (v *Verdict) setHolds() {
	if v == nil {
		return
	}
	v.Holds = v.Kept
	for _, p := range v.Paths {
		p.setHolds()
	}
	if w := v.WithLog; w != nil {
		w.Holds = w.Kept
		w.Judgement.setHolds()
	}
}
