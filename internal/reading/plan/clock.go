package plan

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A Clock has the times of the requests, in nanoseconds on the files' own clock.
type Clock struct {
	// IsSet is false if the requests have no times that count.
	IsSet bool
	// Starts and Ends have an entry for each row, which may be NoTime. They are equal for a line with only one time.
	Starts, Ends []int64
	// Unit is the unit of times that are plain numbers. IsUnitKnown is false if it is only assumed.
	Unit        time.Duration
	IsUnitKnown bool
	// Rounding is by how much two requests that seem to follow each other may have overlapped.
	Rounding time.Duration
	// Stamped has an entry for each file with durations.
	Stamped map[string]timeline.StampedSide
	// Description says what the unit is, and why.
	Description string
}

// NoTime stands for a time that a row does not have.
const NoTime = math.MinInt64

// IsTime reports whether an entry of a clock is neither NoTime nor timeline.UnknownStart.
func IsTime(at int64) bool { return at > timeline.UnknownStart }

// A Span is when a request ran. Call may be timeline.UnknownStart. If the request has not Ended, Return is the last
// time that is known of it.
type Span struct {
	Call, Return int64
	Ended        bool
}

// HasTime reports whether the call of a request has a time.
func (p *Plan) HasTime(r Request) bool { return p.Clock.IsSet && p.Clock.Starts[r.Call] != NoTime }

// Span returns when a request ran, or an error if it has no time.
func (p *Plan) Span(r Request) (Span, error) {
	if !p.HasTime(r) {
		return Span{}, p.missingTime(int(r.Call))
	}
	start := p.Clock.Starts[r.Call]
	end := p.Clock.Ends[r.Last()]
	switch {
	case end == NoTime && r.Return > r.Call:
		return Span{}, p.missingTime(r.Last())
	case end == NoTime || r.Return == NoRow:
		return Span{Call: start, Return: start}, nil
	}
	return Span{Call: start, Return: end, Ended: true}, nil
}

func (p *Plan) missingTime(row int) error {
	names := slices.Concat(p.Fields[vocab.Call], p.Fields[vocab.Time], p.Fields[vocab.Return]).Names()
	return p.Table.MissingPartf(row, "expected a time in the field %s of this record, found none", cmp.Or(append(names, "time")...))
}

// ParseTime reads a further time of a line, such as the field earliest.
func (p *Plan) ParseTime(v histories.Value) (nanoseconds int64, ok bool) {
	at, err := cell.ParseStamp(v, max(p.Clock.Unit, time.Nanosecond))
	if err != nil || !at.Known {
		return 0, false
	}
	return at.ToNanoseconds(time.Duration(at.Unit))
}
