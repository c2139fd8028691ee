package verdicts

import (
	"cmp"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Anomaly is one violation, with the few operations that prove it.
type Anomaly struct {
	Kind  Kind   `json:"kind"`
	Cause string `json:"cause,omitempty"` // Why the system behaved this way, if a run can tell.
	Key   string `json:"key,omitempty"`   // The key, if the anomaly is about one.
	Node  string `json:"node,omitempty"`  // The node, if the anomaly is about one.
	Text  string `json:"text"`            // What went wrong, in words. It calls the transactions of the witness T1, T2 and so on.
	// Witness lists the operations that prove the anomaly. For what did not happen, such as that nobody else wrote a value,
	// a proof relies on the history. If it needs more than 24 operations, Witness may have only the last few, and Text
	// says what the others show.
	Witness []Witness `json:"witness"`
	// Cycle explains why each operation has to come before the next, and the last before the first. On
	// one register it is a cycle of values: a step may begin with another operation of the same value.
	Cycle []Link `json:"cycle,omitempty"`
	// Claim is a short form of Text, for a place where Cycle follows. It may be empty.
	Claim string `json:"claim,omitempty"`
	// DeadEnd is nil unless the history is small, and the anomaly is where its longest valid order ends.
	DeadEnd *DeadEnd `json:"dead_end,omitempty"`
}

// Link explains why one operation of a witness has to come before another.
type Link struct {
	From int `json:"from"` // The position of the earlier operation in the witness, from 0.
	To   int `json:"to"`   // The position of the later operation in the witness, from 0.
	// Key is the key concerned. It is nil if the reason is time.
	Key   histories.Value `json:"key"`
	Label string          `json:"label"` // A short name for the reason.
	Text  string          `json:"text"`  // The reason in words.
}

// Witness is one operation in the proof of an anomaly.
type Witness struct {
	// Index is the position of the operation's invocation in the history.
	Index   int             `json:"index"`
	Process int             `json:"process"`        // The process, as in the history.
	F       string          `json:"f"`              // The function, as in the history.
	Key     string          `json:"key,omitempty"`  // The key, as in the history.
	Value   histories.Value `json:"value"`          // What was written or returned, or [expected, new] for a compare-and-set.
	Node    string          `json:"node,omitempty"` // The node, as in the history.
	// Outcome is ok, fail or info, as in the history.
	Outcome string `json:"outcome"`
	// CallMS and ReturnMS are milliseconds since the start of the run, absent if the
	// history has no times; ReturnMS also if the operation did not return.
	CallMS   *float64 `json:"call_ms,omitempty"`
	ReturnMS *float64 `json:"return_ms,omitempty"`
	Version  *int64   `json:"version,omitempty"` // The operation's version, or the offset of a message.
	Text     string   `json:"text"`              // The operation in words.
	// Client is the source's name for the client, if that is not the number in Process.
	Client string `json:"client,omitempty"`
	// File and Line say where the operation is, if the history was converted from a log. File is set only if several were merged.
	File     string `json:"file,omitempty"`
	Line     int    `json:"line,omitempty"`
	Function string `json:"function,omitempty"` // The log's own name for the function, if that is not F.
	// Label is the source's own text for the whole operation, if it has one.
	Label string `json:"label,omitempty"`
}

// ClientName returns the source's name for the client, or else its number.
func (w *Witness) ClientName() string { return cmp.Or(w.Client, strconv.Itoa(w.Process)) }
