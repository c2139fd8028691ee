package policy

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// lagging is the verdict on reads that were stale by up to 80 ms.
func lagging(promise verdicts.Level) *verdicts.Verdict {
	v := verdicttest.OfReads(verdicts.PathResult{
		Staleness: verdicts.Staleness{Measured: true, StaleReads: 3, StalenessMS: verdicts.Spread{P50: 10, P99: 70, Max: 80}},
		Class:     verdicts.ClassOrderedLag, Promise: promise, Reads: 10, Reason: "3 of 10 reads stale",
		Levels: map[verdicts.Level]verdicts.Answer{
			verdicts.Linearizable: verdicts.Violated, verdicts.OrderedLag: verdicts.Holds, verdicts.MonotonicReads: verdicts.Holds,
			verdicts.ReadYourWrites: verdicts.Holds, verdicts.MonotonicWrites: verdicts.Holds, verdicts.WritesFollowReads: verdicts.Holds, verdicts.None: verdicts.Holds,
		},
		AnomalyCounts: map[verdicts.Kind]int{"stale": 3},
	})
	v.Kept = v.Levels[promise]
	return v
}

// divergent is the verdict on reads in opposite orders, and some that were only stale.
func divergent(promise verdicts.Level) *verdicts.Verdict {
	v := lagging(promise)
	v.Class, v.Levels[verdicts.OrderedLag], v.AnomalyCounts["fork"] = verdicts.ClassDivergent, verdicts.Violated, 1
	v.Kept = v.Levels[promise]
	return v
}

func undecided() *verdicts.Verdict {
	v := lagging(verdicts.OrderedLag)
	v.Class, v.Levels[verdicts.OrderedLag], v.Kept = verdicts.ClassUndecided, verdicts.Undecided, verdicts.Undecided
	return v
}

func unmeasured() *verdicts.Verdict {
	v := lagging(verdicts.OrderedLag)
	v.Measured = false
	return v
}

// untimed and open are verdicts on a history without times, and on one where the order of
// writes is open.
func untimed() *verdicts.Verdict {
	v := lagging(verdicts.OrderedLag)
	v.StalenessMS, v.Untimed = verdicts.Spread{}, 3
	return v
}

func open() *verdicts.Verdict {
	v := lagging(verdicts.OrderedLag)
	v.StalenessMostMS = &verdicts.Spread{P50: 10, P99: 90, Max: 100}
	return v
}

func TestJudge(t *testing.T) {
	allow := func(kind, more string) string {
		return "allow: [{anomaly: " + kind + ", reason: known, expires: 2027-03-31" + more + "}]\n"
	}
	for name, test := range map[string]struct {
		verdict *verdicts.Verdict
		policy  string
		answer  verdicts.Answer
		says    string // in a note or an excuse
	}{
		"a path that the policy does not name keeps its promise": {lagging(verdicts.OrderedLag), "", verdicts.Holds, ""},
		"and breaks it": {lagging(verdicts.Linearizable), "", verdicts.Violated, ""},
		"the policy may ask for more than was promised":                         {lagging(verdicts.OrderedLag), "require: {zk: {'*': linearizable}}\n", verdicts.Violated, ""},
		"the policy may ask for less than was promised":                         {lagging(verdicts.Linearizable), "require: {zk: {'*': ordered-lag}}\n", verdicts.Holds, ""},
		"what is asked of every system counts for each":                         {lagging(verdicts.OrderedLag), "require: {'*': {'*': linearizable}}\n", verdicts.Violated, ""},
		"what is asked of the system itself wins over that":                     {lagging(verdicts.OrderedLag), "require: {'*': {'*': linearizable}, zk: {'*': none}}\n", verdicts.Holds, ""},
		"what is asked of another system does not count":                        {lagging(verdicts.OrderedLag), "require: {etcd: {'*': linearizable}}\n", verdicts.Holds, ""},
		"a level that is undecided is no pass":                                  {undecided(), "require: {zk: {'*': ordered-lag}}\n", verdicts.Undecided, ""},
		"a budget that is kept":                                                 {lagging(verdicts.OrderedLag), "require: {zk: {'*': {max-staleness: 80ms}}}\n", verdicts.Holds, ""},
		"a budget that one read exceeds":                                        {lagging(verdicts.OrderedLag), "require: {zk: {'*': {max-staleness: 79ms}}}\n", verdicts.Violated, ""},
		"a budget for 99 in 100 that is kept":                                   {lagging(verdicts.OrderedLag), "require: {zk: {'*': {p99-staleness: 70ms}}}\n", verdicts.Holds, ""},
		"a budget for 99 in 100 that is exceeded":                               {lagging(verdicts.OrderedLag), "require: {zk: {'*': {p99-staleness: 69ms}}}\n", verdicts.Violated, ""},
		"a budget is undecided where staleness was not measured":                {unmeasured(), "require: {zk: {'*': {max-staleness: 1s}}}\n", verdicts.Undecided, ""},
		"and broken where what was measured exceeds it":                         {unmeasured(), "require: {zk: {'*': {max-staleness: 1ms}}}\n", verdicts.Violated, ""},
		"it is undecided without times":                                         {untimed(), "require: {zk: {'*': {max-staleness: 1s}}}\n", verdicts.Undecided, ""},
		"and where only some orders of the writes keep it":                      {open(), "require: {zk: {'*': {max-staleness: 90ms}}}\n", verdicts.Undecided, ""},
		"but not where all of them do":                                          {open(), "require: {zk: {'*': {max-staleness: 100ms}}}\n", verdicts.Holds, ""},
		"a budget alone leaves the promise as it is":                            {lagging(verdicts.Linearizable), "require: {zk: {'*': {max-staleness: 1s}}}\n", verdicts.Violated, ""},
		"an allowed anomaly is excused":                                         {lagging(verdicts.Linearizable), allow("stale", ""), verdicts.Holds, "stale is allowed until 2027-03-31: known"},
		"an allowance for another kind excuses nothing":                         {lagging(verdicts.Linearizable), allow("fork", ""), verdicts.Violated, ""},
		"an allowance for one of two kinds excuses nothing":                     {divergent(verdicts.Linearizable), allow("fork", ""), verdicts.Violated, ""},
		"for what only one of them breaks it does":                              {divergent(verdicts.OrderedLag), allow("fork", ""), verdicts.Holds, "fork is allowed"},
		"an allowance for another system excuses nothing":                       {lagging(verdicts.Linearizable), allow("stale", ", system: etcd"), verdicts.Violated, ""},
		"an allowance for another path excuses nothing":                         {lagging(verdicts.Linearizable), allow("stale", ", path: get"), verdicts.Violated, ""},
		"an allowance that is over excuses nothing":                             {lagging(verdicts.Linearizable), strings.Replace(allow("stale", ""), "2027-03-31", "2026-12-31", 1), verdicts.Violated, "no longer is"},
		"an allowance counts on its last day":                                   {lagging(verdicts.Linearizable), strings.Replace(allow("stale", ""), "2027-03-31", "2027-01-01", 1), verdicts.Holds, "until 2027-01-01"},
		"of two allowances the later one counts":                                {lagging(verdicts.Linearizable), "allow: [{anomaly: stale, reason: old, expires: 2026-01-01}, {anomaly: stale, reason: new, expires: 2028-01-01}]\n", verdicts.Holds, "new"},
		"staleness beyond a budget can be allowed":                              {lagging(verdicts.OrderedLag), "require: {zk: {'*': {max-staleness: 1ms}}}\n" + allow("too-stale", ""), verdicts.Holds, "too-stale is allowed"},
		"an allowance does not decide what is undecided":                        {undecided(), allow("fork", ""), verdicts.Undecided, ""},
		"a path that is asked about and was not read is noted":                  {lagging(verdicts.OrderedLag), "require: {zk: {sync: linearizable}}\n", verdicts.Holds, "there were no reads on the path sync"},
		"one violated path is enough":                                           {twoPaths(), "", verdicts.Violated, ""},
		"each path has a requirement of its own":                                {twoPaths(), "require: {zk: {get: ordered-lag, '*': linearizable}}\n", verdicts.Violated, ""},
		"and an allowance of its own":                                           {twoPaths(), allow("stale", ", path: sync"), verdicts.Holds, "stale"},
		"a contradiction with the system's own log breaks what the policy asks": {withLog(), "require: {zk: {'*': none}}\n", verdicts.Violated, ""},
		"unless it is allowed":                                                  {withLog(), "require: {zk: {'*': none}}\n" + allow("log-lost", ""), verdicts.Holds, "log-lost"},
	} {
		t.Run(name, func(t *testing.T) {
			p, err := Parse("p.yaml", []byte("version: 1\n"+test.policy))
			if err != nil {
				t.Fatal(err)
			}
			r := p.Judge(test.verdict, "zk", time.Date(2027, 1, 1, 23, 59, 0, 0, time.UTC))
			if r.Answer != test.answer {
				t.Errorf("%s, expected %s: %+v", r.Answer, test.answer, r.Findings)
			}
			said := strings.Join(r.Notes, "; ")
			for _, f := range r.Findings {
				said += f.Excused
			}
			if !strings.Contains(said, test.says) || test.says == "" && said != "" {
				t.Errorf("says %q, expected %q", said, test.says)
			}
		})
	}
}

// twoPaths reads get, which lags as it may, and sync, which lags and must not.
func twoPaths() *verdicts.Verdict {
	get, sync := lagging(verdicts.OrderedLag), lagging(verdicts.Linearizable)
	return verdicttest.OfHistory(verdicts.HistoryResult{
		PathResult: verdicts.PathResult{Promise: verdicts.Linearizable, Kept: verdicts.Violated, Levels: sync.Levels},
		Paths:      map[string]*verdicts.PathResult{"get": &get.PathResult, "sync": &sync.PathResult},
	})
}

// withLog is a verdict that the system's own log contradicts.
func withLog() *verdicts.Verdict {
	v := lagging(verdicts.OrderedLag)
	v.WithLog = &verdicts.WithLog{Kept: verdicts.Violated, AnomalyCounts: map[verdicts.Kind]int{"log-lost": 1}}
	return v
}

func TestWhatTheLogAddsIsJudgedToo(t *testing.T) {
	v := lagging(verdicts.OrderedLag)
	v.WithLog = &verdicts.WithLog{Kept: verdicts.Violated, Judgement: &divergent(verdicts.OrderedLag).HistoryResult}
	r := (&Policy{Name: "p.yaml"}).Judge(v, "zk", day(2027, 1, 1))
	if r.Answer != verdicts.Violated || !strings.HasPrefix(r.Findings[0].Why, "with the system's own log: ") {
		t.Errorf("%s: %+v", r.Answer, r.Findings)
	}
	v = undecided()
	v.WithLog = &verdicts.WithLog{Kept: verdicts.Holds, Judgement: &lagging(verdicts.OrderedLag).HistoryResult}
	if r := (&Policy{Name: "p.yaml"}).Judge(v, "zk", day(2027, 1, 1)); r.Answer != verdicts.Holds {
		t.Errorf("%s: %+v", r.Answer, r.Findings)
	}
}

// TestAPolicyThatAsksNothingChangesNothing holds for verdicts of any shape: the
// ruling of an empty policy, and that without one, is the verdict's own answer.
func TestAPolicyThatAsksNothingChangesNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := anyVerdict(t)
		for name, p := range map[string]*Policy{"none": nil, "empty": {Name: "p.yaml"}} {
			if r := p.Judge(v, "zk", time.Now()); r.Answer != v.Answer() {
				t.Errorf("policy %s: %s, while the verdict answers %s: %+v", name, r.Answer, v.Answer(), r.Findings)
			}
		}
	})
}

func anyVerdict(t *rapid.T) *verdicts.Verdict {
	shapes := map[string]func() *verdicts.Verdict{
		"lagging":    func() *verdicts.Verdict { return lagging(verdicts.OrderedLag) },
		"broken":     func() *verdicts.Verdict { return lagging(verdicts.Linearizable) },
		"divergent":  func() *verdicts.Verdict { return divergent(verdicts.OrderedLag) },
		"undecided":  undecided,
		"unmeasured": unmeasured,
		"too stale": func() *verdicts.Verdict {
			v := lagging(verdicts.OrderedLag)
			v.Kept, v.AnomalyCounts["too-stale"] = verdicts.Violated, 1
			return v
		},
	}
	one := func(name string) *verdicts.Verdict {
		return shapes[rapid.SampledFrom([]string{"lagging", "broken", "divergent", "undecided", "unmeasured", "too stale"}).Draw(t, name)]()
	}
	if rapid.Bool().Draw(t, "has a log") {
		if rapid.Bool().Draw(t, "that contradicts the clients") {
			return withLog()
		}
		v, with := one("without it"), one("with it")
		v.WithLog = &verdicts.WithLog{Kept: with.Kept, Judgement: &with.HistoryResult}
		return v
	}
	if rapid.Bool().Draw(t, "has paths") {
		v := verdicttest.OfHistory(verdicts.HistoryResult{
			PathResult: verdicts.PathResult{Kept: verdicts.Holds},
			Paths:      map[string]*verdicts.PathResult{"get": &one("get").PathResult, "sync": &one("sync").PathResult},
		})
		for _, p := range v.Paths {
			if rank[p.Kept] > rank[v.Kept] {
				v.Kept = p.Kept
			}
		}
		return v
	}
	return one("all")
}
