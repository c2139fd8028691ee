package kafkacompare

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// Migration is what a verdict says about a migration from ZooKeeper to KRaft.
type Migration struct {
	// Brokers is nil unless a migration is under way or was asked about.
	Brokers []kafkameta.BrokerStatus
	// Next is zero if there is no next step. Back is the next step of a rollback, or zero if there is none or it is Next.
	Next, Back kafkameta.Step
	// IsOptional means that nothing shows that the user wants to migrate. Blockers and MissingEvidence then say what a first
	// step would meet. Otherwise they are empty, and Verdict.Gated has their sentences.
	IsOptional                bool
	Blockers, MissingEvidence []string
}

// Gated returns the verdict with which a watch ends. It also fails if something blocks the next step of a migration, and is
// undecided if the evidence for that step is missing. Neither raises an alarm, since a correct migration has such moments.
func (v Verdict) Gated() Verdict {
	s := v.migration
	v.Migration = Migration{Brokers: s.brokers, Next: s.next, Back: s.back, IsOptional: s.isOptional}
	var causes []kafkameta.Cause
	for _, p := range slices.Concat(s.problems, v.findCatchingUp()) {
		isReported := slices.ContainsFunc(v.Hazards, func(h Hazard) bool { return h.Kind == p.Kind })
		switch {
		case isReported:
		case p.urgency != onlyBlocksStep:
			v.Hazards = append(slices.Clone(v.Hazards), p.Hazard)
			causes = append(causes, kafkameta.Causes([]Hazard{p.Hazard}, nil)...)
		case s.isOptional:
			v.Migration.Blockers = append(v.Migration.Blockers, p.Text)
		default:
			causes = append(causes, kafkameta.Cause{Text: p.Text, Explanation: p.Explanation})
		}
	}
	if causes != nil && v.Wrong == nil {
		v.Differences = nil // they have not lasted long enough to count
	}
	v.Causes = slices.Concat(v.Causes, causes)
	for _, cause := range causes {
		v.Wrong = append(slices.Clone(v.Wrong), cause.Text)
	}
	for _, p := range s.unconfirmed {
		if s.isOptional && p.urgency == onlyBlocksStep {
			v.Migration.MissingEvidence = append(v.Migration.MissingEvidence, p.Text)
		} else {
			v.Open = slices.Concat([]string{p.Text}, v.Open)
		}
	}
	if s.isOptional {
		v.Migration.MissingEvidence = append(v.Migration.MissingEvidence, s.missingEvidence...)
	} else {
		v.Open = slices.Concat(v.Open, s.missingEvidence)
	}
	v.NotChecked = slices.Concat(v.NotChecked, s.unchecked)
	return v
}

// findCatchingUp returns a problem for each broker that is still copying records, if the next step restarts a broker.
func (v Verdict) findCatchingUp() (problems []problem) {
	restartsBroker := []kafkameta.StepKind{kafkameta.EnableMigration, kafkameta.MoveBroker, kafkameta.DisableMigration}
	for _, stuck := range v.Reservations {
		if stuck.Kind == CatchingUp && slices.Contains(restartsBroker, v.migration.next.Kind) {
			problems = append(problems, *blocker("the next restart must wait, because "+stuck.Text, ""))
		}
	}
	return problems
}
