package main

import (
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/jsonl"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/hunt"
)

type huntResult struct {
	Subject string        `json:"subject"`
	Seed    int           `json:"seed"`
	Began   time.Time     `json:"began"`
	Program string        `json:"program"` // the start of its SHA-256 sum
	Limit   time.Duration `json:"limit_ns"`

	Searched time.Duration `json:"searched_ns"`
	Trials   int           `json:"trials"`
	Faults   int           `json:"faults"` // that took effect
	// CPU is the time of the hunt, its checks and its nodes. MemoryMB is their mean in each minute, in virtual time.
	CPU      time.Duration `json:"cpu_ns,omitempty"`
	MemoryMB []int         `json:"memory_mb,omitempty"`
	// LargestMB is the most memory that one trial had at a look, and Start how long the shortest hunt takes.
	LargestMB int           `json:"largest_mb,omitempty"`
	Start     time.Duration `json:"start_ns,omitempty"`
	// SamePlays is how many of seedsToPlay gave the same run twice.
	SamePlays int `json:"same_plays,omitempty"`
	// Symptom is the first finding that counts, if there is one. Its trial ended After so long.
	Symptom string        `json:"symptom,omitempty"`
	After   time.Duration `json:"after_ns,omitempty"`
	// NoRecovery is true if the hunt reported that, which a busy machine can cause.
	NoRecovery bool `json:"no_recovery,omitempty"`
}

// withHuntState returns the result, completed with what a hunt of a subject has found and covered.
func (t huntResult) withHuntState(s *hunt.State, of subject) huntResult {
	t.Searched = s.Covered.Time
	t.Trials, t.Faults = s.Covered.Totals()
	for _, f := range s.Findings {
		switch {
		case f.Known, of.excused != nil && of.excused(f.Symptom):
		case f.NoRecovery() && of.store != isrStore:
			t.NoRecovery = true
		case t.Symptom == "" || f.After < t.After:
			t.Symptom = f.Symptom.String()
			t.After = f.After
		}
	}
	return t
}

// foundInTime reports whether the finding came in time. A hunt's last trial may end after its limit.
func (t huntResult) foundInTime() bool { return t.Symptom != "" && t.After <= t.Limit }

// coversLimit reports whether the result makes another hunt with this limit needless.
func (t huntResult) coversLimit(limit time.Duration) bool { return t.foundInTime() || t.Limit >= limit }

// results has the latest try of each subject and seed.
type results map[string]map[int]huntResult

func (r results) add(t huntResult) {
	if r[t.Subject] == nil {
		r[t.Subject] = map[int]huntResult{}
	}
	r[t.Subject][t.Seed] = t
}

// forSubject returns the results of a subject in the order of their seeds.
func (r results) forSubject(s subject) []huntResult {
	return slices.SortedFunc(maps.Values(r[s.id()]), func(a, b huntResult) int { return a.Seed - b.Seed })
}

// ofTried returns the results of each of the subjects that has any.
func (r results) ofTried(subjects []subject) [][]huntResult {
	return xslices.Filter(xslices.ConvertAll(subjects, r.forSubject), func(tries []huntResult) bool { return len(tries) > 0 })
}

func readResults(file string) (results, error) {
	all := results{}
	return all, jsonl.Read(file, all.add)
}
