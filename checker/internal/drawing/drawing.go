package drawing

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// MaxOperations is the most operations that a drawing by porcupine can have: its verbose
// search keeps every partial order that it finds and may exceed its time limit with more.
const MaxOperations = 48

// visualizeTime limits porcupine's search for one drawing.
const visualizeTime = time.Second

// ErrTooLarge is returned if there are too many operations to draw.
var ErrTooLarge = fmt.Errorf("expected at most %d operations to draw", MaxOperations)

// Draw returns porcupine's drawing of a few operations as an HTML page. checker.Visualize has the details.
func Draw(h *histories.History, o *prepare.Options, operations []int32) ([]byte, error) {
	m, s, err := prepare.NewSpec(h, o)
	if err != nil {
		return nil, err
	}
	if m.Subject != verdicts.OfObjects {
		return nil, fmt.Errorf("porcupine cannot draw the model %s", s.Model)
	}
	h, _ = prepare.WithDeletesAsWrites(h, &s)
	s.Model = cmp.Or(s.Model.ByValue, s.Model) // a few operations skip versions, which it may not allow
	operations = withWriters(h, operations)
	if len(operations) > MaxOperations {
		return nil, ErrTooLarge
	}
	d, err := newDrawing(h, &s, operations)
	if err != nil {
		return nil, err
	}
	_, info := porcupine.CheckOperationsVerbose(d.model(), d.history, visualizeTime)
	var out bytes.Buffer
	if err := porcupine.Visualize(d.model(), info, &out); err != nil {
		return nil, err
	}
	// The legend is too narrow for its link in most fonts.
	return bytes.Replace(out.Bytes(), []byte("</style>"), []byte("#legend svg { overflow: visible; margin-right: 60px; }\n</style>"), 1), nil
}

// withWriters adds the first write of each value that one of the operations
// returned and none of them wrote.
func withWriters(h *histories.History, operations []int32) []int32 {
	missing := make(map[recorded.KeyedDatum]bool)
	for _, i := range operations {
		if op := &h.Operations[i]; op.F == histories.Read && op.Outcome == histories.Happened {
			missing[recorded.KeyedDatum{Key: op.Key, Value: op.Result}] = true
		}
	}
	for _, i := range operations {
		if op := &h.Operations[i]; order.Writes(op) {
			delete(missing, recorded.KeyedDatum{Key: op.Key, Value: model.Written(op)})
		}
	}
	out := slices.Clone(operations)
	for i := range h.Operations {
		op := &h.Operations[i]
		if len(missing) == 0 {
			break
		}
		if at := (recorded.KeyedDatum{Key: op.Key, Value: model.Written(op)}); order.Writes(op) && missing[at] {
			out = append(out, int32(i))
			delete(missing, at)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// drawing is the input for porcupine's drawing.
type drawing struct {
	h        *histories.History
	machines map[int32]model.Machine
	history  []porcupine.Operation
}

// drawn is one call with the machine of its key, since porcupine's model is one
// for all keys.
type drawn struct {
	model.Call
	key int32
}

// drawnState is the state of one key; the key is not known before its first call.
type drawnState struct {
	state uint64
	begun bool
}

func newDrawing(h *histories.History, s *model.Spec, operations []int32) (*drawing, error) {
	d := &drawing{h: h, machines: make(map[int32]model.Machine)}
	byKey := make(map[int32][]int32)
	var clients []int32 // porcupine draws a row for each number up to the highest, so the clients are numbered anew
	for _, i := range operations {
		byKey[h.Operations[i].Key] = append(byKey[h.Operations[i].Key], i)
		clients = xslices.AppendNew(clients, h.Operations[i].Process)
	}
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		p, err := model.Compile(h, byKey[key], s, key)
		if err != nil {
			return nil, err
		}
		d.machines[key] = p.Machine
		for _, c := range p.Calls {
			if _, register := p.Machine.(model.RegisterMachine); register && h.Operations[c.Op].F == histories.CAS {
				// The write of the expected value may not be included. Treating this as a
				// write only allows more orders.
				c.Action, c.Arg = model.ActWrite, c.Res
			}
			end := int64(c.Completed)
			if c.Completed == histories.Open {
				end = math.MaxInt64
			}
			d.history = append(d.history, porcupine.Operation{
				ClientId: slices.Index(clients, h.Operations[c.Op].Process), Input: &drawn{c, key}, Call: int64(c.Invoked), Return: end,
			})
		}
	}
	return d, nil
}

func (d *drawing) model() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return drawnState{} },
		Partition: func(all []porcupine.Operation) [][]porcupine.Operation {
			byKey := make(map[int32][]porcupine.Operation)
			for _, op := range all {
				byKey[op.Input.(*drawn).key] = append(byKey[op.Input.(*drawn).key], op)
			}
			return xslices.ValuesByKey(byKey)
		},
		Step: func(state, input, _ any) (bool, any) {
			c, at := input.(*drawn), state.(drawnState)
			m := d.machines[c.key]
			if !at.begun {
				at.state = m.Start()
			}
			next, ok := m.Step(at.state, &c.Call)
			return ok, drawnState{next, true}
		},
		DescribeOperation: func(input, _ any) string {
			x := explain.Explainer{History: d.h}
			c := input.(*drawn)
			op := &d.h.Operations[c.Op]
			text := fmt.Sprintf("%s: %s (%s)", d.h.DescribeClient(op.Process), x.Deed(op), words.Number(d.h, op))
			if !c.Known {
				text += ", outcome unknown"
			}
			return plain(text)
		},
		DescribeState: func(state any) string { return d.describe(state.(drawnState)) },
	}
}

// describe returns a state as text. Only for registers the key, and so the machine, may
// be unknown.
func (d *drawing) describe(s drawnState) string {
	if !s.begun {
		return "initial"
	}
	for _, m := range d.machines {
		if own, ok := m.(interface{ Describe(uint64) string }); ok && len(d.machines) == 1 {
			return plain(own.Describe(s.state))
		}
		if _, ok := m.(model.RegisterMachine); !ok {
			return fmt.Sprintf("state %d", s.state)
		}
	}
	return plain(d.h.Label(d.h.Data.Unpack(histories.Datum(s.state))))
}

// plain replaces characters that a page could interpret as markup. porcupine's page
// inserts descriptions into its tooltips as HTML, and values are untrusted data.
func plain(s string) string {
	return strings.NewReplacer("<", "‹", ">", "›", "&", "＆", "`", "'").Replace(s)
}
