package formats

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// A record such as {"ts": 100, "latency": 12} leaves three things open: the unit of each number, and whether ts is
// the start or the end. All three decide which operations overlap. The values support a combination if operations
// then take a usual time, and no client has two operations at once. If several remain, they are a question.

// A timing is one way to read a time and a duration.
type timing struct {
	stampUnit time.Duration
	// durationUnit is 0 if each duration has its own, as in "12ms".
	durationUnit time.Duration
	stampIsEnd   bool
}

// A timedOperation is one of the first operations of a file, as its record has it.
type timedOperation struct {
	client    histories.Process
	at, took  stamp
	succeeded bool
}

func (t timing) timeOf(at stamp) int64 {
	unit := t.stampUnit
	if at.date {
		unit = time.Second
	}
	n, _ := at.toNanoseconds(unit)
	return n
}

func (t timing) lengthOf(took stamp) (nanoseconds int64, fits bool) {
	return took.toNanoseconds(cmp.Or(time.Duration(took.unit), t.durationUnit, time.Nanosecond))
}

// A ratedTiming is a timing with what the first operations say about it.
type ratedTiming struct {
	timing
	typicalLength time.Duration
	// overlaps is set if some client would begin an operation before its previous one has ended.
	overlaps bool
	// distance grows as lengths and pauses get less usual. It only orders the choices.
	distance float64
}

func (t ratedTiming) isUsual() bool {
	return t.typicalLength == 0 || (t.typicalLength >= 10*time.Microsecond && t.typicalLength <= time.Minute)
}

func (t ratedTiming) isPossible() bool {
	return t.typicalLength == 0 || (t.typicalLength >= time.Microsecond && t.typicalLength <= 10*time.Minute)
}

const aboutTiming = "timing"

var timeUnits = []time.Duration{time.Millisecond, time.Second, time.Microsecond, time.Nanosecond}

// openTiming says which parts of a timing neither the file nor the mapping gives.
type openTiming struct{ stampUnit, durationUnit, stampIsEnd bool }

// chooseTiming sets the timing of a file that has durations, and asks about the other possible ones.
func (f *file) chooseTiming(operations []timedOperation) {
	if len(operations) == 0 { // none returned, so no duration is going to be added
		f.timing.stampIsEnd = f.layout.stampRole == returnRole
		return
	}
	known, open := f.knownTiming(operations)
	if open == f.guessedParts { // merged files that leave the same open are read alike
		f.timing = known.completedBy(f.guessedValues, open)
		f.guessedUnit = f.guessedUnitFor(open)
		return
	}
	rated := f.rateTimings(known, open, operations)
	isSupported := supportAmong(rated)
	slices.SortStableFunc(rated, func(a, b ratedTiming) int {
		return cmp.Or(compareTrueFirst(isSupported(a), isSupported(b)), cmp.Compare(a.distance, b.distance))
	})
	f.timing = rated[0].timing
	f.guessedUnit = f.guessedUnitFor(open)
	if open == (openTiming{}) {
		return
	}
	f.guessedParts = open
	f.guessedValues = f.timing
	q := &question{id: aboutTiming, text: f.describeOpenTiming(open), example: example{f.name, f.raw[0].line, f.raw[0].fields}}
	var offered []timing
	for i, t := range rated {
		isRepeated := slices.ContainsFunc(offered, func(other timing) bool { return !f.Timed && t.ordersLike(other) })
		isFarFetched := open.stampUnit && t.stampUnit != t.durationUnit && !isSupported(t)
		if i > 0 && (isRepeated || isFarFetched || !t.isPossible()) {
			continue
		}
		offered = append(offered, t.timing)
		c := f.timingChoice(t.timing, open)
		if !isSupported(t) {
			c.support = unsupported
		}
		q.choices = append(q.choices, c)
	}
	f.addNote("assumed that %s", q.choices[0].text)
	f.guessedTiming = q.choices[0].Mapping
	if len(q.choices) > 1 {
		f.addQuestion(q)
	}
}

func (f *file) guessedUnitFor(open openTiming) time.Duration {
	if open.stampUnit {
		return f.timing.stampUnit
	}
	return 0
}

func (t timing) completedBy(other timing, open openTiming) timing {
	if open.stampUnit {
		t.stampUnit = other.stampUnit
	}
	if open.durationUnit {
		t.durationUnit = other.durationUnit
	}
	if open.stampIsEnd {
		t.stampIsEnd = other.stampIsEnd
	}
	return t
}

// ordersLike reports whether two timings differ only in scale, as milliseconds for both and seconds for both do.
func (t timing) ordersLike(other timing) bool {
	return t.stampIsEnd == other.stampIsEnd && t.durationUnit != 0 && t.stampUnit*other.durationUnit == other.stampUnit*t.durationUnit
}

// knownTiming returns what the mapping, the names of the fields and the form of their values say.
func (f *file) knownTiming(operations []timedOperation) (known timing, open openTiming) {
	l := f.layout
	var plainTimes []int64
	hasPlainDurations := false
	for _, op := range operations {
		known.stampUnit = cmp.Or(known.stampUnit, time.Duration(op.at.unit))
		plainTimes = append(plainTimes, op.at.whole)
		hasPlainDurations = hasPlainDurations || op.took.unit == 0
	}
	known.stampUnit = cmp.Or(f.Unit, known.stampUnit, unixUnit(plainTimes))
	givenUnit, _ := ParseUnit(f.DurationUnit)
	known.durationUnit = cmp.Or(givenUnit, l.units[durationRole])
	known.stampIsEnd = l.stampRole == returnRole
	open = openTiming{stampUnit: known.stampUnit == 0, durationUnit: known.durationUnit == 0 && hasPlainDurations, stampIsEnd: l.stampRole == timeRole}
	if open.durationUnit && f.Unit != 0 && l.units[l.stampRole] == 0 && !operations[0].at.date {
		// --time-unit is about both numbers, unless the values contradict that.
		alike := known
		alike.durationUnit = f.Unit
		if rated := rateTiming(alike, operations); !rated.overlaps && rated.isPossible() {
			known = alike
			open.durationUnit = false
		}
	}
	return known, open
}

// rateTimings returns every way to complete a timing.
func (f *file) rateTimings(known timing, open openTiming, operations []timedOperation) (rated []ratedTiming) {
	for _, stampUnit := range timeUnits {
		for _, durationUnit := range timeUnits {
			for _, stampIsEnd := range []bool{false, true} {
				t := known.completedBy(timing{stampUnit, durationUnit, stampIsEnd}, open)
				if slices.ContainsFunc(rated, func(other ratedTiming) bool { return other.timing == t }) {
					continue
				}
				r := rateTiming(t, operations)
				if open.stampUnit && t.stampUnit == t.durationUnit {
					r.distance -= 2 // most scripts use one unit
				}
				rated = append(rated, r)
			}
		}
	}
	return rated
}

func rateTiming(t timing, operations []timedOperation) ratedTiming {
	type interval struct{ from, to int64 }
	rated := ratedTiming{timing: t}
	byClient := map[histories.Process][]interval{}
	var lengths, pauses []int64
	hasFractions := false
	for i, op := range operations {
		at := t.timeOf(op.at)
		length, fits := t.lengthOf(op.took)
		if !fits {
			length = math.MaxInt64 / 4
		}
		if op.took.whole > 0 || op.took.part > 0 {
			lengths = append(lengths, max(length, 1))
		}
		if i > 0 && at > t.timeOf(operations[i-1].at) {
			pauses = append(pauses, at-t.timeOf(operations[i-1].at))
		}
		hasFractions = hasFractions || op.at.part != 0
		if t.stampIsEnd {
			at -= length
		}
		if op.succeeded && op.client != nobody {
			byClient[op.client] = append(byClient[op.client], interval{at, at + length})
		}
	}
	rated.typicalLength = time.Duration(median.Of(lengths))
	rated.distance = decadesBetween(rated.typicalLength, 5*time.Millisecond) + decadesBetween(time.Duration(median.Of(pauses)), 50*time.Millisecond)
	// Rounding alone can make operations overlap by one unit.
	tolerance := int64(min(t.durationUnit, time.Millisecond))
	if hasFractions {
		tolerance = max(tolerance, int64(t.stampUnit/1000))
	} else {
		tolerance = max(tolerance, int64(t.stampUnit))
	}
	for _, intervals := range byClient {
		slices.SortFunc(intervals, func(a, b interval) int { return cmp.Compare(a.from, b.from) })
		for i := 1; i < len(intervals); i++ {
			rated.overlaps = rated.overlaps || intervals[i-1].to-intervals[i].from > tolerance
		}
	}
	return rated
}

// decadesBetween returns by how many powers of ten two durations differ. It is 0 if the first is.
func decadesBetween(a, b time.Duration) float64 {
	if a <= 0 {
		return 0
	}
	return math.Abs(math.Log10(float64(a) / float64(b)))
}

// supportAmong returns the strictest test that some of the timings pass. For example, if a client overlaps itself
// in every usual timing, it really sends requests in parallel, and overlaps rule nothing out.
func supportAmong(rated []ratedTiming) func(ratedTiming) bool {
	isUsualWithoutOverlaps := func(t ratedTiming) bool { return t.isUsual() && !t.overlaps }
	hasNoOverlaps := func(t ratedTiming) bool { return !t.overlaps }
	for _, test := range []func(ratedTiming) bool{isUsualWithoutOverlaps, ratedTiming.isUsual, hasNoOverlaps} {
		if slices.ContainsFunc(rated, test) {
			return test
		}
	}
	return func(ratedTiming) bool { return true }
}

func compareTrueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

func (f *file) describeOpenTiming(open openTiming) string {
	stamp := f.layout.firstField(roleNames[f.layout.stampRole])
	var parts []string
	if open.stampIsEnd {
		parts = append(parts, "whether "+stamp+" is the start or the end of an operation")
	}
	if open.stampUnit {
		parts = append(parts, "which unit "+stamp+" has")
	}
	if open.durationUnit {
		parts = append(parts, "which unit "+f.layout.firstField("duration")+" has")
	}
	return "it is not clear " + english.List(parts)
}

// timingChoice returns the choice that selects the open parts of a timing.
func (f *file) timingChoice(t timing, open openTiming) choice {
	stamp := f.layout.firstField(roleNames[f.layout.stampRole])
	var c choice
	var parts []string
	switch {
	case open.stampIsEnd && t.stampIsEnd:
		c.Fields = map[string]string{"return": stamp}
		parts = append(parts, stamp+" is the end")
	case open.stampIsEnd:
		c.Fields = map[string]string{"call": stamp}
		parts = append(parts, stamp+" is the start")
	}
	if open.stampUnit {
		c.TimeUnit = unitSymbols[t.stampUnit]
		parts = append(parts, fmt.Sprintf("%s is in %s", stamp, unitNames[t.stampUnit]))
	}
	if open.durationUnit {
		c.DurationUnit = unitSymbols[t.durationUnit]
		parts = append(parts, fmt.Sprintf("%s is in %s", f.layout.firstField("duration"), unitNames[t.durationUnit]))
	}
	c.text = strings.Join(parts, ", and ")
	return c
}
