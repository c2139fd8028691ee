package prepare

import (
	"cmp"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// State is what the steps of one call of CheckContext or CheckWithLog share, besides the
// caller's Options. Such a call may check a history several times: as the clients saw it, without
// its lost writes, with the outcomes from the system's own log, and with other initial values.
//
// A State is passed by value, and its copies share the caches. The zero value is
// valid, and caches nothing.
type State struct {
	// HasLog is set if the history is compared with the system's own log of committed writes.
	HasLog bool
	// HasOnlyLastLists is set if that log was made from the final reads by LastLists, and so covers
	// only some keys.
	HasOnlyLastLists bool
	// LostInvocations has the positions at which the writes that the log lacks were invoked, in
	// order. These writes count as failed, and explanations call them lost.
	LostInvocations []int32

	// The index of the writes takes a pass over the history to build, and both episodes and failovers need the timeline.
	indexCache    *cache[written.Index]
	timelineCache *cache[leaders.Timeline]
}

// NewState returns the state for a check of h, with empty caches.
func NewState(h *histories.History) State {
	return State{indexCache: &cache[written.Index]{h: h}, timelineCache: &cache[leaders.Timeline]{h: h}}
}

// ForHint returns the state for a repeated check with other options. It needs its own index and
// timeline, which depend on the initial values.
func (s State) ForHint() State {
	s.indexCache = nil
	s.timelineCache = nil
	return s
}

// cache keeps something that was derived from the history h with one model.
type cache[T any] struct {
	mu    sync.Mutex
	h     *histories.History
	model *catalog.Descriptor
	value *T
}

// get returns the value for a model, and calls build if the cache does not have it.
func (c *cache[T]) get(m *catalog.Descriptor, build func() *T) *T {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.value == nil || c.model != m {
		c.value = build()
		c.model = m
	}
	return c.value
}

// IndexOf returns the index that tells which writes each read of h may have returned or missed. o
// gives the initial values. The index is cached only for the history that the check began with.
func (s State) IndexOf(h *histories.History, m *catalog.Descriptor, o *Options) *written.Index {
	build := func() *written.Index {
		fork := h.Fork()
		return written.NewIndex(fork, m.RolesIn(h), m.ValueKind(), SpecOf(fork, cmp.Or(m.Object, model.Register), o))
	}
	if s.indexCache == nil || !haveSameOperations(h, s.indexCache.h) {
		return build()
	}
	return s.indexCache.get(m, build)
}

// haveSameOperations reports whether two histories share one slice of operations, as a history and
// its fork do. A check that changes or removes operations works on a copy of the slice.
func haveSameOperations(a, b *histories.History) bool {
	return len(a.Operations) == len(b.Operations) && len(a.Operations) > 0 && &a.Operations[0] == &b.Operations[0]
}

// TimelineOf returns which node acted as leader at which time in h. o gives the initial values. The
// timeline is cached only for the history that the check began with.
func (s State) TimelineOf(h *histories.History, m *catalog.Descriptor, o *Options) *leaders.Timeline {
	build := func() *leaders.Timeline {
		return leaders.NewTimeline(h, m.RolesIn(h), s.IndexOf(h, m, o), m.ValuesAreLeaders)
	}
	if s.timelineCache == nil || h != s.timelineCache.h {
		return build()
	}
	return s.timelineCache.get(m, build)
}
