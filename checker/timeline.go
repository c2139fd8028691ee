package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/drawing"
	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/readpath"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Timeline places the operations of a history in the order of each key's states, for
// drawing the history. It judges nothing and agrees with the verdict, which uses the same
// rules.
type Timeline struct {
	// Seen holds what each operation of the history wrote or saw, by index into
	// History.Operations.
	Seen []Sighting
	// Orders holds the states of each key in their order, by index into History.Keys; an
	// order without states is not known.
	Orders []StateOrder
	// Broken holds, for operations that contradict one order by themselves, the kind of
	// anomaly that they are part of.
	Broken map[int32]Kind
	// Faults are the faults injected into the system, in order.
	Faults []FaultWindow
}

// Sighting is one operation's place in its key's order.
type Sighting struct {
	// Place is the number of the state that was written or seen: 0 is the initial value;
	// NoPlace if the order is not known or does not include the operation.
	Place int32
	// Missed is the operation that made a newer state known before this read began,
	// NoPlace for fresh reads; see Verdict.StalenessMS.
	Missed int32
	// Lag is how long the newer state had been known, in nanoseconds, -1 if the history
	// has no times or the read was fresh; Behind is how many states the read was behind.
	Lag    int64
	Behind int32
}

// NoPlace marks something that has no place in an order.
const NoPlace int32 = -1

// StateOrder is the order of one key's states, the initial one first.
type StateOrder struct {
	States []PlacedState
	// Undecided explains why the order is not known.
	Undecided string
}

// PlacedState is one value that a key had.
type PlacedState struct {
	Value   histories.Datum
	Version int64
	// Write is the operation that wrote the value, Known the one whose completion proves
	// that it was there; NoPlace if there is none.
	Write, Known int32
}

// FaultWindow is one fault in the system, from the first event that reports its start to
// the last one that reports its end.
type FaultWindow struct {
	Name    string
	Targets []string
	// From and To are nanoseconds since the start of the run; From is
	// histories.UnknownTime if the history has no times, To is histories.OpenTime if the
	// fault was never stopped.
	From, To int64
	// Start and Stop are the same as positions in the history; Stop is histories.Open if
	// the fault was never stopped.
	Start, Stop int32
	// Text describes the fault.
	Text string
	// Effect says what happened to a target, such as "was cut off". It is empty unless the fault takes
	// its targets out of the cluster.
	Effect string
}

// NewTimeline returns the timeline of a history that was judged with the same options.
// Models other than registers have no order of states; for them it contains only the
// faults.
func NewTimeline(h *histories.History, o Options) (*Timeline, error) {
	_, s, err := prepare.NewSpec(h, &o)
	if err != nil {
		return nil, err
	}
	t := &Timeline{
		Seen: make([]Sighting, len(h.Operations)), Orders: make([]StateOrder, len(h.Keys)),
		Broken: make(map[int32]Kind),
	}
	for i := range t.Seen {
		t.Seen[i] = Sighting{Place: NoPlace, Missed: NoPlace, Lag: -1}
	}
	for _, f := range recorded.WithUnfamiliarFaults(h) {
		t.Faults = append(t.Faults, FaultWindow{f.Name, f.Targets, f.From, f.To, f.Start, f.Stop, f.String(), f.Effect()})
	}
	if !s.Model.Register {
		return t, nil
	}
	h, _ = prepare.WithDeletesAsWrites(h, &s)
	t.place(h, &s)
	paths := recorded.ReadPaths(h)
	if len(paths) < 2 || readpath.AreTooMany(h, paths) {
		paths = []int16{order.EveryPath}
	}
	index := prepare.State{}.IndexOf(h, catalog.Register, &o)
	for _, p := range paths {
		t.measure(h, &s, prepare.OnPath(index, p), p)
	}
	return t, nil
}

// place numbers the states as seen by all paths together, so that a number means the same
// state on every path.
func (t *Timeline) place(h *histories.History, s *model.Spec) {
	v := order.NewView(h, order.EveryPath)
	seen := order.Place(&v, s, func(key int32, states []order.State, known []int32, undecided string) {
		if t.Orders[key].Undecided = undecided; undecided != "" {
			return
		}
		for n, st := range states {
			t.Orders[key].States = append(t.Orders[key].States, PlacedState{st.Value, st.Version, st.Op, known[n]})
		}
	})
	for i := range t.Seen {
		if t.Orders[h.Operations[i].Key].States != nil {
			t.Seen[i].Place = seen[i]
		}
	}
}

// measure records what the reads of one path missed and contradict, as in the verdict on
// that path.
func (t *Timeline) measure(h *histories.History, s *model.Spec, index *written.Index, path int16) {
	v := order.NewView(h, path)
	found := order.Find(&v, s, histories.Open)
	for _, f := range found.Flaws {
		broken := f.Ops
		if f.Kind != verdicts.KindFork {
			broken = f.Ops[len(f.Ops)-1:]
		}
		for _, i := range broken {
			t.Broken[i] = f.Kind
		}
	}
	for key := range v.Keys {
		found.MeasureByValue(index, int32(key))
	}
	for _, r := range order.MeasureStaleness(found).Stale {
		t.Seen[r.Op].Missed, t.Seen[r.Op].Lag, t.Seen[r.Op].Behind = r.Missed, r.Lag, r.Behind
	}
	from := recorded.FinalReads(h)
	for i := range t.Seen {
		if op := &h.Operations[i]; t.Seen[i].Missed != NoPlace && op.Invoked > from {
			t.Broken[int32(i)] = verdicts.KindStuck
		}
	}
}

// Describe returns an operation as a proof shows it, but without Text. operation is an index into
// History.Operations.
func Describe(h *histories.History, operation int32) Witness {
	x := explain.Explainer{History: h}
	return x.Fields(operation)
}

// Visualize returns porcupine's drawing of a few operations, with each key separate: an
// HTML page with the orders that the search tried and where each of them ended.
// Operations are indexes into History.Operations; the writes of the values that they
// returned are added, since without them every read would return a value that was never
// written. Times in the drawing are positions in the history.
func Visualize(h *histories.History, o Options, operations []int32) ([]byte, error) {
	return drawing.Draw(h, &o, operations)
}
