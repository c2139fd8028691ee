package convert

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// calls are the operations of a file that have not returned.
type calls struct {
	open  map[caller]call
	busy  map[caller]bool // clients
	named map[histories.Value]caller
	names int
	spare int
	held  []*timeline.Item // events that wait for the return of an operation; see holdOrEmit
	last  caller           // of the latest call
}

// caller stands for what a return has in common with its call: an id or a client.
type caller int64

func (c *calls) byID(id histories.Value) caller {
	if n, ok := id.AsInt(); ok && n >= 0 {
		return caller(n)
	}
	who, ok := c.named[id]
	if !ok {
		c.names++
		who = caller(-1 - c.names)
		c.named[id] = who
	}
	return who
}

func (c *calls) byClient(p histories.Process) caller {
	if p.IsClient() {
		return caller(p.Client)
	}
	return c.byID(histories.Keyword(p.Name))
}

type call struct {
	f       string
	value   histories.Value
	process histories.Process
	held    *timeline.Item
	skipped bool
}

// pairCallAndReturn matches a call with its return, and completes the event with what the other one
// says. It returns 0 if both are left out.
func (f *file) pairCallAndReturn(it *timeline.Item, m vocab.Meaning, skip string) (n int, err error) {
	c := &f.calls
	if c.named == nil {
		c.named = map[histories.Value]caller{}
		c.open = map[caller]call{}
		c.busy = map[caller]bool{}
	}
	who := c.byClient(it.Process)
	id := f.cols.Get(layout.IDRole)
	byID := f.cols.HasRole(layout.IDRole)
	if byID {
		who = c.byID(id)
	}
	if m == vocab.Called {
		if it.F == vocab.None {
			skip = f.unmappedFunctionReason()
		}
		c.last = who
		if skip != "" {
			f.omitted.countReason(skip)
			c.open[who] = call{skipped: true}
			return 0, nil
		}
		if err := f.setCallValue(it); err != nil {
			return 0, err
		}
		if byID {
			f.assignFreeClient(it)
		}
		c.open[who] = call{f: it.F, value: it.Value, process: it.Process}
		return 1, nil
	}
	asked, ok := c.open[who]
	delete(c.open, who)
	if byID && who < 0 {
		delete(c.named, id)
	}
	if asked.skipped {
		f.skippedReturns++
		return 0, nil
	}
	if !ok && it.F == vocab.None && !it.Process.IsClient() {
		return f.nameEvent(it), nil
	}
	if ok && byID {
		it.Process = asked.process
		delete(c.busy, c.byClient(asked.process))
	} else if byID && it.Type != histories.Info {
		return 0, fmt.Errorf("expected the id of an open call, found %.40q; if the field %s pairs nothing, set --field id=none", id, f.layout.FirstField("id"))
	}
	holdsAnswer := f.layout.Input == f.layout.Output && f.layout.Input != "" // in the field of the function
	hadCondition := it.F == "write" && asked.f == "cas" && f.cols.HasRole(layout.ConditionRole)
	if it.F == "" || holdsAnswer || hadCondition {
		it.F = cmp.Or(asked.f, it.F)
	}
	f.dropUnused(it)
	if !ok || it.Type != histories.OK {
		return 1, nil
	}
	request := timeline.Item{Event: histories.Event{F: it.F, Value: asked.value}}
	err = f.setResponse(&request, it, m)
	if asked.held != nil && request.F != asked.f {
		asked.held.F, asked.held.Value = request.F, request.Value
	}
	return 1, err
}

// assignFreeClient gives a call a client without an open operation. Ids allow several of one client at a time,
// and porcupine needs no clients at all.
func (f *file) assignFreeClient(it *timeline.Item) {
	c := &f.calls
	if it.Process == cell.Nobody || c.busy[c.byClient(it.Process)] {
		if f.trial == nil {
			f.addRoutineNote("calls are paired with returns by their ids; those without a free client get a new number")
		}
		const firstSpare = 1_000_000
		c.spare++
		if it.Process.IsClient() {
			it.Process.Client = firstSpare + c.spare
		} else {
			it.Process.Name += "/" + strconv.Itoa(c.spare)
		}
	}
	c.busy[c.byClient(it.Process)] = true
}

// holdOrEmit delays events while an operation is open whose result will change its call.
func (f *file) holdOrEmit(it *timeline.Item) error {
	c := &f.calls
	if !f.layout.Rewrites || f.layout.Intervals {
		return f.emitEvent(it)
	}
	kept := *it
	kept.Extra = slices.Clone(it.Extra)
	c.held = append(c.held, &kept)
	if it.Type == histories.Invoke {
		if asked, ok := c.open[c.last]; ok {
			asked.held = &kept
			c.open[c.last] = asked
		}
	}
	if len(c.open) > 0 {
		return nil
	}
	return f.releaseHeldEvents()
}

// releaseHeldEvents passes on the events that were delayed.
func (f *file) releaseHeldEvents() error {
	held := f.calls.held
	f.calls.held = nil
	for _, it := range held {
		if err := f.emitEvent(it); err != nil {
			return err
		}
	}
	return nil
}
