package reports

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file shows where a migration from ZooKeeper to KRaft stands, and whether its next step is safe.

// WatchStep is the next step of a migration, with whether it is safe.
type WatchStep struct {
	kafkameta.Step
	Answer verdicts.Answer `json:"answer"` // "holds" if the step is safe, "violated" if something blocks it, and "undecided" if evidence is missing.
	// Reasons say why the step is not called safe.
	Reasons []string `json:"reasons,omitempty"`
	// IsOptional means that no migration is under way, and none was asked about with --controllers. The step then has no
	// effect on the exit code.
	IsOptional bool `json:"optional,omitempty"`
}

// stepLines returns the lines that name the next step and judge it.
func (r *WatchResult) stepLines() (lines []string) {
	switch step := r.NextStep; {
	case step == nil && r.Brokers != nil:
		lines = []string{"next step: none is safe in this state"}
	case step == nil:
	case step.IsOptional:
		return []string{"to migrate to KRaft, the first step " + r.judgeStep() + " (--controllers gives details, and makes the step decide the exit code)"}
	default:
		lines = []string{"next step: " + step.Text, "the next step " + r.judgeStep()}
	}
	if r.RollbackStep != nil {
		lines = append(lines, "to roll back instead: "+r.RollbackStep.Text)
	}
	return lines
}

// judgeStep does not repeat the reasons with which the result begins.
func (r *WatchResult) judgeStep() string {
	reasons := ": " + strings.Join(r.NextStep.Reasons, "; ")
	if slices.Equal(r.NextStep.Reasons, r.Reasons) {
		reasons = ", for the reasons above"
	}
	switch r.NextStep.Answer {
	case verdicts.Holds:
		return "is safe"
	case verdicts.Violated:
		return "is blocked" + reasons
	case verdicts.Undecided:
	}
	return "is not known to be safe" + reasons
}

// BrokerTable returns the brokers with their modes. Brokers in the same state share a row, so the table stays small.
func (r *WatchResult) BrokerTable() *Table {
	var states []kafkameta.BrokerStatus
	names := map[kafkameta.BrokerStatus][]string{}
	for _, broker := range r.Brokers {
		state := broker
		state.Name = ""
		if names[state] == nil {
			states = append(states, state)
		}
		names[state] = append(names[state], broker.Name)
	}
	table := NewTable("node", "mode", "in ZooKeeper", "in the metadata log")
	for _, state := range states {
		table.Row(listBrokers(names[state]), state.Mode.Description(), string(state.ZooKeeper), string(state.Log))
	}
	table.dropEmptyColumns()
	return table
}

// listBrokers returns a text such as "brokers 2, 3".
func listBrokers(names []string) string {
	if len(names) == 1 {
		return names[0]
	}
	return "brokers " + strings.Join(xslices.ConvertAll(names, func(name string) string { return strings.TrimPrefix(name, "broker ") }), ", ")
}
