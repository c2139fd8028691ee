package transactions_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// standbyStore is a healthy primary with two standbys that lag. Times are in microseconds.
type standbyStore struct {
	random *rand.Rand
	// These say what is stored and recorded.
	hasLists, hasVersions, hasRoles, hasPaths, hasFinalReads bool
	// readsCommitted makes the primary's transactions read some keys earlier than others, so that they have no snapshot.
	readsCommitted bool
	// hidesNodes leaves out the node that answered, as behind a load balancer. Clients then go back.
	hidesNodes bool

	writes  [standbyKeys][]storedWrite
	reads   []storedRead
	story   []string
	written int
}

const standbyKeys = 3

type storedWrite struct{ value, committed, shown int }

// storedRead is a read of the state after some writes of a key.
type storedRead struct{ key, state, began int }

// plannedTransaction takes effect at a time between its beginning and its end.
type plannedTransaction struct {
	client, node         int
	began, effect, ended int
	outcome              string
	isFinal, readsOnly   bool
	hasEffect            bool
}

const never = 1 << 60

func newStandbyStore(seed uint64, transactions int) *standbyStore {
	r := rand.New(rand.NewPCG(seed, 7))
	s := &standbyStore{
		random: r, hasLists: r.IntN(3) == 0, hasVersions: r.IntN(2) == 0, hasRoles: r.IntN(2) == 0, hasPaths: r.IntN(3) == 0,
		hasFinalReads: r.IntN(3) > 0, readsCommitted: r.IntN(5) == 0,
	}
	s.hasVersions = s.hasVersions && !s.hasLists
	s.hidesNodes = seed%7 == 0 && !s.hasRoles
	if s.hasRoles {
		s.story = append(s.story, "0s members n0 n1 n2", "0s n0 leads epoch=1")
	}
	planned := s.plan(transactions)
	slices.SortFunc(planned, func(a, b plannedTransaction) int { return cmp.Compare(a.effect, b.effect) })
	lags := [3]int{0, r.IntN(20_000), r.IntN(200_000)}
	for _, p := range planned {
		s.execute(p, p.effect-lags[p.node])
	}
	return s
}

// plan gives each event a time of its own.
func (s *standbyStore) plan(transactions int) (planned []plannedTransaction) {
	r := s.random
	clients := 1 + r.IntN(4)
	idleFrom := make([]int, clients)
	for n := range transactions {
		p := plannedTransaction{client: n % clients, node: r.IntN(2) * r.IntN(3), outcome: "ok", hasEffect: true}
		later := func(than int) int { return (than/16+1+r.IntN(500))*16 + p.client }
		p.began = later(idleFrom[p.client])
		p.effect = later(p.began)
		p.ended = later(p.effect)
		p.readsOnly = p.node > 0
		idleFrom[p.client] = p.ended
		switch r.IntN(12) {
		case 0:
			p.outcome, p.hasEffect = "fail", false
		case 1:
			p.outcome, p.hasEffect = "info", r.IntN(2) == 0
			p.client += 100 * (n + 1)
		}
		planned = append(planned, p)
	}
	if !s.hasFinalReads {
		return planned
	}
	settled := slices.Max(idleFrom) + 1_000_000
	s.story = append(s.story, fmt.Sprintf("%dus final-reads", settled))
	for node := range 3 {
		at := settled + 100*(node+1)
		planned = append(planned, plannedTransaction{node: node, began: at, effect: at + 10, ended: at + 20, outcome: "ok", isFinal: true})
	}
	return planned
}

// execute records a transaction that reads the state of a time.
func (s *standbyStore) execute(p plannedTransaction, snapshot int) {
	var steps []string
	var own [standbyKeys][]storedWrite
	shown := never
	if p.outcome == "ok" {
		shown = p.ended
	}
	count := 1 + s.random.IntN(4)
	if p.isFinal {
		count = standbyKeys
	}
	for n := range count {
		key := s.random.IntN(standbyKeys)
		if p.isFinal {
			key = n
		}
		if !p.readsOnly && !p.isFinal && s.random.IntN(2) == 0 {
			s.written++
			own[key] = append(own[key], storedWrite{s.written, p.effect, shown})
			steps = append(steps, s.writeStep(key, len(s.writes[key])+len(own[key]), p.outcome))
			continue
		}
		at := snapshot
		if s.readsCommitted && p.node == 0 && n == 0 {
			at = p.began
		}
		state, _ := slices.BinarySearchFunc(s.writes[key], at, func(w storedWrite, at int) int { return cmp.Compare(w.committed, at) })
		if p.outcome != "ok" {
			steps = append(steps, fmt.Sprintf("[:r %d nil]", key))
			continue
		}
		steps = append(steps, s.readStep(key, slices.Concat(s.writes[key][:state], own[key])))
		if len(own[key]) == 0 {
			s.reads = append(s.reads, storedRead{key, state, p.began})
		}
		if state > 0 && (len(own[key]) == 0 || s.hasLists) {
			s.writes[key][state-1].shown = min(s.writes[key][state-1].shown, p.ended)
		}
	}
	for key := range own {
		if p.hasEffect {
			s.writes[key] = append(s.writes[key], own[key]...)
		}
	}
	line := fmt.Sprintf("%dus..%dus %d: n%d txn [%s] %s", p.began, p.ended, p.client, p.node, strings.Join(steps, " "), p.outcome)
	if s.hidesNodes {
		line = strings.Replace(line, fmt.Sprintf(" n%d ", p.node), " ", 1)
	}
	if s.hasPaths && p.node > 0 {
		line += " path=standby"
	}
	s.story = append(s.story, line)
}

func (s *standbyStore) writeStep(key, version int, outcome string) string {
	switch {
	case s.hasLists:
		return fmt.Sprintf("[:append %d %d]", key, s.written)
	case s.hasVersions && outcome == "ok":
		return fmt.Sprintf("[:w %d %d %d]", key, s.written, version)
	}
	return fmt.Sprintf("[:w %d %d]", key, s.written)
}

func (s *standbyStore) readStep(key int, seen []storedWrite) string {
	var values []int
	for _, write := range seen {
		values = append(values, write.value)
	}
	switch {
	case len(values) == 0:
		return fmt.Sprintf("[:r %d nil]", key)
	case s.hasLists:
		return fmt.Sprintf("[:r %d %v]", key, values)
	case s.hasVersions:
		return fmt.Sprintf("[:r %d %d %d]", key, values[len(values)-1], len(values))
	}
	return fmt.Sprintf("[:r %d %d]", key, values[len(values)-1])
}

// staleness returns the greatest staleness in the true order of the writes.
func (s *standbyStore) staleness() time.Duration {
	longest := 0
	for _, read := range s.reads {
		for _, newer := range s.writes[read.key][read.state:] {
			longest = max(longest, read.began-newer.shown)
		}
	}
	return time.Duration(longest) * time.Microsecond
}

func isConfirmed(v *checker.Verdict, about verdicts.About) bool {
	answer, wasAsked := v.Verification(about)
	return wasAsked && answer.Refusal == ""
}

func TestEveryPassOfALaggingStandbyIsVerified(t *testing.T) {
	t.Parallel()
	counts := map[string]int{}
	for _, seed := range scale.Seeds(t, 5000, 157, 819, 1290) {
		s := newStandbyStore(seed, 10+int(seed%60))
		h := script.History(t, s.story...)
		h.ClientsOverlap = seed%4 == 0
		v, err := checker.Check(t.Context(), h, checker.Options{Promise: checker.None})
		if err != nil || v.Levels[checker.Linearizable] == checker.Holds {
			continue
		}
		fail := func(what string) {
			t.Errorf("seed %d: %s; %+v\n%s\n%s", seed, what, v.Facts.Verifications, v.Reason, strings.Join(s.story, "\n"))
		}
		lag := v.Levels[checker.OrderedLag]
		mustShowLag := !s.readsCommitted && !s.hidesNodes
		bounds := v.Bounds()
		hasNoLoss := v.JudgeLoss().Status == verdicts.LossNone && v.Facts.UnexplainedMisses == 0
		switch {
		case len(checktest.Refusals(v)) > 0:
			fail("the verifier refuses")
		case mustShowLag && (lag == checker.Violated || (s.hasLists && lag != checker.Holds)):
			fail("ordered lag is " + string(lag))
		case lag == checker.Holds && !isConfirmed(v, verdicts.AboutLevel):
			fail("ordered lag is not verified")
		case !bounds.HasAtMost || !isConfirmed(v, verdicts.AboutStaleness):
			fail("staleness is not verified")
		case bounds.AtLeast > bounds.AtMost || bounds.AtMost > s.staleness():
			fail(fmt.Sprintf("the bounds are %+v, and the true staleness is %s", bounds, s.staleness()))
		case hasNoLoss && !isConfirmed(v, verdicts.AboutLostWrites):
			fail("it is not verified that no write was lost")
		case hasNoLoss && lag == checker.Holds && !isConfirmed(v, verdicts.AboutDivergence):
			fail("it is not verified that no node has diverged")
		case s.hasRoles && v.LeaderFindings().NoStaleLeader().Answer == checker.Holds && !isConfirmed(v, verdicts.AboutStaleLeader):
			fail("it is not verified that no leader was stale")
		}
		counts["lag "+string(lag)]++
		if hasNoLoss {
			counts["no loss"]++
		}
		if bounds.AtLeast < bounds.AtMost {
			counts["open order"]++
		}
	}
	t.Log(counts)
	if counts["lag holds"] < scale.Floor(t, 2000) || counts["no loss"] < scale.Floor(t, 2000) {
		t.Errorf("too few passes: %v", counts)
	}
}
