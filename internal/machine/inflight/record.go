package inflight

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"time"
)

// record describes a request that may occupy a thread of a node. It is the content of the node's file, which is empty otherwise.
type record struct {
	Request string    `json:"request"`
	SentAt  time.Time `json:"sent_at"`
	// IsBrief means that the request had not waited for maxBriefWait when the record was written. If its watch was killed at that
	// point, the node has most likely answered.
	IsBrief bool `json:"brief,omitempty"`
	progress
}

// progress is how far a node had got while the request was unanswered. The fields are those of an Observation.
type progress struct {
	StuckAt     int64             `json:"stuck_at,omitempty"`
	Leaderships map[string]string `json:"leaderships,omitempty"`
}

// Observation is what a node has said about itself, in answer to requests that cannot block. The answer to a request of an
// earlier watch is lost with its connection, so only an observation can show that such a request has ended.
type Observation struct {
	// Position grows while the node applies changes. It is not positive if the node does not tell.
	Position int64
	// IsStuck means that Position stands still, although other nodes have got further.
	IsStuck bool
	// Leaderships has the terms of some of the things that the node leads, by their names. AllTerms returns the term of
	// everything that it knows, whoever leads it. Both are nil if the node was not asked about everything.
	Leaderships map[string]string
	AllTerms    func() map[string]string
}

// with returns the progress after an observation.
func (p progress) with(o Observation) progress {
	p.StuckAt = 0
	if o.IsStuck {
		p.StuckAt = o.Position
	}
	if o.Leaderships != nil {
		p.Leaderships = o.Leaderships
	}
	return p
}

// after returns the record of an earlier watch after an observation, or nil if its request has ended. Time alone never ends
// it, since each repetition would then block one more thread.
func (r record) after(o Observation) *record {
	hasGoneOn := r.StuckAt > 0 && o.Position > 0 && o.Position != r.StuckAt
	if hasGoneOn || r.hasLostAllLeaderships(o) {
		return nil
	}
	if o.IsStuck {
		r.StuckAt = o.Position
		r.IsBrief = false
	}
	if len(r.Leaderships) == 0 {
		r.Leaderships = o.Leaderships
	}
	return &r
}

// hasLostAllLeaderships reports whether the node knows that all its terms have ended, as they do in a restart. A name that it
// does not mention shows nothing, because this watch may have fewer permissions than the earlier one.
func (p progress) hasLostAllLeaderships(o Observation) (hasLost bool) {
	if o.AllTerms == nil {
		return false
	}
	terms := o.AllTerms()
	for name, oldTerm := range p.Leaderships {
		term, isKnown := terms[name]
		if term == oldTerm {
			return false
		}
		hasLost = hasLost || isKnown
	}
	return hasLost
}

func (r record) String() string {
	return fmt.Sprintf("%s that it sent at %s", r.Request, r.SentAt.Format(time.DateTime))
}

// readRecord returns nil for an empty file. A damaged one counts as an unanswered request.
func readRecord(file *os.File) *record {
	var r record
	// A longer record may have left its end behind, which a decoder does not read.
	err := json.NewDecoder(io.NewSectionReader(file, 0, math.MaxInt64)).Decode(&r)
	switch {
	case errors.Is(err, io.EOF):
		return nil
	case err != nil:
		return &record{Request: "a request"}
	}
	return &r
}

// writeRecord empties the file if r is nil. It writes in place, because the lock belongs to the file. It does not sync, since
// the kernel keeps what a killed process has written.
func writeRecord(file *os.File, r *record) error {
	if r == nil {
		return file.Truncate(0)
	}
	return json.NewEncoder(io.NewOffsetWriter(file, 0)).Encode(r)
}
