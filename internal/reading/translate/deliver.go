package translate

import (
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// deliver passes the events to take in their order, with their times counted from the origin.
func (o *output) deliver(take func(*timeline.Item) error) (timeline.Findings, error) {
	ordering := timeline.Ordering{ClockError: o.ClockError, Rounding: o.Clock.Rounding, Stamped: o.Clock.Stamped, AreRows: !o.HasCalls}
	var realTimes []int64
	if o.isByFile {
		ordering = timeline.Ordering{KeepsNumbers: true}
		realTimes = o.realTimes()
		if err := o.checkIndexes(); err != nil {
			return timeline.Findings{}, err
		}
	}
	const year2001 = 1e18
	if isDateOrNegative := o.firstTime < 0 || o.firstTime >= year2001; isDateOrNegative && o.firstTime != math.MaxInt64 {
		o.Origin = o.firstTime
	}
	shared := xslices.ConvertAll(o.shared.Values, sharedFields.fields)
	found, err := o.timeline.InOrder(ordering, func(it *timeline.Item) error {
		if o.isByFile {
			it.Time = realTimes[min(max(it.Time/2, 0), int64(len(realTimes)-1))]
		}
		o.rebase(it)
		switch {
		case it.Shared == 0:
		case len(it.Extra) == 0:
			it.Extra = shared[it.Shared-1]
		default:
			it.Extra = slices.Concat(it.Extra, shared[it.Shared-1])
		}
		return take(it)
	})
	o.ClientNames = found.Replaced
	o.HasCloseOperations = found.HasCloseOperations
	return found, err
}

// rebase makes the times of an event count from the origin.
func (o *output) rebase(it *timeline.Item) {
	if it.Time <= timeline.UnknownStart {
		it.Time = histories.UnknownTime
		return
	}
	it.Time -= o.Origin
	if it.Process.IsClient() || o.Origin == 0 {
		return
	}
	for i, field := range it.Extra {
		earliest, isNumber := field.Value.AsInt()
		countsFromStart := o.Origin > 0 && earliest < o.Origin/2
		if field.Name == vocab.EarliestField && isNumber && !countsFromStart {
			it.Extra = slices.Clone(it.Extra)
			it.Extra[i].Value = histories.Int(max(0, earliest-o.Origin))
		}
	}
}

// realTimes returns the time of each row, for the positions that span returns. It also finds the first time.
func (o *output) realTimes() []int64 {
	o.firstTime = math.MaxInt64
	if !o.Clock.IsSet || o.IsUntimed {
		return slices.Repeat([]int64{plan.NoTime}, o.Table.Len())
	}
	for _, t := range o.Clock.Starts {
		o.noteTime(t)
	}
	return o.Clock.Starts
}

// checkIndexes returns an error if the numbers of the lines contradict their order. Without real time, only the order
// within each client counts, and a time may serve as the number.
func (o *output) checkIndexes() error {
	if o.IsUntimed {
		return o.checkOrderOfClients()
	}
	last := int64(-1)
	for row := range o.Table.Len() {
		index, ok := o.Fields[vocab.Index].At(row).AsInt()
		if !ok || index < 0 {
			continue
		}
		if index <= last {
			return o.Table.Errorf(row, "expected an index above %d, found %d; sort the file by them, or set --order time", last, index)
		}
		last = index
		o.Indexed = true
	}
	return nil
}

func (o *output) checkOrderOfClients() error {
	field := slices.Concat(o.Fields[vocab.Time], o.Fields[vocab.Index])
	latest := map[timeline.Client]int64{}
	for _, r := range slices.DeleteFunc(slices.Clone(o.Requests), plan.Request.IsMarker) {
		number, ok := r.In(field).AsInt()
		if !ok {
			continue
		}
		client := timeline.Client{File: o.fileOf(r), Name: o.Name(r, vocab.Process)}
		if before, isKnown := latest[client]; isKnown && number < before {
			return o.errorAt(r, "expected the operations of client %s in their order, but %s goes back; sort the file by it", client.Name, field)
		}
		latest[client] = number
	}
	return nil
}
