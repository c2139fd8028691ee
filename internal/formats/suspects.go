package formats

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// A field without a role could be a key, a condition, a result or an outcome. For each of these, a function
// decides from the survey whether it is plausible. Together they make one question about the field.

// askAboutIdleFields asks what the fields without a role are. h is nil if no history was built.
func (r *reading) askAboutIdleFields(h *histories.History) {
	suspects := []func(*idleField, *histories.History) suspicion{r.suspectKey, r.suspectResult, r.suspectOutcome, r.suspectCondition}
	if r.ownNames {
		// Our own format and Jepsen's say what the key and the function are. Further fields are the
		// recorder's business, unless they contradict the event.
		suspects = suspects[1:3]
	}
	for _, idle := range r.idle {
		if idle.isIgnored || idle.hasWords || !r.survey.known[idle.name] {
			continue
		}
		ignore := Mapping{Ignore: r.variantsOf(idle.name)}
		q := &question{about: "field " + idle.name, field: idle.name, choices: []choice{{text: "it does not matter", Mapping: ignore}}}
		var roles []string
		for _, suspect := range suspects {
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
			r.ask(q)
		}
	}
	if r.pathOrKey != "" {
		r.askWhetherPathIsKey(r.pathOrKey)
	}
}

// A suspicion is a role that a field could have. The zero value is none.
type suspicion struct {
	role    string // as in "the key"
	example example
	choices []choice
}

// isArgument reports whether a field stands in the object that is the request.
func (r *reading) isArgument(name string) bool { return relates(r.inputs, name, within) }

// isInRequests reports whether a field is known before an operation returns.
func (r *reading) isInRequests(name string) bool {
	return (r.intervals && r.isArgument(name)) || slices.ContainsFunc(r.survey.groups, func(g *group) bool {
		return g.calls && g.fields[name] != nil && g.fields[name].has(isSet)
	})
}
