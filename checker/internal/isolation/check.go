package isolation

import (
	"cmp"
	"errors"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/implication"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Result is the result of checking a history of transactions.
type Result struct {
	// Levels has the answer for every level. If one is undecided, Reason explains why.
	Levels map[verdicts.Level]verdicts.Answer
	Reason string
	// Lag reports whether there is one order of all commits that agrees with real time,
	// such that every transaction read a prefix of it, and the prefixes seen by an
	// observer never shrink.
	Lag verdicts.Answer
	// LagOrder shows that. It is nil if the history is strict serializable, and may be nil if Lag holds only apart from
	// allowed anomalies.
	LagOrder *LagOrder
	// Anomalies shows a few of each kind, Counts has their total numbers.
	Anomalies []Anomaly
	Counts    map[verdicts.Kind]int
	// Stale lists the transactions that read something old, if Measured.
	Stale    []Stale
	Measured bool
	// Writers has the transactions that wrote each key, in a possible order, and StaleInOrder the transactions that read
	// something old in that order. Writers is nil if the history is strict serializable, or if no order was found.
	Writers      [][]int32
	StaleInOrder []Stale
	// WritersForLosses is like Writers. If there is a choice, its orders have fewer stale observers.
	WritersForLosses [][]int32
	// IsLowerBound is set if there may be other orders. Stale then has only the reads that are stale in all of them.
	IsLowerBound bool
	// IsPartial is set for registers whose versions do not give the order of all writes.
	IsPartial bool
}

func newResult() *Result {
	return &Result{Levels: make(map[verdicts.Level]verdicts.Answer), Counts: make(map[verdicts.Kind]int)}
}

// finish answers what is still open.
func (r *Result) finish(b *bounds) {
	for _, l := range verdicts.IsolationLevels() {
		r.Levels[l] = cmp.Or(r.Levels[l], verdicts.Undecided)
	}
	r.Lag = cmp.Or(r.Lag, verdicts.Undecided)
	r.Reason = cmp.Or(b.reason, r.Reason)
}

// errUnsorted reports a bug. Only a replayed order proves strict serializability.
var errUnsorted = errors.New("internal error: found neither an order of the transactions nor a violation; please report this history")

// A question says which answers a judgement has to find. It leaves the others open.
type question struct {
	asksLevel func(verdicts.Level) bool
	asksLag   bool
	// needsProofs is set if violations have to be shown by anomalies.
	needsProofs bool
}

// everything asks for all answers, with proofs.
var everything = question{asksLevel: func(verdicts.Level) bool { return true }, asksLag: true, needsProofs: true}

// needsGraph reports whether more is asked than a sort of the transactions decides, which is strict serializability.
func (q question) needsGraph() bool {
	asksWeakerLevel := func(l verdicts.Level) bool { return l != verdicts.StrictSerializable && q.asksLevel(l) }
	return q.asksLag || slices.ContainsFunc(verdicts.IsolationLevels(), asksWeakerLevel)
}

// result answers every level for a history after join.
func (h *history) result(r *Result) error { return h.answer(everything, r) }

// answer answers a question about a history after join.
func (h *history) answer(q question, r *Result) error {
	var sorted []int32
	if len(h.found.some) == 0 && !h.isPartial() {
		sorted = h.sort()
		if len(sorted) == h.count() {
			if err := h.replay(sorted); err != nil {
				return err
			}
			r.record(verdicts.StrictSerializable, verdicts.Holds)
			r.Lag, r.Measured = verdicts.Holds, true
			return nil
		}
	}
	if !q.needsGraph() {
		return nil
	}
	j := &judgement{Result: r, question: q, graph: &graph{history: h}, circles: make(map[verdicts.Level][]Cycle)}
	h.dropAllowed()
	j.findings()
	h.within(func() {
		j.graph = h.connect(sorted)
		j.cycles = j.components(every(), nil)
		if !h.isPartial() && q.asksLag {
			r.LagOrder = j.lagOrder(sorted)
		}
		j.cutAllowed()
		j.levels()
		if !q.asksLag {
			return
		}
		// Ordered lag also needs fresh final reads, so it must stay undecided if the check ends before the stale reads are known.
		if !h.isPartial() {
			r.Stale, r.Measured = h.stale(), true
			r.StaleInOrder, r.Writers = r.Stale, h.writersByKey()
			r.WritersForLosses = r.Writers
		}
		j.lag()
		if q.needsProofs {
			j.moreCircles()
		}
	})
	if r.Levels[verdicts.StrictSerializable] == verdicts.Holds && len(h.leave.Allowed) == 0 {
		return errUnsorted
	}
	if q.needsProofs {
		j.explain()
	}
	return nil
}

// count returns how many transactions take part.
func (h *history) count() int {
	return xslices.Count(h.taken, func(taken bool) bool { return taken })
}

// record sets the answer for a level, and for all that follow from it.
func (r *Result) record(l verdicts.Level, a verdicts.Answer) {
	for i := range levels {
		if _, isListed := r.Levels[levels[i].level]; !isListed {
			r.Levels[levels[i].level] = ""
		}
	}
	r.Levels[l] = a
	implication.Apply(r.Levels, verdicts.Level.Implies)
}

// judgement judges the transactions that could not be sorted.
type judgement struct {
	*Result
	question
	*graph
	cycles *components // under the strictest rule; every other cycle lies in one of these
	// circles are short cycles for the levels that cycles were found to break.
	circles map[verdicts.Level][]Cycle
}

// findings derives answers from single transactions and keys.
func (j *judgement) findings() {
	for kind := range j.found.counts {
		j.record(excludes[kind], verdicts.Violated)
	}
	j.beyondLag()
}

// beyondLag records findings that lag cannot explain. Some of the anomalies that snapshot
// isolation forbids were found only under its strong forms.
func (j *judgement) beyondLag() {
	for kind := range j.found.counts {
		if excludes[kind] != verdicts.SnapshotIsolation {
			j.Lag = verdicts.Violated
		}
	}
}

// first lists the levels to check first: they are likely to decide many others.
var first = []verdicts.Level{verdicts.StrongSnapshotIsolation, verdicts.Serializable, verdicts.SnapshotIsolation, verdicts.StrongPrefixConsistent}

func (j *judgement) levels() {
	for _, l := range slices.Concat(first, verdicts.IsolationLevels()) {
		if r := ruleOf(l); r != nil && j.Levels[l] == "" && j.asksLevel(l) {
			j.record(l, j.level(l, r))
		}
	}
	if j.Levels[verdicts.ReadAtomic] == "" && j.isPartial() {
		j.record(verdicts.ReadAtomic, j.readAtomicWithoutOrder())
	}
	if j.Levels[verdicts.ReadAtomic] == "" && j.asksLevel(verdicts.ReadAtomic) {
		j.Levels[verdicts.ReadAtomic] = j.readAtomic()
	}
	// Reads are by key, so these two cannot be distinguished.
	j.Levels[verdicts.RepeatableRead], j.circles[verdicts.RepeatableRead] = j.Levels[verdicts.Serializable], j.circles[verdicts.Serializable]
}

// readAtomicWithoutOrder decides read atomic for registers whose order of writes is not known. Unlike that of
// Biswas and Enea (2019), this level ignores sessions. A reader of two writers has
// the newer value of each key that both wrote. So it holds if these orders have no cycle, and no reader has
// the initial value of a key that one of its writers wrote.
func (j *judgement) readAtomicWithoutOrder() verdicts.Answer {
	if answer := j.readAtomic(); answer != verdicts.Holds || j.leave.allows(verdicts.KindFracturedRead) {
		return answer
	}
	if c := j.components(&atomic, j.cycles); len(c.Cycles) > 0 {
		j.addCircles(verdicts.ReadAtomic, &atomic, c)
		return verdicts.Violated
	}
	if !j.registers.compared || j.Levels[verdicts.ReadCommitted] == verdicts.Violated {
		return verdicts.Undecided
	}
	return verdicts.Holds
}

func ruleOf(l verdicts.Level) *rule {
	if l == verdicts.RepeatableRead {
		l = verdicts.Serializable // see levels
	}
	for i := range levels {
		if levels[i].level == l {
			return levels[i].rule
		}
	}
	return nil
}

// level reports whether the graph has no cycle under a rule.
func (j *judgement) level(l verdicts.Level, r *rule) verdicts.Answer {
	c := j.components(r, j.cycles)
	if len(c.Cycles) > 0 {
		j.addCircles(l, r, c)
		return verdicts.Violated
	}
	if j.isPartial() {
		return verdicts.Undecided
	}
	if r[ww].to == snapshot && r[rw].from == snapshot && !j.leave.allows(verdicts.KindOverlap) {
		a := j.apart(r, c)
		if a == verdicts.Undecided {
			j.Reason = "the last elements of some keys were never read, so their order is not known; read every key once at the end"
		}
		return a
	}
	return verdicts.Holds
}

// addCircles finds the cycles that prove a violation, if proofs are needed.
func (j *judgement) addCircles(l verdicts.Level, r *rule, c *components) {
	if j.needsProofs {
		j.circles[l] = j.shortest(r, c)
	}
}

// lag checks whether the history shows nothing worse than lag.
func (j *judgement) lag() {
	if j.beyondLag(); j.Lag == verdicts.Violated {
		return
	}
	if j.LagOrder != nil {
		j.Lag = verdicts.Holds
		return
	}
	switch c := j.components(&lag, j.cycles); {
	case len(c.Cycles) > 0:
		j.addCircles(ofLag, &lag, c)
		j.Lag = verdicts.Violated
	case j.isPartial():
		j.Lag = verdicts.Undecided
	default:
		j.Lag = verdicts.Holds
	}
}

// ofLag is the key for ordered lag in circles.
const ofLag verdicts.Level = ""

// weakest returns the broken levels that no weaker broken one explains, the strongest
// first.
func (r *Result) weakest() []verdicts.Level {
	broken := func(l verdicts.Level) bool { return r.Levels[l] == verdicts.Violated }
	return xslices.Filter(verdicts.IsolationLevels(), func(l verdicts.Level) bool { return broken(l) && !slices.ContainsFunc(l.NextWeaker(), broken) })
}

// moreCircles looks for cycles if something else broke a level first.
func (j *judgement) moreCircles() {
	for _, l := range j.weakest() {
		if r := ruleOf(l); r != nil && j.circles[l] == nil {
			j.circles[l] = j.shortest(r, j.components(r, j.cycles))
		}
	}
	if j.Lag == verdicts.Violated && j.circles[ofLag] == nil {
		j.circles[ofLag] = j.shortest(&lag, j.components(&lag, j.cycles))
	}
}
