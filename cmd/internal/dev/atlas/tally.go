package main

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/jsonl"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// tally sums up runs. The tables are written from tallies alone, which are kept in the
// repository: so the runs of a table can be done on several machines.
type tally struct {
	Trial    string   `json:"trial,omitempty"`
	Seeds    []int    `json:"seeds,omitempty"`
	Versions []string `json:"versions,omitempty"`
	// Paths has the reads of each path.
	Paths map[string]readTally `json:"paths,omitempty"`
	// Acknowledged counts writes, of which Lost are gone.
	Acknowledged int `json:"acknowledged,omitempty"`
	Lost         int `json:"lost,omitempty"`
	// Harms are what happened to messages.
	Harms map[string]harmTally `json:"harms,omitempty"`
}

type readTally struct {
	Class verdicts.Class `json:"class"` // the worst verdict
	Runs  int            `json:"runs"`  // that had this verdict
	Reads int            `json:"reads"`
	Stale int            `json:"stale,omitempty"`
	Back  int            `json:"back,omitempty"`   // reads of an older value after a newer one
	LagMS float64        `json:"lag_ms,omitempty"` // the longest
}

type harmTally struct {
	Runs        int `json:"runs"` // in which it occurred
	MaxInOneRun int `json:"most"` // in one of them
}

// classes are the verdicts, the best first.
var classes = []verdicts.Class{verdicts.ClassLinearizable, verdicts.ClassOrderedLag, verdicts.ClassUndecided, verdicts.ClassDivergent}

// tallyOf sums up one run.
func tallyOf(seed int, version string, v verdicts.Verdict) tally {
	t := tally{Seeds: []int{seed}, Versions: []string{version}, Paths: map[string]readTally{}, Harms: map[string]harmTally{}}
	for name, path := range v.Paths {
		t.Paths[name] = readTally{path.Class, 1, path.Reads, path.StaleReads, path.AnomalyCounts["monotonic-reads"], path.StalenessMS.Max}
	}
	if v.Lost != nil {
		t.Acknowledged, t.Lost = v.Lost.Acknowledged, v.Lost.Writes
	}
	for _, h := range harms {
		n := 0
		for _, kind := range h.kinds {
			n += v.AnomalyCounts[kind]
		}
		if n > 0 {
			t.Harms[h.name] = harmTally{1, n}
		}
	}
	return t
}

// plus sums up the runs of both.
func (t tally) plus(o tally) tally {
	t.Seeds = slices.Sorted(slices.Values(slices.Concat(t.Seeds, o.Seeds)))
	t.Versions = slices.Compact(slices.Sorted(slices.Values(slices.Concat(t.Versions, o.Versions))))
	t.Acknowledged, t.Lost = t.Acknowledged+o.Acknowledged, t.Lost+o.Lost
	t.Paths, t.Harms = mergeMaps(t.Paths, o.Paths, readTally.plus), mergeMaps(t.Harms, o.Harms, harmTally.plus)
	return t
}

func (r readTally) plus(o readTally) readTally {
	switch rank, other := slices.Index(classes, r.Class), slices.Index(classes, o.Class); {
	case other > rank:
		r.Class, r.Runs = o.Class, o.Runs
	case other == rank:
		r.Runs += o.Runs
	}
	return readTally{r.Class, r.Runs, r.Reads + o.Reads, r.Stale + o.Stale, r.Back + o.Back, max(r.LagMS, o.LagMS)}
}

func (h harmTally) plus(o harmTally) harmTally {
	return harmTally{h.Runs + o.Runs, max(h.MaxInOneRun, o.MaxInOneRun)}
}

// mergeMaps returns the entries of both maps. Where both have a key, plus combines the values.
func mergeMaps[V any](a, b map[string]V, plus func(V, V) V) map[string]V {
	all := map[string]V{}
	maps.Copy(all, b)
	for key, v := range a {
		if other, ok := b[key]; ok {
			v = plus(v, other)
		}
		all[key] = v
	}
	return all
}

// tallies has the tally of each trial, keyed by the trial's command without a seed.
type tallies map[string]tally

func (all tallies) forTrial(t trial) tally { return all[t.commandLine()] }

// readTallies reads a file with a line for each trial. There need not be one.
func readTallies(name string) (tallies, error) {
	all := tallies{}
	return all, jsonl.Read(name, func(t tally) { all[t.Trial] = t })
}
