package verify

import (
	"errors"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Objects says what the keys of a history hold, and which reads count.
type Objects struct {
	// At most one of these four is set. Without any, clients write, compare and set, delete and append.
	AreSets, AreCounters, AreBanks bool
	UserModel                      *UserModel
	// AreCaches is set if nodes only cache what a store has, as Kafka's brokers do. Even a leader may then lag.
	AreCaches bool
	Initial   func(key int32) histories.Datum
	// Path is the path whose reads count, as an index into History.Paths, or AllPaths.
	Path int16
	// IgnoresNilReads is set if a read of nil stands for an unknown result, as in the histories of Knossos.
	IgnoresNilReads bool
	// AllowsStuckNodes is set if the user accepts stale final reads.
	AllowsStuckNodes bool
	// areFolders is set only by Coordination.ReplayOfFolders.
	areFolders bool
}

// AllPaths is the Path with which all reads count.
const AllPaths int16 = -1

// nilDatum is nil in every history.
const nilDatum histories.Datum = 0

// isRead reports whether an operation only looks at its key, and so may be stale.
func (o *Objects) isRead(op *histories.Operation) bool {
	if o.UserModel != nil {
		return o.UserModel.IsRead[op.F]
	}
	return op.F == histories.Read
}

// keepsAllChanges reports whether no change overwrites an earlier one.
func (o *Objects) keepsAllChanges() bool {
	areSums := o.AreCounters || o.AreBanks
	return areSums || o.AreSets || o.areFolders
}

// areRegisters reports whether a write leaves the value that valueLeftBy returns, unless it is an append.
func (o *Objects) areRegisters() bool { return !o.keepsAllChanges() && o.UserModel == nil }

// counts reports whether an operation may have a place in an order.
func (o *Objects) counts(op *histories.Operation) bool {
	if !o.isRead(op) {
		return op.Outcome != histories.Failed
	}
	isOnPath := o.Path == AllPaths || op.Path == o.Path || op.F != histories.Read // only the function "read" has paths
	isUnknownResult := o.IgnoresNilReads && op.Result == nilDatum
	return isOnPath && op.Outcome == histories.Happened && !isUnknownResult
}

// object is the content of a key. It executes one operation at a time.
type object interface {
	// execute returns an error if the operation cannot have returned what it did. isChange is false for a read, and
	// for an update without effect, such as the addition of an element that is already there.
	execute(op *histories.Operation) (isChange bool, err error)
}

func (o *Objects) newObject(h *histories.History, key int32) object {
	initial := o.Initial(key)
	switch {
	case o.AreSets:
		s := &set{h: h, lastRead: map[histories.Value]*histories.Operation{}}
		h.Data.Unpack(initial).EachElement(func(element histories.Value) { s.lastRead[element] = nil })
		return s
	case o.AreCounters:
		sum, _ := h.Data.Unpack(initial).AsInt()
		return &counter{h: h, sum: sum, returnsSums: slices.Contains(h.Functions, "add-and-get")}
	case o.AreBanks:
		return newBank(h, h.Data.Unpack(initial))
	case o.UserModel != nil:
		return &userObject{h: h, model: o.UserModel, state: o.UserModel.Start(h.Data.Unpack(initial))}
	case slices.Contains(h.Functions, "append"):
		return &appendable{h: h, value: h.Data.Unpack(initial)}
	}
	return &register{value: initial, lowest: lowestVersion}
}

// The ways in which an operation does not fit the state of its key.
var (
	ErrWrongValue   = errors.New("finds another value there")
	ErrWrongVersion = errors.New("has a version that does not fit there")
	ErrOverdrawn    = errors.New("needs a negative balance there")
)

// register holds one value. Each change of the value gets a higher version. A write of the same value may keep the version.
type register struct {
	value histories.Datum
	// The version is at least lowest. It is exactly that if an operation has returned it since the last write.
	lowest  int64
	isExact bool
}

// lowestVersion is the version of a key that was never written, in the stores that count from the lowest number.
const lowestVersion = -1

func (r *register) execute(op *histories.Operation) (isChange bool, err error) {
	readsOtherValue := op.F == histories.Read && op.Result != r.value
	expectsOtherValue := op.F == histories.CAS && op.Argument != r.value
	if readsOtherValue || expectsOtherValue {
		return false, ErrWrongValue
	}
	isChange = op.F != histories.Read
	if isChange && valueLeftBy(op) != r.value {
		r.value = valueLeftBy(op)
		r.lowest++
	}
	r.isExact = r.isExact && !isChange
	if op.Outcome != histories.Happened || op.Version == histories.UnknownVersion {
		return isChange, nil
	}
	if op.Version < r.lowest || (r.isExact && op.Version != r.lowest) {
		return false, ErrWrongVersion
	}
	r.lowest = op.Version
	r.isExact = true
	return isChange, nil
}

// valueLeftBy returns the value that a write, a compare-and-set or a delete leaves.
func valueLeftBy(write *histories.Operation) histories.Datum {
	switch write.F {
	case histories.Write:
		return write.Argument
	case histories.CAS:
		return write.Result
	default:
		return nilDatum
	}
}

// appendable is a register to which clients also append. A store joins appended strings, and collects other values in
// a list. If strings are appended to a missing key, it may do either.
type appendable struct {
	h *histories.History
	// value is what was written last, and appended has the appends since then.
	value    histories.Value
	appended []histories.Value
}

func (a *appendable) execute(op *histories.Operation) (isChange bool, err error) {
	data := &a.h.Data
	switch {
	case op.F == histories.Read && a.holds(data.Unpack(op.Result)):
		return false, nil
	case op.F == histories.Read, op.F == histories.CAS && !a.holds(data.Unpack(op.Argument)):
		return false, ErrWrongValue
	case isAppend(a.h, op):
		a.appended = append(a.appended, data.Unpack(op.Argument))
	default:
		a.value = data.Unpack(valueLeftBy(op))
		a.appended = a.appended[:0]
	}
	return true, nil
}

func isAppend(h *histories.History, op *histories.Operation) bool {
	return h.Functions[op.F] == "append"
}

// holds reports whether v is the written value with all appends since, as a list or as one string.
func (a *appendable) holds(v histories.Value) bool {
	if len(a.appended) == 0 {
		return v == a.value
	}
	if elements, isList := v.Elements(); isList {
		before, wasList := a.value.Elements()
		return (wasList || a.value.IsNil()) && slices.Equal(elements, slices.Concat(before, a.appended))
	}
	rest, isText := v.AsString()
	if !isText {
		return false
	}
	for n, part := range slices.Concat([]histories.Value{a.value}, a.appended) {
		text, isPartText := part.AsString()
		isMissingKey := n == 0 && part.IsNil() // which counts as the empty string
		if !isPartText && !isMissingKey {
			return false
		}
		if !strings.HasPrefix(rest, text) {
			return false
		}
		rest = rest[len(text):]
	}
	return rest == ""
}

// set holds elements, each with the last read that returned it. So an element that a read lists twice counts once.
type set struct {
	h        *histories.History
	lastRead map[histories.Value]*histories.Operation
}

func (s *set) execute(op *histories.Operation) (isChange bool, err error) {
	if op.F != histories.Read {
		element := s.h.Data.Unpack(op.Argument)
		_, wasThere := s.lastRead[element]
		s.lastRead[element] = op
		return !wasThere, nil
	}
	returned := 0
	s.h.Data.Unpack(op.Result).EachElement(func(element histories.Value) {
		last, isThere := s.lastRead[element]
		if !isThere {
			err = ErrWrongValue
		} else if last != op {
			s.lastRead[element] = op
			returned++
		}
	})
	if returned != len(s.lastRead) {
		return false, ErrWrongValue
	}
	return false, err
}
