package policy

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A class sums up a history in one word, such as linearizable or divergent. The checker's classes count every anomaly.
// The class of a result leaves out those that are allowed by name. Otherwise every healthy ZooKeeper would be called
// divergent, because its watches may skip a change.

// Class returns the class that the result for a verdict shows.
func (r *Ruling) Class(v *verdicts.Verdict) verdicts.Class {
	class := r.classOfReads(v)
	claimsNothingWentWrong := class == verdicts.ClassLinearizable || class == verdicts.ClassOneLeader
	isIncomplete := v.IsInDoubt() || slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.About == verdicts.AboutReads })
	switch {
	case v.DoubtsViolations():
		return verdicts.ClassUndecided
	case r.divergesBesidesReads(v):
		return verdicts.ClassDivergent
	case v.ClassDispute != "", claimsNothingWentWrong && isIncomplete:
		return verdicts.ClassUndecided
	}
	return class
}

// classOfReads returns the worst class of the reads that were checked. The policy may have had several paths checked
// together, which can show more than the verdict does.
func (r *Ruling) classOfReads(v *verdicts.Verdict) verdicts.Class {
	class := r.DecidedOn(v).Class
	if v.Class == verdicts.ClassDivergent {
		class = v.Class
	}
	// The verdict's class then includes what is allowed, so only the classes of the findings count.
	if slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Level != "" && r.ClassOf(&f) != f.Reads.Class }) {
		class = verdicts.ClassOrderedLag
	}
	for i := range r.Findings {
		f := &r.Findings[i]
		if f.Level == "" {
			continue
		}
		ofFinding := r.ClassOf(f)
		addsToVerdict := ofFinding == verdicts.ClassDivergent || f.Counts() != verdicts.Holds
		if addsToVerdict && ofFinding.Rank() > class.Rank() {
			class = ofFinding
		}
	}
	return class
}

// ClassOf returns the class of the reads that a finding on a level is about. Divergent reads count as ordered lag if
// they keep that level apart from the allowed anomalies. So does a group of paths that has only the anomalies which
// are allowed on one of them.
func (r *Ruling) ClassOf(f *Finding) verdicts.Class {
	excusesDivergence := func(other Finding) bool {
		if other.Excused == "" || !other.Level.Implies(verdicts.OrderedLag) {
			return false
		}
		isOtherKind := func(kind verdicts.Kind) bool { return !slices.Contains(other.Kinds, kind) }
		isMember := slices.Contains(f.Reads.ReadPaths, other.Path)
		return other.Path == f.Path || (isMember && !slices.ContainsFunc(Breaking(verdicts.OrderedLag, f.Reads), isOtherKind))
	}
	if f.Reads.Class == verdicts.ClassDivergent && slices.ContainsFunc(r.Findings, excusesDivergence) {
		return verdicts.ClassOrderedLag
	}
	return f.Reads.Class
}

// divergesBesidesReads reports whether writes are lost, or the system's log or the copies of Kafka's metadata contradict
// the rest, and that is not allowed.
func (r *Ruling) divergesBesidesReads(v *verdicts.Verdict) bool {
	isBroken := func(about verdicts.About) bool {
		return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.About == about && f.Counts() == verdicts.Violated })
	}
	isAllowed := func(about verdicts.About) bool {
		isExcused := slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.About == about && f.Excused != "" })
		return isExcused && !isBroken(about)
	}
	losesWrites := hasCountedLosses(v) && !isAllowed(verdicts.AboutLostWrites)
	metadataDiffers := v.Metadata.Differs() && !isAllowed(verdicts.AboutMetadata)
	hasContradiction := isBroken(verdicts.AboutLog) || isBroken(verdicts.AboutDivergence)
	return losesWrites || metadataDiffers || hasContradiction
}
