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

// hasTriedEnough reports whether no further combinations of choices are tried. A short history is quick to check, and
// says less about its fields, so it gets more.
func (s *readingSearch) hasTriedEnough() bool {
	const minReadings, maxReadings, maxOperationsInAll = 32, 200, 20_000
	return len(s.tried) >= max(minReadings, min(maxReadings, maxOperationsInAll/(1+len(s.first.History.Operations))))
}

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
	first.Answer = cmp.Or(first.Answer, refusedInput)
	s := readingSearch{first: r, judged: first, judge: judge, tried: map[string]Answer{}}
	s.branches = []branch{{questions: r.Questions, answer: first.Answer}}
	for i := 0; len(s.branches) > 0 && !s.hasTriedEnough(); i++ {
		next := s.branches[0]
		s.branches = s.branches[1:]
		points, differs, err := s.tryOtherChoices(next, i > 0)
		if err != nil {
			return Agreement{}, err
		}
		if differs {
			return Agreement{}, s.ask(slices.Concat(next.origin, points))
		}
	}
	agreement := Agreement{Dispute: s.dispute}
	if s.agreeing > 0 && s.dispute == nil {
		agreement.Note = fmt.Sprintf("there are %d ways to interpret the file, and all give this answer; --explain-input shows what is open", 1+s.agreeing)
	}
	return agreement, nil
}

// ask returns the screen for some points. It adds the excuses that were not tried, since one of them may be the truth.
func (s *readingSearch) ask(points []convert.OpenPoint) error {
	for _, point := range points {
		for i, c := range point.Choices {
			if c.Support != mapping.Excuse || s.mayMatter(c) {
				continue
			}
			_, judged, err := s.readAndJudge(point.Beside.With(c.Mapping))
			if err != nil {
				return err
			}
			if judged.Answer == passes {
				point.Answers[i] = string(passes)
			}
		}
	}
	return s.first.Screen.Ask("the answer depends on how the file is read; choose an interpretation with its flag", points)
}

// A branch is a reading that did not contradict the first answer, and the questions that it left open.
type branch struct {
	chosen    mapping.Mapping // the choices that are not the first of their question
	questions []*mapping.Question
	// isFarFetched is set if some choice is not plausible. A further one can then break almost any history, so it counts
	// only as an excuse.
	isFarFetched bool
	// depth is the number of its choices.
	depth int
	// answer is its own, even if that does not count.
	answer Answer
	// origin has the point of its first choice, so that the user can reject that. It is nil for the first reading.
	origin []convert.OpenPoint
}

type readingSearch struct {
	first Result
	// judged is the judgement of the first reading.
	judged Judgement
	judge  Judge
	// tried has the answers of the other readings, by their flags. An answer is "" if it does not count.
	tried map[string]Answer
	// branches are those whose other choices are still to be tried.
	branches []branch
	// agreeing counts the other readings that give the first answer.
	agreeing int
	dispute  *Dispute
}

// tryOtherChoices tries each other choice of each question of a branch. It returns the questions that have several
// answers that count, beginning with those whose answers differ.
func (s *readingSearch) tryOtherChoices(b branch, isCombination bool) (points []convert.OpenPoint, differs bool, err error) {
	var decisive, others []convert.OpenPoint
	for _, q := range b.questions {
		if isCombination && s.hasTriedEnough() {
			break
		}
		point := convert.OpenPoint{Question: q, Answers: []string{string(b.answer)}, Beside: b.chosen}
		for _, c := range q.Choices[1:] {
			if b.isFarFetched && c.Support != mapping.Doubt {
				c.Support = mapping.Excuse
			}
			answer, err := s.answerFor(b, q, c)
			if err != nil {
				return nil, false, err
			}
			point.Answers = append(point.Answers, string(answer))
		}
		counted := xslices.Filter(point.Answers[1:], func(answer string) bool { return answer != "" })
		if slices.ContainsFunc(counted, func(answer string) bool { return answer != string(s.judged.Answer) }) {
			decisive = append(decisive, point)
		} else if len(counted) > 0 {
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
	if err != nil {
		return "", err
	}
	mayExplainFailure := s.judged.Answer == fails && q.IsAboutLines
	if mayExplainFailure && judged.Answer == undecided {
		c.Support = mapping.Plausible
	}
	if mayExplainFailure && judged.Answer == fails && judged.findings < s.judged.findings {
		judged.Answer = failsLess
	}
	next := branch{chosen: chosen, questions: got.Questions, isFarFetched: c.Support != mapping.Plausible, depth: parent.depth + 1, answer: judged.Answer, origin: parent.origin}
	if parent.origin == nil {
		only := *q
		only.Choices = []mapping.Choice{q.Choices[0], c}
		next.origin = []convert.OpenPoint{{Question: &only, Answers: []string{string(parent.answer), string(judged.Answer)}}}
	}
	excusesAnything := next.isFarFetched && judged.doubtsAllChanges
	isDamagedByChoices := parent.isFarFetched && judged.Answer == undecidedByDamage
	if excusesAnything || isDamagedByChoices || !counts(c.Support, judged.Answer) {
		// The choice may count together with another one, as a lease does with the right unit.
		s.addBranch(next, c)
		s.tried[flags] = ""
		return "", nil
	}
	s.tried[flags] = judged.Answer
	if judged.Answer == s.judged.Answer {
		s.agreeing++
		s.addBranch(next, c)
		s.compareClasses(q, c, parent, got.reading(), judged.Class)
	}
	return judged.Answer, nil
}

// addBranch queues a branch. One whose last choice gives a role comes first, since a log may need several of these.
func (s *readingSearch) addBranch(b branch, last mapping.Choice) {
	// Enough far-fetched choices together can excuse any failure.
	const maxFarFetched = 3
	switch {
	case b.isFarFetched && b.depth >= maxFarFetched:
	case len(last.Fields) > 0:
		s.branches = slices.Insert(s.branches, 0, b)
	default:
		s.branches = append(s.branches, b)
	}
}

func (s *readingSearch) readAndJudge(chosen mapping.Mapping) (Result, Judgement, error) {
	got, err := s.first.Again(chosen)
	if bad, isUnfit := errors.AsType[*histories.InputError](err); isUnfit {
		// A sentence that is read without its parts lacks them by no accident.
		isDamaged := bad.Code == histories.CodeMissingPart && len(chosen.Patterns) == 0
		if isDamaged && s.judged.Answer == fails {
			return Result{}, Judgement{Answer: damagedLine}, nil
		}
		return Result{}, Judgement{Answer: refusedInput}, nil
	}
	if err != nil {
		return Result{}, Judgement{}, err
	}
	judged, err := s.judge(Result{got}.reading())
	judged.Answer = cmp.Or(judged.Answer, refusedInput)
	hasLittleDamage := judged.isDamaged && 2*judged.reads >= s.judged.reads
	if judged.Answer == undecided && hasLittleDamage && s.judged.Answer != undecided {
		judged.Answer = undecidedByDamage
	}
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
	demandsLess := c.Support == mapping.Excuse || c.Support == mapping.Weaker
	cannotBreakPass := demandsLess || (isAboutSessions && s.judged.Class == verdicts.ClassLinearizable)
	return s.judged.Answer != passes || !cannotBreakPass
}

// counts reports whether the answer for a choice counts.
func counts(support mapping.Support, answer Answer) bool {
	excuses := slices.Contains([]Answer{passes, unproven, damagedLine, undecidedByDamage}, answer)
	switch support {
	case mapping.Possible:
		return excuses || answer == fails || answer == failsLess
	case mapping.Excuse:
		return excuses
	default:
		return true
	}
}
