package findings

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Path is what the checks of a model found about the reads of one read path. Checks do not set
// the result of a verdict themselves. They hand their findings to package checker, so that the rules for
// passing and failing are in one place.
type Path struct {
	// The checks fill in the promise, the levels, the counts, the anomalies, the staleness and the warnings. They leave the
	// class, the answer and the reason to package checker.
	verdicts.PathResult
	// Order is the certificate of ordered lag for objects: all reads, and the writes that took
	// effect, in one order. Registers also have it if only stale final reads break that level. It is nil if the
	// reads are linearizable in the order of each client.
	Order []int32
	// OrdersOfKeys, unless it is nil, returns the certificate of Bounds.AtMost: an order of each key.
	OrdersOfKeys func() [][]int32
	// FindFreshOrders, unless it is nil, searches for an order of each key in which few reads are stale. It is set for the
	// objects whose Order is nil, or cannot be improved without a search. FindOrdersWithinLimit searches for an order of
	// each key that keeps MaxStaleness. Both return nil if they find none.
	FindFreshOrders, FindOrdersWithinLimit func() [][]int32
	// IsKeyLinearizable says for each key whether it is known to be linearizable with the reads of all paths. It may be nil.
	IsKeyLinearizable []bool
	// Takings is the certificate for message queues, and HiddenSteps that for coordination.
	Takings     []verify.Taking
	HiddenSteps []verify.HiddenStep
	// Commits and Snapshots replace Order for transactions, as isolation.LagOrder says. WritersOfKeys replaces OrdersOfKeys:
	// it has the transactions that wrote each key of the steps, in order. WritersForLosses has such orders with few stale
	// observers. All may be nil.
	Commits, Snapshots              []int32
	WritersOfKeys, WritersForLosses [][]int32
	// MaxStaleness, if positive, is the limit that Bounds has to keep. HasOrderWithinLimit is set if the verifier has
	// confirmed an order in which no read exceeds it.
	MaxStaleness        time.Duration
	Bounds              verdicts.StalenessBounds
	HasOrderWithinLimit bool
	// IgnoringAllowed is set if the user accepts some anomalies that Levels still counts. It then
	// decides the overall answer.
	IgnoringAllowed *IgnoringAllowed
	// HitSearchLimit is set if a search ran out of steps, time or memory.
	HitSearchLimit bool
	// HasNoClients is set if no client has two operations. A level about the order of each client's
	// operations then cannot be violated, so a pass would mean nothing.
	HasNoClients bool

	// Stale has the reads that are stale in every order.
	Stale []order.StaleRead

	// Episodes has the worst periods of wrong reads, and OmittedPeriods the others. Cleared has the
	// assumptions under which their nodes were not deposed leaders.
	Episodes       []Episode
	OmittedPeriods []*incident.Period
	Cleared        verdicts.Assumptions

	// The verdict's reason is made from the next four texts, which may all be empty.
	// GivenReason replaces the ordinary sentence. WhyUndecided says why some level is undecided. Summary says what was
	// checked, for a pass. Violation is the kind of the first violation of linearizability.
	GivenReason, WhyUndecided, Summary, Violation string

	HasInternalError bool
}

// IgnoringAllowed says whether the promised level holds if the accepted anomalies are
// ignored.
type IgnoringAllowed struct {
	Promise verdicts.Answer
	// Reason replaces the reason of the verdict, unless it is "".
	Reason string
	// History is the copy without the accepted anomalies, if the check of objects has made one. Order is about that copy.
	History *histories.History
}

// New returns the findings of a check that has found nothing yet.
func New(promise verdicts.Level, engine verdicts.Engine) *Path {
	return &Path{PathResult: verdicts.PathResult{
		Promise: promise, Engine: engine, Levels: map[verdicts.Level]verdicts.Answer{verdicts.None: verdicts.Holds},
		Anomalies: []verdicts.Anomaly{}, AnomalyCounts: map[verdicts.Kind]int{},
	}}
}

// BreaksAnyLevel reports whether the findings show any level to be violated.
func (v *Path) BreaksAnyLevel() bool {
	return slices.Contains(slices.Collect(maps.Values(v.Levels)), verdicts.Violated)
}

// Withdraw makes a level undecided if it holds, and so every level and promise that implies it.
func (v *Path) Withdraw(level verdicts.Level, why string) {
	for l, answer := range v.Levels {
		if l.Implies(level) && answer == verdicts.Holds {
			v.Levels[l] = verdicts.Undecided
		}
	}
	v.WhyUndecided = why
	if rest := v.IgnoringAllowed; rest != nil && rest.Promise == verdicts.Holds && v.Promise.Implies(level) {
		rest.Promise = verdicts.Undecided
		rest.Reason = why
	}
}

// Safely runs a step that a verdict does not depend on: a bug in an explanation or a
// proof must not cost the answer. It returns what went wrong, if anything.
func Safely(do func()) (failed string) {
	defer func() {
		if bug := recover(); bug != nil {
			failed = fmt.Sprintf("internal error: %v; please report this history", bug)
		}
	}()
	do()
	return ""
}

// CountOperations fills in how much was checked.
func (v *Path) CountOperations(view *order.View) {
	for _, op := range view.Operations {
		switch {
		case op.Outcome == histories.Failed, op.F == histories.Read && op.Outcome != histories.Happened:
			continue
		case op.F == histories.Read:
			v.Reads++
		case op.Outcome == histories.Unknown:
			v.Unknown++
		}
		v.Operations++
	}
}

// ReportInternalError records a panic that Safely has caught.
func (v *Path) ReportInternalError(text string) {
	v.HasInternalError = true
	v.Warn(verdicts.CodeInternalError, text)
}
