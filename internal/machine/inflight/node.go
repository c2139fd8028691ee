package inflight

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// node is what a gate knows about one node.
type node struct {
	flights map[*flight]bool
	// answeringSince is since when the node has answered every new request in time. It is zero if it has not answered the last.
	answeringSince time.Time
	// unreachableAt is when a request last found the node unreachable.
	unreachableAt time.Time

	// These are for the gate's memory. identity is empty, and withholding nil, if there is none.
	identity    string
	progress    progress
	withholding *Withholding
}

// node returns the state of a node. The caller must hold g.mu.
func (g *Gate) node(name string) *node {
	if g.nodes[name] == nil {
		g.nodes[name] = &node{flights: map[*flight]bool{}}
	}
	return g.nodes[name]
}

// obstacleTo returns a request that keeps another from being sent, or nil. It prefers one that has timed out.
func (n *node) obstacleTo(r Request) (obstacle *flight) {
	for f := range n.flights {
		switch {
		case f.Kind != r.Kind:
		case f.isOverdue:
			return f
		case !r.MayOverlap:
			obstacle = f
		}
	}
	return obstacle
}

func (n *node) noteEnd(ended *flight, err error) {
	delete(n.flights, ended)
	_, isUnreachable := errors.AsType[UnreachableError](err)
	if isUnreachable {
		n.unreachableAt = time.Now()
		n.answeringSince = time.Time{}
	}
	if err != nil || ended.isOverdue {
		return
	}
	if n.answeringSince.IsZero() {
		n.answeringSince = time.Now()
	}
	for f := range n.flights {
		if f.isOverdue {
			f.hungFor = max(f.hungFor, ended.sentAt.Sub(n.answeringSince))
		}
	}
}

// UnreachableError is the error of a request that has found its node down or cut off.
type UnreachableError struct{ Err error }

func (e UnreachableError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e UnreachableError) Unwrap() error { return e.Err }

// WasUnreachableSince reports whether a request to a node has ended with an UnreachableError after a time.
func (g *Gate) WasUnreachableSince(name string, since time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.node(name).unreachableAt.After(since)
}

// Hang is a request that a node leaves unanswered, although it answers others. A node that answers nothing has no hang,
// because it may only be paused or cut off.
type Hang struct {
	Node string
	// Request is the Name of the request.
	Request string
	// For is how long the node has answered other requests since this one timed out.
	For time.Duration
}

// Describe returns the hang as a sentence, in which the node has a name.
func (h Hang) Describe(node string) string {
	return fmt.Sprintf("%s hangs: it has left %s unanswered for at least %s, while it answered other requests", node, h.Request, h.For.Round(time.Second))
}

// Hangs returns the longest hang of each node that has one now, in the order of the nodes.
func (g *Gate) Hangs() (hangs []Hang) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for name, n := range g.nodes {
		longest := Hang{Node: name}
		for f := range n.flights {
			if !f.IsForwarded && f.hungFor > longest.For {
				longest.Request = f.Name
				longest.For = f.hungFor
			}
		}
		if longest.For > 0 {
			hangs = append(hangs, longest)
		}
	}
	slices.SortFunc(hangs, func(a, b Hang) int { return cmp.Compare(a.Node, b.Node) })
	return hangs
}
