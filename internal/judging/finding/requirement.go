package finding

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file matches what went wrong with the requirements that were not met. Two types are named Finding here. A Finding
// of this package is one thing that went wrong, such as a stale read. A policy.Finding is a requirement with its answer,
// such as "linearizable: violated", and is called requirement below.
//
// A greater Kind is worse, so f.Kind >= Divergence means a divergence, a conflict or a loss.

// Shows reports whether a finding is a reason why a requirement is broken or undecided.
func (f *Finding) Shows(requirement *policy.Finding, r *policy.Ruling) bool {
	switch about := requirement.About; {
	case requirement.Answer != verdicts.Violated:
		// The only finding that explains an undecided requirement is a stale node that may have acted as leader.
		isAboutLeaders := about == verdicts.AboutStaleLeader || about == verdicts.AboutOverlap
		hasUnknownRole := f.Kind == Lag && f.Incident != nil && f.Incident.Open != nil
		return isAboutLeaders && hasUnknownRole
	case requirement.IsBrokenByMetadata(): // the copies of Kafka's metadata differ, which no operation shows
		return false
	case requirement.Level != "":
		return f.breaksLevel(requirement, r)
	case about.IsStaleness():
		return f.isOnPathOf(requirement) && f.isStalestRead(requirement)
	case about == verdicts.AboutLog:
		return f.Kind >= LogConflict
	case about == verdicts.AboutLostWrites && requirement.From == policy.Default: // a divergence may be allowed
		return f.Kind == Loss
	case about == verdicts.AboutDivergence, about == verdicts.AboutLostWrites:
		return f.Kind >= Divergence
	case about == verdicts.AboutStaleLeader:
		return f.HasDeposedLeader()
	case about == verdicts.AboutOverlap:
		return f.HasDeposedLeader() && isDuring(f.Incident, requirement.Verdict.WorstFailover())
	}
	return false
}

// breaksLevel reports whether a finding violates the level that a requirement asks for, and is not allowed.
func (f *Finding) breaksLevel(requirement *policy.Finding, r *policy.Ruling) bool {
	level := requirement.Level
	kind := proofKind(*f)
	switch {
	case f.Proof != nil && f.isOnPathOf(requirement) && slices.Contains(requirement.Kinds, kind): // the ruling names it as a cause
		return true
	case r.Excuses(requirement.Path, kind) != "", slices.Contains(requirement.AllowedKinds, kind):
		return false
	case f.Kind == Loss && slices.Contains(requirement.AllowedKinds, verdicts.KindLost):
		return false
	case f.Kind == Loss && isOfTransactionsOrMessages(kind): // at-most-once, for example, allows a lost message
		return kind.Breaks(level)
	case f.Kind == Loss: // a lost write concerns every path
		return level.Implies(verdicts.OrderedLag) || level.Implies(verdicts.Eventual) || level.Implies(verdicts.AtLeastOnce)
	case f.Proof == nil && len(requirement.AllowedKinds) > 0: // it may be one of the allowed anomalies
		return false
	case !f.isOnPathOf(requirement):
		return false
	}
	// A phantom is a read of a value that nobody wrote. It breaks Causal, since no write in the read's past explains it.
	isUnwritten := kind == verdicts.KindPhantom && level.Implies(verdicts.Causal)
	diverges := f.Kind >= Divergence || (f.Kind == Anomaly && requirement.Reads.Class == verdicts.ClassDivergent)
	return isUnwritten || (diverges && level.Implies(verdicts.OrderedLag))
}

// isOnPathOf reports whether a requirement covers the read path of a finding.
func (f *Finding) isOnPathOf(requirement *policy.Finding) bool {
	// A finding or a requirement without a path concerns all paths.
	if f.Path == "" || requirement.Path == "" {
		return true
	}
	// The requirement may have been checked on the reads of several paths together.
	return f.Path == requirement.Path || slices.Contains(requirement.Reads.ReadPaths, f.Path)
}

// isStalestRead reports whether a finding is the one to show for a broken limit on staleness. If the checker recorded
// reads as too stale, those are shown. It records none for a limit on a percentile, for example. The stalest read then
// stands in: either as the episode that has it, or as an anomaly.
func (f *Finding) isStalestRead(requirement *policy.Finding) bool {
	if requirement.Reads.AnomalyCounts[verdicts.KindTooStale] > 0 {
		return proofKind(*f) == verdicts.KindTooStale
	}
	if e := f.Incident; e != nil && !f.IsAboutProof {
		return f.Kind <= StaleLeader && e.StalenessMS != nil && *e.StalenessMS >= requirement.Reads.StalenessMS.Max
	}
	return proofKind(*f) == verdicts.KindStale // the anomalies begin with the stalest
}

// isDuring reports whether an incident is about the old leader of a failover, at the time when the two leaders overlapped.
// It returns false if failover is nil.
func isDuring(e *verdicts.Incident, failover *verdicts.Failover) bool {
	if failover == nil || failover.Old != e.Node {
		return false
	}
	namesOtherSuccessor := e.Successor != nil && e.Successor.Node != failover.New
	hasTimes := e.ToMS != nil && failover.FirstWriteMS != nil && failover.LastAnswerMS != nil
	if namesOtherSuccessor || !hasTimes {
		return false
	}
	// The same two nodes may have traded places several times. So the incident must also touch this overlap, which
	// lasts from the new leader's first write to the old leader's last answer.
	return *e.ToMS >= *failover.FirstWriteMS && *e.FromMS <= *failover.LastAnswerMS
}
