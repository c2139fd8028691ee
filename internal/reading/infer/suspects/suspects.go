package suspects

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/gaps"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A field without a role could be a key, a result, an outcome, a condition, a client or a node. For each of
// these, a function decides from its values whether that is possible. Together they make one question
// about the field.

// IsRemark reports whether a field is one that stalemate or Jepsen adds to its events for people to read.
func (ev *Evidence) IsRemark(name string) bool {
	return ev.OwnNames && slices.Contains([]string{"expect", "final", "offset", "request", "target", "op-index"}, name)
}

var (
	levelNames     = []string{"level", "lvl", "loglevel", "levelname", "severity"}
	harmlessLevels = []string{"info", "debug", "trace", "30", "20", "10"} // pino and bunyan number them
)

// isLogLevel reports whether a field is the level that a logger adds to each line, and is harmless wherever an
// operation seems to have succeeded. INFO does not mean an unknown outcome there, as it does in Jepsen.
func (ev *Evidence) isLogLevel(name string) bool {
	if !vocab.IsCalled(name, levelNames...) {
		return false
	}
	isAlarming := func(c *survey.ValueCount) bool {
		return c.Happened > 0 && !slices.Contains(harmlessLevels, vocab.Fold(cell.Word(c.Value)))
	}
	return !slices.ContainsFunc(ev.Survey.Groups, func(g *survey.Group) bool {
		return g.Fields[name] != nil && slices.ContainsFunc(g.Fields[name].Values, isAlarming)
	})
}

// AskAboutIdleFields asks what the fields without a role are. h is nil if no history was built.
func (ev *Evidence) AskAboutIdleFields(h *histories.History, questions *mapping.QuestionList) {
	var ofGaps []suspect
	for _, g := range ev.findGaps(h) {
		ofGaps = append(ofGaps, ev.suspectGap(g))
	}
	for _, idle := range ev.Idle {
		if idle.IsIgnored || idle.HasWords || !ev.Survey.Known[idle.Name] {
			continue
		}
		ignore := mapping.Mapping{Ignore: ev.variantsOf(idle.Name)}
		q := &mapping.Question{ID: "field " + idle.Name, Field: idle.Name, IsAboutRole: true, Choices: []mapping.Choice{{Text: "it does not matter", Mapping: ignore}}}
		var roles []string
		for _, suspect := range slices.Concat(ev.suspectsFor(idle.Name), ofGaps, []suspect{ev.suspectSecondField}) {
			s := suspect(idle, h)
			if len(s.choices) == 0 {
				continue
			}
			if len(roles) == 0 {
				q.Example = s.example
			}
			roles = append(roles, s.role)
			q.Choices = append(q.Choices, s.choices...)
		}
		if len(roles) > 0 {
			q.Text = fmt.Sprintf("the field %s may be %s", idle.Name, strings.Join(roles, " or "))
			if vocab.IsCalled(idle.Name, vocab.HostNames...) && slices.Equal(roles, []string{gaps.Node.Name}) {
				q.Text = hostQuestionText(idle.Name)
				q.Choices[0].Text = isClientMachineText
			}
			questions.Add(q)
		}
	}
	if ev.PathOrKey != "" {
		ev.askWhetherPathIsKey(ev.PathOrKey, questions)
	}
}

// A suspect finds out whether a field could have one role.
type suspect func(*IdleField, *histories.History) suspicion

// A suspicion is a role that a field could have. The zero value is none.
type suspicion struct {
	role    string // as in "the key"
	example mapping.Example
	choices []mapping.Choice
}

// isRemarkOnRecords reports whether a field only measures or numbers the records, or is their level.
func (ev *Evidence) isRemarkOnRecords(name string) bool {
	isLabel := ev.numbersRecords(name) && lexicon.HintOf(vocab.LastPart(name)) != lexicon.Result
	return vocab.IsMeasurement(name) || isLabel || ev.IsRemark(name) || ev.isLogLevel(name)
}

func (ev *Evidence) suspectsFor(name string) []suspect {
	if ev.isRemarkOnRecords(name) || vocab.IsCalled(name, vocab.ServerNames...) {
		return nil
	}
	isCircumstance := ev.isCircumstance(name)
	result := unlikelyIf(isCircumstance && ev.hasResultsBeside(name), ev.suspectResult)
	outcome := unlikelyIf(isCircumstance, ev.suspectOutcome)
	if ev.OwnNames {
		return []suspect{ev.suspectKey, result, outcome}
	}
	return []suspect{ev.suspectKey, result, outcome, unlikelyIf(isCircumstance, ev.suspectCondition), ev.suspectClient}
}

// isArgument reports whether a field stands in the object that is the request.
func (ev *Evidence) isArgument(name string) bool {
	return mapping.HasRelation(ev.Inputs, name, mapping.Within)
}

// isInRequests reports whether a field is known before an operation returns.
func (ev *Evidence) isInRequests(name string) bool {
	return (ev.Intervals && ev.isArgument(name)) || slices.ContainsFunc(ev.Survey.Groups, func(g *survey.Group) bool {
		return g.Calls && g.Fields[name] != nil && g.Fields[name].HasValue(cell.IsSet)
	})
}

// numbersRecords reports whether every operation has its own value in a field, as with a row number or a
// unique label.
func (ev *Evidence) numbersRecords(field string) bool {
	if ev.Explicit && !ev.Survey.AnyReturnHas(vocab.MakesNewVersion, field, cell.IsFilled) { // the survey lacks the events without further fields
		return false
	}
	seen := map[histories.Value]bool{}
	for _, g := range ev.Survey.Groups {
		if g.Calls {
			continue
		}
		for _, c := range g.ValueCounts(field) {
			code, _ := c.Value.AsInt()
			if c.All > 1 || seen[c.Value] || (cell.LooksLikeOutcome(c.Value) && !cell.IsNumber(c.Value)) || vocab.StatusCodes[code] != 0 {
				return false
			}
			seen[c.Value] = true
		}
	}
	return vocab.IsCalled(field, vocab.Roles["id"]...) || len(seen) > 3 || (len(seen) == 3 && !seen[histories.Nil]) // a 0 may be left out
}
