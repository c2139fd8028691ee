package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A line such as {"ts": 100, "latency": 12} leaves three things open: the unit of each number, and whether ts is the
// start or the end. All three decide which requests overlap, so they are one question.

var timeUnits = []time.Duration{time.Millisecond, time.Second, time.Microsecond, time.Nanosecond}

// maxRequestsRated is the number of requests in each file that show whether a timing is possible.
const maxRequestsRated = 2000

// openTiming says which parts of a timing neither the files nor the mapping give.
type openTiming struct{ unit, durationUnit, side bool }

// A ratedTiming is a timing with what the first requests say about it.
type ratedTiming struct {
	timing
	typicalLength time.Duration
	// overlaps is set if some client would begin a request before its previous one has ended.
	overlaps bool
}

func (t ratedTiming) takesBetween(shortest, longest time.Duration) bool {
	return t.typicalLength == 0 || (shortest <= t.typicalLength && t.typicalLength <= longest)
}

func (t ratedTiming) isPossible() bool { return t.takesBetween(time.Microsecond, 10*time.Minute) }

func (t ratedTiming) isUsual() bool { return t.takesBetween(10*time.Microsecond, time.Minute) }

// oddness orders the choices. Most scripts use one unit, and most requests take some milliseconds.
func (t ratedTiming) oddness(open openTiming) float64 {
	decades := math.Abs(math.Log10(float64(max(t.typicalLength, 1)) / float64(5*time.Millisecond)))
	if open.unit && t.unit != t.durationUnit {
		return decades + 10
	}
	return decades
}

// chooseTiming returns the likeliest timing, and asks if others are possible.
func chooseTiming(p *plan.Plan, w *writtenTimes, a *plan.Account) timing {
	known, open := knownTiming(p, w)
	if open == (openTiming{}) {
		return known
	}
	rated := rateTimings(p, w, known, open)
	rated = keepIfAny(rated, ratedTiming.isPossible)
	rated = keepIfAny(rated, func(t ratedTiming) bool { return !t.overlaps && t.isUsual() })
	rated = keepIfAny(rated, ratedTiming.isUsual)
	rated = keepIfAny(rated, func(t ratedTiming) bool { return t.isEnd || !isStampedByLogger(p) })
	// --time-unit is about both numbers, unless the values contradict that.
	rated = keepIfAny(rated, func(t ratedTiming) bool { return t.durationUnit == lexicon.Units[p.TimeUnit] })
	slices.SortStableFunc(rated, func(a, b ratedTiming) int { return cmp.Compare(a.oddness(open), b.oddness(open)) })

	q := &mapping.Question{ID: "timing", Text: describeOpenTiming(p, open), Row: int(p.Requests[0].Call)}
	for i, t := range rated {
		// Milliseconds for both numbers give the same order as seconds for both.
		ordersAlike := func(other ratedTiming) bool {
			return t.isEnd == other.isEnd && t.unit*other.durationUnit == other.unit*t.durationUnit
		}
		if p.Timed || !slices.ContainsFunc(rated[:i], ordersAlike) {
			q.Choices = append(q.Choices, timingChoice(p, t.timing, open))
		}
	}
	a.Note("assumed that %s", q.Choices[0].Text)
	a.Guessed = a.Guessed.With(q.Choices[0].Mapping)
	if len(q.Choices) > 1 {
		a.Ask(q)
	} else {
		p.Mapping = p.With(q.Choices[0].Mapping)
	}
	return rated[0].timing
}

// keepIfAny returns the timings that pass a test, or all if none does. For example, if a client overlaps itself with
// every timing, it really sends requests in parallel.
func keepIfAny(all []ratedTiming, passes func(ratedTiming) bool) []ratedTiming {
	if !slices.ContainsFunc(all, passes) {
		return all
	}
	return slices.DeleteFunc(all, func(t ratedTiming) bool { return !passes(t) })
}

// knownTiming returns the default timing, and which of its parts a duration makes doubtful.
func knownTiming(p *plan.Plan, w *writtenTimes) (known timing, open openTiming) {
	known = timing{unit: time.Nanosecond, durationUnit: time.Nanosecond}
	switch {
	case w.unitRow != plan.NoRow:
		known.unit = unitOfStamp(w.first[w.unitRow], time.Nanosecond)
	case w.hasFractions:
		known.unit = time.Second
	}
	for _, f := range w.files {
		if !f.hasDurations() {
			continue
		}
		for _, r := range f.requests {
			if took := w.second[r.Call]; took.Known {
				open.unit = w.plainRow != plan.NoRow
				open.side = open.side || f.shape == timeAndDuration
				open.durationUnit = open.durationUnit || took.Unit == 0
				known.durationUnit = unitOfStamp(took, known.durationUnit)
			}
		}
	}
	return known, open
}

// rateTimings returns every way to complete a timing.
func rateTimings(p *plan.Plan, w *writtenTimes, known timing, open openTiming) (rated []ratedTiming) {
	for _, unit := range alternatives(open.unit, known.unit, timeUnits) {
		for _, durationUnit := range alternatives(open.durationUnit, known.durationUnit, timeUnits) {
			for _, isEnd := range alternatives(open.side, false, []bool{false, true}) {
				rated = append(rated, rateTiming(p, w, timing{unit: unit, durationUnit: durationUnit, isEnd: isEnd}))
			}
		}
	}
	return rated
}

func alternatives[T bool | time.Duration](isOpen bool, known T, all []T) []T {
	if isOpen {
		return all
	}
	return []T{known}
}

func rateTiming(p *plan.Plan, w *writtenTimes, t timing) ratedTiming {
	byClient := map[caller][]plan.Span{}
	var lengths []int64
	tolerance := time.Duration(0)
	for _, f := range slices.DeleteFunc(slices.Clone(w.files), func(f fileLayout) bool { return !f.hasDurations() }) {
		f.requests = f.requests[:min(len(f.requests), maxRequestsRated)]
		// Rounding alone can make requests overlap by one step.
		tolerance = max(tolerance, w.stepOfTimes(p, f, t), min(w.stepOfDurations(f, t), time.Millisecond))
		for _, r := range f.requests {
			start, end, fits := w.spanOfRow(r.Last(), f.shape, t)
			if !fits {
				return ratedTiming{timing: t, typicalLength: math.MaxInt64, overlaps: true}
			}
			if r.IsMarker() || !plan.IsTime(start) || end <= start {
				continue
			}
			lengths = append(lengths, end-start)
			if client := clientOfRequest(p, r); isPresent(client.name) {
				byClient[client] = append(byClient[client], plan.Span{Call: start, Return: end})
			}
		}
	}
	rated := ratedTiming{timing: t, typicalLength: time.Duration(median.Of(lengths))}
	for _, spans := range byClient {
		slices.SortFunc(spans, func(a, b plan.Span) int { return cmp.Compare(a.Call, b.Call) })
		for i := 1; i < len(spans); i++ {
			rated.overlaps = rated.overlaps || spans[i-1].Return-spans[i].Call > int64(tolerance)
		}
	}
	return rated
}

func nameOfStamp(p *plan.Plan) string {
	return slices.Concat(p.Fields[vocab.Call], p.Fields[vocab.Return], p.Fields[vocab.Time])[0].Name
}

func describeOpenTiming(p *plan.Plan, open openTiming) string {
	var parts []string
	if open.side {
		parts = append(parts, "whether "+p.Fields[vocab.Time][0].Name+" is the start or the end of an operation")
	}
	if open.unit {
		parts = append(parts, "which unit "+nameOfStamp(p)+" has")
	}
	if open.durationUnit {
		parts = append(parts, "which unit "+p.Fields[vocab.Duration][0].Name+" has")
	}
	return "it is not clear " + english.List(parts)
}

// timingChoice returns the choice that selects the open parts of a timing.
func timingChoice(p *plan.Plan, t timing, open openTiming) (c mapping.Choice) {
	var parts []string
	if open.side {
		role, side := vocab.Call, "start"
		if t.isEnd {
			role = vocab.Return
			side = "end"
		}
		c.Mapping = mapping.WithRole(role.String(), slices.Concat(p.Fields[role], p.Fields[vocab.Time]).Names()...)
		parts = append(parts, p.Fields[vocab.Time][0].Name+" is the "+side)
	}
	if open.unit {
		c.TimeUnit = vocab.UnitSymbols[t.unit]
		parts = append(parts, nameOfStamp(p)+" is in "+vocab.UnitNames[t.unit])
	}
	if open.durationUnit {
		c.DurationUnit = vocab.UnitSymbols[t.durationUnit]
		parts = append(parts, p.Fields[vocab.Duration][0].Name+" is in "+vocab.UnitNames[t.durationUnit])
	}
	c.Text = strings.Join(parts, ", and ")
	return c
}

// askAboutUnit doubts a unit that is only the default, if a verdict depends on durations. It offers the units in which a
// typical request would take a usual time.
func askAboutUnit(p *plan.Plan, w *writtenTimes, a *plan.Account) {
	const fasterThanNetworks, slowOnOneMachine = 10 * time.Microsecond, 200 * time.Microsecond
	if p.Clock.IsUnitKnown || slices.ContainsFunc(w.files, fileLayout.hasDurations) {
		return
	}
	typical := typicalLength(p)
	unit := p.Clock.Unit
	fitsOwnFormat := p.HasOwnNames && (typical == 0 || p.Has(vocab.Index))
	if unit == time.Nanosecond && (fitsOwnFormat || typical >= slowOnOneMachine) {
		return
	}
	if !p.Timed {
		if unit == time.Nanosecond && 0 < typical && typical < fasterThanNetworks && !p.Has(vocab.Index) {
			a.Note("times are read as nanoseconds, though a typical operation then took only %d; if not, set --time-unit", typical)
		}
		return
	}
	asWritten := float64(typical) / float64(unit)
	q := &mapping.Question{ID: "time unit", Text: fmt.Sprintf("the unit of the times is not known (a typical operation took %v)", asWritten), Row: w.plainRow}
	others := slices.DeleteFunc([]time.Duration{time.Microsecond, time.Millisecond, time.Second}, func(other time.Duration) bool {
		rated := ratedTiming{typicalLength: time.Duration(asWritten * float64(other))}
		return other == unit || !rated.takesBetween(time.Microsecond, 10*time.Second)
	})
	for _, offered := range slices.Insert(others, 0, unit) {
		q.Choices = append(q.Choices, mapping.Choice{Text: "times are " + vocab.UnitNames[offered], Mapping: mapping.Mapping{TimeUnit: vocab.UnitSymbols[offered]}})
	}
	if len(q.Choices) > 1 {
		a.Ask(q)
	}
}

// typicalLength returns the median length of the first requests that ended, or 0.
func typicalLength(p *plan.Plan) time.Duration {
	var lengths []int64
	for _, r := range p.Requests[:min(len(p.Requests), maxRequestsRated)] {
		if span, err := p.Span(r); err == nil && span.Ended && plan.IsTime(span.Call) && !r.IsMarker() {
			lengths = append(lengths, span.Return-span.Call)
		}
	}
	return time.Duration(median.Of(lengths))
}
