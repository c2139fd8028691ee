package prooftest

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// database is a store whose writes and snapshots take effect at the wrong moments. That makes cycles of every shape.
type database struct {
	dice
	hasLists bool
	writes   [][]plannedStep // by key, in the order in which they took effect
	// The shares of steps that have a version, and of reads that are damaged.
	versioned, damaged float64
}

// plannedStep is a read, or a write of a value from 1.
type plannedStep struct {
	call, key, written int
	moment             float64
}

// transactions draws transactions on lists or registers.
func (d dice) transactions() (in input) {
	db := database{dice: d, hasLists: d.chance(0.6), writes: make([][]plannedStep, 1+d.IntN(4)), damaged: d.rarely()}
	in.options.Model = checker.ListAppend
	if !db.hasLists {
		in.options.Model = checker.RWRegister
		db.versioned = oneOf(d, 0, 0, 0.6, 1)
	}
	in.options.Promise = oneOf(d, "", "", "", checker.Causal)
	calls, events := d.schedule(3 + d.IntN(10))
	paths := oneOf(d, []string{""}, []string{""}, []string{""}, []string{"primary", "replica"})
	for n, steps := range db.plan(calls) {
		var asked, answered []value
		for place := range steps {
			request, answer := db.execute(steps[place], steps[:place])
			asked = append(asked, request)
			answered = append(answered, answer)
		}
		calls[n].set("txn", histories.Nil, histories.List(asked...), histories.List(answered...))
		if every(steps, func(s plannedStep) bool { return s.written == 0 }) && !calls[n].isFinal {
			calls[n].answer.Path = oneOf(d, paths...)
		}
	}
	in.history = d.build(events)
	return in
}

// snapshots draws concurrent appends to separate keys, and reads that each see some of them. Long forks are too rare
// among other transactions.
func (d dice) snapshots() input {
	const keys = 3
	calls, events := d.schedule(keys + 2 + d.IntN(2))
	for n, c := range calls {
		steps := []value{d.edn("[:append %d 1]", n)}
		if n >= keys {
			steps = nil
			for _, key := range d.Perm(keys)[:2] {
				steps = append(steps, d.edn("[:r %d %s]", key, oneOf(d, "[]", "[1]")))
			}
		}
		c.set("txn", histories.Nil, histories.List(steps...), histories.List(steps...))
		if c.isFinal {
			c.answer.Type = histories.Fail // they do not read every key
		}
	}
	return input{history: d.build(events), options: checker.Options{Model: checker.ListAppend}}
}

// plan draws the steps of each call, and orders the writes.
func (db *database) plan(calls []call) [][]plannedStep {
	lateCommit, oldSnapshot := oneOf(db.dice, 0, 0, 8.0), oneOf(db.dice, 0, 4.0, 12)
	scatter := oneOf(db.dice, 0, 0, 6.0)
	wrong := db.rarely()
	maxSteps := 2 + db.IntN(3)
	plans := make([][]plannedStep, len(calls))
	written := 0
	for n, c := range calls {
		commit := c.moment + lateCommit*db.Float64()
		snapshot := commit - oldSnapshot*db.Float64()
		if c.isFinal {
			for key := range db.writes {
				plans[n] = append(plans[n], plannedStep{call: n, key: key, moment: snapshot + lateCommit})
			}
			continue
		}
		takesEffect := db.takesEffect(c, wrong)
		writeShare := oneOf(db.dice, 0, 0.5, 0.5, 1)
		for range 1 + db.IntN(maxSteps) {
			s := plannedStep{call: n, key: db.IntN(len(db.writes)), moment: snapshot}
			if db.chance(writeShare) {
				written++
				s.written = written
				s.moment = commit
			}
			s.moment += scatter * (db.Float64() - 0.5)
			if s.written > 0 && takesEffect && !db.chance(wrong/2) {
				db.writes[s.key] = append(db.writes[s.key], s)
			}
			plans[n] = append(plans[n], s)
		}
	}
	for _, writes := range db.writes {
		slices.SortStableFunc(writes, func(a, b plannedStep) int { return cmp.Compare(a.moment, b.moment) })
	}
	return plans
}

// execute returns the request and the answer of a step, given the earlier ones of its transaction.
func (db *database) execute(s plannedStep, earlier []plannedStep) (request, answer value) {
	function := "r"
	var argument, result value
	version := slices.Index(db.writes[s.key], s) + 1
	if s.written > 0 {
		function = "w"
		if db.hasLists {
			function = "append"
		}
		argument, result = number(s.written), number(s.written)
	} else {
		seen := db.read(s, earlier)
		version = len(seen)
		if db.hasLists {
			result = histories.List(seen...)
		} else if len(seen) > 0 {
			result = seen[len(seen)-1]
		}
	}
	parts := []value{histories.Keyword(function), number(s.key), result}
	if db.chance(db.versioned) {
		parts = append(parts, number(version))
	}
	return histories.List(parts[0], parts[1], argument), histories.List(parts...)
}

// read returns the writes that a step sees.
func (db *database) read(s plannedStep, earlier []plannedStep) (seen []value) {
	end := 0
	for n, write := range db.writes[s.key] {
		if write.moment < s.moment || slices.Contains(earlier, write) {
			end = n + 1
		}
	}
	for _, write := range db.writes[s.key][:end] {
		if !db.chance(db.damaged / 2) {
			seen = append(seen, number(write.written))
		}
	}
	if db.chance(db.damaged / 3) {
		seen = append(seen, number(1+db.IntN(8)))
	}
	return seen
}
