package infer

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A lineShape says which times the lines of a file have.
type lineShape uint8

const (
	oneTime lineShape = iota
	eventTimes
	startAndEnd
	startAndDuration
	endAndDuration
	timeAndDuration // the time may be the start or the end
)

// A fileLayout has the requests of one file, and the shape of their lines. Merged files may differ in it.
type fileLayout struct {
	requests []plan.Request
	shape    lineShape
}

func (f fileLayout) hasDurations() bool { return f.shape >= startAndDuration }

// hasOneTime reports whether the file has requests of clients with only one time.
func (f fileLayout) hasOneTime() bool {
	return f.shape == oneTime && slices.ContainsFunc(f.requests, func(r plan.Request) bool { return !r.IsMarker() })
}

// writtenTimes has the times of each row as they are written. A stamp has no unit if nothing says which it is.
type writtenTimes struct {
	files []fileLayout
	// first has the time of each row, and second has its end or its duration. It is nil if no file has these.
	first, second []cell.Stamp
	// plainRow is the first row whose time has no unit, and unitRow the first whose time has one. They may be plan.NoRow.
	plainRow, unitRow int
	// hasFractions is set if a time without a unit has a fraction, and unixUnit if numbers are dates.
	hasFractions bool
	unixUnit     time.Duration
}

// readStamps parses the times and the durations of all requests.
func readStamps(p *plan.Plan) (*writtenTimes, error) {
	w := &writtenTimes{first: make([]cell.Stamp, p.Table.Len()), plainRow: plan.NoRow, unitRow: plan.NoRow}
	if p.HasSpans() && !p.HasCalls {
		w.second = make([]cell.Stamp, p.Table.Len())
	}
	for rest := p.Requests; len(rest) > 0; {
		next := p.Table.FileOf(int(rest[0].Call)) + 1
		count, _ := slices.BinarySearchFunc(rest, next, func(r plan.Request, file int) int { return p.Table.FileOf(int(r.Call)) - file })
		f := fileLayout{requests: rest[:count], shape: shapeOf(p, rest[:count])}
		rest = rest[count:]
		w.files = append(w.files, f)
		if err := w.readFile(p, f); err != nil {
			return nil, err
		}
		w.findUnit(f)
	}
	if w.plainRow != plan.NoRow && w.unitRow != plan.NoRow {
		return nil, p.Table.Errorf(w.plainRow, "expected times of the same kind as in line %d of %s, found a number without a unit; set --time-unit",
			p.Table.Line(w.unitRow), p.Table.Files[p.Table.FileOf(w.unitRow)])
	}
	return w, nil
}

func shapeOf(p *plan.Plan, requests []plan.Request) lineShape {
	has := func(role vocab.Role) bool {
		isInRequest := func(r plan.Request) bool { return isPresent(p.Get(r, role)) }
		return p.Has(role) && (len(p.Table.Files) == 1 || slices.ContainsFunc(requests, isInRequest))
	}
	hasStart, hasEnd, hasDuration := has(vocab.Call), has(vocab.Return), has(vocab.Duration)
	switch {
	case p.HasCalls:
		return eventTimes
	case hasStart && p.HasSpans() && (hasEnd || !hasDuration):
		return startAndEnd
	case !hasDuration:
		return oneTime
	case hasStart:
		return startAndDuration
	case hasEnd:
		return endAndDuration
	}
	return timeAndDuration
}

// A stampReader reads the times in some roles. The first role that a row has counts.
type stampReader struct {
	fields []table.Field
	// units has the unit of each column, by the flag or by its name.
	units [][]time.Duration
	dates cell.DateCache
}

func newStampReader(p *plan.Plan, unit string, roles ...vocab.Role) *stampReader {
	s := &stampReader{}
	for _, role := range roles {
		var units []time.Duration
		for _, c := range p.Fields[role] {
			units = append(units, cmp.Or(lexicon.Units[unit], vocab.UnitOfField(c.Name)))
		}
		s.fields = append(s.fields, p.Fields[role])
		s.units = append(s.units, units)
	}
	return s
}

var emptyText = histories.String("")

func (s *stampReader) find(row int) (v histories.Value, unit time.Duration) {
	for i, field := range s.fields {
		if v, column := field.Find(row); !v.IsNil() && v != emptyText {
			return v, s.units[i][column]
		}
	}
	return histories.Nil, 0
}

func (s *stampReader) time(row int) (cell.Stamp, error) { return s.dates.Parse(s.find(row)) }

// end is like time. Programs write 0, -1 or their largest number as the end of a request that never returned.
func (s *stampReader) end(row int, start cell.Stamp) (cell.Stamp, error) {
	v, unit := s.find(row)
	if v.IsNil() || cell.IsNever(v) {
		return cell.Stamp{}, nil
	}
	at, err := s.dates.Parse(v, unit)
	if ((at.Whole == 0 && at.Part == 0) || at.Whole == -1) && (at.Whole < start.Whole || start.Part > 0) {
		return cell.Stamp{}, err
	}
	return at, err
}

func (s *stampReader) duration(row int) (cell.Stamp, error) {
	v, unit := s.find(row)
	took, err := cell.ParseDuration(v)
	took.Unit = cmp.Or(took.Unit, int32(unit))
	return took, err
}

func (w *writtenTimes) readFile(p *plan.Plan, f fileLayout) error {
	anyTime := newStampReader(p, p.TimeUnit, vocab.Call, vocab.Time, vocab.Return)
	returns := newStampReader(p, p.TimeUnit, vocab.Return, vocab.Time, vocab.Call)
	ends := newStampReader(p, p.TimeUnit, vocab.Return)
	durations := newStampReader(p, p.DurationUnit, vocab.Duration)
	// A client's request must have the time that the others have. Other lines may have any.
	own := anyTime
	switch {
	case f.shape == endAndDuration:
		own = returns
	case p.Kind == vocab.Requests && (f.shape == startAndEnd || f.shape == startAndDuration):
		own = newStampReader(p, p.TimeUnit, vocab.Call)
	}
	for _, r := range f.requests {
		row := int(r.Call)
		reader := own
		if r.IsMarker() {
			reader = anyTime
		}
		var err, errOfSecond error
		w.first[row], err = reader.time(row)
		switch {
		case r.Return > r.Call:
			w.first[r.Return], errOfSecond = returns.time(r.Last())
		case f.shape == startAndEnd:
			w.second[row], errOfSecond = ends.end(row, w.first[row])
		case f.hasDurations():
			w.second[row], errOfSecond = durations.duration(row)
		}
		if err != nil {
			return p.Table.Errorf(row, "%v", err)
		}
		if errOfSecond != nil {
			return p.Table.Errorf(r.Last(), "%v", errOfSecond)
		}
	}
	return nil
}

// eachTime passes the times of a file, without its durations.
func (w *writtenTimes) eachTime(f fileLayout, take func(row int, at *cell.Stamp)) {
	pass := func(row int, at *cell.Stamp) {
		if at.Known {
			take(row, at)
		}
	}
	for _, r := range f.requests {
		pass(int(r.Call), &w.first[r.Call])
		switch {
		case r.Return > r.Call:
			pass(r.Last(), &w.first[r.Return])
		case f.shape == startAndEnd:
			pass(r.Last(), &w.second[r.Call])
		}
	}
}

// findUnit gives the numbers of a file their unit if they are Unix times, and notes which times remain without one.
func (w *writtenTimes) findUnit(f fileLayout) {
	lowest, highest := int64(math.MaxInt64), int64(0)
	positive, unset := 0, 0
	w.eachTime(f, func(_ int, at *cell.Stamp) {
		switch {
		case at.Unit != 0:
		case at.Whole <= 0:
			unset++
		default:
			positive++
			lowest = min(lowest, at.Whole)
			highest = max(highest, at.Whole)
		}
	})
	// A few zeros do not hide that the others are dates.
	var unit time.Duration
	if positive > 2*unset {
		unit = lexicon.UnixUnit(lowest, highest, positive)
	}
	w.unixUnit = cmp.Or(w.unixUnit, unit)
	w.eachTime(f, func(row int, at *cell.Stamp) {
		at.Unit = cmp.Or(at.Unit, int32(unit))
		isZero := at.Whole == 0 && at.Part == 0 // in any unit
		w.hasFractions = w.hasFractions || (at.Unit == 0 && at.Part != 0)
		switch {
		case at.Unit != 0 && w.unitRow == plan.NoRow:
			w.unitRow = row
		case at.Unit == 0 && !isZero && w.plainRow == plan.NoRow:
			w.plainRow = row
		}
	})
}

// checkNotation refuses numbers that a spreadsheet may have written in its own way.
func (w *writtenTimes) checkNotation(p *plan.Plan) error {
	const minDay, maxDay = 40_000, 55_000 // from 2009 to 2050
	if lexicon.Units[p.TimeUnit] != 0 {
		return nil
	}
	groupedRow := plan.NoRow
	var grouped cell.Stamp
	areDays, hasSmallWhole, hasOthers := w.hasFractions, false, false
	firstDay := w.first[max(w.plainRow, 0)].Whole
	for _, f := range w.files {
		w.eachTime(f, func(row int, at *cell.Stamp) {
			areDays = areDays && minDay < at.Whole && at.Whole < maxDay && at.Whole-firstDay <= 1
			switch {
			case at.Grouped && groupedRow == plan.NoRow:
				groupedRow = row
				grouped = *at
			case !at.Grouped:
				hasOthers = hasOthers || at.Part != 0 || at.Whole >= 1000
				hasSmallWhole = hasSmallWhole || at.Whole > 0
			}
		})
	}
	switch {
	case areDays:
		return p.Table.Errorf(w.plainRow, "the times may be a spreadsheet's days since 1900; save them as ISO 8601, or set --time-unit s if they are seconds")
	case groupedRow != plan.NoRow && hasSmallWhole && !hasOthers: // as in 20, 990, 1.500
		return p.Table.Errorf(groupedRow, "the point in the time %d.%03d may separate thousands; save the times without separators, "+
			"or set --time-unit if it begins a fraction", grouped.Whole, grouped.Part/1e6)
	}
	return nil
}
