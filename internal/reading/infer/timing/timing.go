package timing

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// A record such as {"ts": 100, "latency": 12} leaves three things open: the unit of each number, and whether ts is
// the start or the end. All three decide which operations overlap. The values support a combination if operations
// then take a usual time, and no client has two operations at once. If several remain, they are a question.

// A Timing is one way to read a time and a duration.
type Timing struct {
	stampUnit time.Duration
	// DurationUnit is 0 if each duration has its own, as in "12ms".
	DurationUnit time.Duration
	StampIsEnd   bool
}

// A TimedOperation is one of the first operations of a file, as its record has it.
type TimedOperation struct {
	Client    histories.Process
	At, Took  cell.Stamp
	Succeeded bool
}

// TimeOf returns a time in nanoseconds.
func (t Timing) TimeOf(at cell.Stamp) int64 {
	unit := t.stampUnit
	if at.Date {
		unit = time.Second
	}
	n, _ := at.ToNanoseconds(unit)
	return n
}

// LengthOf returns a duration in nanoseconds.
func (t Timing) LengthOf(took cell.Stamp) (nanoseconds int64, fits bool) {
	return took.ToNanoseconds(cmp.Or(time.Duration(took.Unit), t.DurationUnit, time.Nanosecond))
}

// A ratedTiming is a timing with what the first operations say about it.
type ratedTiming struct {
	Timing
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

// AboutTiming is the id of the question about times and durations.
const AboutTiming = "timing"

var timeUnits = []time.Duration{time.Millisecond, time.Second, time.Microsecond, time.Nanosecond}

// openTiming says which parts of a timing neither the file nor the mapping gives.
type openTiming struct{ stampUnit, durationUnit, stampIsEnd bool }

// A Chooser chooses the timing of each file of a history. It keeps its guesses from one file to the next.
type Chooser struct {
	// Unit and DurationUnit are the units that the user gave, or 0.
	Unit, DurationUnit time.Duration
	// Timed is set if a verdict depends on durations.
	Timed bool

	Chosen      Timing          // of the latest file
	Guessed     mapping.Mapping // selects the parts of it that the files leave open
	GuessedUnit time.Duration   // of the times, if that is such a part

	layout        *layout.Layout
	guessedParts  openTiming // the parts of the timing that an earlier file left open
	guessedValues Timing     // and what was chosen for them
}

// Choose sets the timing of a file that has durations. If that is a new guess, it returns a question whose
// first choice is the guess, and whose other choices are the other possible timings.
func (tc *Chooser) Choose(l *layout.Layout, operations []TimedOperation) *mapping.Question {
	tc.layout = l
	if len(operations) == 0 { // none returned, so no duration is going to be added
		tc.Chosen.StampIsEnd = tc.layout.StampRole == layout.ReturnRole
		return nil
	}
	known, open := tc.knownTiming(operations)
	if open == tc.guessedParts { // merged files that leave the same open are read alike
		tc.Chosen = known.completedBy(tc.guessedValues, open)
		tc.GuessedUnit = tc.guessedUnitFor(open)
		return nil
	}
	rated := tc.rateTimings(known, open, operations)
	isSupported := supportAmong(rated)
	if l.IsFromLogger { // slog writes a duration in JSON as nanoseconds
		isSupported = narrowSupport(rated, isSupported, func(t ratedTiming) bool { return t.StampIsEnd })
		isSupported = narrowSupport(rated, isSupported, func(t ratedTiming) bool {
			return t.DurationUnit == time.Nanosecond && t.typicalLength >= 100*time.Microsecond
		})
	}
	slices.SortStableFunc(rated, func(a, b ratedTiming) int { return cmp.Compare(a.distance, b.distance) })
	unsupported := slices.DeleteFunc(slices.Clone(rated), isSupported)
	supported := slices.DeleteFunc(rated, func(t ratedTiming) bool { return !isSupported(t) })
	rated = slices.Concat(supported, unsupported)
	tc.Chosen = rated[0].Timing
	tc.GuessedUnit = tc.guessedUnitFor(open)
	if open == (openTiming{}) {
		return nil
	}
	tc.guessedParts = open
	tc.guessedValues = tc.Chosen
	q := &mapping.Question{ID: AboutTiming, Text: tc.describeOpenTiming(open)}
	var offered []Timing
	for i, t := range rated {
		isRepeated := slices.ContainsFunc(offered, func(other Timing) bool { return !tc.Timed && t.ordersLike(other) })
		isFarFetched := open.stampUnit && t.stampUnit != t.DurationUnit && !isSupported(t)
		if i > 0 && (isRepeated || isFarFetched || !t.isPossible()) {
			continue
		}
		offered = append(offered, t.Timing)
		c := tc.timingChoice(t.Timing, open)
		if !isSupported(t) {
			c.Support = mapping.Unsupported
		}
		q.Choices = append(q.Choices, c)
	}
	tc.Guessed = q.Choices[0].Mapping
	return q
}

func (tc *Chooser) guessedUnitFor(open openTiming) time.Duration {
	if open.stampUnit {
		return tc.Chosen.stampUnit
	}
	return 0
}

func (t Timing) completedBy(other Timing, open openTiming) Timing {
	if open.stampUnit {
		t.stampUnit = other.stampUnit
	}
	if open.durationUnit {
		t.DurationUnit = other.DurationUnit
	}
	if open.stampIsEnd {
		t.StampIsEnd = other.StampIsEnd
	}
	return t
}

// ordersLike reports whether two timings differ only in scale, as milliseconds for both and seconds for both do.
func (t Timing) ordersLike(other Timing) bool {
	return t.StampIsEnd == other.StampIsEnd && t.DurationUnit != 0 && t.stampUnit*other.DurationUnit == other.stampUnit*t.DurationUnit
}

// knownTiming returns what the mapping, the names of the fields and the form of their values say.
func (tc *Chooser) knownTiming(operations []TimedOperation) (known Timing, open openTiming) {
	l := tc.layout
	var plainTimes []int64
	hasPlainDurations := false
	for _, op := range operations {
		known.stampUnit = cmp.Or(known.stampUnit, time.Duration(op.At.Unit))
		plainTimes = append(plainTimes, op.At.Whole)
		hasPlainDurations = hasPlainDurations || op.Took.Unit == 0
	}
	known.stampUnit = cmp.Or(tc.Unit, known.stampUnit, vocab.UnixUnit(plainTimes))
	known.DurationUnit = cmp.Or(tc.DurationUnit, l.Units[layout.DurationRole])
	known.StampIsEnd = l.StampRole == layout.ReturnRole
	open = openTiming{stampUnit: known.stampUnit == 0, durationUnit: known.DurationUnit == 0 && hasPlainDurations, stampIsEnd: l.StampRole == layout.TimeRole}
	if open.durationUnit && tc.Unit != 0 && l.Units[l.StampRole] == 0 && !operations[0].At.Date {
		// --time-unit is about both numbers, unless the values contradict that.
		alike := known
		alike.DurationUnit = tc.Unit
		if rated := rateTiming(alike, operations); !rated.overlaps && rated.isPossible() {
			known = alike
			open.durationUnit = false
		}
	}
	return known, open
}

// rateTimings returns every way to complete a timing.
func (tc *Chooser) rateTimings(known Timing, open openTiming, operations []TimedOperation) (rated []ratedTiming) {
	for _, stampUnit := range timeUnits {
		for _, durationUnit := range timeUnits {
			for _, stampIsEnd := range []bool{false, true} {
				t := known.completedBy(Timing{stampUnit, durationUnit, stampIsEnd}, open)
				if slices.ContainsFunc(rated, func(other ratedTiming) bool { return other.Timing == t }) {
					continue
				}
				r := rateTiming(t, operations)
				if open.stampUnit && t.stampUnit == t.DurationUnit {
					r.distance -= 2 // most scripts use one unit
				}
				rated = append(rated, r)
			}
		}
	}
	return rated
}

func rateTiming(t Timing, operations []TimedOperation) ratedTiming {
	type interval struct{ from, to int64 }
	rated := ratedTiming{Timing: t}
	byClient := map[histories.Process][]interval{}
	var lengths, pauses []int64
	hasFractions := false
	for i, op := range operations {
		at := t.TimeOf(op.At)
		length, fits := t.LengthOf(op.Took)
		if !fits {
			length = math.MaxInt64 / 4
		}
		if op.Took.Whole > 0 || op.Took.Part > 0 {
			lengths = append(lengths, max(length, 1))
		}
		if i > 0 && at > t.TimeOf(operations[i-1].At) {
			pauses = append(pauses, at-t.TimeOf(operations[i-1].At))
		}
		hasFractions = hasFractions || op.At.Part != 0
		if t.StampIsEnd {
			at -= length
		}
		if op.Succeeded && op.Client != cell.Nobody {
			byClient[op.Client] = append(byClient[op.Client], interval{at, at + length})
		}
	}
	rated.typicalLength = time.Duration(median.Of(lengths))
	rated.distance = decadesBetween(rated.typicalLength, 5*time.Millisecond) + decadesBetween(time.Duration(median.Of(pauses)), 50*time.Millisecond)
	// Rounding alone can make operations overlap by one unit.
	tolerance := int64(min(t.DurationUnit, time.Millisecond))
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

// narrowSupport returns the test for the supported timings that are also preferred, if there are any.
func narrowSupport(rated []ratedTiming, isSupported, isPreferred func(ratedTiming) bool) func(ratedTiming) bool {
	both := func(t ratedTiming) bool { return isSupported(t) && isPreferred(t) }
	if slices.ContainsFunc(rated, both) {
		return both
	}
	return isSupported
}

func (tc *Chooser) describeOpenTiming(open openTiming) string {
	stamp := tc.layout.FirstField(layout.RoleNames[tc.layout.StampRole])
	var parts []string
	if open.stampIsEnd {
		parts = append(parts, "whether "+stamp+" is the start or the end of an operation")
	}
	if open.stampUnit {
		parts = append(parts, "which unit "+stamp+" has")
	}
	if open.durationUnit {
		parts = append(parts, "which unit "+tc.layout.FirstField("duration")+" has")
	}
	return "it is not clear " + english.List(parts)
}

// timingChoice returns the choice that selects the open parts of a timing.
func (tc *Chooser) timingChoice(t Timing, open openTiming) mapping.Choice {
	stamp := tc.layout.FirstField(layout.RoleNames[tc.layout.StampRole])
	var c mapping.Choice
	var parts []string
	switch {
	case open.stampIsEnd && t.StampIsEnd:
		c.Fields = map[string]string{"return": stamp}
		parts = append(parts, stamp+" is the end")
	case open.stampIsEnd:
		c.Fields = map[string]string{"call": stamp}
		parts = append(parts, stamp+" is the start")
	}
	if open.stampUnit {
		c.TimeUnit = vocab.UnitSymbols[t.stampUnit]
		parts = append(parts, fmt.Sprintf("%s is in %s", stamp, vocab.UnitNames[t.stampUnit]))
	}
	if open.durationUnit {
		c.DurationUnit = vocab.UnitSymbols[t.DurationUnit]
		parts = append(parts, fmt.Sprintf("%s is in %s", tc.layout.FirstField("duration"), vocab.UnitNames[t.DurationUnit]))
	}
	c.Text = strings.Join(parts, ", and ")
	return c
}
