package checker

import (
	"errors"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/histories"
)

// This file has the deprecated API, and the code that keeps deprecated fields and verdicts of
// earlier releases working.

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

// setHolds copies Kept to the deprecated field Holds, in v, its paths and its verdict with the log.
// v may be nil.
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

// Decided returns the verdict whose class, reason and Kept agree with PromiseAnswer. It equals v
// unless the system's own log decides.
//
// Deprecated: Use [Final], which policy.Ruling.Final returns.
func (v *Verdict) Decided() *Verdict {
	w := v.WithLog
	d := *v
	d.Kept = v.PromiseAnswer()
	lost := v.Lost != nil && v.Lost.Writes > 0
	switch {
	case w == nil, v.Kept == Violated && v.breaksLevel():
		// There is no log, or the clients alone saw a violation. Nothing needs to change.
	case v.Kept == Violated && lost && v.Verdict == ClassDivergent:
		// The loss breaks the promise of the whole history, not of its only path.
		if len(v.Paths) == 1 {
			d.Paths = nil
		}
	case d.Kept == Violated && len(w.Anomalies) > 0:
		// The log contradicts the clients, which no verdict on a path shows.
		d.Verdict = ClassDivergent
		d.Paths = nil
		d.Levels = map[Level]Answer{v.Promise: Violated}
		d.StrongestHeld, d.WeakestBroken = edges(d.Levels)
		d.Reason = "the system's own log contradicts what clients were told"
		if lost {
			d.Reason = v.LostText()
		}
	case d.Kept != v.Kept && w.Judgement != nil:
		// The outcomes in the log changed the answer, so use the check that had them.
		j := w.Judgement
		d.Verdict = j.Verdict
		d.Promise = j.Promise
		d.Levels = j.Levels
		d.Paths = j.Paths
		d.StrongestHeld = j.StrongestHeld
		d.WeakestBroken = j.WeakestBroken
		d.Reason = "with the system's own log: " + j.Reason
	}
	return &d
}

// breaksLevel reports whether some path broke the level that it promised.
func (v *Verdict) breaksLevel() bool {
	for _, p := range v.Paths {
		if p.breaksLevel() {
			return true
		}
	}
	return len(v.Paths) == 0 && v.Kept == Violated && v.Levels[v.Promise] == Violated
}

// notLinearizable is how earlier releases began the reason for a violation that was neither
// classified as lag nor as divergence.
const notLinearizable = "not linearizable"

// ReasonParts splits Reason into the count of lost writes with which it may begin, and the rest.
//
// Deprecated: Use [Verdict.LostText] and [Verdict.ReasonBesidesLoss].
func (v *Verdict) ReasonParts() (lost, found string) {
	lost = v.LostText()
	found = strings.TrimSuffix(v.Reason, ".")
	rest, begins := strings.CutPrefix(found, lost)
	if lost == "" || !begins {
		lost = ""
	} else {
		found = strings.TrimPrefix(rest, "; ")
	}
	// Remove the words about an undecided class, which would confuse next to a decided answer.
	if v.Kept == Violated {
		found = strings.TrimSuffix(found, undecidedClassSuffix)
	}
	if v.Verdict == ClassUndecided && v.Kept != Undecided && v.Levels[Linearizable] == Violated {
		found = strings.TrimPrefix(found, notLinearizable+"; ")
	}
	return lost, found
}

// addReasonBesidesLoss fills in ReasonBesidesLoss throughout a verdict that was stored by a release
// without that field. v may be nil.
func (v *Verdict) addReasonBesidesLoss() {
	if v == nil {
		return
	}
	if v.LostText() != "" && v.ReasonBesidesLoss == "" {
		_, v.ReasonBesidesLoss = v.ReasonParts()
	}
	for _, p := range v.Paths {
		p.addReasonBesidesLoss()
	}
	if v.WithLog != nil {
		v.WithLog.Judgement.addReasonBesidesLoss()
	}
}
