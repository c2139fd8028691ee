package leaders

import (
	"cmp"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Several faults may be in force when a leader loses the lead. This file picks the one that most likely
// kept the leader away from the cluster.

// A window is a part of a history. from and to are the indexes of its first and last event, called
// positions, and since and until are times. Likewise, a fault has the positions Start and Stop, and the
// times From and To.
type window struct {
	from, to     int32
	since, until int64
}

// minMajorityShare is the share from which a fault counts as in force for most of a window.
const minMajorityShare = 0.5

// shareOf returns for which part of the window a fault was in force, from 0 to 1. It measures in
// positions if the history has no times.
func (s window) shareOf(f *recorded.Fault) float64 {
	from, to, start, stop := s.since, s.until, f.From, f.To
	if start == histories.UnknownTime || to == histories.UnknownTime {
		from, to, start, stop = int64(s.from), int64(s.to), int64(f.Start), int64(f.Stop)
	}
	switch {
	case !f.Lasts(): // such as the loss of one message
		return 0
	case from < to:
		return float64(max(0, min(to, stop)-max(from, start))) / float64(to-from)
	case f.Overlaps(s.to, s.to): // the window has no length
		return 1
	}
	return 0
}

// mostDisruptiveFault returns the fault that disrupted a node most during a window, among the faults
// that fit. It returns nil if none fits. A fault that takes a node out of the cluster is preferred if
// it was in force at the end of the window, or for most of it. Otherwise the fault that was in force
// for longest wins.
//
// The result only says for how long a deposed leader may have been away. Reports never name it as a
// cause.
func mostDisruptiveFault(faults []recorded.Fault, node string, s window, fits func(*recorded.Fault) bool) (found *recorded.Fault) {
	// A severe fault kills, restarts, pauses or partitions a node, even if the partition leaked.
	isSevere := func(f *recorded.Fault) bool { return f.Kills() || f.Verb() != "" }
	isSevereAtEnd := func(f *recorded.Fault) bool { return isSevere(f) && f.Overlaps(s.to, s.to) }
	isSevereForMost := func(f *recorded.Fault) bool { return isSevere(f) && s.shareOf(f) >= minMajorityShare }
	// The first criterion on which the two faults differ decides.
	isMoreDisruptive := func(f, best *recorded.Fault) bool {
		bestHealedBefore := best.Stop < f.Start
		return cmp.Or(
			xslices.TrueFirst(f.MayHit(node), best.MayHit(node)), // it hit the node, or names no targets
			xslices.TrueFirst(f.Lasts(), best.Lasts()),
			xslices.TrueFirst(isSevereAtEnd(f), isSevereAtEnd(best)),
			xslices.TrueFirst(isSevereForMost(f), isSevereForMost(best)),
			cmp.Compare(s.shareOf(best), s.shareOf(f)),
			xslices.TrueFirst(bestHealedBefore, false), // a fault that had healed gives way to a later one
			xslices.TrueFirst(f.Hits(node), best.Hits(node)),
		) < 0
	}
	for i := range faults {
		f := &faults[i]
		if !f.Acted() || !fits(f) {
			continue
		}
		if found == nil || isMoreDisruptive(f, found) {
			found = f
		}
	}
	return found
}
