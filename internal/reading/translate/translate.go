// Package translate turns the requests of a plan into the events of a history. All kinds of logs go through one
// timeline, which orders the events and numbers the clients.
package translate

import (
	"errors"
	"math"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A Summary is what the translation has shown.
type Summary struct {
	// Origin is the time in the files that is time 0 of the history.
	Origin int64
	// ClientNames has the names that were replaced by numbers.
	ClientNames []string
	// Anonymous is set if some operation does not say whose it is.
	Anonymous bool
	// HasCloseOperations is set if an operation is called so soon after the end of another that rounding may hide an overlap.
	HasCloseOperations bool
	// Indexed is set if the file numbers its events, and IsByFile if they have its order.
	Indexed, IsByFile bool
	// Initial is the initial value of the keys, in the unit of the history's amounts.
	Initial histories.Value
	// Examples say how some lines were read.
	Examples []string
}

// Events passes the events of a plan to take, in their final order. An item is valid until take returns.
func Events(p *plan.Plan, a *plan.Account, keepsExtras bool, take func(*timeline.Item) error) (Summary, error) {
	o, err := collect(p, a, keepsExtras)
	if err != nil {
		return o.Summary, err
	}
	found, err := o.deliver(take)
	if found.Split > 0 {
		// A converted file cannot say that two client numbers belong together. So a check of the original files may find more.
		a.Note("operations that count as concurrent with their client's previous one, and have a new client number: %d", found.Split)
	}
	return o.Summary, err
}

// History returns the history of a plan. The warnings stay in the account.
func History(p *plan.Plan, a *plan.Account) (*histories.History, Summary, error) {
	o, err := collect(p, a, false)
	if err != nil {
		return nil, o.Summary, err
	}
	var b histories.Builder
	b.Expect(o.timeline.N)
	histories.ExpectFaults(&b, o.timeline.Faults())
	origins := &origins{numbers: map[wording]int32{}, operations: make([]origin, 0, o.timeline.N)}
	callers := make([]int32, 0, o.timeline.N)
	position := 0
	found, err := o.deliver(func(it *timeline.Item) error {
		if err := b.AddAt(&it.Event, it.Line); err != nil {
			return it.WithLocation(err)
		}
		if it.Type == histories.Invoke && it.Process.IsClient() {
			origins.add(position, it, len(p.Table.Files) > 1)
			callers = append(callers, int32(it.Process.Client))
		}
		position++
		return nil
	})
	if err != nil {
		return nil, o.Summary, err
	}
	h, err := b.History()
	if err != nil {
		return nil, o.Summary, err
	}
	h.ClientsOverlap = found.Split > 0
	if h.ClientsOverlap {
		for i, session := range found.Sessions {
			h.Operations[i].Process = session
		}
	}
	h.ClientNames = clientNames(h, callers, found.Names)
	h.Origins = origins
	h.ClockError = p.ClockError
	return h, o.Summary, nil
}

// collect translates all requests.
func collect(p *plan.Plan, a *plan.Account, keepsExtras bool) (*output, error) {
	o := &output{Plan: p, Account: a, timeline: timeline.New(), keepsExtras: keepsExtras, firstTime: math.MaxInt64}
	o.Summary.Initial = p.Initial
	if err := o.chooseOrder(); err != nil {
		return o, err
	}
	if err := translateMarkers(o); err != nil {
		return o, err
	}
	requests := p.Requests
	if slices.ContainsFunc(requests, plan.Request.IsMarker) {
		requests = slices.DeleteFunc(slices.Clone(requests), plan.Request.IsMarker)
	}
	translate := map[vocab.Kind]func(*output, []plan.Request) error{
		vocab.Requests: translateRequests, vocab.Messages: translateMessages, vocab.Locks: translateLocks, vocab.Polls: translatePolls,
	}
	return o, translate[p.Kind](o, requests)
}

const needsRealTime = "expected invokes, or the times of call and return; without them only the order of each client is known, " +
	"so check a level without real time, such as --require causal or sequential, and set no condition or limit on time; " +
	"if the operations ran one at a time, in the order of the lines, set --order file"

// errNeedsRealTime names the field that should have the times, if there is one.
func (o *output) errNeedsRealTime() error {
	for _, c := range o.Table.Columns {
		if c.Count > 0 && !cell.IsTime(c.At(c.First)) && o.MayHaveRole(vocab.Call, c.Name) {
			return o.Table.Errorf(c.First, "expected a time such as 1500 or 2026-03-02T10:00:00Z, but %s", cell.DescribeValue(c.Name, c.At(c.First)))
		}
	}
	return o.Table.Errorf(0, needsRealTime)
}

var noRealTime = histories.Note{
	Code: histories.CodeNoRealTime,
	Text: "operations have no invokes, so only the order of each client is known; levels with real time are not decided",
}

// chooseOrder decides whether the positions of the lines or their times order the events.
func (o *output) chooseOrder() error {
	isStated := o.Order == mapping.ByFile
	needsTimes := len(o.Table.Files) > 1 || o.ClockError > 0 || o.Order == mapping.ByTime
	areEvents := o.Kind == vocab.Requests && (o.HasCalls || o.hasOnlyCompletions())
	o.isByFile = o.IsUntimed || !o.Clock.IsSet || (!needsTimes && (areEvents || isStated))
	o.IsByFile = o.isByFile
	switch {
	case o.IsUntimed && (isStated || !slices.ContainsFunc(o.Requests, isOperation)):
	case o.IsUntimed && (!o.AllowsUntimed || o.Timed || o.ClockError > 0):
		return o.errNeedsRealTime()
	case o.IsUntimed:
		o.Warnings = append(o.Warnings, noRealTime)
	case needsTimes && o.isByFile:
		return o.Table.Errorf(0, "expected a time, by which the events are ordered, found none")
	case isStated && o.HasSpans() && !o.HasCalls:
		return errors.New("--order file needs events, and these records are whole operations, which only their times can order")
	case o.isByFile && o.hasOnlyCompletions():
		o.Note("there are only completions, so each transaction counts as running alone, in the order of the file; levels with real time, such as the default, rest on that")
	case o.isByFile:
	case o.ClockError > 0:
		o.Describe("ordered by time; operations at most %v apart count as concurrent", o.ClockError)
	default:
		o.Describe("ordered by time, as from one clock; for several, set --clock-error")
	}
	return nil
}

func isOperation(r plan.Request) bool { return !r.IsMarker() }

// hasOnlyCompletions reports whether the lines are transactions without invokes, as Elle allows.
func (o *output) hasOnlyCompletions() bool {
	isOther := func(r plan.Request) bool { return !r.IsMarker() && r.Name != "txn" && r.Name != "" }
	hasOneTime := o.Clock.IsSet && !o.HasOwnNames
	return o.Kind == vocab.Requests && !o.HasSpans() && !hasOneTime && !slices.ContainsFunc(o.Requests, isOther)
}

// clientNames returns what the files call the clients of a history. callers has the number with which each operation was
// passed to the builder, which renumbers a client after an unknown outcome.
func clientNames(h *histories.History, callers []int32, nameOfCaller map[int32]string) map[int32]string {
	names := map[int32]string{}
	for i, caller := range callers {
		process := h.Operations[i].Process
		switch name, isNamed := nameOfCaller[caller]; {
		case isNamed && name == "":
			names[process] = "a client"
		case isNamed:
			names[process] = name
		case process != caller:
			names[process] = strconv.Itoa(int(caller))
		}
	}
	return names
}
