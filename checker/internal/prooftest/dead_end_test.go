package prooftest

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestEveryDeadEndIsTrue(t *testing.T) {
	found := map[checker.Model]int{}
	for _, generator := range generators {
		for seed := range uint64(scale.Count(t, generator.histories/5)) {
			for _, p := range proofsOf(t, generator.draw(dice{rand.New(rand.NewPCG(seed, 2)), t})) {
				if p.DeadEnd == nil || p.DeadEnd.Earlier > 0 {
					continue
				}
				found[p.options.Model]++
				p.all = operationsOf(p.history) // a dead end goes by what the clients saw
				if err := p.confirmDeadEnd(); err != nil {
					t.Fatalf("%s, seed %d: %v\n%+v\n%v", generator.name, seed, err, *p.DeadEnd, p)
				}
			}
		}
	}
	t.Log(found)
	for _, model := range checker.Models() {
		hasState := model.Subject() == verdicts.OfObjects || model.Subject() == verdicts.OfTransactions
		if hasState && found[model] == 0 && scale.HasFloors(t) {
			t.Errorf("no history of the model %v had a dead end", model)
		}
	}
}

func (p *proof) confirmDeadEnd() error {
	d := p.DeadEnd
	stuck := p.invokedAt(d.Operation)
	var order []*operation
	for _, step := range d.Order {
		order = append(order, p.invokedAt(step.Operation))
	}
	isEarlier := func(op *operation) bool { return op.happened() && op.Completed < stuck.Completed }
	others := filter(p.all, func(op *operation) bool {
		return op != stuck && op.key == stuck.key && (op.isUpdate() || slices.Contains(order, op))
	})
	switch {
	case !some(p.Witness, func(w checker.Witness) bool { return w.Index == d.Operation }):
		return errors.New("the operation is not in the witness")
	case !p.isValidOrder(order):
		return errors.New("the order is not valid")
	case p.options.Model != checker.AckQueue && !every(filter(others, isEarlier), func(op *operation) bool { return slices.Contains(order, op) }):
		return errors.New("the order lacks an operation that completed earlier")
	case d.Missed != nil && !some(order, func(op *operation) bool { return int(op.Invoked) == *d.Missed && op.isUpdate() }):
		return errors.New("what was missed is no write of the order")
	case every(p.all, func(op *operation) bool { return op.Version == noVersion }) && p.canPlace(stuck, others, p.start(stuck.key)):
		return errors.New("the operation can be placed")
	}
	for _, result := range d.Possible {
		changed := *stuck
		changed.result = result
		if !p.canPlace(&changed, others, p.start(stuck.key)) {
			return fmt.Errorf("the operation could not have returned %v", result)
		}
	}
	return nil
}

func (p *proof) start(key value) value { return cmp.Or(p.options.Initial[key], p.options.Default) }

func (p *proof) isValidOrder(order []*operation) bool {
	var states []value
	for n, op := range order {
		if n == 0 {
			states = []value{p.start(op.key)}
		}
		var next []value
		for _, state := range states {
			next = append(next, p.stepSerially(state, op)...)
		}
		states = next
		if len(states) == 0 || some(order[n+1:], func(later *operation) bool { return later.happened() && later.precedes(op) }) {
			return false
		}
	}
	return true
}

// canPlace tries every order for one that has an operation and all others that completed before it.
func (p *proof) canPlace(target *operation, others []*operation, state value) bool {
	type attempt struct {
		left  string
		state value
	}
	tried := map[attempt]bool{}
	var try func(left []*operation, state value) bool
	try = func(left []*operation, state value) bool {
		if !some(left, func(op *operation) bool { return op.happened() && op.Completed <= target.Completed }) {
			return true
		}
		here := attempt{fmt.Sprint(left), state}
		if tried[here] {
			return false
		}
		tried[here] = true
		return some(left, func(op *operation) bool {
			rest := filter(left, func(other *operation) bool { return other != op })
			isEnabled := !some(rest, func(other *operation) bool { return other.happened() && other.precedes(op) })
			return isEnabled && some(p.stepSerially(state, op), func(next value) bool { return try(rest, next) })
		})
	}
	return try(append(slices.Clone(others), target), state)
}

func (p *proof) stepSerially(state value, op *operation) []value {
	if op.function == "txn" {
		return p.stepTransaction(state, op)
	}
	step := machines[p.options.Model]
	if step == nil {
		step = stepKeyValue
	}
	return step(state, op, op.happened())
}

func (p *proof) stepTransaction(state value, op *operation) []value {
	pairs, _ := state.Pairs()
	held := map[value]value{}
	for _, pair := range pairs {
		held[pair.Key] = pair.Value
	}
	for _, step := range elements(cmp.Or(op.result, op.argument)) {
		kind, _ := elements(step)[0].Name()
		key, given := elements(step)[1], elements(step)[2]
		found, wasWritten := held[key]
		if _, isMap := p.options.Default.Pairs(); !wasWritten && !isMap {
			found = p.start(key)
		}
		switch kind {
		case "append":
			held[key] = histories.List(append(elements(found), given)...)
		case "w":
			held[key] = given
		default:
			if !op.result.IsNil() && found != given && (!found.IsNil() || given != histories.List()) {
				return nil
			}
		}
	}
	pairs = nil
	for key, v := range held {
		pairs = append(pairs, histories.Pair{Key: key, Value: v})
	}
	return []value{histories.Map(pairs...)}
}
