package explain

import (
	"github.com/stalemate-io/stalemate/checker/internal/isolation"
	"github.com/stalemate-io/stalemate/checker/internal/level"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Anomaly is one violation, with the few operations that prove it. The types of the same names in package
// checker explain the fields.
type Anomaly struct {
	Kind            level.Kind
	Key, Node, Text string
	Witness         []Witness
	Cycle           []Link
	Claim           string
}

// Link explains why one operation of a witness has to come before another.
type Link = isolation.Link

// Witness is one operation in the proof of an anomaly.
type Witness struct {
	Index, Process   int
	F, Key           string
	Value            histories.Value
	Node, Outcome    string
	CallMS, ReturnMS *float64
	Version          *int64
	Text             string
	Client, File     string
	Line             int
	Function, Label  string
}
