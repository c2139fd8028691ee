package flatlog

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file reads logs of locks whose lines are whole requests, with a start and an end. Without tokens and leases they are
// operations on a mutex, and no flat log.

// hasLockRequests reports whether the lines are requests for locks, with a field that may have a token or a lease.
func (g *flatLog) hasLockRequests(word string) bool {
	isOther := func(line *Line) bool {
		function := g.foldedFunction(line.Get(word))
		marker, _ := vocab.MarkerOf(function)
		return function != "" && marker == "" && vocab.LockEvents[function] == 0 && !vocab.IsRenewal(g.renamedWord(line.Get(word)))
	}
	if g.KeepsFunctions || slices.ContainsFunc(g.lines, isOther) || g.inferLocks() != nil {
		return false
	}
	trace := g.traceLocks(false)
	mayMatter := func(name string) bool {
		s, isNumeric := sequenceOf(name, trace.changes)
		if g.Roles[name] == "token" {
			return isNumeric
		}
		return g.isFree(name) && !g.hasRoleInOperations(name) && ((isNumeric && s.mayBeTokens()) || g.mayBeLease(name, trace))
	}
	return len(trace.instances) > 1 && (g.fieldOf("lease") != "" || g.fieldOf("token") != "" || slices.ContainsFunc(g.names, mayMatter))
}

func (g *flatLog) hasRoleInOperations(name string) bool {
	return slices.ContainsFunc([]string{"value", "input", "output", "id", "index", "time", "duration", "outcome", "node"}, func(role string) bool {
		return slices.Contains(g.FindAll(role, g.names), name)
	})
}

// useMomentsOfRequests gives each request the one time at which its client had the lock: the end of an acquire or a renewal,
// and the start of all others. The field for the end then has the start. A request without an end gave its client nothing.
func (g *flatLog) useMomentsOfRequests() {
	start, end := g.times[0], g.times[1]
	var kept []*Line
	for _, line := range g.lines {
		word := line.Get(g.fieldOf("f"))
		if vocab.LockEvents[g.foldedFunction(word)] == vocab.TakesLead || vocab.IsRenewal(g.renamedWord(word)) {
			if !parseLease(line.Get(end)).Known {
				g.LeftOut["requests without an end"]++
				continue
			}
			line = line.withFirstFields(histories.Field{Name: start, Value: line.Get(end)}, histories.Field{Name: end, Value: line.Get(start)})
		}
		kept = append(kept, line)
	}
	g.setLines(kept)
	g.Roles[end] = "return"
}

// hasReturnTime reports whether the lines have a start and an end.
func (g *flatLog) hasReturnTime() bool {
	return len(g.times) > 1 && g.times[1] != g.BestNameForRole("duration", g.names)
}

// hasTimedRequests reports whether the lines have a time and a duration, and ask for locks. Such a request may begin while
// another client still holds the lock.
func (g *flatLog) hasTimedRequests(word string) bool {
	isRequest := func(line *Line) bool { return slices.Contains(requestWords, g.foldedFunction(line.Get(word))) }
	return len(g.times) > 1 && !g.hasReturnTime() && slices.ContainsFunc(g.lines, isRequest)
}

// replaceDurations writes each request's start into the time field, and its end into the duration field.
func (g *flatLog) replaceDurations() error {
	stamp, duration := g.times[0], g.times[1]
	timeUnit, hasTimeUnit := g.timeUnit()
	durationUnit := cmp.Or(lexicon.Units[g.DurationUnit], vocab.UnitOfField(duration, vocab.Roles["duration"]))
	isEnd := stamp != g.BestNameForRole("call", g.names)
	if isEnd && stamp != g.BestNameForRole("return", g.names) {
		g.Questions.Add(&mapping.Question{
			ID: "timing", Text: "it is not clear whether " + stamp + " is the start or the end of a request", Example: g.lines[0].example(),
			Choices: []mapping.Choice{mapping.WithRole("it is the end", "return", stamp), mapping.WithRole("it is the start", "call", stamp)},
		})
	}
	dateOf := func(at int64) histories.Value {
		return histories.String(time.Unix(0, at).UTC().Format(time.RFC3339Nano))
	}
	for _, line := range g.lines {
		at, _ := cell.ParseStamp(line.Get(stamp), 0)
		took, err := cell.ParseDuration(line.Get(duration))
		lacksUnit := !hasTimeUnit || (took.Known && took.Unit == 0 && durationUnit == 0)
		if err != nil || !at.Known || lacksUnit {
			return line.errorf("expected a time in %s and a duration in %s, each with a unit; set --time-unit and --duration-unit", stamp, duration)
		}
		start := nanoseconds(at, timeUnit)
		length := nanoseconds(took, durationUnit)
		if isEnd {
			start -= length
		}
		end := histories.Nil
		if took.Known {
			end = dateOf(start + length)
		}
		*line = *line.withFirstFields(histories.Field{Name: stamp, Value: dateOf(start)}, histories.Field{Name: duration, Value: end})
	}
	return nil
}
