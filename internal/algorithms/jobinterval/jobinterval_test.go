package jobinterval

import (
	"testing"
	"time"
)

func TestQuietTime(t *testing.T) {
	const ms, s = time.Millisecond, time.Second
	type durations = []time.Duration
	tests := []struct {
		name            string
		gaps, delayed   durations
		firstWait, idle time.Duration
		quiet           time.Duration
		known           bool
	}{
		{name: "frequent jobs", gaps: durations{10 * ms, 12 * ms}, idle: 5 * ms, quiet: 200 * ms, known: true},
		{name: "rare jobs", gaps: durations{60 * s}, idle: 20 * s, quiet: 120 * s, known: true},
		{name: "batches", gaps: durations{10 * ms, 10 * ms, 30 * s, 10 * ms}, quiet: 60 * s, known: true},
		{name: "a single job", firstWait: 100 * ms, quiet: 200 * ms},
		{name: "a single batch", gaps: durations{10 * ms, 10 * ms}, idle: 20 * s, quiet: 40 * s},
		{name: "a batch after a long wait", gaps: durations{10 * ms}, firstWait: 30 * s, quiet: 60 * s, known: true},
		{name: "a fault held up one job", gaps: durations{s}, delayed: durations{20 * s}, idle: s, quiet: 2 * s, known: true},
		{name: "a fault fell between two batches", gaps: durations{10 * ms}, delayed: durations{30 * s}, idle: 5 * s, quiet: 60 * s, known: true},
		{name: "a fault fell into each gap", delayed: durations{30 * s}, quiet: 60 * s, known: true},
	}
	for _, test := range tests {
		var e Estimator
		for _, gap := range test.gaps {
			e.AddGap(gap)
		}
		for _, gap := range test.delayed {
			e.AddDelayedGap(gap)
		}
		e.AddFirstWait(test.firstWait)
		e.AddIdle(test.idle)
		if quiet, known := e.QuietTime(); quiet != test.quiet || known != test.known {
			t.Errorf("%s: got %v, %v; want %v, %v", test.name, quiet, known, test.quiet, test.known)
		}
	}
}
