package register

import "github.com/stalemate-io/stalemate/internal/histories"

// kind describes the type of the keys, in the terms used in histories.
type kind struct {
	write, read string
	// The fractions of the writes that compare values, and versions, before they write.
	cas, conditional float64
	// same makes every write have the value 1, so that the sum is easily checked;
	// otherwise each value is written once.
	same bool
	// consumes is set if reads remove what they return, which only nodes that accept
	// writes can do. Then nodes cannot be compared: at the end everything is removed.
	consumes bool
}

// kinds maps the checker's models to their kinds.
var kinds = map[string]kind{
	"register":           {write: "write", read: "read"},
	"cas-register":       {write: "write", read: "read", cas: 0.5},
	"versioned-register": {write: "write", read: "read", cas: 0.2, conditional: 0.2},
	"set":                {write: "add", read: "read"},
	"counter":            {write: "add", read: "read", same: true},
	"queue":              {write: "enqueue", read: "dequeue", consumes: true},
}

// value returns the value of the n-th write.
func (k kind) value(n int64) histories.Value {
	if k.same {
		return histories.Int(1)
	}
	return histories.Int(n)
}
