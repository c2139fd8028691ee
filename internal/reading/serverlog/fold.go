package serverlog

import (
	"hash/maphash"
	"strings"
)

// A Fold says why a line tells nothing new.
type Fold uint8

const (
	// Unfolded is any other line.
	Unfolded Fold = iota
	// RepeatedProbe is a probe after the first of its shape on its node, or a line that continues it.
	RepeatedProbe
	// RepeatedTrace is a frame of a stack trace that its node has printed before. The line above the frames
	// is not part of it.
	RepeatedTrace
)

// folds has the Fold of each line of a log.
type folds []Fold

// EachWithFold is like Each, and also says whether each line is folded.
func (g Log) EachWithFold(f func(Line, Fold) bool) error {
	all, err := g.computeFolds()
	if err != nil {
		return err
	}
	return g.eachWith(all, f)
}

// eachWith calls f with each line and its fold. Lines that a run has added meanwhile are not folded.
func (g Log) eachWith(rest folds, f func(Line, Fold) bool) error {
	return g.Each(func(l Line) bool {
		fold := Unfolded
		if len(rest) > 0 {
			fold = rest[0]
			rest = rest[1:]
		}
		return f(l, fold)
	})
}

// computeFolds reads the log once, since only the end of a trace shows whether it is new.
func (g Log) computeFolds() (folds, error) {
	var all folds
	nodes := map[string]*nodeFolder{}
	err := g.Each(func(l Line) bool {
		n := nodes[l.Node]
		if n == nil {
			n = &nodeFolder{probes: map[shape]bool{}, traces: map[uint64]bool{}}
			nodes[l.Node] = n
		}
		if !l.isContinuation() {
			n.endTrace(all)
		}
		all = append(all, n.foldLine(l, len(all)))
		return true
	})
	for _, n := range nodes {
		n.endTrace(all)
	}
	return all, err
}

// nodeFolder remembers what one node has printed.
type nodeFolder struct {
	probes map[shape]bool
	traces map[uint64]bool // by their hashes

	above Fold // of the last line that continues no other
	// frames has the positions in the log of the trace that is being printed, and hash their texts.
	frames []int
	hash   maphash.Hash
}

// foldLine returns the fold of the line at a position, as far as it is known before the end of a trace.
func (n *nodeFolder) foldLine(l Line, position int) Fold {
	switch {
	case !l.isContinuation():
		n.above = Unfolded
		if l.Mark == Probe {
			s := shapeOf(l.Text)
			if n.probes[s] {
				n.above = RepeatedProbe
			}
			n.probes[s] = true
		}
	case n.above == Unfolded && (len(n.frames) > 0 || beginsTrace(l.Text)):
		n.frames = append(n.frames, position)
		_, _ = n.hash.WriteString(l.Text) // it never fails
	}
	return n.above
}

// beginsTrace reports whether an indented line is a frame as Java, JavaScript, .NET or Python print it.
func beginsTrace(text string) bool {
	text = strings.TrimLeft(text, " \t")
	return strings.HasPrefix(text, "at ") || strings.HasPrefix(text, `File "`)
}

// endTrace folds the trace that has just ended, if there is one and it is not new.
func (n *nodeFolder) endTrace(all folds) {
	if len(n.frames) == 0 {
		return
	}
	sum := n.hash.Sum64()
	if n.traces[sum] {
		for _, position := range n.frames {
			all[position] = RepeatedTrace
		}
	}
	n.traces[sum] = true
	n.frames = n.frames[:0]
	n.hash.Reset()
}
