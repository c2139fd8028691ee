package prepare

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Input is one history being judged.
type Input struct {
	History  *histories.History
	Model    *catalog.Descriptor
	Spec     model.Spec
	Options  *Options
	State    State
	Faults   []recorded.Fault
	Scopes   func() *leaders.Scopes
	Timeline func() *leaders.Timeline
	// Clients is about the whole history. Its indexes do not fit a part.
	Clients recorded.ClientOrder
	// HasVersions reports whether the system returned any.
	HasVersions bool
	// WithIgnoredVersions has the versions that WithDeletesAsWrites took out of History. It is nil if there are none.
	WithIgnoredVersions *histories.History
	// IsPartial is set if the reads of some paths are left out of transactions.
	IsPartial bool
}

// NewInput chooses the model of a history, and validates the options for it. It does not change h.
func NewInput(h *histories.History, o *Options, state State) (*Input, error) {
	fork := h.Fork()
	d, spec, err := NewSpec(fork, o)
	if err != nil {
		return nil, err
	}
	prepared, withIgnoredVersions := WithDeletesAsWrites(fork, &spec)
	c := &Input{
		History: prepared, Model: d, Spec: spec, Options: o, State: state, WithIgnoredVersions: withIgnoredVersions,
		Faults: recorded.Faults(prepared), HasVersions: recorded.HasVersions(prepared), Clients: recorded.ClientOrderOf(prepared),
		Scopes:   sync.OnceValue(func() *leaders.Scopes { return leaders.ScopesOf(prepared, d.ValuesAreLeaders) }),
		Timeline: sync.OnceValue(func() *leaders.Timeline { return state.TimelineOf(h, d, o) }),
	}
	return c, cmp.Or(c.validateOptions(), errIfKeysDifferOnlyInType(prepared, o.Default))
}

// PromiseOf returns the level that reads over a path must satisfy.
func (c *Input) PromiseOf(path string) verdicts.Level {
	if l, ok := c.Options.Promises[path]; ok && l != "" {
		return l
	}
	if c.Options.Promise == "" && c.Model.Subject == verdicts.OfMessages {
		return verdicts.ExactlyOnce
	}
	return cmp.Or(c.Options.Promise, verdicts.Linearizable)
}

// Allows reports whether the user accepts a kind of anomaly.
func (c *Input) Allows(kind verdicts.Kind) bool { return slices.Contains(c.Options.Allowed, kind) }

// HasReads reports whether the model has operations that change nothing.
func (c *Input) HasReads() bool { return slices.Contains(c.Spec.Actions(c.History)[:], model.ActRead) }

// Index returns the index of the history that c checks.
func (c *Input) Index() *written.Index { return c.State.IndexOf(c.History, c.Model, c.Options) }

// OnPath restricts an index to the reads of one read path, given as an index into History.Paths.
// For order.EveryPath it returns the whole index.
func OnPath(index *written.Index, path int16) *written.Index {
	if path == order.EveryPath {
		return index
	}
	return index.OnPath(path)
}

// Cluster returns what package incident needs to describe wrong reads.
func (c *Input) Cluster() *incident.Cluster {
	return &incident.Cluster{
		History: c.History, Index: c.Index(), Faults: c.Faults, Timeline: c.Timeline, Roles: c.Model.RolesIn(c.History), ValuesAreLeaders: c.Model.ValuesAreLeaders,
		OfRegisters: c.Spec.Model != nil && c.Spec.Model.Register, HasVersions: c.HasVersions, KeyNames: c.Options.Names.Keys,
	}
}

// SearchedSpec returns the specification for the linearizability search. A versioned register
// is searched by its values alone, where the fast engine may apply; the order check then
// verifies that reads and writes agree with their versions, and the versions with real
// time. An engine that was requested by name gets the whole model.
func (c *Input) SearchedSpec() model.Spec {
	s := c.Spec
	if c.Options.Engine == "" || c.Options.Engine == verdicts.EngineAuto {
		s.Model = cmp.Or(s.Model.ByValue, s.Model)
	}
	return s
}

// SpecWithVersions returns the specification of a register that is searched by both versions
// and values.
func (c *Input) SpecWithVersions() model.Spec {
	s := c.Spec
	s.Model = cmp.Or(s.Model.WithVersions, s.Model)
	return s
}

// SearchOptions returns the limits of a search.
func (c *Input) SearchOptions() linear.Options {
	o := c.Options
	return linear.Options{Engine: o.Engine, Timeout: o.Timeout, Memory: int64(o.MemoryMB) << 20, ExplainSteps: int64(StepsToExplain(o))}
}

// NewSpec returns the model and the specification that the options request.
func NewSpec(h *histories.History, o *Options) (*catalog.Descriptor, model.Spec, error) {
	m, err := catalog.Choose(h, catalog.DescriptorOf(o.Model))
	if err != nil {
		return nil, model.Spec{}, err
	}
	d := m.VariantFor(h)
	spec := SpecOf(h, d.Object, o)
	if o.MaxStaleness > 0 && !mayHaveStaleReads(h, d, &spec) {
		return nil, model.Spec{}, fmt.Errorf("a limit on staleness is about reads, and the model %s has none", m)
	}
	return d, spec, nil
}

// mayHaveStaleReads reports whether a model has operations that only look at its state.
func mayHaveStaleReads(h *histories.History, d *catalog.Descriptor, spec *model.Spec) bool {
	if d.Subject != verdicts.OfObjects {
		return d.Subject != verdicts.OfMessages
	}
	return spec.Model.HiddenReads || slices.Contains(spec.Actions(h)[:], model.ActRead)
}

// knossosInitial is the initial value of Knossos's tests. That checker ignores reads of nil, and the tests rely on it: most
// of their keys really begin empty. So this value asks for the same rule, but only in a history in Jepsen's formats.
var knossosInitial = histories.Int(0)

// SpecOf adds the initial values to an object. It may add them to the data of h.
func SpecOf(h *histories.History, object *model.Model, o *Options) model.Spec {
	s := model.Spec{Model: object, Fallback: h.Data.Pack(o.Default), NilReads: model.NilAbsent}
	if h.NilMayBeUnknown && o.Default == knossosInitial && !hasDeletes(h, object) {
		s.NilReads = model.NilUnconstrained
	}
	s.Initial = make(map[int32]histories.Datum, len(o.Initial))
	for _, key := range keysReadAsEmpty(h, &s) {
		s.Initial[key] = model.NilDatum
	}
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

func hasDeletes(h *histories.History, object *model.Model) bool {
	return object.Erases != "" && slices.Contains(h.Functions, object.Erases)
}

// keysReadAsEmpty returns the keys that a read found without a value, if the default value of s is the empty text. That
// default says that keys begin empty, and many logs cannot tell an empty text from none. Any other default says that
// each key has a value, so a key without one has vanished.
func keysReadAsEmpty(h *histories.History, s *model.Spec) (keys []int32) {
	holdsValues := s.Model.Register || s.Model.Erases != ""
	if !holdsValues || hasDeletes(h, s.Model) || h.Data.Unpack(s.Fallback) != histories.String("") {
		return nil
	}
	isListed := make([]bool, len(h.Keys))
	for i := range h.Operations {
		op := &h.Operations[i]
		isNilRead := op.Outcome == histories.Happened && op.F == histories.Read && op.Result == model.NilDatum
		if isNilRead && !isListed[op.Key] {
			isListed[op.Key] = true
			keys = append(keys, op.Key)
		}
	}
	return keys
}

// initialOfSteps returns the initial values of the keys of transactions, unless they are nil. A default that is a map
// gives each key its own value.
func initialOfSteps(h *histories.History, o *Options) map[int32]histories.Datum {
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
