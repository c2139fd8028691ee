package watchcmd

import (
	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// addMigration adds the state of a migration to a result that has its answer. A step is safe only if the whole result is a pass.
func addMigration(r *reports.WatchResult, m kafkacompare.Migration) {
	r.Brokers = m.Brokers
	if m.Back.Kind != "" && !m.IsOptional {
		r.RollbackStep = &m.Back
	}
	// Somebody who looks into a broken cluster has no use for a migration that nobody has asked about.
	if m.Next.Kind == "" || (m.IsOptional && r.Answer != verdicts.Holds) {
		return
	}
	step := reports.WatchStep{Step: m.Next, Answer: r.Answer, IsOptional: m.IsOptional}
	switch {
	case m.Blockers != nil:
		step.Answer = verdicts.Violated
		step.Reasons = m.Blockers
	case r.Answer != verdicts.Holds:
		step.Reasons = r.Reasons
	case m.MissingEvidence != nil:
		step.Answer = verdicts.Undecided
		step.Reasons = m.MissingEvidence
	}
	r.NextStep = &step
}
