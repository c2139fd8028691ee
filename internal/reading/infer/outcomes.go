package infer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A signal is a column that may say how a request ended.
type signal struct {
	*table.Column
	// role is onlyWords for a column that has no such role, but for whose values the mapping has words.
	role     vocab.Role
	hasWords bool
	usage    signalUsage
	known    map[signalValue]*ending
}

const onlyWords = vocab.RoleCount

// A signalValue is what a signal has in one request.
type signalValue struct {
	*plan.Function
	value histories.Value
	// hasResult is set if the request is a read that has a value.
	hasResult bool
}

// An ending is what a signalValue means.
type ending struct {
	signalValue
	field string
	role  vocab.Role
	// meanings has several entries if the value is unclear. The first is taken.
	meanings []vocab.Meaning
	weight   weight
	// isStated is set if the user gave the meaning.
	isStated, isAsked bool
}

// An outcomeReader decides how the requests ended.
type outcomeReader struct {
	*plan.Plan
	given   mapping.Mapping
	account *plan.Account
	signals []*signal
	// stored has the values that clients wrote, unless they are plain. It is made when it is first needed.
	stored map[histories.Value]bool
	// asked counts the questions about each field of each function.
	asked   map[[2]string]int
	reasons []endingCount
}

type endingCount struct {
	field   string
	value   histories.Value
	meaning vocab.Meaning
	varies  bool
	count   int
}

// decideOutcomes sets the outcome of each request, in every kind of log.
func decideOutcomes(p *plan.Plan, given mapping.Mapping, a *plan.Account) error {
	o := outcomeReader{Plan: p, given: given, account: a, signals: signalsOf(p, given), asked: map[[2]string]int{}}
	traitsOf := cell.Memoized(o.traitsOf)
	for i := range p.Requests {
		if r := &p.Requests[i]; !r.IsMarker() && r.Succeeded() {
			o.decide(r, traitsOf(r.Function))
		}
	}
	o.noteCounts(vocab.Refused, "operations that did not happen")
	o.noteCounts(vocab.Uncertain, "operations of unknown outcome")
	return nil
}

func signalsOf(p *plan.Plan, given mapping.Mapping) (signals []*signal) {
	add := func(role vocab.Role, columns table.Field) {
		for _, c := range columns {
			signals = append(signals, &signal{Column: c, role: role, hasWords: given.HasWordsFor(c.Name), known: map[signalValue]*ending{}})
		}
	}
	for _, role := range []vocab.Role{vocab.Unknown, vocab.Failed, vocab.Outcome, vocab.Error, vocab.Found, vocab.Missing, vocab.Output, vocab.Value} {
		add(role, p.Fields[role])
	}
	if !p.HasCalls {
		add(vocab.Outcome, p.Fields[vocab.Type])
	}
	for _, c := range p.Table.Columns {
		if given.HasWordsFor(c.Name) && !slices.ContainsFunc(signals, func(s *signal) bool { return s.Name == c.Name }) {
			add(onlyWords, table.Field{c})
		}
	}
	return signals
}

// functionTraits has what is needed about a function for each of its requests.
type functionTraits struct {
	observes bool
	signals  []*signal
	// failure is set if the word of the function reports one, as "put failed" does.
	failure *ending
}

func (o *outcomeReader) traitsOf(f *plan.Function) (t functionTraits) {
	t.observes = vocab.Observes(f.Name)
	// In our own format, the type of an event says all about a read.
	resultsAreValues := o.HasOwnNames && o.HasCalls && t.observes && !o.Has(vocab.Output)
	t.signals = slices.DeleteFunc(slices.Clone(o.signals), func(s *signal) bool {
		// A change may return its outcome beside its value.
		isReturned := slices.Contains(f.Result, s.Column) || (s.role == vocab.Output && !t.observes)
		return s.isResult() && !s.hasWords && (resultsAreValues || !isReturned)
	})
	t.failure = o.failureInWord(f)
	return t
}

// failureInWord returns the ending that the word of a function reports, as "put failed" does, or nil. A statement with
// values may only happen to have such a word.
func (o *outcomeReader) failureInWord(f *plan.Function) *ending {
	isPhrase := o.given.Functions[f.Word] != "" || !hasVariableParts(f.Word)
	isTranslated := f.Word != f.Name && o.Kind != vocab.Locks
	if !isTranslated || !isPhrase || !mayReportFailure(f, o.given) {
		return nil
	}
	word, field := histories.String(f.Word), o.Fields[vocab.Function].String()
	e := means(weightOfFunction, vocab.Uncertain)
	e.signalValue = signalValue{Function: f, value: word}
	e.field = field
	isPlainSibling := func(r plan.Request) bool { return r.Name == f.Name && !lexicon.MayBeFailure(r.Word) }
	switch stated := o.statedMeaning(field, e.signalValue); {
	case stated != 0:
		return nil // the field is a signal then
	case !slices.ContainsFunc(functionsOf(o.Plan), isPlainSibling): // it may be the only name of the function
		e.meanings = append(e.meanings, vocab.Happened)
	}
	return e
}

// mayReportFailure is false for a line of which the user says that it found the queue empty, whatever its other words are.
func mayReportFailure(f *plan.Function, given mapping.Mapping) bool {
	isStatedFact := f.Name == vocab.Drain && given.Functions[f.Word] != ""
	return !isStatedFact && lexicon.MayBeFailure(f.Word)
}

func (s *signal) isResult() bool { return s.role == vocab.Output || s.role == vocab.Value }

// decide takes the heaviest signal that speaks against a plain success. A success that is only a guess does not outweigh it.
func (o *outcomeReader) decide(r *plan.Request, traits functionTraits) {
	hasResult := traits.observes && len(traits.signals) > 0 && isReadResult(r.Answer())
	decisive := traits.failure
	var doubtful *ending
	saysSuccess := r.Outcome != vocab.Returned
	for _, s := range traits.signals {
		switch e := o.endingOf(s, r, hasResult); {
		case e == nil:
		case e.meanings[0] != vocab.Happened:
			decisive = heavier(decisive, e)
		case len(e.meanings) > 1:
			doubtful = heavier(doubtful, e)
		default:
			saysSuccess = true
		}
	}
	isCertainRefusal := decisive != nil && decisive.weight >= weightOfWord && decisive.meanings[0] == vocab.Refused
	if !saysSuccess && !isCertainRefusal && o.lacksEnd(*r) {
		r.Outcome = vocab.Uncertain
		end := slices.Concat(o.Fields[vocab.Return], o.Fields[vocab.Duration])
		o.count(end[0].Name, r.In(end), vocab.Uncertain)
		return
	}
	if decisive != nil {
		decisive = o.withContradiction(decisive, r)
	}
	o.ask(heavier(decisive, doubtful), r)
	if decisive == nil {
		if saysSuccess {
			r.Outcome = max(r.Outcome, vocab.Happened)
		}
		return
	}
	o.ask(decisive, r)
	r.Outcome = decisive.meanings[0]
	r.Declined = r.Outcome == vocab.Refused && vocab.IsConditional(r.Name) && saysDeclined(decisive.value)
	o.count(decisive.field, decisive.value, r.Outcome)
}

// isReadResult reports whether a read returned a value. Programs return -1 beside an error.
func isReadResult(v histories.Value) bool { return v != histories.Int(-1) && cell.HasResult(v) }

func heavier(a, b *ending) *ending {
	if a == nil || (b != nil && b.weight > a.weight) {
		return b
	}
	return a
}

// lacksEnd reports whether the end or the duration of a request is missing.
func (o *outcomeReader) lacksEnd(r plan.Request) bool {
	if o.HasCalls || !o.HasTime(r) {
		return false
	}
	span, _ := o.Span(r)
	return !span.Ended || !plan.IsTime(span.Call)
}

// endingOf returns what a signal says about a request, or nil.
func (o *outcomeReader) endingOf(s *signal, r *plan.Request, hasResult bool) *ending {
	const maxRemembered = 1000
	u := signalValue{Function: r.Function, value: s.At(r.Last()), hasResult: hasResult}
	switch {
	case s.hasWords:
	case s.role == vocab.Error && r.Outcome != vocab.Returned:
		return nil // the type of the event says the outcome
	case s.isResult() && (!o.mayBeOutcome(u.value) || (u.value == r.Argument.At(int(r.Call)) && !vocab.Observes(r.Name))):
		return nil
	}
	e, isKnown := s.known[u]
	if !isKnown {
		e = o.interpret(s, u)
		if len(s.known) < maxRemembered {
			s.known[u] = e
		}
	}
	return e
}

// withContradiction adds the meaning for which another field of the request speaks: status=failed may stand beside
// error=timeout, or beside type=ok.
func (o *outcomeReader) withContradiction(e *ending, r *plan.Request) *ending {
	var other vocab.Meaning
	switch {
	case e.isStated || e.meanings[0] < vocab.Refused:
	case r.Outcome == vocab.Happened && (e.role == vocab.Outcome || (e.role == vocab.Output && !vocab.IsConditional(r.Name))) && !o.given.AssignsRoleTo(e.field):
		other = vocab.Happened
	case e.weight == weightOfWord && !vocab.Observes(r.Name) && lexicon.MayHaveHappened(cell.Word(o.Get(*r, vocab.Error))):
		other = vocab.Uncertain
	}
	if other == 0 || slices.Contains(e.meanings, other) {
		return e
	}
	doubtful := *e
	doubtful.meanings = append(slices.Clip(e.meanings), other)
	doubtful.isAsked = false
	return &doubtful
}

// saysDeclined reports whether the sign of a failure is a node's answer that the condition of a request was not met. A
// word such as "failed" may also stand for a request that reached no node.
func saysDeclined(v histories.Value) bool {
	code, _ := v.AsInt()
	return cell.IsFalse(v) || vocab.StatusCodes[code] == vocab.Refused || vocab.IsCalled(cell.Word(v), vocab.MismatchWords...)
}

// ask asks what a value means, if it is unclear. Of a field with many such values, the later ones share a question.
func (o *outcomeReader) ask(e *ending, r *plan.Request) {
	const maxValuesAsked = 8
	if e == nil || len(e.meanings) == 1 || e.isAsked {
		return
	}
	e.isAsked = true
	word, condition := cell.Word(e.value), cell.DescribeValue(e.field, e.value)
	place := [2]string{e.Name, e.field}
	if o.asked[place] >= maxValuesAsked && cell.IsSet(e.value) {
		word = mapping.AnyWord
		condition += " or the like"
	}
	scoped := mapping.ScopedWord(e.Name, e.field, word)
	q := &mapping.Question{ID: scoped, Field: e.field, Row: r.Last(), Text: fmt.Sprintf("it is not clear how %s ended if %s", withArticle(e.Name), condition)}
	for _, m := range e.meanings {
		text := vocab.DescribeMeaning(m)
		if m == vocab.Happened && e.hasResult {
			text = "it returned the value in its record"
		}
		q.Choices = append(q.Choices, mapping.Choice{Text: text, Mapping: mapping.WithWord(scoped, vocab.MeaningNames[m])})
	}
	before := len(o.account.Questions)
	o.account.Ask(q)
	o.asked[place] += len(o.account.Questions) - before
}

func withArticle(function string) string {
	if strings.IndexAny(function, "aeiou") == 0 {
		return "an " + function
	}
	return "a " + function
}

func (o *outcomeReader) count(field string, v histories.Value, m vocab.Meaning) {
	i := slices.IndexFunc(o.reasons, func(c endingCount) bool { return c.meaning == m && c.field == field })
	if i < 0 {
		i = len(o.reasons)
		o.reasons = append(o.reasons, endingCount{field: field, value: v, meaning: m})
	}
	o.reasons[i].count++
	o.reasons[i].varies = o.reasons[i].varies || o.reasons[i].value != v
}

// noteCounts says how many operations count for less than the others, and why.
func (o *outcomeReader) noteCounts(m vocab.Meaning, subject string) {
	var parts []string
	for _, c := range o.reasons {
		text := fmt.Sprintf("%d where %s", c.count, cell.DescribeValue(c.field, c.value))
		if c.varies {
			text += " or the like"
		}
		if c.meaning == m {
			parts = append(parts, text)
		}
	}
	if len(parts) > 0 && o.Kind == vocab.Requests {
		o.account.Note("%s: %s", subject, strings.Join(parts, ", "))
	}
}
