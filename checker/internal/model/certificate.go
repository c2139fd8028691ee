package model

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A certificate proves that the operations of one key are linearizable: it lists them in
// an order in which they can have taken effect. Checking one is much simpler than finding
// one. It needs the history, the tables of the functions in each model, and a plain
// object that executes operations one at a time. It shares nothing else with the engines
// except a search in sorted lists.

// Certify checks that order is a certificate for ops, the operations of a key in order of
// invocation. Both hold indexes into History.Operations. The order must contain every
// operation that happened, may contain operations of unknown outcome, and must not contain
// failed ones or reads that returned nothing useful. An operation of unknown outcome that
// is in the order took effect there.
func Certify(h *histories.History, ops []int32, s *Spec, key int32, order []int32) error {
	object, err := newObject(h, s, key)
	if err != nil {
		return err
	}
	stands, err := placedOperations(ops, key, order)
	if err != nil {
		return err
	}
	functions := s.Actions(h)
	latest := int32(-1) // latest invocation so far
	for place, i := range order {
		op := &h.Operations[i]
		if op.Outcome == histories.Failed || SkipsRead(s, op, functions[op.F]) {
			return fmt.Errorf("place %d of the order: operation %d failed or told nothing, and has no place there", place, i)
		}
		if functions[op.F] == NoAction {
			return fmt.Errorf("place %d of the order: %w", place, &UnsupportedError{s.Model, FunctionName(h, op.F)})
		}
		latest = max(latest, op.Invoked)
		if op.Outcome == histories.Happened && op.Completed < latest {
			return fmt.Errorf("place %d of the order: operation %d was over at %d, before one that stands no later was invoked at %d", place, i, op.Completed, latest)
		}
		if err := object.execute(op); err != nil {
			return fmt.Errorf("place %d of the order: operation %d %w", place, i, err)
		}
	}
	for n, i := range ops {
		if op := &h.Operations[i]; !stands[n] && op.Outcome == histories.Happened && !SkipsRead(s, op, functions[op.F]) {
			return fmt.Errorf("operation %d happened and does not stand in the order", i)
		}
	}
	return nil
}

// Replay executes operations of a key in the given order, and returns an error if one cannot have returned what it did.
// Unlike Certify, it does not compare the order with real time.
func Replay(h *histories.History, s *Spec, key int32, order []int32) error {
	object, err := newObject(h, s, key)
	if err != nil {
		return err
	}
	for _, i := range order {
		if err := object.execute(&h.Operations[i]); err != nil {
			return fmt.Errorf("operation %d %w", i, err)
		}
	}
	return nil
}

// placedOperations returns which operations of a key are in an order, and an error unless each is
// there at most once and no others are.
func placedOperations(ops []int32, key int32, order []int32) ([]bool, error) {
	stands := make([]bool, len(ops))
	n := -1 // most operations are near the operations invoked next to them
	for place, i := range order {
		n = LastWith(len(ops), n, func(n int) bool { return ops[n] <= i })
		if n < 0 || ops[n] != i {
			return nil, fmt.Errorf("place %d of the order: operation %d is not one of key %d", place, i, key)
		}
		if stands[n] {
			return nil, fmt.Errorf("place %d of the order: operation %d stands there a second time", place, i)
		}
		stands[n] = true
	}
	return stands, nil
}

// object is the content of a key. It executes operations one at a time.
type object interface {
	// execute executes an operation, or returns an error if it cannot have returned what it
	// did.
	execute(op *histories.Operation) error
}

// newObject returns the object of a key before its first operation.
func newObject(h *histories.History, s *Spec, key int32) (object, error) {
	if s.Model.object == nil {
		return s.Model.Own.newObject(h, s.Start(key))
	}
	return s.Model.object(h, s.Start(key))
}

// mismatchError returns the error for an operation that met something other than it returned.
func mismatchError(met, returned any) error {
	return fmt.Errorf("found %v there, and returned %v", met, returned)
}

// plainRegister holds one value. If it has versions, they rise with each change, by
// exactly one if it counts; a version that no operation returned stays open between two
// limits.
type plainRegister struct {
	data                   *histories.Data
	value                  histories.Datum
	versions, counts       bool
	minVersion, maxVersion int64
}

func (r *plainRegister) execute(op *histories.Operation) error {
	happened := op.Outcome == histories.Happened
	left := op.Argument
	switch op.F {
	case histories.Read:
		if op.Result != r.value {
			return mismatchError(r.data.Unpack(r.value), r.data.Unpack(op.Result))
		}
		return r.checkVersion(op)
	case histories.CAS:
		if op.Argument != r.value {
			if happened {
				return mismatchError(r.data.Unpack(r.value), r.data.Unpack(op.Argument))
			}
			return nil
		}
		left = op.Result
	}
	// A write or compare-and-set of the current value may change nothing.
	if left != r.value {
		r.minVersion++
	}
	if !r.counts {
		r.maxVersion = math.MaxInt64
	} else if r.maxVersion != math.MaxInt64 {
		r.maxVersion++
	}
	r.value = left
	if happened {
		return r.checkVersion(op)
	}
	return nil
}

// checkVersion compares the version that an operation returned with the versions that the object
// can have.
func (r *plainRegister) checkVersion(op *histories.Operation) error {
	if !r.versions || op.Version == histories.UnknownVersion {
		return nil
	}
	if op.Version < r.minVersion || op.Version > r.maxVersion {
		met := fmt.Sprint("version ", r.minVersion)
		if r.minVersion != r.maxVersion {
			met = fmt.Sprintf("a version from %d to %d", r.minVersion, r.maxVersion)
		}
		return mismatchError(met, fmt.Sprint("version ", op.Version))
	}
	r.minVersion, r.maxVersion = op.Version, op.Version
	return nil
}

// plainMutex is held or free.
type plainMutex struct{ held bool }

func (m *plainMutex) execute(op *histories.Operation) error {
	acquire := op.F == histories.Acquire
	if op.Outcome == histories.Happened && m.held == acquire {
		if acquire {
			return errors.New("acquired a mutex that was held")
		}
		return errors.New("released a mutex that was free")
	}
	m.held = acquire // if it was so before, an unknown operation did nothing
	return nil
}

// plainCounter is a sum.
type plainCounter struct {
	data *histories.Data
	sum  int64
}

func (c *plainCounter) execute(op *histories.Operation) error {
	if op.F == histories.Add {
		n, ok := c.data.Unpack(op.Argument).AsInt()
		if !ok {
			return fmt.Errorf("added %v, which is no integer", c.data.Unpack(op.Argument))
		}
		c.sum += n
		return nil
	}
	// An absent counter reads as nil: nothing was added yet.
	value := c.data.Unpack(op.Result)
	if n, ok := value.AsInt(); (!ok && !value.IsNil()) || n != c.sum {
		return mismatchError(c.sum, value)
	}
	return nil
}

// plainSet holds each element with the number of the last read that returned it, so that
// an element that a read lists twice is not counted twice.
type plainSet struct {
	data  *histories.Data
	seen  map[histories.Datum]int
	reads int
}

func (s *plainSet) execute(op *histories.Operation) error {
	if op.F == histories.Add {
		s.seen[op.Argument] = s.reads
		return nil
	}
	value := s.data.Unpack(op.Result)
	s.reads++
	different := 0
	var err error
	isCollection := value.EachElement(func(e histories.Value) {
		datum, isKnown := s.data.Find(e)
		last, isThere := s.seen[datum]
		if !isKnown || !isThere {
			err = cmp.Or(err, fmt.Errorf("returned %v, which was not in the set", e))
		} else if last != s.reads {
			s.seen[datum] = s.reads
			different++
		}
	})
	if !isCollection && !value.IsNil() {
		return fmt.Errorf("returned %v, which is no list or set of elements", value)
	}
	if err != nil {
		return err
	}
	if different != len(s.seen) {
		return mismatchError(fmt.Sprint(len(s.seen), " elements"), fmt.Sprint(different, " of them"))
	}
	return nil
}
