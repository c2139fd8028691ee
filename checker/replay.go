package checker

import (
	"iter"
	"slices"
	"sort"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/histories"
)

// A replica that replays its log after a restart goes back for a moment, although nothing is lost:
//
//	write 1 at a
//	write 2 at a
//	read 2 at b
//	b is killed, and starts again
//	read 1 at b
//	write 3 at a
//	read 3 at b
//
// The 2 is never read again. But a had it, no fault took it from a, and a never went back. This file
// finds such a node. That changes only what is said about a history, and never its verdict.

// restartBefore returns the last fault that restarted the node of a read, since a position and before
// the read ended. It returns nil if there is none.
func restartBefore(h *histories.History, faults []fault, since int32, read *histories.Operation) *fault {
	node := h.Nodes[read.Node]
	o := between(since, read.Completed, node)
	for _, f := range slices.Backward(o.candidates(faults)) {
		if f.kills() && f.hits(node) {
			return f
		}
	}
	return nil
}

// keeper returns a node that still had the writes which a read missed after a restart of its own node.
// It returns "" if there was no restart, or no node is known to have had them.
func (k *keyStory) keeper(h *histories.History, faults []fault, leaders leadership, read *histories.Operation) string {
	old := k.value(read.Result)
	restart := restartBefore(h, faults, old.begun, read)
	if restart == nil || k.repeated {
		return ""
	}
	// A value will do if it is newer than the old one, and not older than the last write before the restart.
	newest := int32(-1)
	for _, write := range slices.Backward(k.writes[:invokedBefore(k.writes, restart.Start)]) {
		if write.Completed < restart.Start {
			newest = write.Invoked
			break
		}
	}
	kept := func(v *storyValue) bool { return v.begun > old.written && v.written > newest && v.begun < read.Invoked }
	later := k.reads[invokedBefore(k.reads, read.Completed):]
	next := firstAtEachNode(slices.All(later), len(h.Nodes))
	for node, s := range next {
		if s != nil && int16(node) != read.Node && kept(s.value) {
			return h.Nodes[node]
		}
	}
	if slices.Contains(leaders.during(h.Keys[read.Key], read.Invoked, read.Completed), h.Nodes[read.Node]) {
		return "" // the others will follow it
	}
	for _, steps := range [][]storyStep{k.reads, k.writes} {
		for node, s := range firstAtEachNode(slices.Backward(steps[:invokedBefore(steps, read.Completed)]), len(h.Nodes)) {
			if s == nil || int16(node) == read.Node || !kept(s.value) || (next[node] != nil && next[node].value.written < s.value.begun) {
				continue
			}
			since := between(s.Invoked, read.Completed, h.Nodes[node])
			if !slices.ContainsFunc(since.candidates(faults), (*fault).mayCostWrites) {
				return h.Nodes[node]
			}
		}
	}
	return ""
}

// mayCostWrites reports whether a fault may leave a target without writes that it had.
func (f *fault) mayCostWrites() bool { return f.mayKill() || f.Traits.Any(histories.Cuts) }

// invokedBefore counts the steps that began before a position.
func invokedBefore(steps []storyStep, position int32) int {
	return sort.Search(len(steps), func(i int) bool { return steps[i].Invoked >= position })
}

// nearby is how many operations are searched for one that should be close.
const nearby = 1000

// firstAtEachNode returns the first of some steps at each node, by its index. It has nil for a node
// without one.
func firstAtEachNode(steps iter.Seq2[int, storyStep], nodes int) []*storyStep {
	first := make([]*storyStep, nodes)
	seen := 0
	for _, s := range steps {
		if s.Node != 0 && first[s.Node] == nil {
			first[s.Node] = new(s)
		}
		if seen++; seen == nearby {
			break
		}
	}
	return first
}

// replayText says that the node of a period only replayed its log, or is empty. stories returns the
// story of a key.
func (c *check) replayText(p *period, stories func(key int32) *keyStory) string {
	if len(p.setbacks) == 0 || p.Kind != EpisodeContradiction || c.model.leaders || !p.recovered() {
		return ""
	}
	from := p.setbacks[0].from
	read := p.setbacks[0].first
	if restartBefore(c.h, c.faults, from.Invoked, read) == nil {
		return ""
	}
	const text = "It had restarted, and went back only until it had caught up, as a replica does that replays its log."
	story := stories(read.Key)
	if keeper := story.keeper(c.h, c.faults, newLeadership(c.h), read); keeper != "" {
		return text + " " + subject(keeper) + " still had the newer writes."
	}
	if !story.repeated && story.value(from.Result).lastRead > read.Completed {
		return text // the newer value came back
	}
	return ""
}

// storiesOnDemand returns a function that gives the story of a key, and makes each only once.
func storiesOnDemand(h *histories.History) func(key int32) *keyStory {
	keys := sync.OnceValue(func() [][]int32 { return order.NewView(h, order.EveryPath).Keys })
	stories := map[int32]*keyStory{}
	return func(key int32) *keyStory {
		if stories[key] == nil {
			k := &keyStory{values: map[histories.Datum]*storyValue{}}
			for _, i := range keys()[key] {
				k.add(h, &h.Operations[i])
			}
			stories[key] = k
		}
		return stories[key]
	}
}
