package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// draft is the result of a check while that check is under way. Besides the result, it has what one step of the check
// leaves for a later one.
//
// A read path is a way to read, such as a local or a quorum read. The check of each path has a draft too. Only its
// PathResult becomes part of the final result. gatherEpisodes moves its episodes, which are the periods in which a node
// served wrong reads, to the draft of the whole history.
type draft struct {
	verdicts.HistoryResult
	// paths has the drafts whose results are in Paths. It is empty if all reads were checked as one path. See setPaths.
	paths map[string]*draft
	// logged is the draft of a second check, in which the system's own log of committed writes has resolved the
	// operations that timed out. It is nil if there was no such check. See setLogged.
	logged *draft
	// allPaths is the draft for the reads of all paths as one history, if paths[verdicts.Together] is about a smaller
	// group of paths. Otherwise it is nil.
	allPaths *draft
	// omittedEpisodes has the episodes beyond MaxEpisodes whose node was or may have been a deposed leader. The result
	// does not list them, but a requirement about deposed leaders must still take them into account.
	omittedEpisodes []Episode
	// hasInternalError is set if a part of the check failed because of a bug in the checker.
	hasInternalError bool
	// checked has what the check of the reads leaves for the verifier and later steps. See takeCheckedReads.
	checked checkedReads
}

// newDraft returns a draft that begins with a result.
func newDraft(result verdicts.PathResult) *draft {
	return &draft{HistoryResult: verdicts.HistoryResult{PathResult: result}}
}

// draftOf returns a draft with the findings on one read path. It has no class, answer or reason yet.
func draftOf(f *findings.Path, model string) *draft {
	v := newDraft(f.PathResult)
	v.Model = model
	v.hasInternalError = f.HasInternalError
	for _, found := range f.Episodes {
		e := episodeOf(found.Period, found.Description)
		e.KeyName = found.KeyName
		if found.Proof != nil {
			e.Proof = new(*found.Proof) // a copy, since later steps add to it
		}
		if found.Story != nil {
			e.Divergence = new(*found.Story)
			e.Tell(e.KnownStory()) // regenerates the episode's text, which now includes the divergence
		}
		v.Episodes = append(v.Episodes, e)
	}
	v.MoreEpisodes = len(f.OmittedPeriods)
	for _, p := range f.OmittedPeriods {
		mayBeDeposedLeader := p.Kind == verdicts.EpisodeDeposedLeader || p.Open != nil
		if mayBeDeposedLeader {
			v.omittedEpisodes = append(v.omittedEpisodes, episodeOf(p, incident.Description{}))
		}
	}
	v.addClearingAssumptions(f.Cleared)
	return v
}

// setPaths records the draft of each read path, by name. It makes the exported v.Paths point into these drafts.
func (v *draft) setPaths(paths map[string]*draft) {
	v.paths = paths
	v.Paths = make(map[string]*verdicts.PathResult, len(paths))
	for name, path := range paths {
		v.Paths[name] = &path.PathResult
	}
}

// setLogged records the check of the history with the outcomes from the system's own log. v.WithLog must be set.
func (v *draft) setLogged(logged *draft) {
	v.logged = logged
	v.WithLog.Judgement = &logged.HistoryResult
}

// verdict returns the finished result.
func (v *draft) verdict() *Verdict { return &Verdict{HistoryResult: v.HistoryResult} }
