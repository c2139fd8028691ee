package prooftest

import (
	"errors"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A true proof may still be the wrong one to show. For example, a stale read is no proof that a write was lost, since lag
// allows it. So this file takes the operations that a report prints below a headline, and asks whether they show it.

func TestTheProofThatIsShownProvesTheHeadline(t *testing.T) {
	headlines := map[finding.Kind]int{}
	for _, generator := range generators {
		failed := map[string]bool{}
		for seed := range uint64(scale.Count(t, generator.histories/4)) {
			in := generator.draw(dice{rand.New(rand.NewPCG(seed, 3)), t})
			v, err := checker.CheckWithLog(t.Context(), in.history, in.log, in.options)
			if err != nil {
				continue // there is nothing to check; the floors show that this is rare
			}
			j := reports.ByPromises("history", v)
			found := finding.Choose(v, j.Ruling)
			if found.Kind < finding.Divergence || found.Proof == nil {
				continue
			}
			headlines[found.Kind]++
			text, markdown := render(t, j)
			p := &proof{input: in, Anomaly: *found.Proof, all: operationsOf(in.history)}
			for _, row := range p.Witness {
				p.shown = append(p.shown, p.invokedAt(row.Index))
			}
			err = errors.Join(p.confirmPrinted(text), p.confirmPrinted(markdown))
			if j.Ruling.DecidedOn(v) == &v.HistoryResult { // otherwise the headline says that it rests on the system's log
				err = errors.Join(err, p.confirmHeadline(&found.Finding))
			}
			if err != nil && !failed[err.Error()+string(p.Kind)] { // one bug makes hundreds of such reports
				failed[err.Error()+string(p.Kind)] = true
				t.Errorf("%s, seed %d: %v\n%s\n%v", generator.name, seed, err, text, p)
			}
		}
	}
	t.Log(headlines)
	for _, kind := range []finding.Kind{finding.Divergence, finding.Conflict, finding.Loss} {
		if headlines[kind] < scale.Floor(t, 100) {
			t.Errorf("only %d headlines are of the kind %d", headlines[kind], kind)
		}
	}
}

func TestTheHeadlineOfAPassDoesNotReadAsAFailure(t *testing.T) {
	qualified := regexp.MustCompile(`, which is allowed$|, but one order of the writes explains all reads$|^\S+ held, but `)
	deniesOrder := regexp.MustCompile(`^no (valid )?order`)
	passes := 0
	for _, generator := range generators {
		for seed := range uint64(scale.Count(t, 2500)) {
			d := dice{rand.New(rand.NewPCG(seed, 4)), t}
			in := generator.draw(d)
			in.options.Promise = oneOf(d, checker.OrderedLag, checker.OrderedLag, verdicts.ReadYourWrites, verdicts.None)
			v, err := checker.CheckWithLog(t.Context(), in.history, in.log, in.options)
			if err != nil {
				continue // the model does not have that level
			}
			j := reports.ByPromises("history", v)
			if j.Ruling.Answer != verdicts.Holds || finding.Choose(v, j.Ruling).Kind == finding.None {
				continue
			}
			passes++
			headline := j.Opening().Finding
			contradictsClass := j.Final().Class == verdicts.ClassOrderedLag && deniesOrder.MatchString(headline)
			if !qualified.MatchString(headline) || contradictsClass {
				t.Fatalf("%s, seed %d, %s: PASS: %s", generator.name, seed, in.options.Promise, headline)
			}
		}
	}
	if passes < scale.Floor(t, 1000) {
		t.Errorf("only %d passes have a finding", passes)
	}
}

// render returns the report for the terminal, and the job summary.
func render(t *testing.T, j *reports.Judged) (text, markdown string) {
	t.Helper()
	var terminal, summary strings.Builder
	if err := errors.Join(j.Text(&terminal, reports.TextOptions{Width: 120, Brief: true}), reports.Markdown(&summary, []reports.Judged{*j})); err != nil {
		t.Fatal(err)
	}
	return terminal.String(), summary.String()
}

var (
	tableOfProof = regexp.MustCompile(`(?m)^ *event +.*operation.*\n((?: *\d+ .*\n)+)`)
	eventOfRow   = regexp.MustCompile(`(?m)^ *(\d+) `)
)

// confirmPrinted checks that the first table of operations in a report is the witness.
func (p *proof) confirmPrinted(report string) error {
	const maxRows = 20
	if len(p.Witness) == 0 || len(p.Witness) > maxRows || p.Witness[0].F == "txn" { // transactions are printed as a list
		return nil
	}
	table := tableOfProof.FindStringSubmatch(report)
	if table == nil {
		return errors.New("the report has no table of operations")
	}
	isRowOf := func(row []string, w checker.Witness) bool { return row[1] == strconv.Itoa(w.Index) }
	if !slices.EqualFunc(eventOfRow.FindAllStringSubmatch(table[1], -1), p.Witness, isRowOf) {
		return errors.New("the report shows other operations first")
	}
	return nil
}

func (p *proof) confirmHeadline(f *finding.Finding) error {
	isOfRegisters := p.options.Model.IsRegister()
	isOfOneObject := isOfRegisters || p.options.Model == checker.Set
	switch {
	case p.Kind == verdicts.KindStale, p.Kind == verdicts.KindTooStale:
		return errors.New("the proof is a stale read")
	case f.Kind == finding.Loss && isOfOneObject && !some(p.shown, p.showsLossOf):
		return errors.New("the operations do not show a loss")
	case f.Kind == finding.Loss, f.Kind == finding.LogConflict, !isOfRegisters:
		return nil // TestEveryProofIsTrue confirms that the kind of the proof is right
	case p.lagAllows():
		return errors.New("lag allows the operations")
	}
	return nil
}

// lagAllows reports whether one order of the writes explains the shown operations on registers.
func (p *proof) lagAllows() bool {
	needsOtherFacts := p.showsPair(p.hasFallingRevisions) || p.Kind == verdicts.KindRolledBack
	if needsOtherFacts || some(p.shown, func(op *operation) bool { return p.log != nil && p.missingWrites(op, p.all) > 0 }) {
		return false
	}
	question := reference.Question{Lag: true, Counted: p.options.Model == checker.VersionedRegister}
	if p.settledAt() != histories.Open {
		question.Final = p.settledAt()
	}
	return p.registersFit(question)
}

// showsLossOf reports whether the shown operations, or the system's log, show that an acknowledged write to a register
// or a set is gone.
func (p *proof) showsLossOf(write *operation) bool {
	if p.log != nil && p.log.Complete && write.happened() && len(p.entriesOf(write)) == 0 {
		return true
	}
	if !write.isUpdate() || !write.happened() {
		return false
	}
	returnsIt := func(read *operation) bool {
		if write.function == "add" {
			return has(read.result, write.argument)
		}
		return read.result == write.state() && (read.Version == write.Version || min(read.Version, write.Version) == noVersion)
	}
	isReadOfKey := func(op *operation) bool { return op.isRead() && op.key == write.key }
	isReplaced := some(p.shown, func(other *operation) bool { return hasOneVersionAndTwoValues(write, other) })
	return isReplaced || some(p.shown, func(read *operation) bool {
		if !isReadOfKey(read) || !write.precedes(read) || returnsIt(read) {
			return false
		}
		wentOn := some(p.shown, func(own *operation) bool { return own.isUpdate() && own.node == read.node && own.precedes(read) })
		isNextLeader := read.node != write.node && wentOn
		hadIt := some(p.shown, func(earlier *operation) bool {
			return isReadOfKey(earlier) && returnsIt(earlier) && earlier.precedesAtObserver(read)
		})
		return p.isFinal(read) || isNextLeader || hadIt
	})
}
