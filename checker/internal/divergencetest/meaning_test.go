package divergencetest

import (
	"fmt"
	"math"
	"slices"
)

// This file says what words such as "older" and "lacks" mean. Each holds only if the history proves it.

func some(of []*access, is func(*access) bool) bool { return slices.ContainsFunc(of, is) }

func every(of []*access, is func(*access) bool) bool {
	return !some(of, func(a *access) bool { return !is(a) })
}

func those(of []*access, is func(*access) bool) []*access {
	return slices.DeleteFunc(slices.Clone(of), func(a *access) bool { return !is(a) })
}

// owner names the node of an operation, or else its client.
func (op *operation) owner() string {
	if op.node == "" {
		return fmt.Sprint("client ", op.client)
	}
	return op.node
}

func sameCopy(a, b *access) bool { return a.owner() == b.owner() && a.path == b.path }

// follows reports whether the node that gave the answer a was then asked for b.
func follows(a, b *access) bool { return a.owner() == b.owner() && a.completed < b.invoked }

func (h *history) isFinal(r *access) bool { return h.isSettledBy(r.invoked) }

func (h *history) isSettledBy(position int) bool {
	return slices.ContainsFunc(h.events[:position], func(e event) bool { return e.fault == finalReads })
}

func (h *history) readsOf(key string) []*access {
	return those(h.reads, func(r *access) bool { return r.key == key })
}

// visible returns the writes that can have reached a read.
func (h *history) visible(r *access) []*access {
	return those(h.writes, func(w *access) bool { return w.key == r.key && w.outcome != "fail" && w.invoked < r.completed })
}

func (h *history) hasVersion(a *access) bool { return h.data.hasVersions() && a.outcome == "ok" }

// sources returns the writes whose value a read of a register may have returned.
func (h *history) sources(r *access) []*access {
	all := those(h.visible(r), func(w *access) bool {
		return w.value == r.value && (!h.hasVersion(w) || w.version == r.version)
	})
	if some(all, h.hasVersion) {
		return those(all, h.hasVersion)
	}
	return all
}

// addsUp reports whether some of the additions turn the initial value into a sum.
func (h *history) addsUp(additions []*access, sum int) bool {
	sums := []int{number(h.initial)}
	for _, w := range additions {
		for _, s := range sums {
			sums = append(sums, s+number(w.value))
		}
		slices.Sort(sums)
		sums = slices.Compact(sums)
	}
	return slices.Contains(sums, sum)
}

// sumBy returns the sum of the additions that were acknowledged by an event.
func (h *history) sumBy(key string, position int) int {
	sum := number(h.initial)
	for _, w := range h.writes {
		if w.key == key && w.outcome == "ok" && w.completed <= position {
			sum += number(w.value)
		}
	}
	return sum
}

func except(all []*access, one *access) []*access {
	return those(all, func(a *access) bool { return a != one })
}

// shows reports whether a read has the value of this very write.
func (h *history) shows(r, w *access) bool {
	switch {
	case r.key != w.key:
		return false
	case h.data.hasElements():
		return slices.Contains(r.elements, w.value)
	case h.data == counters:
		return h.addsUp(h.visible(r), number(r.value)) && !h.addsUp(except(h.visible(r), w), number(r.value))
	case h.hasVersion(w):
		return r.value == w.value && r.version == w.version
	}
	return r.value == w.value && r.value != h.initial && slices.Equal(h.sources(r), []*access{w})
}

// isUnlogged reports whether the system has a log, and that lacks a write.
func (h *history) isUnlogged(w *access) bool {
	return h.systemLog != nil && !slices.Contains(h.systemLog, w)
}

// precedes reports whether the write a took effect before b, by its version or in time.
// After a split, these can disagree.
func (h *history) precedes(a, b *access) bool {
	switch {
	case a.operation == b.operation:
		return slices.Index(a.steps, a) < slices.Index(a.steps, b)
	case a.key == b.key && h.hasVersion(a) && h.hasVersion(b) && a.version < b.version:
		return true
	case a.outcome == "ok" && a.completed < b.invoked:
		return true
	}
	return some(h.reads, func(r *access) bool {
		return r.completed < b.invoked && some(a.steps, func(w *access) bool { return w.isWrite && h.shows(r, w) })
	})
}

// lacks reports whether a read is from before a write.
func (h *history) lacks(r, w *access) bool {
	switch {
	case r.key != w.key:
		return false
	case h.data.hasElements():
		return !h.shows(r, w)
	case h.data == counters:
		return w.invoked > r.completed || !h.addsUp(except(h.visible(r), w), number(r.value)-number(w.value))
	case h.data == logs:
		return r.value != w.value
	case h.hasVersion(w) && r.version <= w.version:
		return !h.shows(r, w)
	case h.data.hasVersions() && some(h.reads, func(s *access) bool { return r.version < s.version && h.shows(s, w) }):
		return true
	}
	sources := h.sources(r)
	isOnce := len(those(h.visible(w), func(s *access) bool { return s.value == r.value })) == 1
	isReplaced := func(s *access) bool {
		return h.precedes(s, w) || (isOnce && s != w && w.expected == s.value)
	}
	return (len(sources) > 0 || r.value == h.initial) && every(sources, isReplaced)
}

// has reports whether a read has a write, or a value that can have replaced it.
func (h *history) has(r, w *access) bool {
	isKnown := h.data.hasElements() || h.data.hasVersions() || !h.isInvented(r)
	return r.key == w.key && isKnown && !h.lacks(r, w)
}

// includes reports whether a read shows a write, or a value of a register that certainly came after it.
func (h *history) includes(r, w *access) bool {
	switch {
	case h.shows(r, w), r.key != w.key, h.data.hasElements(), h.data == counters:
		return h.shows(r, w)
	case h.hasVersion(w):
		return w.version < r.version
	}
	sources := h.sources(r)
	return r.value != h.initial && len(sources) > 0 && every(sources, func(s *access) bool { return h.precedes(w, s) })
}

// isOlder reports whether the read r lacks something that the read e has.
func (h *history) isOlder(r, e *access) bool {
	switch {
	case r.key != e.key:
		return false
	case h.data.hasElements():
		return slices.ContainsFunc(e.elements, func(v string) bool { return !slices.Contains(r.elements, v) })
	case h.data == counters:
		return number(r.value) < number(e.value)
	case h.data.hasVersions() && r.version < e.version:
		return true
	case r.value == h.initial && len(h.sources(r)) == 0:
		return e.value != r.value
	}
	sources := h.sources(e)
	return e.value != h.initial && len(sources) > 0 && every(sources, func(w *access) bool { return h.lacks(r, w) })
}

// isInvented reports whether a read has something that no write explains.
func (h *history) isInvented(r *access) bool {
	isUnwritten := func(v string) bool { return !some(h.visible(r), func(w *access) bool { return w.value == v }) }
	switch {
	case h.data.hasElements():
		return slices.ContainsFunc(r.elements, isUnwritten)
	case h.data == counters:
		return !h.addsUp(h.visible(r), number(r.value))
	}
	return r.value != h.initial && isUnwritten(r.value)
}

// isShort reports whether a counter is below its acknowledged additions, whatever became of the others.
func (h *history) isShort(r *access) bool {
	minSum := h.sumBy(r.key, math.MaxInt)
	for _, w := range h.visible(r) {
		if w.outcome == "info" {
			minSum += min(0, number(w.value))
		}
	}
	return h.data == counters && number(r.value) < minSum
}

// isStale reports whether a read lacks a change that was acknowledged or read before it began.
func (h *history) isStale(r *access) bool {
	earlier := those(h.readsOf(r.key), func(e *access) bool { return e.completed < r.invoked })
	if h.data == counters {
		hasMoved := some(earlier, func(e *access) bool { return e.value != r.value })
		return hasMoved || number(r.value) != h.sumBy(r.key, r.invoked)
	}
	return some(h.writes, func(w *access) bool {
		isKnown := (w.outcome == "ok" && w.completed < r.invoked) || some(earlier, func(e *access) bool { return h.shows(e, w) })
		return isKnown && h.lacks(r, w)
	})
}

// isDead reports whether a node was killed and not restarted, up to and including an event.
func (h *history) isDead(node string, position int) bool {
	for _, e := range slices.Backward(h.events[:position+1]) {
		if e.fault == "start-kill "+node || e.fault == "stop-kill "+node {
			return e.fault == "start-kill "+node
		}
	}
	return false
}
