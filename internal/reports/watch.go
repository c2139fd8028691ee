package reports

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/junit"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// WatchResult is the verdict of a watch that ended by itself. Its JSON is what "stalemate watch kafka --json" prints.
type WatchResult struct {
	Cluster  string          `json:"cluster"`   // The cluster's id.
	Answer   verdicts.Answer `json:"answer"`    // The result of the watch.
	ExitCode int             `json:"exit_code"` // The exit code: 0 if the answer is "holds", 1 if "violated", and 2 if "undecided".
	// Reasons say what is wrong, else what is unknown, else what holds.
	Reasons []string `json:"reasons"`
	// Compared lists what a pass has compared.
	Compared []string `json:"compared,omitempty"`
	// Causes groups the reasons of a failure by the defect that explains them.
	Causes     []kafkameta.Cause `json:"causes,omitempty"`
	NotChecked []string          `json:"not_checked"` // What the watch did not compare.
	// Phase is where Kafka stands between ZooKeeper and KRaft, if the watch compared either.
	Phase            string `json:"phase,omitempty"`
	PhaseDescription string `json:"-"`
	// Brokers has the mode of each broker during a migration.
	Brokers []kafkameta.BrokerStatus `json:"brokers,omitempty"`
	// NextStep is the next step of a migration. It is absent if there is none, or if a defect must be repaired first.
	NextStep *WatchStep `json:"next_step,omitempty"`
	// RollbackStep is the next step of a rollback, if that differs. The result does not say whether it is safe.
	RollbackStep *kafkameta.Step `json:"rollback_step,omitempty"`
	// Rollback completes the sentence "a rollback now …", once for each effect.
	Rollback []string `json:"rollback,omitempty"`
	// Hazards are states that break the cluster, a migration or its rollback.
	Hazards []WatchHazard `json:"hazards,omitempty"`
	// Differences has every item on which copies disagree, also those that a table groups or leaves out.
	Differences []kafkameta.Difference `json:"differences,omitempty"`
	// LostTopics has the brokers' copy of each topic that ZooKeeper has lost, or has in an older state, as after a restore.
	LostTopics []kafkameta.SavedTopic `json:"lost_topics,omitempty"`
	// Reservations are the things that are stuck. Those that a healthy cluster does not have leave the result undecided.
	Reservations []WatchReservation `json:"reservations,omitempty"`
}

// WatchReservation is something that is stuck.
type WatchReservation struct {
	Kind        string      `json:"kind"`                  // What is stuck.
	Text        string      `json:"text"`                  // The reservation in words.
	Explanation string      `json:"explanation,omitempty"` // What is known of its cause or its danger.
	Remedy      string      `json:"remedy,omitempty"`      // A tested remedy, or that no safe remedy is known.
	Items       []StuckItem `json:"items,omitempty"`       // Everything that is stuck in this way.
}

// StuckItem is a partition, a topic or a node, with how long it has been stuck at least.
type StuckItem struct {
	Name    string  `json:"name"`    // The partition, topic or node.
	Seconds float64 `json:"seconds"` // How long it has been stuck at least.
}

// WatchHeadline is one of the sentences with which the result of a watch begins.
type WatchHeadline struct {
	// Label is the result, such as "FAIL", or else "Also". "Compared", "Effect", "Note" and "Remedy" belong to the headline above.
	Label, Text string
}

const (
	comparedLabel = "Compared"
	alsoLabel     = "Also"
	effectLabel   = "Effect"
)

// String returns the headline as one line.
func (h WatchHeadline) String() string {
	return h.Label + ": " + h.Text
}

// Headlines returns the reasons and the reservations, each with its effects and its remedy, and what a pass has compared.
// Only a failure repeats the result, once for each defect.
func (r *WatchResult) Headlines() (lines []WatchHeadline) {
	reasons := r.Causes
	if len(reasons) == 0 {
		for _, reason := range r.Reasons {
			reasons = append(reasons, kafkameta.Cause{Text: reason})
		}
	}
	reasons = slices.Clone(reasons)
	var reservations []kafkameta.Cause
	for _, reservation := range r.Reservations {
		if i := slices.IndexFunc(reasons, func(c kafkameta.Cause) bool { return c.Text == reservation.Text }); i >= 0 {
			reasons[i].Explanation = reservation.Explanation
			reasons[i].Remedy = reservation.Remedy
		} else {
			reservations = append(reservations, kafkameta.Cause{Text: reservation.Text, Explanation: reservation.Explanation, Remedy: reservation.Remedy})
		}
	}
	result := Result(r.Answer)
	for i, finding := range slices.Concat(reasons, reservations) {
		label := alsoLabel
		if i == 0 || (r.Answer == verdicts.Violated && i < len(reasons)) {
			label = result
		}
		lines = append(lines, WatchHeadline{label, finding.Text})
		if i == 0 {
			for _, compared := range r.Compared {
				lines = append(lines, WatchHeadline{comparedLabel, compared})
			}
		}
		for _, effect := range finding.Effects {
			lines = append(lines, WatchHeadline{effectLabel, effect})
		}
		if finding.Explanation != "" {
			lines = append(lines, WatchHeadline{explanationLabel, finding.Explanation})
		}
		if finding.Remedy != "" {
			lines = append(lines, WatchHeadline{remedyLabel, finding.Remedy})
		}
	}
	return lines
}

// WatchHazard is a problem that is no difference between copies. Its text is also among the reasons.
type WatchHazard struct {
	Kind   string `json:"kind"`   // The kind of the hazard.
	Text   string `json:"text"`   // What is wrong, in words.
	Remedy string `json:"remedy"` // A tested remedy, or that no safe remedy is known.
}

// Table returns the table of the differences, and the sentences that follow it.
func (r *WatchResult) Table() (table *Table, notes []string) {
	return differencesTable(r.Differences, nil)
}

// Context returns the lines with which a report ends: the phase, the next step, the effects of a rollback, and what was not checked.
func (r *WatchResult) Context() (lines []string) {
	if r.Phase != "" {
		lines = append(lines, fmt.Sprintf("phase: %s (%s)", r.Phase, r.PhaseDescription))
	}
	lines = append(lines, r.stepLines()...)
	for _, effect := range r.Rollback {
		lines = append(lines, "a rollback now "+effect)
	}
	for _, text := range r.NotChecked {
		lines = append(lines, "not checked: "+text)
	}
	return lines
}

// WatchText writes the result for a terminal. Reasons and context have one line each, so that scripts can search them.
func WatchText(w io.Writer, r *WatchResult, o TextOptions) error {
	p := newPrinter(o)
	p.watchResult(r)
	return p.flush(w)
}

func (p *printer) watchResult(r *WatchResult) {
	for _, headline := range r.Headlines() {
		switch headline.Label {
		case effectLabel, remedyLabel: // a command must stay on one line
			fmt.Fprintln(p, " ", headline)
		case comparedLabel:
			fmt.Fprintln(p, "  -", headline.Text)
		case explanationLabel:
			p.wrap("  ", 4, headline.String())
		default:
			fmt.Fprintln(p, headline)
		}
	}
	p.writeDifferences(r.Differences, nil)
	if r.Brokers != nil {
		p.WriteByte('\n')
		p.table(r.BrokerTable())
	}
	if len(r.Differences) > 0 || r.Brokers != nil {
		p.WriteByte('\n')
	}
	for _, line := range r.Context() {
		fmt.Fprintln(p, line)
	}
}

// WatchMarkdown writes the result as a job summary.
func WatchMarkdown(w io.Writer, r *WatchResult) error {
	m := &markdown{room: MaxMarkdown - roomForEnd}
	headlines := r.Headlines()
	m.part("## " + inline(headlines[0].String()) + "\n\n")
	for _, headline := range headlines[1:] {
		m.part(inline(headline.String()) + "\n\n")
	}
	m.writeDifferences(r.Differences, nil)
	m.table(r.BrokerTable())
	m.part("- cluster: " + inline(r.Cluster) + "\n")
	for _, line := range r.Context() {
		m.part("- " + inline(line) + "\n")
	}
	return m.write(w, "parts", "The JSON report contains everything.")
}

// WatchJUnit writes the result as one test case. A result that is undecided is an error.
func WatchJUnit(w io.Writer, r *WatchResult) error {
	text := newPrinter(TextOptions{})
	text.watchResult(r)
	outcome := &junit.Result{Type: string(r.Answer), Message: clean(strings.Join(r.Reasons, "; ")), Text: text.String()}
	testCase := junit.Case{Name: "the copies of the metadata agree", Class: "stalemate.watch.kafka"}
	properties := []junit.Property{{Name: "cluster", Value: r.Cluster}, {Name: "phase", Value: r.Phase}}
	if r.NextStep != nil && !r.NextStep.IsOptional {
		testCase.Name += ", and the next step of the migration is safe"
		properties = append(properties, junit.Property{Name: "next_step", Value: string(r.NextStep.Kind)})
	}
	suite := junit.Suite{Name: "stalemate watch kafka", Properties: junit.NewProperties(properties)}
	switch r.Answer {
	case verdicts.Holds:
		suite.Out = text.String()
	case verdicts.Violated:
		testCase.Failure = outcome
	case verdicts.Undecided:
		testCase.Error = outcome
	}
	suite.Add(testCase)
	return junit.Write(w, "stalemate", []junit.Suite{suite})
}
