// Package finding chooses what a result is about. A verdict may hold hundreds of episodes and anomalies. If the
// headline, the advice, the story, the picture and the proof each chose their own, they would describe different
// events. So the choice is made once, here, and all of them are rendered from one [Finding].
//
// It chooses only among what the verdict has, and changes no answer.
package finding

import (
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Kind says what went wrong. A greater kind is worse.
type Kind int

// The kinds of findings.
const (
	// None means that no operations are to blame, as in a plain pass, or if a limit on outages is broken.
	None Kind = iota
	// Unexplained is a history that is not linearizable, for a reason that has no name.
	Unexplained
	// Lag is a node that was behind.
	Lag
	// StaleLeader is a leader that still acted after another had taken over.
	StaleLeader
	// Anomaly is an anomaly of transactions or messages that one order of the writes may still explain.
	Anomaly
	// Divergence is a set of reads that no single order of the writes explains.
	Divergence
	// Conflict is a set of writes that contradict each other, so that no read can be right.
	Conflict
	// LogConflict is a contradiction between the clients and the system's own log.
	LogConflict
	// Loss is an acknowledged write that the system did not keep.
	Loss
)

// Finding is one thing that went wrong, with its evidence.
type Finding struct {
	Kind Kind
	// Requirement is the requirement that the finding breaks, or that is undecided. It is nil in a pass.
	Requirement *policy.Finding
	// Path is the read path, or "" if the reads have none.
	Path string
	// Incident has the story and the picture, and Proof the operations. Either may be nil.
	Incident *verdicts.Incident
	Proof    *verdicts.Anomaly
	// Count is how many anomalies of the proof's kind the path has.
	Count int
	// IsAboutProof is set if the incident only tells how the proof's read came to be wrong. For example, the proof is
	// a client that missed its own write, and the incident says that the node was cut off and behind.
	IsAboutProof bool
	// Episode is the index of the incident among the ranked episodes of the verdict, if there is an incident.
	Episode int
}

// Story returns the story of a divergence, or nil if the finding has none.
func (f *Finding) Story() *divergence.Story {
	if f.Incident == nil || !f.Incident.Divergence.IsTold() {
		return nil
	}
	return f.Incident.Divergence
}

// HasDeposedLeader reports whether the node of the finding was a deposed leader.
func (f *Finding) HasDeposedLeader() bool { return f.Incident != nil && f.Incident.DeposedLeader }

// ProofID returns the same text for anomalies of one kind with the same operations, and "" for nil.
func ProofID(a *verdicts.Anomaly) string {
	if a == nil {
		return ""
	}
	id := string(a.Kind)
	for i := range a.Witness {
		id += " " + strconv.Itoa(a.Witness[i].Index)
	}
	return id
}

// Result has the finding that a result is about, and the others that deserve a line, the worst first.
type Result struct {
	Finding
	Others []Finding
	// Proofs has a finding for each proof of the verdict, beginning with the main finding's, and then the worst first.
	Proofs []Finding
}

// Choose returns the worst finding that breaks a requirement. For a pass, that is the worst of all.
func Choose(v *verdicts.Verdict, r *policy.Ruling) Result {
	deciding := r.Deciding(v)
	if v.Election != nil {
		return Result{Finding: ofElection(v, r, deciding)}
	}
	all := collect(v, r)
	var main Finding
	switch {
	case deciding == nil:
		main = ofPass(v, r.Final(v).Class, all)
	case deciding.Answer != verdicts.Violated, deciding.About == verdicts.AboutInvariant, deciding.IsBrokenByMetadata():
		// The result is about this very requirement, so a finding that breaks another one must not take its place.
		main = worstFor(all, r, deciding)
	default:
		main = ofFailure(all, r, deciding)
	}
	others := othersThan(main, all, r)
	proofs := withProofs(slices.Insert(all, 0, main))
	return Result{Finding: main, Others: others, Proofs: proofs}
}

// For returns the worst finding that shows why one requirement was not met.
func For(v *verdicts.Verdict, r *policy.Ruling, requirement *policy.Finding) Finding {
	if v.Election != nil {
		return ofElection(v, r, requirement)
	}
	return worstFor(collect(v, r), r, requirement)
}

// withProofs returns the findings that have a proof, and of those with the same proof and path only the first.
func withProofs(all []Finding) (proven []Finding) {
	seen := map[[2]string]bool{}
	for _, f := range all {
		if id := [2]string{f.Path, ProofID(f.Proof)}; f.Proof != nil && !seen[id] {
			seen[id] = true
			proven = append(proven, f)
		}
	}
	return proven
}

// worstFor returns the first finding that shows why a requirement was not met, or else one of the kind None.
func worstFor(all []Finding, r *policy.Ruling, requirement *policy.Finding) Finding {
	worst := xslices.Find(all, func(f Finding) bool { return f.Shows(requirement, r) })
	worst.Requirement = requirement
	return worst
}

// ofFailure returns the worst finding that shows any broken requirement. If it shows several, the deciding one is named.
func ofFailure(all []Finding, r *policy.Ruling, deciding *policy.Finding) Finding {
	broken := []*policy.Finding{deciding}
	for i := range r.Findings {
		if r.Findings[i].Counts() == verdicts.Violated {
			broken = append(broken, &r.Findings[i])
		}
	}
	for _, f := range all {
		for _, requirement := range broken {
			if f.Shows(requirement, r) {
				f.Requirement = requirement
				return f
			}
		}
	}
	return Finding{Requirement: deciding}
}

// ofPass returns the finding that a pass should mention: the worst of what was allowed.
func ofPass(v *verdicts.Verdict, class verdicts.Class, all []Finding) Finding {
	// If the copies of the metadata differ, the result is about them, and not about any operations.
	if len(all) == 0 || v.Metadata.Differs() {
		return Finding{}
	}
	worst := all[0]
	if class == verdicts.ClassDivergent {
		// Lag or a stale leader would not explain why the history is called divergent.
		if worst.Kind < Anomaly {
			return Finding{}
		}
		return worst
	}
	// A stale leader comes before anomalies such as write skew. The required level allows those on purpose, whereas
	// nobody asks for a stale leader.
	worstBesidesAnomalies := xslices.Find(all, func(f Finding) bool { return f.Kind != Anomaly })
	if worstBesidesAnomalies.Kind >= StaleLeader {
		return worstBesidesAnomalies
	}
	return worst
}

// ofElection returns the worst overlap of two leaders that concerns a requirement, which is nil in a pass.
func ofElection(v *verdicts.Verdict, r *policy.Ruling, requirement *policy.Finding) Finding {
	for n, e := range v.RankedEpisodes(r.IncidentRank) {
		if requirement == nil || requirement.Concerns(&e) {
			return Finding{Kind: StaleLeader, Requirement: requirement, Incident: incidentOf(v, r, e, n), Episode: n}
		}
	}
	return Finding{Requirement: requirement}
}
