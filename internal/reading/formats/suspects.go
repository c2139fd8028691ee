package formats

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A field without a role could be a key, a result, an outcome, a condition, a client or a node. For each of
// these, a function decides from its values whether that is possible. Together they make one question
// about the field.

// These names give a field its role, although it is not detected: the field is a measurement, or the
// node. A name with a unit of time counts as a measurement too.
var (
	measurementNames = []string{"latency", "duration", "elapsed", "attempt", "attempts", "retries", "retried"}
	serverNames      = []string{"server", "replica", "host", "endpoint", "dc", "datacenter"}
)

func isMeasurement(name string) bool {
	return isCalled(name, measurementNames...) || lexicon.Unit(lastPart(name)) != 0
}

// isRemark reports whether a field is one that stalemate or Jepsen adds to its events for people to read.
func (r *reading) isRemark(name string) bool {
	return r.ownNames && slices.Contains([]string{"expect", "final", "offset", "request", "target", "op-index"}, name)
}

// isLogLevel reports whether a field is the level that a logger adds to each line, and is harmless wherever an
// operation seems to have succeeded. INFO does not mean an unknown outcome there, as it does in Jepsen.
func (r *reading) isLogLevel(name string) bool {
	if !isCalled(name, "level", "lvl", "loglevel", "levelname", "severity") {
		return false
	}
	isAlarming := func(c *valueCount) bool {
		return c.happened > 0 && !slices.Contains([]string{"info", "debug", "trace"}, foldName(wordOf(c.value)))
	}
	return !slices.ContainsFunc(r.survey.groups, func(g *group) bool {
		return g.fields[name] != nil && slices.ContainsFunc(g.fields[name].values, isAlarming)
	})
}

// askAboutIdleFields asks what the fields without a role are. h is nil if no history was built.
func (r *reading) askAboutIdleFields(h *histories.History) {
	for _, idle := range r.idle {
		if idle.isIgnored || idle.hasWords || !r.survey.known[idle.name] {
			continue
		}
		ignore := Mapping{Ignore: r.variantsOf(idle.name)}
		q := &question{id: "field " + idle.name, field: idle.name, isAboutRole: true, choices: []choice{{text: "it does not matter", Mapping: ignore}}}
		var roles []string
		for _, suspect := range r.suspectsFor(idle.name) {
			s := suspect(idle, h)
			if len(s.choices) == 0 {
				continue
			}
			if len(roles) == 0 {
				q.example = s.example
			}
			roles = append(roles, s.role)
			q.choices = append(q.choices, s.choices...)
		}
		if len(roles) > 0 {
			q.text = fmt.Sprintf("the field %s may be %s", idle.name, strings.Join(roles, " or "))
			if isCalled(idle.name, hostNames...) && slices.Equal(roles, []string{"the node"}) {
				q.text = hostQuestionText(idle.name)
				q.choices[0].text = isClientMachineText
			}
			r.addQuestion(q)
		}
	}
	if r.pathOrKey != "" {
		r.askWhetherPathIsKey(r.pathOrKey)
	}
}

// A suspect finds out whether a field could have one role.
type suspect func(*idleField, *histories.History) suspicion

// A suspicion is a role that a field could have. The zero value is none.
type suspicion struct {
	role    string // as in "the key"
	example example
	choices []choice
}

func (r *reading) suspectsFor(name string) []suspect {
	isLabel := r.numbersRecords(name) && lexicon.HintOf(lastPart(name)) != lexicon.Result
	switch {
	case isMeasurement(name) || isLabel || r.isRemark(name) || r.isLogLevel(name):
		return nil
	case isCalled(name, serverNames...):
		return []suspect{r.suspectNode}
	}
	isCircumstance := r.isCircumstance(name)
	result := unlikelyIf(isCircumstance && r.hasResultsBeside(name), r.suspectResult)
	outcome := unlikelyIf(isCircumstance, r.suspectOutcome)
	node := unlikelyIf(isCircumstance && !lexicon.NamesMachine(lastPart(name)), r.suspectNode)
	if r.ownNames {
		return []suspect{r.suspectKey, result, outcome, node}
	}
	return []suspect{r.suspectKey, result, outcome, unlikelyIf(isCircumstance, r.suspectCondition), r.suspectClient, node}
}

// isArgument reports whether a field stands in the object that is the request.
func (r *reading) isArgument(name string) bool { return hasRelation(r.inputs, name, within) }

// isInRequests reports whether a field is known before an operation returns.
func (r *reading) isInRequests(name string) bool {
	return (r.intervals && r.isArgument(name)) || slices.ContainsFunc(r.survey.groups, func(g *group) bool {
		return g.calls && g.fields[name] != nil && g.fields[name].hasValue(isSet)
	})
}

// withRole returns the choice in which some fields have a role.
func withRole(text, role string, fields ...string) choice {
	return choice{text: text, mayNotFit: true, Mapping: Mapping{Fields: map[string]string{role: strings.Join(fields, "|")}}}
}

// numbersRecords reports whether every operation has its own value in a field, as with a row number or a
// unique label.
func (r *reading) numbersRecords(field string) bool {
	if r.explicit && !r.survey.anyReturnHas(makesNewVersion, field, isFilled) { // the survey lacks the events without further fields
		return false
	}
	seen := map[histories.Value]bool{}
	for _, g := range r.survey.groups {
		if g.calls {
			continue
		}
		for _, c := range g.valueCounts(field) {
			code, _ := c.value.AsInt()
			if c.all > 1 || seen[c.value] || (looksLikeOutcome(c.value) && !isNumber(c.value)) || statusCodes[code] != 0 {
				return false
			}
			seen[c.value] = true
		}
	}
	return isCalled(field, roles["id"]...) || len(seen) > 3 || (len(seen) == 3 && !seen[histories.Nil]) // a 0 may be left out
}
