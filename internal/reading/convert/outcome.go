package convert

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/outcome"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// An operationEnding is how an operation ended, and why stalemate thinks so.
type operationEnding struct {
	*outcome.SignalMeaning
	signal *layout.Signal // nil if none objected
	outcome.SignalValue
}

// readSignal returns what a signal has in the present record. ok is false if the signal does not count.
func (f *file) readSignal(s *layout.Signal, done *timeline.Item, kind vocab.Meaning) (u outcome.SignalValue, ok bool) {
	u.Function = done.F
	if s.Row == f.cols.Row {
		u.Value = cmp.Or(s.Tag, s.Value)
	}
	switch {
	case s.Role == layout.OutputRole && f.values.IsEcho:
		return u, false
	case s.Role == layout.OutputRole && vocab.IsCalledForResult(u.Function):
		text, isText := u.Value.Name()
		mayBeOutcome := (isText && !vocab.IsPlainValue(text)) || len(f.layout.Words) > 0
		return u, mayBeOutcome && (f.cols.HasRole(layout.OutputRole) || !f.layout.Explicit)
	case s.Role == layout.OutputRole:
		return u, true
	case s.Role == layout.ErrorRole && kind != vocab.Returned:
		return u, false // the type of the event says the outcome
	}
	u.HasResult = vocab.IsCalledForResult(u.Function) && cell.HasResult(done.Value)
	u.IsPlaceholder = done.Value == histories.Int(-1)
	return u, true
}

// decideEnding returns the most weighty of what the signals of the record say.
func (f *file) decideEnding(done *timeline.Item, kind vocab.Meaning) (e operationEnding) {
	e.SignalMeaning = &outcome.NoObjection
	for len(f.statements) < len(f.cols.Signals) {
		f.statements = append(f.statements, cell.Memo[outcome.SignalValue, *outcome.SignalMeaning]{})
	}
	for i, s := range f.cols.Signals {
		if s.Role == layout.OutputRole && s.Column != f.values.Result {
			continue
		}
		u, counts := f.readSignal(s, done, kind)
		if !counts {
			continue
		}
		st := f.statements[i].Get(u, func(u outcome.SignalValue) *outcome.SignalMeaning {
			st := f.values.Outcomes.InterpretSignal(s, u)
			f.explainWord(s, u, st)
			return st
		})
		if f.observer != nil {
			f.observer.sawStatement(s, u, st)
		}
		objects := st.Meaning != vocab.Happened || len(st.Others) > 0
		if objects && st.Weight > e.Weight {
			e = operationEnding{st, s, u}
		}
	}
	return e
}

// setOutcome sets the type of an operation that returned. kind is what the type of its event says.
func (f *file) setOutcome(done *timeline.Item, kind vocab.Meaning) {
	e := f.decideEnding(done, kind)
	done.Error = ""
	if e.signal == nil && f.called.reportsFailure {
		done.Type = histories.Info
		f.endings.countReason(done.F, outcomeReason{meaning: vocab.Uncertain, field: f.functionField, value: f.cols.Get(layout.FRole)})
		return
	}
	if e.signal == nil && kind != vocab.Absent {
		done.Type = histories.OK
		return
	}
	if failure := f.cols.Get(layout.ErrorRole); kind == vocab.Returned && e.Meaning != vocab.Happened && !cell.IsSuccess(failure) {
		done.Error = cell.Word(failure)
	}
	if e.Meaning == vocab.Refused && e.Weight == outcome.WeightOfWord && !e.Stated && !vocab.IsCalledForResult(done.F) && lexicon.MayHaveHappened(done.Error) {
		doubtful := outcome.NewSignalMeaning(e.Weight, vocab.Refused, vocab.Uncertain) // as in status=failed, error=timeout
		e.SignalMeaning = &doubtful
	}
	if len(e.Others) > 0 || e.Unlikely != 0 {
		f.askMeaning(e)
	}
	if e.signal != nil {
		f.endings.countReason(done.F, outcomeReason{meaning: e.Meaning, field: e.signal.Name, value: e.Value})
	}
	done.Type = vocab.EventTypes[e.Meaning]
	isAbsent := e.Meaning == vocab.Absent || (kind == vocab.Absent && e.Meaning == vocab.Happened)
	if isAbsent && !vocab.MakesNewVersion(done.F) {
		done.Value = histories.Nil
	}
	if done.Type == histories.Fail && vocab.IsConditional(done.F) && f.cols.HasRole(layout.NodeRole) && saysDeclined(e.Value) {
		done.Value = cell.No
	}
}

// saysDeclined reports whether the sign of a failure is a node's answer that the condition of an operation was not
// met. A word such as "failed" may also stand for a request that reached no node.
func saysDeclined(v histories.Value) bool {
	code, _ := v.AsInt()
	return cell.IsFalse(v) || vocab.StatusCodes[code] == vocab.Refused || vocab.IsCalled(cell.Word(v), vocab.MismatchWords...)
}

// askMeaning asks what the value of a signal means.
func (f *file) askMeaning(e operationEnding) {
	scope := mapping.ScopedWord(e.Function, e.signal.Name, cell.Word(e.Value))
	if len(f.questions) == 2*mapping.MaxQuestions || f.questions.Has(scope) {
		return
	}
	q := &mapping.Question{ID: scope, Field: e.signal.Name, Example: f.currentExample()}
	q.Text = fmt.Sprintf("it is not clear how %s ended if %s", vocab.WithArticle(e.Function), cell.DescribeValue(e.signal.Name, e.Value))
	offer := func(m vocab.Meaning, s mapping.Support) {
		text := vocab.DescribeMeaning(m)
		if m == vocab.Happened && e.HasResult {
			text = "it returned the value in its record"
		}
		q.Choices = append(q.Choices, mapping.Choice{Text: text, Support: s, Mapping: mapping.Mapping{Words: map[string]string{scope: vocab.MeaningNames[m]}}})
	}
	for _, m := range slices.Concat([]vocab.Meaning{e.Meaning}, e.Others) {
		offer(m, mapping.Supported)
	}
	if e.Unlikely != 0 {
		offer(e.Unlikely, mapping.Unsupported)
	}
	f.questions.Add(q)
}
