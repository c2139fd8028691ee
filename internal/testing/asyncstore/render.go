package asyncstore

import (
	"fmt"
	"slices"
	"strings"
)

// Evidence says what a history records, besides the writes and some reads.
type Evidence struct {
	// Versions are on the answers, and Log is the system's own log. Only plain registers have them.
	Versions, Log bool
	// Leaders are events that say who leads and who resigns. Roles are what nodes say about themselves in each answer.
	Leaders, Roles bool
	Faults         bool
	// FurtherReads are spread over the run. FinalReads follow it, once the last fault is healed.
	FurtherReads, FinalReads bool
}

// AllEvidence records everything.
var AllEvidence = Evidence{Versions: true, Log: true, Leaders: true, Roles: true, Faults: true, FurtherReads: true, FinalReads: true}

// Story is a history in the notation of package script, with the truth about it.
type Story struct {
	Steps []string
	// Log is the text of the system's own log, or empty.
	Log string
	// Kind is that of [Features].
	Kind string
	Truth
}

func (s *Story) String() string { return strings.TrimSpace(strings.Join(s.Steps, "\n") + "\n" + s.Log) }

// Render returns the history that records some evidence about the run.
func (r *Run) Render(e Evidence) *Story {
	e.Versions = e.Versions && r.hasVersions()
	story := &Story{Kind: r.Kind}
	var operations []*step
	for _, st := range r.steps {
		switch {
		case !st.isRecorded(e) || (st.isLast && !e.FinalReads):
		case st.event != "":
			story.Steps = append(story.Steps, fmt.Sprint(st.begin, " ", st.event))
		default:
			story.Steps = append(story.Steps, r.operationText(st, e))
			operations = append(operations, st)
		}
	}
	if e.Log && r.hasVersions() {
		story.Log = r.logText()
	}
	story.Truth = observation{r, e, operations}.truth()
	return story
}

func (r *Run) operationText(op *step, e Evidence) string {
	value := op.value
	if op.function == "cas" {
		value = "[" + op.expected + " " + op.value + "]"
	}
	text := fmt.Sprintf("%v..%v %d: %s %s %s %s", op.begin, op.end, op.client, op.node, op.function, op.key, value)
	if op.outcome != "ok" {
		return text + " " + op.outcome
	}
	if op.path != "" {
		text += " path=" + op.path
	}
	if e.Versions {
		text += fmt.Sprint(" version=", len(op.state))
	}
	if !e.Roles {
		return text
	}
	if r.Owners {
		text += " said-of-key=true"
	}
	if op.ledEpoch == 0 {
		return text + " said-role=follower"
	}
	return text + fmt.Sprint(" said-role=leader said-epoch=", op.ledEpoch)
}

func (r *Run) logText() string {
	var lines []string
	for _, w := range r.steps {
		isKept := slices.Contains(r.kept, w)
		if isKept || (w.wasDropped && r.LogsLostWrites) {
			const format = `{"order":%d,"key":%q,"value":%s,"version":%d,"uncertain":%t}` + "\n"
			lines = append(lines, fmt.Sprintf(format, w.number, w.key, w.value, len(w.state), !isKept))
		}
	}
	return strings.Join(lines, "") + fmt.Sprintf(`{"end":true,"writes":%d,"complete":true}`+"\n", len(lines))
}
