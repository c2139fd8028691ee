package checker_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// lagStatus says whether a history has a lasting lag.
type lagStatus string

const (
	noLag       lagStatus = "none"
	unprovenLag lagStatus = "unproven"
	provenLag   lagStatus = "proven"
)

func statusOf(lags []verdicts.LastingLag) lagStatus {
	switch {
	case len(lags) == 0:
		return noLag
	case lags[0].IsProven:
		return provenLag
	}
	return unprovenLag
}

func TestLagMustEnd(t *testing.T) {
	const (
		written  = "0s 1: a write x 1; 0.5s b read x 1; 1s 1: a write x 2; 2s a read x 2; "
		replaced = "0s a write x 1 said-role=leader said-epoch=1; 1s b read x 1 said-role=leader said-epoch=2; "
	)
	for _, c := range []struct {
		name, story string
		want        lagStatus
	}{
		{"behind for a minute", written + "60s b read x 1", provenLag},
		{"behind for 44 s", written + "45s b read x 1", noLag},
		{"caught up", written + "60s b read x 1; 61s b read x 2", noLag},
		{"steadily one write behind", written + "2.5s b read x 1; 60s a write x 3; 61s b read x 2; 120s a write x 4; 121s b read x 3", noLag},
		{"never asked again", written + "60s b read x 1; 600s a read x 2", unprovenLag},
		{"a client without a node", "0s write x 1; 1s write x 2; 60s 1: read x 1; 61s 2: read x 2", provenLag},
		{"a client that retired", "0s write x 1; 1s write x 2; 60s 1: read x 1; 600s 2: read x 2", noLag},
		{"no times", "default timed=false; " + written + "60s b read x 1", noLag},

		{"still cut off", "0.7s start-isolate b; " + written + "60s b read x 1", noLag},
		{"healed lately", "0.7s start-isolate b; " + written + "30s stop-isolate b; 60s b read x 1", noLag},
		{"healed long ago", "0.7s start-isolate b; " + written + "10s stop-isolate b; 60s b read x 1", provenLag},
		{"a fault without targets", "0.7s start; " + written + "60s b read x 1", noLag},
		{"the writer is dead", written + "3s start-kill a; 60s b read x 1", noLag},
		{"another node is dead", "0.7s start-kill c; " + written + "60s b read x 1", provenLag},
		{"another node is cut off", "0.7s start-isolate c; " + written + "60s b read x 1", unprovenLag},
		{"restarted without a record", "0.7s start-kill b; " + written + "5s b read x 1; 60s b read x 1", provenLag},

		{"a set", "0s a add x 1; 1s a add x 2; 59s a read x #{1 2}; 60s b read x #{1}", provenLag},
		{"a set that follows", "0s a add x 1; 59s a add x 2; 60s b read x #{1}", noLag},
		{"a counter", "0s a add x 1; 1s a add x 1; 58s a add x 1; 59s a read x 3; 60s b read x 1", provenLag},
		{"a counter that follows", "0s a add x 1; 1s b read x 0; 59s a add x 1; 60s b read x 1", noLag},
		{"a list", "0s a txn [[:append x 1]]; 1s a txn [[:append x 2]]; 59s a txn [[:r x [1 2]]]; 60s b txn [[:r x [1]]]", provenLag},
		{"a transaction", "0s a txn [[:w x 1]]; 1s a txn [[:w x 2]]; 59s a txn [[:r x 2]]; 60s b txn [[:r x 1]]", provenLag},
		{"appends", `0s a append x "p"; 1s a append x "q"; 59s a read x "pq"; 60s b read x "p"`, unprovenLag},
		{"appends that arrived", `0s a append x "p"; 1s a append x "q"; 2s b read x "p"; 60s b read x "pq"`, noLag},

		{"a lost write is no lag", written + "50s final-reads; 60s a read x 1; 61s b read x 1", noLag},

		{"deposed without a stale read", replaced + "60s a read x 1 said-role=leader said-epoch=1", provenLag},
		{"deposed briefly", replaced + "30s a read x 1 said-role=leader said-epoch=1; 60s b read x 1", noLag},
		{"stepped down", replaced + "60s a read x 1 said-role=leader said-epoch=1; 61s a read x 1 said-role=follower", noLag},
		{"elected again", replaced + "60s a read x 1 said-role=leader said-epoch=3", noLag},
		{"deposed and cut off", "0.5s start-isolate a; " + replaced + "60s a read x 1 said-role=leader said-epoch=1", noLag},
		{"a recorded claim", "0s a leads; 0.5s a write x 1; 1s b leads; 2s b read x 1; 60s a claims", provenLag},
	} {
		t.Run(c.name, func(t *testing.T) {
			lags := checkAndStore(t, checker.Options{Promise: checker.OrderedLag}, c.story).LastingLagsUnder(checker.OrderedLag)
			if got := statusOf(lags); got != c.want {
				t.Errorf("got %s, want %s: %+v", got, c.want, lags)
			}
			if c.want == unprovenLag && len(lags) > 0 && !strings.Contains(lags[0].Text, "; to tell") {
				t.Errorf("the text does not say what to record: %s", lags[0].Text)
			}
		})
	}
}

func TestWhatIsRequiredLimitsLastingLags(t *testing.T) {
	const story = "0s 1: a write x 1; 1s 2: b write x 2; 60s c read x 1 path=local; 61s b read x 2 path=quorum"
	for _, c := range []struct {
		name    string
		options checker.Options
		level   checker.Level
		want    lagStatus
	}{
		{"all paths", checker.Options{}, checker.OrderedLag, provenLag},
		{"its path", checker.Options{Paths: []string{"local"}}, checker.OrderedLag, provenLag},
		{"another path", checker.Options{Paths: []string{"quorum"}}, checker.OrderedLag, noLag},
		{"a longer limit", checker.Options{MaxStaleness: 2 * time.Minute}, checker.OrderedLag, noLag},
		{"a shorter limit", checker.Options{MaxStaleness: time.Second}, checker.OrderedLag, provenLag},
		{"either write may win", checker.Options{}, checker.Causal, noLag},
	} {
		if lags := checkAndStore(t, c.options, story).LastingLagsUnder(c.level); statusOf(lags) != c.want {
			t.Errorf("%s: got %+v, want %s", c.name, lags, c.want)
		}
	}
	lags := checkAndStore(t, checker.Options{}, strings.Replace(story, "2: b", "1: b", 1)).LastingLagsUnder(checker.Causal)
	const want = "c had been behind for 59.0 s when it answered its last read of x on path local, at 60.0 s"
	if len(lags) != 1 || lags[0].Text != want || lags[0].Path != "local" {
		t.Errorf("one client's writes: got %+v, want %q", lags, want)
	}
}
