package finding

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Shows reports whether a finding is a reason why a requirement is broken or undecided.
func (f *Finding) Shows(requirement *policy.Finding, r *policy.Ruling) bool {
	switch about := requirement.About; {
	case requirement.Answer != verdicts.Violated:
		// The only finding that explains an undecided requirement is a stale node that may have acted as leader.
		isAboutLeaders := about == verdicts.AboutStaleLeader || about == verdicts.AboutOverlap
		hasUnknownRole := f.Kind == Lag && f.Incident != nil && f.Incident.Open != nil
		return isAboutLeaders && hasUnknownRole
	case requirement.IsBrokenByMetadata():
		return false
	case requirement.Level != "":
		return f.breaksLevel(requirement, r)
	case about.IsStaleness():
		return f.isOn(requirement) && f.isStalestRead(requirement)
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
	case f.Proof != nil && f.isOn(requirement) && slices.Contains(requirement.Kinds, kind):
		return true
	case r.Excuses(requirement.Path, kind) != "", slices.Contains(requirement.AllowedKinds, kind):
		return false
	case f.Kind == Loss && slices.Contains(requirement.AllowedKinds, verdicts.KindLost):
		return false
	case f.Kind == Loss && isOfTransactionsOrMessages(kind): // at-most-once, for example, allows it
		return kind.Breaks(level)
	case f.Kind == Loss: // it concerns every path
		return level.Implies(verdicts.OrderedLag) || level.Implies(verdicts.Eventual) || level.Implies(verdicts.AtLeastOnce)
	case !f.isOn(requirement):
		return false
	}
	isUnwritten := kind == verdicts.KindPhantom && level.Implies(verdicts.Causal) // such a read has no past
	diverges := f.Kind >= Divergence || (f.Kind == Anomaly && requirement.Reads.Class == verdicts.ClassDivergent)
	return isUnwritten || (diverges && level.Implies(verdicts.OrderedLag))
}

// isOn reports whether a requirement covers the path of a finding.
func (f *Finding) isOn(requirement *policy.Finding) bool {
	// A finding or a requirement without a path concerns all paths.
	if f.Path == "" || requirement.Path == "" {
		return true
	}
	// The requirement may have been checked on the reads of several paths together.
	return f.Path == requirement.Path || slices.Contains(requirement.Reads.ReadPaths, f.Path)
}

// isStalestRead reports whether the proof of a finding breaks a limit on staleness. For a limit on a percentile, the
// checks keep no anomaly of its own.
func (f *Finding) isStalestRead(requirement *policy.Finding) bool {
	if requirement.Reads.AnomalyCounts[verdicts.KindTooStale] > 0 {
		return proofKind(*f) == verdicts.KindTooStale
	}
	if e := f.Incident; e != nil && !f.IsAboutProof {
		return f.Kind <= StaleLeader && e.StalenessMS != nil && *e.StalenessMS >= requirement.Reads.StalenessMS.Max
	}
	return proofKind(*f) == verdicts.KindStale // the anomalies begin with the stalest
}

// isDuring reports whether an incident is about the two leaders of a failover, which may be nil.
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
