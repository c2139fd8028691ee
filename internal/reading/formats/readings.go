package formats

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A reading of a history is one choice for each of its questions. An answer counts only if the other readings give it too.

// IsDoubtful reports whether an error says that an answer depends on the reading.
func IsDoubtful(err error) bool { return convert.IsDoubtful(err) }

// maxReadings limits the readings after which no further combinations of choices are tried.
const maxReadings = 32

// An Agreement is what remains to be said about an answer that all readings give.
type Agreement struct {
	// Note says how many readings these are. It is "" if there is only one.
	Note string
	// Dispute is nil unless some of the readings lag and others are divergent.
	Dispute *Dispute
}

// Confirm checks the other readings: first each choice alone, and then combinations. first is the answer for r.History.
// If a reading gives another answer, the error shows all open points with their flags.
func (r Result) Confirm(first Judgement, judge Judge) (Agreement, error) {
	s := readingSearch{first: r, answer: cmp.Or(first.Answer, refusedInput), class: first.Class, judge: judge, tried: map[string]Answer{}}
	s.agreeing = []branch{{questions: r.Questions}}
	for i := 0; i < len(s.agreeing) && len(s.tried) < maxReadings; i++ {
		points, differs, err := s.tryOtherChoices(s.agreeing[i], i > 0)
		if err != nil {
			return Agreement{}, err
		}
		if differs {
			return Agreement{}, r.Screen.Ask("the answer depends on how the file is read; choose an interpretation with its flag", points)
		}
	}
	agreement := Agreement{Dispute: s.dispute}
	if len(s.agreeing) > 1 && s.dispute == nil {
		agreement.Note = fmt.Sprintf("there are %d ways to interpret the file, and all give this answer; --explain-input shows what is open", len(s.agreeing))
	}
	return agreement, nil
}

// A branch is a reading that gave the first answer, and the questions that it left open.
type branch struct {
	chosen    mapping.Mapping // the choices that are not the first of their question
	questions []*mapping.Question
}

type readingSearch struct {
	first  Result
	answer Answer
	class  verdicts.Class // of the first reading
	judge  Judge
	// tried has the answers of the other readings, by their flags. An answer is "" if it does not count.
	tried    map[string]Answer
	agreeing []branch
	dispute  *Dispute
}

// tryOtherChoices tries each other choice of each question of a branch. It returns the questions that have several
// answers that count, beginning with those whose answers differ.
func (s *readingSearch) tryOtherChoices(b branch, isCombination bool) (points []convert.OpenPoint, differs bool, err error) {
	var decisive, others []convert.OpenPoint
	for _, q := range b.questions {
		if isCombination && len(s.tried) >= maxReadings {
			break
		}
		point := convert.OpenPoint{Question: q, Answers: []string{string(s.answer)}, Beside: b.chosen}
		for _, c := range q.Choices[1:] {
			answer, err := s.answerFor(b, q, c)
			if err != nil {
				return nil, false, err
			}
			point.Answers = append(point.Answers, string(answer))
		}
		counted := xslices.Filter(point.Answers, func(answer string) bool { return answer != "" })
		if len(slices.Compact(slices.Clone(counted))) > 1 {
			decisive = append(decisive, point)
		} else if len(counted) > 1 {
			others = append(others, point)
		}
	}
	return slices.Concat(decisive, others), len(decisive) > 0, nil
}

// answerFor returns the answer for a branch with a further choice, or "" if that does not count.
func (s *readingSearch) answerFor(parent branch, q *mapping.Question, c mapping.Choice) (Answer, error) {
	chosen := parent.chosen.With(c.Mapping)
	slices.Sort(chosen.Ignore)
	flags := chosen.FormatFlags()
	if answer, isKnown := s.tried[flags]; isKnown || !s.mayMatter(c) {
		return answer, nil
	}
	got, judged, err := s.readAndJudge(chosen)
	if err != nil || !counts(c.Support, judged.Answer) {
		s.tried[flags] = ""
		return "", err
	}
	s.tried[flags] = judged.Answer
	if judged.Answer == s.answer {
		next := branch{chosen: chosen, questions: got.Questions}
		// Two far-fetched choices together can break almost any history. But a failure may need two excuses.
		if s.answer == passes && c.Support == mapping.Possible {
			next.questions = nil
		}
		s.agreeing = append(s.agreeing, next)
		s.compareClasses(q, c, parent, got.reading(), judged.Class)
	}
	return judged.Answer, nil
}

func (s *readingSearch) readAndJudge(chosen mapping.Mapping) (Result, Judgement, error) {
	got, err := s.first.Again(chosen)
	if _, isUnfit := errors.AsType[*histories.InputError](err); isUnfit {
		return Result{}, Judgement{Answer: refusedInput}, nil
	}
	if err != nil {
		return Result{}, Judgement{}, err
	}
	judged, err := s.judge(Result{got}.reading())
	judged.Answer = cmp.Or(judged.Answer, refusedInput)
	if err != nil || judged.Answer != fails {
		return Result{got}, judged, err
	}
	isUnproven, err := Result{got}.isUnproven(s.judge)
	if isUnproven {
		judged.Answer = unproven
	}
	return Result{got}, judged, err
}

// mayMatter reports whether a choice could change the first answer.
func (s *readingSearch) mayMatter(c mapping.Choice) bool {
	if c.Support == mapping.Doubt { // see ReadDoubt
		return false
	}
	// Who made an operation does not matter for linearizability. But in a log of locks, for example, it
	// decides which operations there are.
	isAboutSessions := c.Fields["node"]+c.Fields["process"] != "" && !s.first.IsTranslated()
	cannotBreakPass := c.Support == mapping.Excuse || (isAboutSessions && s.class == verdicts.ClassLinearizable)
	return s.answer != passes || !cannotBreakPass
}

// counts reports whether the answer for a choice counts.
func counts(support mapping.Support, answer Answer) bool {
	switch support {
	case mapping.Possible:
		return answer == passes || answer == fails || answer == unproven
	case mapping.Excuse:
		return answer == passes || answer == unproven
	default:
		return true
	}
}
