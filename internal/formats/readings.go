package formats

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// A reading of a history is one choice for each of its questions. An answer counts only if all
// plausible readings give it.

// CodeDoubtful is the code of the error about a history whose answer depends on its reading.
const CodeDoubtful histories.Code = "doubtful"

// IsDoubtful reports whether an error says that an answer depends on the reading.
func IsDoubtful(err error) bool {
	bad, ok := errors.AsType[*histories.InputError](err)
	return ok && bad.Code == CodeDoubtful
}

// mostReadings limits how often one history is read and checked.
const mostReadings = 32

// Confirm checks the other plausible readings. first is the answer for r.History. If all give that
// answer, Confirm returns a note that says so, or "" if there is only one reading. Otherwise it
// returns an error that names the flags which select a reading.
func (r Result) Confirm(first Answer, judge Judge) (note string, err error) {
	search := readingSearch{first: r, answer: cmp.Or(first, refusedInput), judge: judge, tried: 1, agreed: 1}
	queue := []branch{{questions: r.questions}}
	for i := 0; i < len(queue); i++ {
		more, err := search.vary(queue[i])
		if err != nil {
			return "", err
		}
		queue = append(queue, more...)
	}
	if search.agreed == 1 {
		return "", nil
	}
	return fmt.Sprintf("%d readings are plausible, and all give this answer; --explain-input shows what is open", search.agreed), nil
}

// A branch is a reading that gave the first answer, and the questions that it left open.
type branch struct {
	chosen    Mapping // all choices so far
	departing Mapping // those of them that are not the first of their question
	questions []*question
}

type readingSearch struct {
	first         Result
	answer        Answer
	judge         Judge
	tried, agreed int
}

// vary tries the other choices of each question of a branch. The questions before it keep their first
// choice, and those after it stay open. So every combination is tried once.
func (s *readingSearch) vary(b branch) (agreeing []branch, err error) {
	for _, q := range b.questions {
		answers := []Answer{s.answer}
		differs := false
		for _, c := range q.choices[1:] {
			next := branch{chosen: b.chosen.With(c.Mapping), departing: b.departing.With(c.Mapping)}
			answer, err := s.try(&next, c)
			if err != nil {
				return nil, err
			}
			answers = append(answers, answer)
			if answer == "" {
				continue
			}
			if answer == s.answer {
				s.agreed++
				agreeing = append(agreeing, next)
			} else {
				differs = true
			}
		}
		if differs {
			return nil, q.refusal(answers, b.departing)
		}
		b.chosen = b.chosen.With(q.choices[0].Mapping)
	}
	return agreeing, nil
}

// try returns the answer for a branch, and sets its questions. The answer is "" if the branch is not plausible.
func (s *readingSearch) try(b *branch, c choice) (Answer, error) {
	if c.isExcuse && s.answer == passes {
		return "", nil
	}
	if s.tried == mostReadings {
		return "", s.first.refuseAll(fmt.Sprintf("there are more than %d plausible readings", mostReadings))
	}
	s.tried++
	if s.first.again == nil {
		return "", s.first.refuseAll("the input cannot be read a second time")
	}
	got, err := s.first.again(b.chosen)
	if _, isAboutContent := errors.AsType[*histories.InputError](err); isAboutContent {
		return c.unfit(), nil
	}
	if err != nil {
		return "", err
	}
	if c.implausible != nil && c.implausible(s.first.History, got.History) {
		return "", nil
	}
	b.questions = got.questions
	answer, err := s.judge(got.History)
	return cmp.Or(answer, c.unfit()), err
}

// unfit returns the answer for a choice with which a history cannot be read or checked. That rules a
// key out. An outcome may well be right even so, and the user has to look at the error.
func (c choice) unfit() Answer {
	if c.mayNotFit {
		return ""
	}
	return refusedInput
}

// refusal returns the error for a question whose choices have different answers. Choices without an
// answer are left out. beside are the other choices that lead to this difference.
func (q *question) refusal(answers []Answer, beside Mapping) error {
	var text strings.Builder
	fmt.Fprintf(&text, "%s, and the answer depends on that; select a reading with its flag", q.text)
	q.writeExample(&text)
	for i, c := range q.choices {
		if answers[i] != "" {
			fmt.Fprintf(&text, "\n  %s if %s:\n    %s", answers[i], c.text, beside.With(c.Mapping).flags())
		}
	}
	return &histories.InputError{File: q.example.file, Line: q.example.line, Message: text.String(), Code: CodeDoubtful}
}

func (q *question) writeExample(text *strings.Builder) {
	if len(q.example.fields) > 0 {
		fmt.Fprintf(text, "\n  the record: %s", q.example)
	}
}

// refuseAll returns an error that lists the questions, without any answers.
func (r Result) refuseAll(why string) error {
	const mostShown = 5
	var text strings.Builder
	fmt.Fprintf(&text, "%s; settle these questions with their flags, or see --explain-input", why)
	for _, q := range r.questions[:min(len(r.questions), mostShown)] {
		fmt.Fprintf(&text, "\n%s", q.text)
		q.writeExample(&text)
		for _, c := range q.choices {
			fmt.Fprintf(&text, "\n  if %s:\n    %s", c.text, c.flags())
		}
	}
	first := r.questions[0].example
	return &histories.InputError{File: first.file, Line: first.line, Message: text.String(), Code: CodeDoubtful}
}
