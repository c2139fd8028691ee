package formatstest

import (
	"maps"
	"math/rand/v2"
	"slices"
)

// This file makes logs of every kind. Their truth needs no checker: a healthy log comes from a correct system, and a
// broken one has one line that no correct system could cause.

// A Log is a file that a script has written about a system.
type Log struct {
	Text string
	// IsHealthy is set if the system was correct.
	IsHealthy bool
	// Damage says what the file has lost of what happened. It is "" if the file shows the truth.
	Damage string
	// HasRandomNames is set if a field or a function that matters has no standard name.
	HasRandomNames bool
	// Mapping is a mapping file that explains all that has no standard name.
	Mapping string
}

// A record is what a script knows about a request or an event. Times are in milliseconds.
type record struct {
	actor, f string
	// The names of these fields are keys of standardNames. The arguments are known at the call.
	arguments, results fields
	// An event has only the time done.
	call, done int64
	// showsBug is set for the record without which a broken log would be healthy.
	showsBug bool
}

// A simulation is what a script has seen of a system.
type simulation struct {
	records []record
	// actor is the key in standardNames for the field that says who wrote a record.
	actor string
	// damageable lists the fields in which null cannot be true, apart from the function and the time.
	damageable []string
}

var simulators = map[string]func(r *rand.Rand, isHealthy bool) simulation{
	"register":     requestsTo(newRegister),
	"cas":          requestsTo(newCASRegister),
	"key-value":    requestsTo(newKeyValue),
	"counter":      requestsTo(newCounter),
	"set":          requestsTo(newSet),
	"bank":         requestsTo(newBank),
	"queue":        requestsTo(newQueue),
	"transactions": requestsTo(newLists),
	"messages":     func(r *rand.Rand, isHealthy bool) simulation { return simulateMessages(r, isHealthy, false) },
	"offsets":      func(r *rand.Rand, isHealthy bool) simulation { return simulateMessages(r, isHealthy, true) },
	"locks":        simulateLocks,
	"tokens":       simulateTokens,
	"leases":       simulateLeases,
	"polls":        simulatePolls,
}

// Kinds lists the kinds of logs that NewLog makes.
func Kinds() []string { return slices.Sorted(maps.Keys(simulators)) }

// NewLog returns the log of a kind for a seed. Half of the logs are healthy, half have random names, and a third are
// damaged.
func NewLog(kind string, seed uint64) Log {
	r := rand.New(rand.NewPCG(seed, uint64(slices.Index(Kinds(), kind))))
	log := Log{IsHealthy: r.IntN(2) == 0}
	sim := simulators[kind](r, log.IsHealthy)
	w := newWriter(r, sim)
	lines := w.linesOf(sim)
	if w.timing == onlyEnd {
		log.Damage = "the requests have no start"
	} else if r.IntN(3) == 0 {
		log.Damage = damage(r, lines, sim.damageable)
	}
	log.Text = w.format(lines)
	log.Mapping = w.mappingFile()
	log.HasRandomNames = len(w.explanation.Field)+len(w.explanation.Function) > 0
	return log
}

// damage sets one field of one line to null, and says which. It prefers the lines that show the bug.
func damage(r *rand.Rand, lines []line, damageable []string) string {
	names := slices.Concat(damageable, []string{"f", "event", "time", "call"})
	needsBug := r.IntN(2) == 0 && slices.ContainsFunc(lines, func(l line) bool { return l.showsBug })
	for {
		l := pick(r, lines...)
		f := &l.fields[r.IntN(len(l.fields))]
		if slices.Contains(names, f.name) && f.json != "null" && (l.showsBug || !needsBug) {
			was := f.json
			f.json = "null"
			return "null in place of the " + f.name + " " + was
		}
	}
}
