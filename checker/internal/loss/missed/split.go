package missed

import (
	"fmt"
	"github.com/stalemate-io/stalemate/internal/words"
	"slices"
	"time"
)

// A split is a time in which two nodes acknowledged writes, and each went on without the other's:
//
//	write 1 at n1; read nil at n2; write 2 at n2; read 1 at n1; write 3 at n1; read 2 at n2
//
// One order explains these reads, so they look like lag. But nothing shows that the nodes are connected.

// minSplitLength is longer than two nodes that forward their writes usually take to see each other's.
const minSplitLength = int64(2 * time.Second)

// overwritesLackedWrite reports whether the reader goes on with writes of its own, without another node's
// write that it lacks.
func (s *situation) overwritesLackedWrite() bool {
	write := s.Write()
	areTwoNodes := s.Read.Node != 0 && write.Node != 0 && s.Read.Node != write.Node
	if !areTwoNodes || !s.WritesOn {
		return false
	}
	if s.Next != nil {
		if next := s.source.sourceOf(s.Next); next != nil {
			return next.Node == s.Read.Node
		}
	}
	return s.writesKeyBefore(s.until()) // each key may have a leader of its own
}

// findSplits returns, for each path, the first split that lasts for minSplitLength, with its last entry.
func (a *accountant) findSplits() (splits []Finding) {
	// A period ends as soon as one of the two nodes returns a write of another node.
	type period struct {
		first, last *Entry
		isMutual    bool
	}
	periods := map[[2]int16]*period{}
	for _, e := range a.overwriting {
		pair := [2]int16{min(e.Read.Node, e.Write().Node), max(e.Read.Node, e.Write().Node)}
		found := periods[pair]
		hasFollowed := func(node int16) bool {
			return a.writers(e.Key).HasFollowed(node, found.last.Read.Invoked, e.Read.Invoked)
		}
		if found == nil || slices.ContainsFunc(pair[:], hasFollowed) {
			found = &period{first: e}
			periods[pair] = found
		}
		found.last = e
		found.isMutual = found.isMutual || e.Read.Node != found.first.Read.Node
		isNewPath := !slices.ContainsFunc(splits, func(s Finding) bool { return s.Entry.Read.Path == e.Read.Path })
		if isNewPath && found.isMutual && timeBetween(found.first.Write().Return, e.Read.Call) >= minSplitLength {
			splits = append(splits, a.describeSplit(found.first, e))
		}
	}
	return splits
}

func (a *accountant) describeSplit(first, last *Entry) Finding {
	h := a.History
	write := first.Write()
	text := fmt.Sprintf("%s and %s both acknowledged writes from %s to %s, and neither returned any of the other's, which looks like a split brain",
		a.nodeOf(write), a.nodeOf(first.Read), words.MomentIn(h, write.Return, write.Completed), words.MomentIn(h, last.Read.Return, last.Read.Completed))
	split := Finding{Entry: last, Text: text}
	if len(h.Terms()) == 0 {
		split.Remedy = "to tell, record which node leads"
	}
	return split
}
