package modeltest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Game describes a random history of a bank, a counter, a fenced lock, a queue with
// acknowledgements, a key with appends, or registers with transactions.
type Game struct {
	Model               *model.Model
	Clients, Operations int
	// Unknown is the share of unknown outcomes. Such an operation takes effect at once, later or
	// never.
	Unknown float64
	// Values is how many different ones there are; 0 means that none repeats. For banks and
	// counters it is the largest amount.
	Values int
	// Variant lets a counter subtract, a key hold lists, and a bank have few accounts and little
	// money.
	Variant bool
	// Wrong is how many results are replaced by earlier or later ones, or are invented.
	Wrong int
	// Lose is the share of updates that are acknowledged and have no effect.
	Lose float64
}

// simulatedObject is the state of the object, written apart from the models.
type simulatedObject struct {
	Game
	r        *rand.Rand
	count    int
	balances []int64
	sum      int64 // or the last token
	text     *string
	list     []histories.Value    // the elements of a key, or the waiting messages
	taken    []histories.Value    // delivered messages
	cells    [2][]histories.Value // all values that each register has had
}

// Play returns a history, and the value that its object had at first.
func (g Game) Play(t testing.TB, r *rand.Rand) (*histories.History, histories.Value) {
	t.Helper()
	o := simulatedObject{Game: g, r: r, cells: [2][]histories.Value{{histories.Nil}, {histories.Nil}}}
	initial := histories.Nil
	if g.Model == model.Bank {
		o.balances = slices.Repeat([]int64{100}, 8)
		if g.Variant {
			o.balances = []int64{3, 0, 2}
		}
		initial = o.balancesValue()
	}
	var events, late []*histories.Event
	pending := make([]*histories.Event, g.Clients)
	applied := make([]bool, g.Clients)
	for begun, busy := 0, 0; begun < g.Operations || busy > 0; {
		if len(late) > 0 && r.IntN(4) == 0 {
			o.applyRequest(late[0])
			late = late[1:]
		}
		switch c := r.IntN(g.Clients); {
		case pending[c] == nil && begun < g.Operations:
			e := histories.Event{Type: histories.Invoke, Process: histories.Process{Client: begun}, Time: histories.UnknownTime}
			e.F, e.Value = o.randomRequest()
			answer := e
			events = append(events, &e)
			pending[c] = &answer
			applied[c] = false
			begun++
			busy++
		case pending[c] == nil:
		case applied[c]:
			events = append(events, pending[c])
			pending[c] = nil
			busy--
		case r.Float64() < g.Unknown:
			e := *pending[c]
			if r.IntN(3) > 0 {
				late = append(late, &e)
			}
			pending[c].Type = histories.Info
			applied[c] = true
		default:
			o.applyRequest(pending[c])
			applied[c] = true
		}
	}
	o.corruptResults(events)
	var b histories.Builder
	for _, e := range events {
		if err := b.Add(e); err != nil {
			t.Fatal(err)
		}
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	return h, initial
}

func (o *simulatedObject) nextValue() int {
	o.count++
	if o.Values > 0 {
		return 1 + o.r.IntN(o.Values)
	}
	return o.count
}

func (o *simulatedObject) randomRequest() (f string, v histories.Value) {
	number := func(n int) histories.Value { return histories.Int(int64(n)) }
	n := o.r.IntN(12)
	switch o.Model {
	case model.FencedLock:
		if n < 7 {
			return "acquire", v
		} else if n < 11 {
			v = histories.Int(o.sum + int64(o.r.IntN(3)/2))
		}
		return "release", v
	case model.Registers:
		var steps []histories.Value
		for range 1 + n%3 {
			key := number(o.r.IntN(len(o.cells)))
			if o.r.IntN(2) == 0 {
				steps = append(steps, histories.List(histories.Keyword("r"), key, v))
			} else {
				steps = append(steps, histories.List(histories.Keyword("w"), key, number(o.nextValue())))
			}
		}
		return "txn", histories.List(steps...)
	case model.AckQueue:
		if n < 3 {
			return "enqueue", number(o.nextValue())
		} else if n < 6 && len(o.taken) > 0 {
			return "ack", o.taken[o.r.IntN(len(o.taken))]
		}
		return "dequeue", v
	}
	if n < 6 {
		return "read", v
	}
	switch o.Model {
	case model.Bank:
		field := func(name string, n int) histories.Pair {
			return histories.Pair{Key: histories.Keyword(name), Value: number(n)}
		}
		return "transfer", histories.Map(field("from", o.r.IntN(len(o.balances))), field("to", o.r.IntN(len(o.balances))), field("amount", o.nextValue()))
	case model.Counter:
		if o.Variant && n < 8 {
			return "add", number(-o.nextValue())
		}
		return "add", number(o.nextValue())
	}
	switch {
	case n == 6:
		return "delete", v
	case n == 7:
		return "write", o.nextWholeValue()
	case n == 8:
		return "cas", histories.List(o.currentValue(), o.nextWholeValue())
	case o.Variant:
		return "append", number(o.nextValue())
	}
	return "append", histories.String(fmt.Sprint("x", o.nextValue()))
}

// nextWholeValue returns a value to write to a key.
func (o *simulatedObject) nextWholeValue() histories.Value {
	if o.Variant {
		return histories.List(histories.Int(int64(o.nextValue())))
	}
	return histories.String(fmt.Sprint(o.nextValue()))
}

func (o *simulatedObject) currentValue() histories.Value {
	switch {
	case o.text != nil:
		return histories.String(*o.text)
	case o.list != nil:
		return histories.List(o.list...)
	}
	return histories.Nil
}

func (o *simulatedObject) set(v histories.Value) {
	o.text = nil
	o.list, _ = v.Elements()
	if !o.Variant && !v.IsNil() {
		text, _ := v.AsString()
		o.text = &text
	}
}

func (o *simulatedObject) balancesValue() histories.Value {
	var pairs []histories.Pair
	for n, balance := range o.balances {
		pairs = append(pairs, histories.Pair{Key: histories.Int(int64(n)), Value: histories.Int(balance)})
	}
	return histories.Map(pairs...)
}

// applyRequest lets an operation take effect, and makes the event its answer.
func (o *simulatedObject) applyRequest(e *histories.Event) {
	if o.Lose > 0 && slices.Contains([]string{"add", "transfer", "enqueue", "append"}, e.F) && o.r.Float64() < o.Lose {
		e.Type = histories.OK
		return
	}
	n, named := e.Value.AsInt()
	ok := true
	switch e.F {
	case "acquire":
		o.sum += 1 + int64(o.r.IntN(2))
		e.Value = histories.Int(o.sum)
	case "release":
		ok = !named || (n == o.sum && n > 0)
	case "enqueue":
		o.list = append(o.list, e.Value)
	case "dequeue":
		if len(o.taken) > 0 && o.r.IntN(4) == 0 {
			e.Value = o.taken[o.r.IntN(len(o.taken))]
		} else if len(o.list) > 0 {
			at := o.r.IntN(len(o.list))
			e.Value = o.list[at]
			o.list = slices.Delete(o.list, at, at+1)
			o.taken = append(o.taken, e.Value)
		}
	case "ack":
		at := slices.Index(o.taken, e.Value)
		if ok = at >= 0; ok {
			o.taken = slices.Delete(o.taken, at, at+1)
		}
	case "transfer":
		fields := map[string]int64{}
		pairs, _ := e.Value.Pairs()
		for _, p := range pairs {
			name, _ := p.Key.Name()
			fields[name], _ = p.Value.AsInt()
		}
		if ok = o.balances[fields["from"]] >= fields["amount"]; ok {
			o.balances[fields["from"]] -= fields["amount"]
			o.balances[fields["to"]] += fields["amount"]
		}
	case "txn":
		e.Value = eachStep(e.Value, func(reads bool, key int64, v *histories.Value) {
			all := o.cells[key]
			if reads {
				*v = all[len(all)-1]
			} else if o.Lose == 0 || o.r.Float64() >= o.Lose {
				o.cells[key] = append(all, *v)
			}
		})
	case "add":
		o.sum += n
	case "write", "delete":
		o.set(e.Value)
	case "cas":
		expected, replacement, _ := e.Value.AsPair()
		if ok = expected == o.currentValue(); ok {
			o.set(replacement)
		}
	case "append":
		if tail, text := e.Value.AsString(); text {
			head, _ := o.currentValue().AsString()
			o.set(histories.String(head + tail))
		} else {
			o.list = append(o.list, e.Value)
		}
	case "read":
		e.Value = o.currentValue()
		if o.Model == model.Bank {
			e.Value = o.balancesValue()
		} else if o.Model == model.Counter {
			e.Value = histories.Int(o.sum)
		}
	}
	e.Type = histories.OK
	if !ok {
		e.Type = histories.Fail
	}
}

// eachStep returns a transaction with the values that visit leaves in its steps.
func eachStep(txn histories.Value, visit func(reads bool, key int64, v *histories.Value)) histories.Value {
	steps, _ := txn.Elements()
	for n := range steps {
		step, _ := steps[n].Elements()
		key, _ := step[1].AsInt()
		visit(step[0] == histories.Keyword("r"), key, &step[2])
		steps[n] = histories.List(step...)
	}
	return histories.List(steps...)
}

// corruptResults makes some results wrong, or likely so.
func (o *simulatedObject) corruptResults(events []*histories.Event) {
	var answers, failed []*histories.Event
	for _, e := range events {
		if e.Type == histories.OK && slices.Contains([]string{"read", "acquire", "dequeue", "txn"}, e.F) {
			answers = append(answers, e)
		} else if e.Type == histories.Fail {
			failed = append(failed, e)
		}
	}
	for n := 0; n < o.Wrong && len(answers) > 0; n++ {
		at := o.r.IntN(len(answers))
		e := answers[at]
		number, isNumber := e.Value.AsInt()
		text, isText := e.Value.AsString()
		switch how := o.r.IntN(6); {
		case e.F == "txn":
			e.Value = eachStep(e.Value, func(reads bool, key int64, v *histories.Value) {
				all := o.cells[key]
				if reads && how < 5 {
					*v = all[min(max(slices.Index(all, *v)+o.r.IntN(4)-2, 0), len(all)-1)]
				}
			})
		case how == 0 && len(failed) > 0:
			failed[o.r.IntN(len(failed))].Type = histories.OK
		case how == 1 && isNumber:
			e.Value = histories.Int(number + int64(o.r.IntN(5)-2))
		case how == 1 && isText:
			e.Value = histories.String(fmt.Sprint(text, "x", 1+o.r.IntN(o.count)))
		case how == 1 && o.Model == model.Bank:
			o.balances[o.r.IntN(len(o.balances))] += int64(o.r.IntN(3) - 1)
			e.Value = o.balancesValue()
		default:
			reach := 2 * o.Clients
			e.Value = answers[min(max(at+o.r.IntN(2*reach+1)-reach, 0), len(answers)-1)].Value
		}
	}
}
