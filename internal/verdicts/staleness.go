package verdicts

import "time"

// This file has the measurements of stale reads. A read is stale if it missed a write, and its staleness is how long a
// newer value had been known when the read began. If the history does not show the order of some writes, that order is
// called open, and the staleness is known only within bounds. staleness_limit.go compares it with a limit.

// Staleness says how many reads missed a write, and how old their answers were.
type Staleness struct {
	// Measured reports whether staleness could be measured for every key. If the order of writes is not
	// known for some keys, the numbers about stale reads cover only the other keys.
	Measured       bool   `json:"measured"`
	StaleReads     int    `json:"stale_reads"`     // The number of reads that missed a write.
	StalenessMS    Spread `json:"staleness_ms"`    // For how long a newer value had been known when a stale read began.
	VersionsBehind Spread `json:"versions_behind"` // How many writes a stale read missed.
	// Untimed counts the stale reads whose staleness is unknown, as they have no times.
	Untimed int `json:"untimed,omitempty"`
	// LowerBounds is set if there are stale reads, and the real numbers may be higher because the
	// order of some writes is not known.
	LowerBounds bool `json:"lower_bounds,omitempty"`
	// StalenessMostMS is set if StalenessMS has only lower bounds, because the order of some
	// writes is not known. It has the upper bounds for the order of writes that was found.
	StalenessMostMS *Spread `json:"staleness_most_ms,omitempty"`
	// StalenessBounds is what a limit on staleness is decided from. It is left out if the fields above say the same. With
	// several paths, it is about their reads as one history. In Go, read it through JudgeStaleness.
	StalenessBounds *StalenessBounds `json:"staleness_bounds,omitempty"`
	// BoundUndecided is set if it is not known whether the limit on staleness was kept.
	BoundUndecided bool `json:"bound_undecided,omitempty"`
	// Nodes counts the reads and the stale reads of each node. Keys does so for the keys that had stale
	// reads, worst first, and for at most 32 of them.
	Nodes       []Share       `json:"nodes,omitempty"`
	Keys        []Share       `json:"keys,omitempty"`
	Convergence []Convergence `json:"convergence,omitempty"` // For each healed fault, how long reads stayed stale afterwards.
	Elements    *Elements     `json:"elements,omitempty"`    // For a set, what became of the elements that were added.
}

// Spread summarizes a distribution over the stale reads, by nearest rank.
type Spread struct {
	P50 float64 `json:"p50"` // The median.
	P99 float64 `json:"p99"` // The 99th percentile.
	Max float64 `json:"max"` // The largest value.
}

// Share describes the stale reads of one node or key.
type Share struct {
	Name           string `json:"name"`            // The node or key.
	Reads          int    `json:"reads"`           // The number of its reads that returned.
	StaleReads     int    `json:"stale_reads"`     // How many of them missed a write.
	StalenessMS    Spread `json:"staleness_ms"`    // For how long a newer value had been known when a stale read began.
	VersionsBehind Spread `json:"versions_behind"` // How many writes a stale read missed.
}

// Convergence is how long reads stayed stale after a fault ended: from the end of the
// fault to the invocation of the last stale read before the next fault began or the
// history ended.
type Convergence struct {
	Fault    string  `json:"fault"`     // The name of the fault.
	HealedMS float64 `json:"healed_ms"` // When it was healed.
	// ConvergedMS is how long reads stayed stale after the heal. It is 0 if none was stale.
	ConvergedMS float64 `json:"converged_ms"`
}

// Elements reports what became of the elements added to a set, as Jepsen's set-full does.
// An element is known once its add was acknowledged or a read that saw it completed.
//
//   - It is stable if the latest read to begin saw it.
//   - It is lost if it was known before the latest read that missed it began, and no later read saw it.
//   - It is never read if no read saw it or could be expected to, or if lag explains why the last read missed it.
//   - It was stale if it became stable only after a read had missed it while it was known.
type Elements struct {
	Attempted int `json:"attempted"`  // The number of elements that clients tried to add.
	Stable    int `json:"stable"`     // The number of elements that the latest read saw.
	Lost      int `json:"lost"`       // The number of elements that were known, and then were gone for good.
	NeverRead int `json:"never_read"` // The number of elements that no read saw or could be expected to see.
	Stale     int `json:"stale"`      // The number of stable elements that a read missed while they were known.
	// StableMS is how long it took until every read saw the stale elements.
	StableMS Spread `json:"stable_ms"`
}

// Within says how far one read path of a node was behind another path of the same node, for example a cache behind
// the store. Each answer is compared only with earlier answers of that node. So differences between nodes do not matter,
// nor does the system's own order.
type Within struct {
	Node string `json:"node"` // The node that answered over both paths.
	// Behind is the path whose answers were older than what the node had already answered
	// over the path Ahead.
	Behind string `json:"behind"`
	Ahead  string `json:"ahead"`
	// Reads counts the reads over Behind, OlderReads those of them that were older.
	Reads      int `json:"reads"`
	OlderReads int `json:"older_reads"`
	// LagMS is how long ago the node had first answered with newer data.
	LagMS Spread `json:"lag_ms"`
}

// RecordsBehind says how far one node lagged behind a metadata log, such as Kafka's, on one read
// path. It is measured in records of that log, and so needs responses that include their offset in
// it.
type RecordsBehind struct {
	Node string `json:"node"` // The node that answered.
	Path string `json:"path"` // The read path over which it answered.
	// Max is the largest number of records that one response lacked. It counts only records that
	// other responses or writes had shown to exist, so it is a lower bound.
	Max int64 `json:"max"`
}

// StalenessBounds says how stale the stalest read was. The bounds differ if the order of some writes is open.
type StalenessBounds struct {
	// AtLeast is a staleness that some read has in every order of the writes.
	AtLeast time.Duration `json:"at_least_ns"`
	// AtMost is a staleness that no read exceeds in an order that was found. It counts only if HasAtMost is set.
	AtMost time.Duration `json:"at_most_ns"`
	// HasAtMost is set if an order was found that has a place and a time for every read.
	HasAtMost bool `json:"has_at_most"`
}
