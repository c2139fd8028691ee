package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// WithInferredTerms returns the history as a check with the same options sees it. If h tells who leads only by
// the roles on its answers, the result also has the terms that these imply. Otherwise it is h.
func WithInferredTerms(h *histories.History, o Options) *histories.History {
	if !h.HasRoleAnswers() {
		return h
	}
	m, err := chooseModel(h, o.Model)
	if err != nil { // the check reports it
		return h
	}
	values := func() *written.Index { return checkState{}.indexOf(h, m, &o) }
	return leaders.WithInferredTerms(h, m.rolesIn(h), values, m.described().valuesAreLeaders)
}

// Term is a period in which one node was the leader. Its times are milliseconds since the start of
// the run, and absent if the history has none.
type Term struct {
	Node string `json:"node"`
	// Epoch is the system's number for the term, if it has one.
	Epoch *int64 `json:"epoch,omitempty"`
	// The node took over between EarliestMS and FromMS.
	EarliestMS *float64 `json:"earliest_ms,omitempty"`
	FromMS     *float64 `json:"from_ms,omitempty"`
	// ResignedMS is when the node was seen to have given up its role. That may be long after
	// its successor took over.
	ResignedMS *float64 `json:"resigned_ms,omitempty"`
}

func newTerm(t *histories.Term) Term {
	out := Term{Node: t.Node, EarliestMS: words.KnownMS(t.Began.Earliest), FromMS: words.KnownMS(t.Began.Latest)}
	if epoch, known := t.Epoch.Get(); known {
		out.Epoch = &epoch
	}
	if t.Resigned != nil {
		out.ResignedMS = words.KnownMS(t.Resigned.Latest)
	}
	return out
}

// clusterTerms returns the terms of the leaders of the whole cluster, without the leaders of single
// keys.
func clusterTerms(h *histories.History) (terms []Term) {
	for _, t := range h.Terms() {
		if t.Key.IsNil() {
			terms = append(terms, newTerm(&t))
		}
	}
	return terms
}

// LeaderChange is one change of leader, from the node Old to the node New. It counts the reads that
// were sent to Old afterwards, since only such reads can expose a deposed leader that serves stale
// data. Its times are milliseconds since the start of the run, and absent if the history has none.
type LeaderChange struct {
	Old string `json:"old"`
	New string `json:"new"`
	// Key is the key or log whose leader changed. It is empty for the leader of the cluster.
	Key string `json:"key,omitempty"`
	// AtMS is when New had taken over at the latest.
	AtMS *float64 `json:"at_ms,omitempty"`
	// FirstWriteEvent is the position at which the first write under New was acknowledged, and
	// FirstWriteMS its time. They are absent if there was none.
	FirstWriteEvent *int     `json:"first_write_event,omitempty"`
	FirstWriteMS    *float64 `json:"first_write_ms,omitempty"`
	// Reads counts the reads that were sent to Old after that write, while Old may still have
	// considered itself the leader. Answered counts how many of them returned a result.
	Reads    int `json:"reads"`
	Answered int `json:"answered"`
}

// OldLeaderReads returns the sums of Reads and Answered over all changes of leader.
func (t *Tested) OldLeaderReads() (reads, answered int) {
	for _, c := range t.LeaderChanges {
		reads += c.Reads
		answered += c.Answered
	}
	return reads, answered
}
