package watchcmd

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/notify"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// This file puts alarms into words, for the log and for the user's --notify command.

// announcer adds the changes of alarms to a step.
type announcer struct {
	system, cluster string
	now             time.Time
	// findings are all that the rounds of Kafka see now.
	findings []watch.Finding
	// folders has the runs in which alarms are recorded, by their keys.
	folders map[string]string
}

func (n announcer) announce(current *step, changes alarmChanges) {
	for _, a := range changes.raised {
		notice := n.noticeOf(notify.Alarm, a)
		current.lines = append(current.lines, "ALARM: "+describeInOneLine(notice))
		current.tell(notice, n.folders)
	}
	for _, a := range changes.updated {
		current.lines = append(current.lines, "update: "+describeInOneLine(n.noticeOf(notify.Alarm, a)))
	}
	for _, a := range changes.resolved {
		text := fmt.Sprintf("resolved after %s: %s", timetext.Elapsed(n.now.Sub(a.raisedAt)), a.summary())
		current.lines = append(current.lines, text)
		current.tell(notify.Notice{
			Event: notify.Resolved, Key: a.key, System: n.system, Cluster: n.cluster, Time: n.now, Text: text, Nodes: nodesOf(a.subject),
		}, n.folders)
	}
}

func (n announcer) noticeOf(event notify.Event, a alarm) notify.Notice {
	notice := notify.Notice{
		Event: event, Key: a.key, System: n.system, Cluster: n.cluster, Time: n.now, Nodes: nodesOf(a.subject),
		Text: a.cause.Text, Explanation: a.cause.Explanation, Remedy: a.cause.Remedy, Effects: a.cause.Effects,
	}
	var details []json.Marshaler
	for _, f := range a.selectFindings(n.findings) {
		details = append(details, f)
		if notice.Proof == "" {
			notice.Proof = f.Proof()
		}
	}
	for _, d := range a.cause.Examples {
		details = append(details, d)
	}
	if len(a.cause.Examples) > 0 {
		first := a.cause.Examples[0]
		notice.Proof = fmt.Sprintf("%s: %s", first.Item, first.Values())
	}
	if details != nil {
		notice.Details = details
	}
	return notice
}

// describeInOneLine ends with the remedy, which may be a command.
func describeInOneLine(n notify.Notice) string {
	line := n.Text
	if n.Proof != "" {
		line += " (" + n.Proof + ")"
	}
	if n.Remedy == "" {
		return line
	}
	line += "."
	if n.Explanation != "" {
		line += " " + n.Explanation
	}
	return line + " Remedy: " + n.Remedy
}

// summary names the nodes and the kind of the defect. Unlike the text of its cause, it has no ages or counts.
func (a *alarm) summary() string {
	phrase := a.subject[0].Phrase()
	if nodes := nodesOf(a.subject); nodes != nil {
		return phrase + " on " + english.List(nodes)
	}
	return phrase
}

// selectFindings returns the findings of the rounds that belong to an alarm.
func (a *alarm) selectFindings(all []watch.Finding) (own []watch.Finding) {
	for _, f := range all {
		if symptom := symptomOf(f); slices.Contains(a.roots, symptom) || slices.Contains(a.cause.Consequences, symptom) {
			own = append(own, f)
		}
	}
	return own
}
