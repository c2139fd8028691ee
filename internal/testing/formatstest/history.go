// Package formatstest makes small random histories, and saves them in the many ways in which programs
// do. It shares no code and no list of words with package formats.
package formatstest

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
)

// A Case is a file, and the right answer for it.
type Case struct {
	Text string
	// Holds is set if the history that was saved is linearizable.
	Holds bool
	// Style describes how it was saved.
	Style string
	// Mapping is a mapping file that explains the random names of the file, and ignores its further fields.
	Mapping string
}

// New returns the case for a seed. It uses field names and words that real programs use.
func New(seed uint64) Case { return newCase(rand.New(rand.NewPCG(seed, 57)), false) }

// Obscure is like New, but some names and words are random strings, so that no list can have them. The
// file also has further fields of any kind.
func Obscure(seed uint64) Case { return newCase(rand.New(rand.NewPCG(seed, 76)), true) }

func newCase(r *rand.Rand, isObscure bool) Case {
	for {
		s := randomStyle(r)
		if isObscure {
			s.obscureNames(r)
		}
		ops := randomOperations(r, s)
		if s.keepsAllOf(ops) && isWorthChecking(ops) {
			text := s.formatFile(r, ops)
			return Case{Text: text, Holds: isLinearizable(s.object, ops), Style: fmt.Sprintf("%+v", *s), Mapping: s.mappingFile(text)}
		}
	}
}

// object is the kind of thing that a key is.
type object uint8

const (
	register object = iota
	casRegister
	counter
	lock
)

type function uint8

const (
	get function = iota
	put
	cas
	incr
	acquire
	release
)

// ending is what a client learned about an operation.
type ending uint8

const (
	succeeded  ending = iota
	mismatched        // a cas or an acquire found another state
	rejected          // a put certainly did not happen
	timedOut
	neverReturned
)

// none is the value of a key that has none.
const none = -1

type operation struct {
	serial          int // from 0, in the order of the calls
	client, key     int
	f               function
	value, expected int // value is what is written or returned
	ending          ending
	call, done      int64
}

func (op *operation) isUnknown() bool { return op.ending >= timedOut }

// store is what the clients work on. With a bug, it sometimes gives a wrong answer.
type store struct {
	r      *rand.Rand
	object object
	bugs   float64
	past   [2][]int // the values that each key had
}

func (s *store) isBuggy() bool { return s.r.Float64() < s.bugs }

// execute applies an operation, and sets its result and how it ended, unless that is already set.
func (s *store) execute(op *operation) {
	past := s.past[op.key]
	now := past[len(past)-1]
	if s.isBuggy() {
		now = past[s.r.IntN(len(past))]
	}
	next := op.value
	fits := true
	switch op.f {
	case get:
		op.value = now
		return
	case cas:
		fits = now == op.expected
	case incr:
		next = now + 1
		op.value = next
	case acquire:
		next = 1
		fits = now == 0
	case release:
		next = 0
	}
	if !fits && op.ending == succeeded {
		op.ending = mismatched
	}
	applies := fits && (op.ending == succeeded || (op.isUnknown() && s.r.IntN(2) == 0))
	if applies != (s.isBuggy() && s.r.IntN(2) == 0) {
		s.past[op.key] = append(past, next)
	}
}

// randomOperations lets a few clients work on a store. All times are different.
func randomOperations(r *rand.Rand, s *style) (ops []operation) {
	st := &store{r: r, object: s.object, bugs: []float64{0, 0.2, 0.4, 0.6}[r.IntN(4)]}
	for key := range st.past {
		st.past[key] = []int{none}
		if s.object == counter || s.object == lock {
			st.past[key] = []int{0}
		}
	}
	clients := 2 + r.IntN(2)
	keys := 1 + r.IntN(2)
	count := 5 + r.IntN(8)
	if s.names.key == "" {
		keys = 1
	}
	open := make([]*operation, clients)
	held := make([]int, clients) // the key of the lock that a client holds, plus one
	written := s.firstValue - 1
	now := int64(0)
	for begun := 0; len(ops) < count; {
		now += 2 + r.Int64N(9)
		c := r.IntN(clients)
		if op := open[c]; op != nil {
			st.execute(op)
			op.done = now
			if op.f == acquire && op.ending == succeeded {
				held[c] = op.key + 1
			}
			ops = append(ops, *op)
			open[c] = nil
			continue
		}
		if begun == count {
			continue
		}
		begun++
		written++
		op := &operation{serial: begun - 1, client: c, key: r.IntN(keys), f: randomFunction(r, s.object), value: written, call: now}
		if s.repeatsValues {
			op.value = s.firstValue + r.IntN(3)
		}
		if held[c] > 0 {
			op.f = release
			op.key = held[c] - 1
			held[c] = 0
		}
		op.expected = st.past[op.key][len(st.past[op.key])-1]
		if op.expected == none || r.IntN(3) == 0 {
			op.expected = s.firstValue + r.IntN(written-s.firstValue+1)
		}
		op.ending = s.randomEnding(r, op.f)
		open[c] = op
	}
	return withNewClients(ops, clients)
}

func randomFunction(r *rand.Rand, o object) function {
	choices := map[object][]function{register: {get, put}, casRegister: {get, get, put, put, cas, cas}, counter: {get, incr, incr}, lock: {acquire}}[o]
	return choices[r.IntN(len(choices))]
}

// withNewClients gives a client a new number after an operation that never returned.
func withNewClients(ops []operation, clients int) []operation {
	retired := make([]int, clients)
	for i := range ops {
		c := ops[i].client
		ops[i].client += clients * retired[c]
		if ops[i].ending == neverReturned {
			retired[c]++
		}
	}
	return ops
}

// isWorthChecking reports whether a change succeeded, and something shows a state.
func isWorthChecking(ops []operation) bool {
	has := func(functions ...function) bool {
		return slices.ContainsFunc(ops, func(op operation) bool { return op.ending == succeeded && slices.Contains(functions, op.f) })
	}
	acquires := slices.DeleteFunc(slices.Clone(ops), func(op operation) bool { return op.f != acquire || op.ending != succeeded })
	return (has(put, incr) && has(get)) || len(acquires) > 2
}

// isLinearizable tries every order of the operations.
func isLinearizable(o object, ops []operation) bool {
	h := toHistory(ops)
	start := [2]int{none, none}
	if o == counter || o == lock {
		start = [2]int{}
	}
	return reference.Explained(h, start, func(state [2]int, made *histories.Operation) [][2]int {
		op := &ops[made.Process]
		now := &state[op.key]
		fits := true
		switch op.f {
		case get:
			fits = *now == op.value
		case put:
			*now = op.value
		case cas:
			fits = *now == op.expected
			*now = op.value
		case incr:
			*now++
			fits = op.isUnknown() || *now == op.value
		case acquire:
			fits = *now == 0
			*now = 1
		case release:
			fits = *now == 1
			*now = 0
		}
		if !fits {
			return nil
		}
		return [][2]int{state}
	})
}

// toHistory returns the order and the outcomes of the operations. The process of each is its index.
func toHistory(ops []operation) *histories.History {
	var events []histories.Event
	for i, op := range ops {
		if op.ending == mismatched || op.ending == rejected {
			continue
		}
		e := histories.Event{Time: op.call, Process: histories.Process{Client: i}, Type: histories.Invoke, F: "step"}
		events = append(events, e)
		if !op.isUnknown() {
			e.Time = op.done
			e.Type = histories.OK
			events = append(events, e)
		}
	}
	slices.SortFunc(events, func(a, b histories.Event) int { return int(a.Time - b.Time) })
	h, err := reference.Build(events)
	if err != nil {
		panic(err)
	}
	return h
}
