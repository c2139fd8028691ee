package formats

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/infer/suspects"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A reading of a history is one choice for each of its questions. An answer counts only if all
// readings give it that the values support.

// IsDoubtful reports whether an error says that an answer depends on the reading.
func IsDoubtful(err error) bool {
	bad, ok := errors.AsType[*histories.InputError](err)
	return ok && bad.Code == histories.CodeDoubtful
}

// maxReadings limits how often one history is read and checked for supported choices, and separately
// for unsupported choices.
const maxReadings = 32

// An Agreement is what remains to be said about an answer that all supported readings give.
type Agreement struct {
	// Note says how many readings these are. It is "" if there is only one.
	Note string
	// Assumptions has a sentence for each question whose unsupported choices give another answer, or may do so.
	Assumptions []string
	// Dispute is nil unless some of the readings lag and others are divergent.
	Dispute *Dispute
}

// Confirm checks the other readings. first is the answer for r.History. If a supported reading gives
// another answer, the error names the flags which select a reading.
func (r Result) Confirm(first Judgement, judge Judge) (Agreement, error) {
	search := readingSearch{first: r, answer: cmp.Or(first.Answer, refusedInput), class: first.Class, judge: judge, tried: 1, agreed: 1}
	queue := []branch{{questions: r.Questions}}
	for i := 0; i < len(queue); i++ {
		more, err := search.tryOtherChoices(queue[i])
		if bad, ok := errors.AsType[*histories.InputError](err); ok && r.Recipe != "" {
			bad.Message = r.Recipe + "\nWithout that, " + bad.Message
		}
		if err != nil {
			return Agreement{}, err
		}
		queue = append(queue, more...)
	}
	agreement := Agreement{Assumptions: describeAssumptions(search.assumed), Dispute: search.dispute}
	if search.agreed > 1 && search.dispute == nil {
		agreement.Note = fmt.Sprintf("there are %d ways to interpret the file, and all give this answer; --explain-input shows what is open", search.agreed)
	}
	return agreement, nil
}

// A branch is a reading that gave the first answer, and the questions that it left open.
type branch struct {
	chosen        mapping.Mapping // all choices so far
	departing     mapping.Mapping // only the choices that are not the first of their question
	isUnsupported bool            // one of the choices is unsupported
	questions     []*mapping.Question
	// These are set when it has been checked. The queue does not keep them, since a history is large.
	reading Reading
	class   verdicts.Class
}

type readingSearch struct {
	first  Result
	answer Answer
	class  verdicts.Class // of the first reading
	judge  Judge
	// tried and agreed count supported readings.
	tried, agreed, triedUnsupported int
	assumed                         []assumption
	dispute                         *Dispute
}

// tryOtherChoices tries the other choices of each question of a branch. While it varies one
// question, the earlier questions keep their first choice, and the later questions stay open. So
// every combination is tried once.
func (s *readingSearch) tryOtherChoices(b branch) (agreeing []branch, err error) {
	for _, q := range b.questions {
		if q.IsDoubt() {
			continue
		}
		answers := []Answer{s.answer}
		differs := false
		for _, c := range q.Choices[1:] {
			next := branch{chosen: b.chosen.With(c.Mapping), departing: b.departing.With(c.Mapping), isUnsupported: b.isUnsupported}
			answer, err := s.tryBranch(&next, c)
			if err != nil {
				return nil, err
			}
			switch {
			case answer == "":
			case answer == s.answer:
				agreeing = append(agreeing, branch{chosen: next.chosen, departing: next.departing, isUnsupported: next.isUnsupported, questions: next.questions})
			case next.isUnsupported && !(s.first.IsStrict && s.answer == passes):
				s.addAssumption(q, c, answer, next.departing)
				answer = ""
			default:
				differs = true
			}
			if answer == s.answer && !next.isUnsupported {
				s.agreed++
				s.compareClasses(q, c, b, next)
			}
			answers = append(answers, answer)
		}
		if differs {
			return nil, ambiguityError(q, answers, b.departing)
		}
		b.chosen = b.chosen.With(q.Choices[0].Mapping)
	}
	return agreeing, nil
}

// tryBranch returns the answer for a branch, and completes the branch. The answer is "" if the branch is ruled out.
func (s *readingSearch) tryBranch(b *branch, c mapping.Choice) (Answer, error) {
	passed := s.answer == passes
	// Who made an operation does not matter for linearizability. But in a log of locks, for example, it
	// decides which operations there are.
	isAboutSessions := (c.Fields["node"] != "" || c.Fields["process"] != "") && !s.first.IsTranslated()
	if ((c.Support == mapping.Excuse || c.Support == mapping.UnlikelyExcuse) && passed) || (isAboutSessions && s.class == verdicts.ClassLinearizable && passed) {
		return "", nil
	}
	b.isUnsupported = b.isUnsupported || c.Support >= mapping.UnlikelyExcuse || (c.Support == mapping.WeakExcuse && passed) || s.isRefutedEarly(b, c)
	if b.isUnsupported && !s.mayTryUnsupported() {
		return notTried, nil
	}
	if s.first.Again == nil {
		return "", s.first.refuseAll("the input cannot be read a second time")
	}
	got, err := s.first.Again(b.chosen, convert.WholeFiles)
	_, isUnfit := errors.AsType[*histories.InputError](err)
	if err != nil && !isUnfit {
		return "", err
	}
	b.isUnsupported = b.isUnsupported || (!isUnfit && c.IsRefuted != nil && c.IsRefuted(s.first.History, got.History))
	switch {
	case b.isUnsupported && !s.mayTryUnsupported():
		return notTried, nil
	case b.isUnsupported:
		s.triedUnsupported++
	case s.tried == maxReadings && s.answer == refusedInput: // that error says more than the questions would
		return "", nil
	case s.tried == maxReadings:
		return "", s.first.refuseAll(fmt.Sprintf("there are more than %d ways to interpret the file", maxReadings))
	default:
		s.tried++
	}
	if isUnfit {
		return answerIfUnfit(c), nil
	}
	b.questions = got.Questions
	b.reading = Result{got}.reading()
	judged, err := s.judge(b.reading)
	b.class = judged.Class
	if judged.Answer == nothingChecked && c.Fields["key"] != "" { // a true key does not separate all operations
		return "", err
	}
	return cmp.Or(judged.Answer, answerIfUnfit(c)), err
}

// isLong reports whether a history is so long that it is read again only if the answer may depend on that.
func (s *readingSearch) isLong() bool { return len(s.first.History.Operations) > convert.SampleSize }

func (s *readingSearch) mayTryUnsupported() bool {
	isAffordable := !s.isLong() || (s.first.IsStrict && s.answer == passes)
	return isAffordable && s.first.Again != nil && s.triedUnsupported < maxReadings
}

// isRefutedEarly reports whether the beginning of a long history refutes a choice. If the rows are not in
// the order of time, the beginning lacks the writes that its reads saw, and cannot refute a key.
func (s *readingSearch) isRefutedEarly(b *branch, c mapping.Choice) bool {
	if c.IsRefuted == nil || !s.isLong() || s.first.Again == nil {
		return false
	}
	first, firstErr := s.first.Again(mapping.Mapping{}, convert.SampleSize)
	this, err := s.first.Again(b.chosen, convert.SampleSize)
	if firstErr != nil || err != nil {
		return false
	}
	stale, unwritten := suspects.CountSuspiciousReads(first.History)
	makesSense := stale+unwritten <= convert.SampleSize/50
	return (makesSense || c.Fields["key"] == "") && c.IsRefuted(first.History, this.History)
}

// answerIfUnfit returns the answer for a choice with which a history cannot be read or checked. That rules a
// key out. An outcome may well be right even so, and the user has to look at the error.
func answerIfUnfit(c mapping.Choice) Answer {
	if c.MayNotFit {
		return ""
	}
	return refusedInput
}

// ambiguityError returns the error for a question whose choices have different answers. Choices without an
// answer are left out. beside are the other choices that lead to this difference.
func ambiguityError(q *mapping.Question, answers []Answer, beside mapping.Mapping) error {
	var text strings.Builder
	fmt.Fprintf(&text, "%s, and the answer depends on that; choose an interpretation with its flag", q.Text)
	writeExample(q, &text)
	for i, c := range q.Choices {
		if answers[i] != "" {
			fmt.Fprintf(&text, "\n  %s if %s:\n    %s", answers[i], c.Text, beside.With(c.Mapping).FormatFlags())
		}
	}
	return &histories.InputError{File: q.Example.File, Line: q.Example.Line, Message: text.String(), Code: histories.CodeDoubtful}
}

func writeExample(q *mapping.Question, text *strings.Builder) {
	if len(q.Example.Fields) > 0 {
		fmt.Fprintf(text, "\n  the record: %s", q.Example)
	}
}

// refuseAll returns an error that lists the questions, without any answers.
func (r Result) refuseAll(why string) error {
	const maxQuestionsInMessage = 5
	var text strings.Builder
	fmt.Fprintf(&text, "%s; settle these questions with their flags, or see --explain-input", why)
	open := mapping.OpenQuestions(r.Questions)
	for _, q := range open[:min(len(open), maxQuestionsInMessage)] {
		fmt.Fprintf(&text, "\n%s", q.Text)
		writeExample(q, &text)
		for _, c := range q.Choices {
			fmt.Fprintf(&text, "\n  if %s:\n    %s", c.Text, c.FormatFlags())
		}
	}
	first := open[0].Example
	return &histories.InputError{File: first.File, Line: first.Line, Message: text.String(), Code: histories.CodeDoubtful}
}
