package verify

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file finds the terms of each leadership in a history as it was recorded. A leadership is whatever has a leader of
// its own: the cluster, a shard or a key. An epoch is the system's number for a term. The definitions are those of
// the package documentation.

// Leaderships has all leaderships of a history.
type Leaderships struct {
	h *histories.History
	// All has each leadership once, and begins with the cluster's.
	All []*Leadership
	// byName finds a leadership by Leadership.Key, and byKey by a key that it is responsible for.
	byName, byKey map[histories.Value]*Leadership
	// ofKey has the leadership of each of History.Keys.
	ofKey []*Leadership
}

// Leadership is the succession of leaders of the cluster, of a shard or of a key.
type Leadership struct {
	// Key names the key or shard, and is Nil for the cluster.
	Key histories.Value
	// Terms are in the order in which they were first shown.
	Terms []Term
	// statements are in the order of the history.
	statements []statement
	// epochs has each change of the highest epoch that has been shown.
	epochs []shownEpoch
	// hasLeaderIn has the epochs whose leader is known.
	hasLeaderIn map[histories.Version]bool
}

// Term is the time from one takeover to the next. Began.Position is the event that first showed it: an event "leads", or
// the completion of an operation. Node is "" if the history shows only the epoch, and never who led in it.
type Term struct {
	histories.Term
	// MayBeOld is set if the node had led before, and neither an epoch nor a resignation shows that it was elected again.
	// It may then be a deposed leader that is still in its old term.
	MayBeOld bool
	// isDated is set if an event "leads" with the field "earliest" began the term.
	isDated bool
	// returnedWith is the answer that began the term, if no epoch shows the term and its node had stepped down before.
	returnedWith *histories.Operation
}

type shownEpoch struct {
	position int32
	epoch    int64
}

// statement is what an event or an answer says about a node.
type statement struct {
	// position is that of the event, or of the answer.
	position int32
	// Exactly one of report and op is set.
	report *histories.RoleReport
	op     *histories.Operation
}

// LeadershipsOf returns the leaderships of a history, from its events about roles and from what its answers say.
func LeadershipsOf(h *histories.History) *Leaderships {
	l := &Leaderships{h: h, byName: map[histories.Value]*Leadership{}, byKey: map[histories.Value]*Leadership{}}
	l.named(histories.Nil)
	reports := h.RoleReports()
	for i := range reports {
		r := &reports[i]
		led := l.named(r.Key)
		led.statements = append(led.statements, statement{position: r.At.Position, report: r})
	}
	l.assignKeys()
	for i := 0; h.HasRoleAnswers() && i < len(h.Operations); i++ {
		op := &h.Operations[i]
		if h.RoleAnswerOf(op) == (histories.RoleAnswer{}) {
			continue
		}
		for led := range l.Of(op) {
			led.statements = append(led.statements, statement{position: op.Completed, op: op})
		}
	}
	for _, led := range l.All {
		slices.SortStableFunc(led.statements, func(a, b statement) int { return cmp.Compare(a.position, b.position) })
		led.Terms, led.epochs = findTerms(h, led)
		led.hasLeaderIn = map[histories.Version]bool{}
		for _, t := range led.Terms {
			led.hasLeaderIn[t.Epoch] = led.hasLeaderIn[t.Epoch] || t.Node != ""
		}
	}
	return l
}

// named returns the leadership with a name, and creates it if needed.
func (l *Leaderships) named(name histories.Value) *Leadership {
	if l.byName[name] == nil {
		l.byName[name] = &Leadership{Key: name}
		l.All = append(l.All, l.byName[name])
	}
	return l.byName[name]
}

// assignKeys decides which leadership is responsible for each key. It is the key's own if an event or an answer speaks of
// one. Otherwise it is that of the key's shard, or the cluster's.
func (l *Leaderships) assignKeys() {
	h := l.h
	for name, led := range l.byName {
		l.byKey[name] = led
	}
	for i := 0; (h.HasShards() || h.HasRoleAnswers()) && i < len(h.Operations); i++ {
		op := &h.Operations[i]
		shard := h.ShardOf(op)
		if shard.IsNil() && !h.RoleAnswerOf(op).IsOfKey {
			continue
		}
		for key := range keysIn(h, op) {
			if l.byKey[key] == nil {
				l.byKey[key] = l.named(cmp.Or(shard, key))
			}
		}
	}
	for _, key := range h.Keys {
		l.ofKey = append(l.ofKey, cmp.Or(l.byKey[key], l.All[0]))
	}
}

// keysIn yields the key of an operation, or the keys of its steps. It also says whether a step changes the key.
func keysIn(h *histories.History, op *histories.Operation) func(yield func(key histories.Value, isChangedByStep bool) bool) {
	return func(yield func(histories.Value, bool) bool) {
		if !op.F.HasSteps() {
			yield(h.Keys[op.Key], false)
			return
		}
		for step, end := stepRange(h, op); step < end; step++ {
			key, changes := h.Data.StepKey(step)
			if !yield(h.Data.Unpack(h.Data.StepKeys()[key]), changes) {
				return
			}
		}
	}
}

// OfKey returns the leadership that is responsible for a key, which is an index into History.Keys.
func (l *Leaderships) OfKey(key int32) *Leadership { return l.ofKey[key] }

// Of yields the leaderships that are responsible for an operation. Only a transaction can have several.
func (l *Leaderships) Of(op *histories.Operation) func(yield func(*Leadership) bool) {
	return func(yield func(*Leadership) bool) {
		if shard := l.byName[l.h.ShardOf(op)]; shard != nil && !shard.Key.IsNil() {
			yield(shard)
			return
		}
		if !op.F.HasSteps() || len(l.All) == 1 {
			yield(l.ofKey[op.Key])
			return
		}
		var seen []*Leadership
		for key := range keysIn(l.h, op) {
			led := cmp.Or(l.byKey[key], l.All[0])
			if slices.Contains(seen, led) {
				continue
			}
			seen = append(seen, led)
			if !yield(led) {
				return
			}
		}
	}
}

// IsFromDeposedSide reports whether an answer has a lower epoch than one that was shown before it arrived. The roles of the
// two nodes do not matter. A write with such an answer went to a deposed leader, even if a follower acknowledged it.
func (l *Leaderships) IsFromDeposedSide(op *histories.Operation) bool {
	epoch, hasEpoch := l.h.RoleAnswerOf(op).Epoch.Get()
	if !hasEpoch {
		return false
	}
	for led := range l.Of(op) {
		if highest, isKnown := led.EpochShownBefore(op.Completed).Get(); isKnown && epoch < highest {
			return true
		}
	}
	return false
}

// EpochShownBefore returns the highest epoch that any answer or election has shown before a position.
func (led *Leadership) EpochShownBefore(position int32) histories.Version {
	n := sort.Search(len(led.epochs), func(i int) bool { return led.epochs[i].position >= position })
	if n == 0 {
		return histories.Version{}
	}
	return histories.At(led.epochs[n-1].epoch)
}

// TermsBefore returns the terms that were shown before a position.
func (led *Leadership) TermsBefore(position int32) []Term {
	return led.Terms[:sort.Search(len(led.Terms), func(n int) bool { return led.Terms[n].Began.Position >= position })]
}

// termFinder goes through the statements of one leadership in order.
type termFinder struct {
	key    histories.Value
	terms  []Term
	epochs []shownEpoch
	// unresigned has the last term of each node that has not been seen to step down since, as an index into terms.
	unresigned map[string]int
	// resignedAt has the position at which each node was last seen to step down.
	resignedAt map[string]int32
	// ofEpoch has the term of each epoch, as an index into terms.
	ofEpoch map[histories.Version]int
}

func findTerms(h *histories.History, led *Leadership) ([]Term, []shownEpoch) {
	f := termFinder{key: led.Key, unresigned: map[string]int{}, resignedAt: map[string]int32{}, ofEpoch: map[histories.Version]int{}}
	for _, s := range led.statements {
		if s.report != nil {
			f.addReport(s.report)
		} else {
			f.addAnswer(h.Nodes[s.op.Node], h.RoleAnswerOf(s.op), s.op)
		}
	}
	return f.terms, f.epochs
}

func (f *termFinder) addReport(r *histories.RoleReport) {
	switch r.Kind {
	case histories.ElectionReport:
		f.addElection(r)
	case histories.ClaimReport:
		if n, leads := f.unresigned[r.Node]; leads {
			f.terms[n].Claimed = &r.At
		}
	case histories.ResignationReport:
		f.resign(r.Node, r.At)
	}
}

// addElection begins a term, unless an answer has shown the same term before it was recorded.
func (f *termFinder) addElection(r *histories.RoleReport) {
	if n, isKnown := f.ofEpoch[r.Epoch]; isKnown && cmp.Or(f.terms[n].Node, r.Node) == r.Node {
		f.setLeader(n, r.Node)
		return
	}
	if !f.isLatestTerm(r.Node, r.Epoch) {
		f.begin(r.At)
		f.terms[len(f.terms)-1].isDated = r.Dated
	}
	f.setEpoch(r.Epoch, r.At.Position)
	f.setLeader(len(f.terms)-1, r.Node)
}

func (f *termFinder) addAnswer(node string, answer histories.RoleAnswer, op *histories.Operation) {
	shown := histories.Moment{Earliest: 0, Latest: op.Return, Position: op.Completed}
	leads := answer.Role == histories.LeaderRole
	epoch, hasEpoch := answer.Epoch.Get()
	switch {
	case hasEpoch && f.isNewEpoch(epoch):
		if !f.mayNumberLatestTerm(node, leads) {
			f.begin(shown)
		}
		f.setEpoch(answer.Epoch, op.Completed)
	case leads && f.showsTakeover(node, answer.Epoch, op):
		_, hasOldTerm := f.unresigned[node]
		if !f.isLatestTerm(node, histories.Version{}) { // a follower may have shown that term first
			f.begin(shown)
			f.terms[len(f.terms)-1].MayBeOld = hasOldTerm
			if _, hasResigned := f.resignedAt[node]; hasResigned {
				f.terms[len(f.terms)-1].returnedWith = op
			}
		}
		f.setLeader(len(f.terms)-1, node)
	}
	leader := answer.Leader
	if leads {
		leader = node
	}
	if n, isKnown := f.ofEpoch[answer.Epoch]; isKnown && f.terms[n].Node == "" && leader != "" {
		f.setLeader(n, leader)
	}
	if n, hasTerm := f.unresigned[node]; hasTerm && answer.Role == histories.FollowerRole && f.terms[n].Began.Position < op.Invoked {
		f.resign(node, histories.Moment{Earliest: f.terms[n].Began.Latest, Latest: op.Return, Position: op.Completed})
	}
}

// showsTakeover reports whether an answer as leader begins a term, although it has no new epoch.
func (f *termFinder) showsTakeover(node string, version histories.Version, op *histories.Operation) bool {
	if len(f.terms) == 0 {
		return true
	}
	latest := f.terms[len(f.terms)-1]
	resignedAt, hasResigned := f.resignedAt[node]
	_, hasRole := f.unresigned[node]
	if (hasRole || hasResigned) && op.Invoked < max(latest.Began.Position, resignedAt) {
		return false // it may be a late response from the node's old term
	}
	if epoch, hasEpoch := version.Get(); hasEpoch {
		// If two nodes lead in the highest epoch, the number does not tell their terms apart.
		return epoch == f.epochs[len(f.epochs)-1].epoch && latest.Node != node && latest.Node != ""
	}
	return latest.Node != node || latest.Resigned != nil
}

// mayNumberLatestTerm reports whether an answer with a new epoch gives its number to the latest term, which has none so far.
// It does unless another node gives it as leader.
func (f *termFinder) mayNumberLatestTerm(node string, leads bool) bool {
	if len(f.terms) == 0 {
		return false
	}
	latest := f.terms[len(f.terms)-1]
	return latest.Epoch == histories.Version{} && (!leads || latest.Node == node)
}

// isLatestTerm reports whether the latest term can be that of a node in an epoch, which may be unknown.
func (f *termFinder) isLatestTerm(node string, epoch histories.Version) bool {
	if len(f.terms) == 0 {
		return false
	}
	latest := f.terms[len(f.terms)-1]
	if latest.Resigned != nil || (latest.Node != node && latest.Node != "") {
		return false
	}
	return epoch == histories.Version{} || epoch == latest.Epoch
}

func (f *termFinder) begin(at histories.Moment) {
	f.terms = append(f.terms, Term{Term: histories.Term{Key: f.key, Began: at}})
}

// setEpoch gives an epoch to the latest term, unless the epoch is unknown.
func (f *termFinder) setEpoch(epoch histories.Version, position int32) {
	if number, isKnown := epoch.Get(); isKnown {
		f.terms[len(f.terms)-1].Epoch = epoch
		f.ofEpoch[epoch] = len(f.terms) - 1
		if f.isNewEpoch(number) {
			f.epochs = append(f.epochs, shownEpoch{position, number})
		}
	}
}

func (f *termFinder) isNewEpoch(epoch int64) bool {
	return len(f.epochs) == 0 || epoch > f.epochs[len(f.epochs)-1].epoch
}

func (f *termFinder) setLeader(term int, node string) {
	f.terms[term].Node = node
	f.unresigned[node] = max(term, f.unresigned[node])
}

func (f *termFinder) resign(node string, at histories.Moment) {
	if n, leads := f.unresigned[node]; leads {
		f.terms[n].Resigned = &at
		f.resignedAt[node] = at.Position
		delete(f.unresigned, node)
	}
}
