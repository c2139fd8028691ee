package plan

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A LockLog says who held which lock. The lead of an election is a lock too.
type LockLog struct {
	// Changes are in the order of their times.
	Changes []LockChange
	// Instances and Names have the names of the numbers in a Holder. A log that names no lock has the one name "".
	Instances, Names []string
	// IsElection is set if the first holder logs that it leads, and not that it has a lock.
	IsElection bool
	// IsPolled is set if the lines are the roles that a poller saw. It sees the end of each holding late.
	IsPolled bool
	// HasRepeats is set if an instance gets a lock that it already has. The log may then be about several locks.
	HasRepeats    bool
	Tokens, Terms Counter
	Lease         Lease
}

// A Holder is an instance with a lock that it may hold.
type Holder struct{ Instance, Lock int32 }

// A LockChange is a request that says who has a lock.
type LockChange struct {
	*Request
	Holder
	// At is the end of a request that grants or renews the lock, and the start of any other.
	At int64
	// Since is the start of a request that grants or renews the lock. For Follows and Rejoins it is the last time at
	// which the instance was known to hold the lock.
	Since int64
	// Does is the function of the request, with Leads for all grants.
	Does string
	// WasHolder is set if the instance already had the lock, and WasRepeated if it had logged its grant more than once.
	WasHolder, WasRepeated bool
}

// Extends reports whether the change grants or renews the lock.
func (c *LockChange) Extends() bool { return c.Does == vocab.Leads || c.Does == vocab.Renewed }

// Takes reports whether the change begins a holding.
func (c *LockChange) Takes() bool { return c.Does == vocab.Leads && !c.WasHolder }

// A Counter is a field whose numbers must rise from one holding to the next.
type Counter struct {
	Field table.Field
	// IsHexadecimal is set if its numbers are hexadecimal without 0x, also those that happen to have no letter.
	IsHexadecimal bool
}

// Of returns the number that a request has.
func (c Counter) Of(r *Request) (n int64, ok bool) {
	v := r.In(c.Field)
	if c.IsHexadecimal {
		return parseHexadecimal(v)
	}
	return ParseCount(v)
}

// ParseToken reads a fencing token, which may also be hexadecimal without 0x.
func ParseToken(v histories.Value) (n int64, ok bool) {
	if n, ok = ParseCount(v); ok {
		return n, true
	}
	return parseHexadecimal(v)
}

func parseHexadecimal(v histories.Value) (n int64, ok bool) {
	if v.IsNil() {
		return 0, false
	}
	number, err := strconv.ParseUint(strings.TrimPrefix(strings.ToLower(cell.Word(v)), "0x"), 16, 63)
	return int64(number), err == nil
}

var groupedNumber = regexp.MustCompile(`^\d{1,3}([, ]\d{3})+$`)

// ParseCount reads a whole number that is not negative. It may be written like 0x29, or as spreadsheets write numbers:
// 4.1E+01 or 1,041.
func ParseCount(v histories.Value) (n int64, ok bool) {
	if n, ok = v.AsInt(); ok {
		return n, n >= 0
	}
	text := cell.Word(v)
	switch {
	case text == "":
		return 0, false
	case strings.ContainsAny(text, "xX"):
		return parseHexadecimal(v)
	case strings.ContainsAny(text, ", ") && groupedNumber.MatchString(text):
		text = strings.NewReplacer(",", "", " ", "").Replace(text)
	}
	s, err := cell.ParseStamp(histories.String(text), 0)
	isWhole := err == nil && s.Part == 0 && s.Unit == 0
	return s.Whole, isWhole && s.Whole >= 0
}

// A Lease says how to read the field of the lease.
type Lease struct {
	Field table.Field
	// IsEnd is set if the values are the times at which leases end, and not their lengths.
	IsEnd bool
	// Unit applies to plain numbers.
	Unit   time.Duration
	parsed cell.Memo[histories.Value, cell.Stamp]
}

// Length returns for how many nanoseconds the lease lasts from a change on. ok is false if the change has none.
func (l *Lease) Length(c *LockChange) (length int64, ok bool) {
	s := l.parsed.Get(c.In(l.Field), ParseLease)
	length, _ = s.ToNanoseconds(cmp.Or(time.Duration(s.Unit), l.Unit))
	if l.IsEnd {
		length -= c.At
	}
	return length, s.Known
}

// ParseLease reads a length or a time. The result is not known for 0, -1 and the like, which stand for no lease.
func ParseLease(v histories.Value) cell.Stamp {
	s, err := cell.ParseDuration(v)
	if err != nil {
		s, _ = cell.ParseStamp(v, 0)
	}
	s.Known = s.Known && (s.Whole > 0 || s.Part > 0)
	return s
}
