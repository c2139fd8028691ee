package checker

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/level"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/histories"
)

// findings is what the checks of a model found about the reads of one read path. Checks do not set
// the result of a verdict themselves. They hand their findings to package checker, so that the rules for
// passing and failing are in one place. checker.Verdict explains the fields that it has too.
type findings struct {
	// Promise is the level that the reads were checked against. Levels has the answer for each level.
	Promise             level.Level
	Levels              map[level.Level]level.Answer
	Engine, ConfirmedBy linear.Engine
	// Bound is whether reads stayed within the limit on staleness. It is "" if there is no such limit.
	Bound level.Answer
	// IgnoringAllowed is set if the user accepts some anomalies that Levels still counts. It then
	// decides the overall answer.
	IgnoringAllowed *findingsIgnoringAllowed
	// HitSearchLimit is set if a search ran out of steps, time or memory.
	HitSearchLimit bool
	// HasNoClients is set if no client has two operations. A level about the order of each client's
	// operations then cannot be violated, so a pass would mean nothing.
	HasNoClients bool

	Operations, Reads, Unknown int
	Anomalies                  []foundAnomaly
	AnomalyCounts              map[level.Kind]int
	MayHide                    bool

	// These say how stale the reads were.
	Measured, LowerBounds       bool
	StaleReads, Untimed         int
	StalenessMS, VersionsBehind foundSpread
	StalenessMostMS             *foundSpread
	Nodes, Keys                 []foundShare
	Convergence                 []foundConvergence
	Elements                    *foundElements

	// Episodes has the worst periods of wrong reads, and OmittedPeriods the others. Cleared has the
	// assumptions under which their nodes were not deposed leaders.
	Episodes       []foundEpisode
	OmittedPeriods []*incident.Period
	Cleared        leaders.Assumptions

	// The verdict's reason is made from the next four texts, which may all be empty.
	// Reason replaces the ordinary sentence. WhyUndecided says why some level is undecided. Summary says what was
	// checked, for a pass. Violation is the kind of the first violation of linearizability.
	Reason, WhyUndecided, Summary, Violation string

	// Notes are the warnings.
	Notes            []histories.Note
	HasInternalError bool
}

// findingsIgnoringAllowed says whether the promised level holds if the accepted anomalies are
// ignored.
type findingsIgnoringAllowed struct {
	Promise level.Answer
	// Bound is like findings.bound, but is also "" if the user accepts reads that are too stale.
	Bound level.Answer
	// Reason replaces the reason of the verdict, unless it is "".
	Reason string
}

// newFindings returns the findings of a check that has found nothing yet.
func newFindings(promise level.Level, engine linear.Engine) *findings {
	return &findings{
		Promise: promise, Engine: engine, Levels: map[level.Level]level.Answer{level.None: level.Holds},
		Anomalies: []foundAnomaly{}, AnomalyCounts: map[level.Kind]int{},
	}
}

// The codes of the warnings that the checks of the models give.
const (
	codeInternalError  histories.Code = "internal-error"
	codeNotMeasured    histories.Code = "staleness-not-measured"
	codeOpenOrder      histories.Code = "order-open"
	codeBoundUndecided histories.Code = "bound-undecided"
	codeNoWrite        histories.Code = "no-write"
	codeClientsOverlap histories.Code = "clients-overlap"
	codeSkew           histories.Code = "skew"
	codeLateWrite      histories.Code = "late-write"
	codeVersionsUnused histories.Code = "versions-unused"
	codeNoFinalReads   histories.Code = "no-final-reads"
	codeMaybeLost      histories.Code = "maybe-lost"
)

// Warn adds a warning.
func (v *findings) Warn(code histories.Code, text string) {
	v.Notes = append(v.Notes, histories.Note{Code: code, Text: text})
}

// BreaksAnyLevel reports whether the findings show any level to be violated.
func (v *findings) BreaksAnyLevel() bool {
	return slices.Contains(slices.Collect(maps.Values(v.Levels)), level.Violated)
}

// safely runs a step that a verdict does not depend on: a bug in an explanation or a
// proof must not cost the answer. It returns what went wrong, if anything.
func safely(do func()) (failed string) {
	defer func() {
		if bug := recover(); bug != nil {
			failed = fmt.Sprintf("internal error: %v; please report this history", bug)
		}
	}()
	do()
	return ""
}

// CountOperations fills in how much was checked.
func (v *findings) CountOperations(view *order.View) {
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

// ReportInternalError records a panic that safely has caught.
func (v *findings) ReportInternalError(text string) {
	v.HasInternalError = true
	v.Warn(codeInternalError, text)
}
