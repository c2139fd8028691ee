package checker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/level"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// check is one history being judged.
type check struct {
	h        *histories.History
	model    *descriptor
	spec     model.Spec
	options  *checkOptions
	state    checkState
	faults   []recorded.Fault
	scopes   func() *leaders.Scopes
	timeline func() *leaders.Timeline
	// clients is about the whole history. Its indexes do not fit a part.
	clients recorded.ClientOrder
	// versions reports whether the system returned any.
	versions bool
	// withIgnoredVersions has the versions that withDeletesAsWrites took out of h. It is nil if there are none.
	withIgnoredVersions *histories.History
	// partial is set if the reads of some paths are left out of transactions.
	partial bool
}

// newCheck chooses the model of a history, and validates the options for it. It does not change h.
func newCheck(h *histories.History, o *checkOptions, state checkState) (*check, error) {
	fork := h.Fork()
	d, spec, err := newSpec(fork, o)
	if err != nil {
		return nil, err
	}
	prepared, withIgnoredVersions := withDeletesAsWrites(fork, &spec)
	c := &check{
		h: prepared, model: d, spec: spec, options: o, state: state, withIgnoredVersions: withIgnoredVersions,
		faults: recorded.Faults(prepared), versions: recorded.HasVersions(prepared), clients: recorded.ClientOrderOf(prepared),
		scopes:   sync.OnceValue(func() *leaders.Scopes { return leaders.ScopesOf(prepared, d.valuesAreLeaders) }),
		timeline: sync.OnceValue(func() *leaders.Timeline { return state.timelineOf(h, d, o) }),
	}
	return c, cmp.Or(c.validateOptions(), errIfKeysDifferOnlyInType(prepared, o.Default))
}

// promise returns the level that reads over a path must satisfy.
func (c *check) promise(path string) level.Level {
	if l, ok := c.options.Promises[path]; ok && l != "" {
		return l
	}
	if c.options.Promise == "" && c.model.subject == level.OfMessages {
		return level.ExactlyOnce
	}
	return cmp.Or(c.options.Promise, level.Linearizable)
}

// allows reports whether the user accepts a kind of anomaly.
func (c *check) allows(kind level.Kind) bool { return slices.Contains(c.options.Allowed, kind) }

// hasReads reports whether the model has operations that change nothing.
func (c *check) hasReads() bool { return slices.Contains(c.spec.Actions(c.h)[:], model.ActRead) }

// index returns the index of the history that c checks.
func (c *check) index() *written.Index { return c.state.indexOf(c.h, c.model, c.options) }

// onPath restricts an index to the reads of one read path, given as an index into History.Paths.
// For order.EveryPath it returns the whole index.
func onPath(index *written.Index, path int16) *written.Index {
	if path == order.EveryPath {
		return index
	}
	return index.OnPath(path)
}

// cluster returns what package incident needs to describe wrong reads.
func (c *check) cluster() *incident.Cluster {
	return &incident.Cluster{
		History: c.h, Index: c.index(), Faults: c.faults, Timeline: c.timeline, Roles: c.model.rolesIn(c.h), ValuesAreLeaders: c.model.valuesAreLeaders,
		OfRegisters: c.spec.Model != nil && c.spec.Model.Register, HasVersions: c.versions, KeyNames: c.options.Names.Keys,
	}
}

// searched returns the specification for the linearizability search. A versioned register
// is searched by its values alone, where the fast engine may apply; the order check then
// verifies that reads and writes agree with their versions, and the versions with real
// time. An engine that was requested by name gets the whole model.
func (c *check) searched() model.Spec {
	s := c.spec
	if c.options.Engine == "" || c.options.Engine == linear.EngineAuto {
		s.Model = cmp.Or(s.Model.ByValue, s.Model)
	}
	return s
}

// withVersions returns the specification of a register that is searched by both versions
// and values.
func (c *check) withVersions() model.Spec {
	s := c.spec
	s.Model = cmp.Or(s.Model.WithVersions, s.Model)
	return s
}

// searchOptions returns the limits of a search.
func (c *check) searchOptions() linear.Options {
	return linear.Options{Engine: c.options.Engine, Timeout: c.options.Timeout, Memory: int64(c.options.MemoryMB) << 20}
}

// newSpec returns the model and the specification that the options request.
func newSpec(h *histories.History, o *checkOptions) (*descriptor, model.Spec, error) {
	m, err := chooseModel(h, o.Model)
	if err != nil {
		return nil, model.Spec{}, err
	}
	if o.MaxStaleness > 0 && !m.object.Register && !m.hasStaleValues {
		return nil, model.Spec{}, fmt.Errorf("a bound on staleness is about registers, and a %s is none", m)
	}
	d := m.variantFor(h)
	return d, specOf(h, d.object, o), nil
}

// specOf adds the initial values to an object. It may add them to the data of h.
func specOf(h *histories.History, object *model.Model, o *checkOptions) model.Spec {
	s := model.Spec{Model: object, Fallback: h.Data.Pack(o.Default), NilReads: model.NilAbsent}
	if deletes := s.Model.Erases != "" && slices.Contains(h.Functions, s.Model.Erases); !o.Default.IsNil() && !deletes {
		s.NilReads = model.NilUnconstrained
	}
	s.Initial = make(map[int32]histories.Datum, len(o.Initial))
	for k, key := range h.Keys {
		if v, ok := o.Initial[key]; ok {
			s.Initial[int32(k)] = h.Data.Pack(v)
		}
	}
	s.InitialOfSteps = initialOfSteps(h, o)
	if object == model.Registers && s.InitialOfSteps != nil { // its state is one map of all keys
		var pairs []histories.Pair
		for key, value := range s.InitialOfSteps {
			pairs = append(pairs, histories.Pair{Key: h.Data.Unpack(h.Data.StepKeys()[key]), Value: h.Data.Unpack(value)})
		}
		s.Fallback = h.Data.Pack(histories.Map(pairs...))
	}
	return s
}

// initialOfSteps returns the initial values of the keys of transactions, unless they are nil. A default that is a map
// gives each key its own value.
func initialOfSteps(h *histories.History, o *checkOptions) map[int32]histories.Datum {
	if len(h.Data.StepKeys()) == 0 || (o.Default.IsNil() && len(o.Initial) == 0) {
		return nil
	}
	byKey := map[histories.Value]histories.Value{}
	pairs, isMap := o.Default.Pairs()
	for _, p := range pairs {
		byKey[p.Key] = p.Value
	}
	maps.Copy(byKey, o.Initial)
	initial := map[int32]histories.Datum{}
	for k, key := range h.Data.StepKeys() {
		value, isGiven := byKey[h.Data.Unpack(key)]
		if !isGiven && !isMap {
			value = o.Default
		}
		if !value.IsNil() {
			initial[int32(k)] = h.Data.Pack(value)
		}
	}
	return initial
}
