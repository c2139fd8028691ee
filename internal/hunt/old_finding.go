package hunt

import (
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/text/english"
)

// OldFinding is a finding of an earlier command, which no replay has shown again. It keeps its folder and its runs.
// It cannot fail a hunt, but the hunt cannot pass until it is cleared.
type OldFinding struct {
	Finding
	// Subject is what was hunted when it last showed. Changed is set if something is known to have changed since then.
	Subject Subject `json:"subject"`
	Changed bool    `json:"changed,omitempty"`
	// ClearedBy counts the replays that have cleared it. If that is 0, WhyNotCleared says what the last replays lacked.
	ClearedBy     int    `json:"cleared_by,omitempty"`
	WhyNotCleared string `json:"why_not_cleared,omitempty"`
}

// IsCleared reports whether replays have shown that the finding is gone.
func (f *OldFinding) IsCleared() bool { return f.ClearedBy > 0 }

// Status says in a sentence whether the finding is cleared.
func (f *OldFinding) Status() string {
	switch {
	case f.IsCleared():
		return "It no longer shows: " + english.Count(f.ClearedBy, "replay") + " passed."
	case f.WhyNotCleared == "":
		return "It was not replayed, so it may still be there."
	}
	return "It may still be there: " + f.WhyNotCleared + ". If you have fixed it, hunt with a new --out."
}

const (
	// maxChanceToMiss is how likely it may be that a bug which is still there shows in none of its replays.
	maxChanceToMiss = 0.01
	// maxReplays limits the time for a finding that has hardly ever shown again.
	maxReplays = 30
)

// replaysToClear returns how many replays must pass to clear a finding. That follows from how often its repeats have
// failed, by Laplace's rule of succession: 2 after 10 of 10, 7 after 5 of 10 or without any repeat, and 26 after 1 of 10.
// A finding that is cleared already gets one replay, in case its bug is back.
func (f *OldFinding) replaysToClear() int {
	if f.IsCleared() {
		return 1
	}
	chanceToShow := float64(f.Failures+1) / float64(f.Repeats+2)
	needed := math.Log(maxChanceToMiss) / math.Log(1-chanceToShow)
	return min(int(math.Ceil(needed)), maxReplays)
}

// mayPassByLuck reports whether luck explains passing replays better than a fix does. If nothing is known to have changed,
// only a finding that had failed in all of its repeats can have been fixed for sure.
func (f *OldFinding) mayPassByLuck() bool {
	hasAlwaysFailed := f.Repeats > 0 && f.Failures == f.Repeats
	return !f.Changed && !hasAlwaysFailed
}

// Uncleared returns the old findings that keep the hunt from passing.
func (s *State) Uncleared() []*OldFinding {
	return slices.DeleteFunc(slices.Clone(s.OldFindings), (*OldFinding).IsCleared)
}

// allFindings returns the findings, and after them the old ones.
func (s *State) allFindings() []*Finding {
	all := slices.Clone(s.Findings)
	for _, f := range s.OldFindings {
		all = append(all, &f.Finding)
	}
	return all
}

// chooseFolder raises the number of a finding until no other finding has its folder.
func (s *State) chooseFolder(f *Finding) {
	hasSameFolder := func(other *Finding) bool { return other != f && other.folderName() == f.folderName() }
	for slices.ContainsFunc(s.allFindings(), hasSameFolder) {
		f.Number = max(f.Number+1, 2)
	}
}

// hasOriginOf reports whether two findings, of different shards, are copies of one that the shards have inherited.
func (f *Finding) hasOriginOf(g *Finding) bool {
	return f.folderName() == g.folderName() && f.After == g.After && f.Drawn == g.Drawn
}

// asOf returns a state that writes the files and the commands of an old finding as they were when it last showed.
func (s *State) asOf(f *OldFinding) *State {
	return &State{Subject: f.Subject, dir: s.dir, replay: s.replay}
}
