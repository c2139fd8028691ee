package reports

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Comparison is the result of many runs of several systems.
type Comparison struct {
	Seeds int          `json:"seeds"`
	First uint64       `json:"first_seed"`
	Rows  []CompareRow `json:"rows"`
	// Invariants lists the runs in which a system broke one of its own invariants.
	Invariants []string `json:"broken_invariants,omitempty"`
	Simulated  float64  `json:"simulated_seconds"`
	// Failed lists the runs that ended with an error, Skipped the systems that could not run.
	Failed  []CompareMissing `json:"failed_runs,omitempty"`
	Skipped []CompareMissing `json:"skipped_systems,omitempty"`
	// Notes name the faults that a run did not get, or that had no effect.
	Notes []string `json:"notes,omitempty"`
	// Ruling is the result for a policy and other requirements, nil if there are none.
	Ruling *CompareRuling `json:"policy,omitempty"`
	// Troubles has the cells of the table of troubles by systems. Unlike Rows, it also has push with the guard that a trouble switches off.
	Troubles []CompareCell `json:"troubles,omitempty"`
	// StaleLeaders are the demo's runs that show a deposed leader, and have no place in that table.
	StaleLeaders []StaleLeaderRun `json:"-"`
	// Dirs are the folders of all stored runs. PageDir is the folder of the page that links to them.
	Dirs    []string `json:"-"`
	PageDir string   `json:"-"`
}

// StaleLeaderRun tells what the deposed leader of a system did, in the run that is stored in Dir.
type StaleLeaderRun struct{ System, Text, Dir string }

// CompareRow is the result for one read path of one system over many runs under one kind
// of trouble.
type CompareRow struct {
	Trouble string         `json:"family"`
	System  string         `json:"system"`
	Path    string         `json:"path"`
	Off     []string       `json:"guards_off,omitempty"`
	Promise verdicts.Level `json:"promise"`
	Runs    int            `json:"runs"`
	// The number of runs with each verdict, and of those that broke the promise.
	Linearizable int `json:"linearizable"`
	OrderedLag   int `json:"ordered_lag"`
	Divergent    int `json:"divergent"`
	Undecided    int `json:"undecided"`
	Broken       int `json:"promise_broken"`
	// Reads and StaleReads over all runs.
	Reads      int `json:"reads"`
	StaleReads int `json:"stale_reads"`
	// The lag of stale reads: the median over the runs of their 99th
	// percentile, and the worst of all.
	LagP99MS   float64 `json:"lag_p99_ms"`
	LagWorstMS float64 `json:"lag_worst_ms"`
	BehindP99  float64 `json:"versions_behind_p99"`
	BehindMax  float64 `json:"versions_behind_worst"`
	// OffsetsBehind is the same in records of the metadata log, the worst of all runs:
	// how far the answering node was behind the newest change of any partition. Systems
	// without a single log have none.
	OffsetsBehind *int64 `json:"offsets_behind_worst,omitempty"`
	// Anomalies counts the runs that had each kind of anomaly, beyond staleness,
	// and NeverConverged those in which a node was stuck.
	Anomalies      map[string]int `json:"anomalies,omitempty"`
	NeverConverged int            `json:"never_converged"`
	// FirstDivergent is the lowest seed whose run was divergent, for reproducing it.
	FirstDivergent *uint64 `json:"first_divergent_seed,omitempty"`
	p99, behind    []float64
}

// Add adds the result of one run for the path.
func (r *CompareRow) Add(seed uint64, v *verdicts.PathResult) {
	r.Runs++
	switch v.Class {
	case verdicts.ClassLinearizable:
		r.Linearizable++
	case verdicts.ClassOrderedLag:
		r.OrderedLag++
	case verdicts.ClassDivergent:
		r.Divergent++
		if r.FirstDivergent == nil || seed < *r.FirstDivergent {
			r.FirstDivergent = &seed
		}
	default:
		r.Undecided++
	}
	if v.Kept == verdicts.Violated {
		r.Broken++
	}
	r.Reads += v.Reads
	r.StaleReads += v.StaleReads
	if v.StaleReads > 0 {
		r.p99 = append(r.p99, v.StalenessMS.P99)
		r.behind = append(r.behind, v.VersionsBehind.P99)
		r.LagP99MS, r.BehindP99 = median.Lower(r.p99), median.Lower(r.behind)
	}
	r.LagWorstMS = max(r.LagWorstMS, v.StalenessMS.Max)
	r.BehindMax = max(r.BehindMax, v.VersionsBehind.Max)
	if r.Anomalies == nil {
		r.Anomalies = map[string]int{}
	}
	for _, kind := range slices.Sorted(maps.Keys(v.AnomalyCounts)) {
		switch kind {
		// What follows from staleness, or is counted by regress, is left out.
		case "stale", "not-linearizable", "too-stale", "monotonic-reads", "read-your-writes":
		case "stuck":
			r.NeverConverged++
			r.Anomalies[string(kind)]++
		default:
			r.Anomalies[string(kind)]++
		}
	}
}

// AddOffsets adds the number of records of its log by which the system was behind in
// one run, by read path.
func (r *CompareRow) AddOffsets(behind map[string]int64) {
	n, ok := behind[r.Path]
	if !ok {
		return
	}
	r.OffsetsBehind = cmp.Or(r.OffsetsBehind, new(int64))
	*r.OffsetsBehind = max(*r.OffsetsBehind, n)
}

// promise returns the promise in a readable form.
func (r *CompareRow) promise() string {
	if r.Promise == verdicts.OrderedLag {
		return "ordered lag"
	}
	return string(r.Promise)
}

// stale returns the share of reads that were stale.
func (r *CompareRow) stale() string {
	return fmt.Sprintf("%.1f%%", 100*float64(r.StaleReads)/float64(max(1, r.Reads)))
}
