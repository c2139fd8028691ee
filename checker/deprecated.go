package checker

import (
	"errors"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/ownlog"
	"github.com/stalemate-io/stalemate/internal/histories"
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
	r := ownlog.Resolve(h, log)
	return &Resolution{r.History, r.Happened, r.Never, r.Open}
}

// setHolds fills in the deprecated field Holds, which is the old name of Kept. It does so in v and in
// all verdicts nested in v. v may be nil.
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

// Decided returns a copy of v that takes the system's own log into account. v itself describes what the
// clients saw, and v.WithLog what the log adds. If the log changes the answer, the copy gets the class,
// the levels and the reason that go with the new answer. Its field Kept is always v.PromiseAnswer().
//
// Deprecated: Use [Final], which policy.Ruling.Final returns.
func (v *Verdict) Decided() *Verdict {
	withLog := v.WithLog
	decided := *v
	decided.Kept = v.PromiseAnswer()
	hasLostWrites := v.Lost != nil && v.Lost.Writes > 0
	switch {
	case withLog == nil, v.Kept == Violated && v.breaksLevel():
		// There is no log, or the clients alone saw a violation. Nothing needs to change.
	case v.Kept == Violated && hasLostWrites && v.Verdict == ClassDivergent:
		// The violation is a lost write, and no read path broke its level. Drop the verdict of a single
		// path, which would contradict the verdict on the whole history.
		if len(v.Paths) == 1 {
			decided.Paths = nil
		}
	case decided.Kept == Violated && len(withLog.Anomalies) > 0:
		// The log contradicts the clients, which no verdict on a path shows.
		decided.Verdict = ClassDivergent
		decided.Paths = nil
		decided.Levels = map[Level]Answer{v.Promise: Violated}
		decided.StrongestHeld, decided.WeakestBroken = edges(decided.Levels)
		decided.Reason = "the system's own log contradicts what clients were told"
		if hasLostWrites {
			decided.Reason = v.LostText()
		}
	case decided.Kept != v.Kept && withLog.Judgement != nil:
		// The outcomes in the log changed the answer, so use the check that had them.
		rechecked := withLog.Judgement
		decided.Verdict = rechecked.Verdict
		decided.Promise = rechecked.Promise
		decided.Levels = rechecked.Levels
		decided.Paths = rechecked.Paths
		decided.StrongestHeld = rechecked.StrongestHeld
		decided.WeakestBroken = rechecked.WeakestBroken
		decided.Reason = "with the system's own log: " + rechecked.Reason
	}
	return &decided
}

// breaksLevel reports whether some path broke the level that it promised.
func (v *Verdict) breaksLevel() bool {
	if len(v.Paths) > 0 {
		return v.hasPath((*Verdict).breaksLevel)
	}
	return v.Kept == Violated && v.Levels[v.Promise] == Violated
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
	// A verdict can have a decided answer although its class (lag or divergence) is undecided. Earlier
	// releases said so in the reason, which is confusing next to that answer. Remove those words.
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
