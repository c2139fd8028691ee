package incident

import (
	"cmp"
	"slices"
	"sort"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// Account says for each node, leadership and moment whether the node acted as leader, did not, or the history does
// not tell. A leadership is the lead of the cluster, of a key or of a shard. Episodes, failovers and the counts of what
// was tested all ask the account, which does not change once it is made.
//
// It is made of signs, each of which shows the role of a node at one moment (signs.go). They come from events
// (signs_events.go) and from the node's answers (signs_answers.go). takeover.go finds when a leader was replaced, and
// gaps.go where a leader is missing from the history.
type Account struct {
	h      *histories.History
	faults []recorded.Fault
	roles  *recorded.Roles
	scopes *Scopes
	// timed is set if all operations and all events of interest have times.
	timed bool
	// knowsMembers is set if the recorder knew all nodes.
	knowsMembers bool
	terms        []*leaderTerm
	held         termsByNodeAndKey
	leaderships  map[histories.Value]*leadership
	// faultsOn has the faults that acted on each node.
	faultsOn map[string][]*recorded.Fault
	// paths has what is known about the reads of each path, and writes the same about writes.
	paths   []service
	writes  service
	written func() *writeIndex
}

// leadership is the part of an account that is about the cluster, one key or one shard.
type leadership struct {
	terms []*leaderTerm
	nodes map[string]*nodeRecord
	// acks are its acknowledged writes, in order of completion.
	acks []*histories.Operation
	gaps []gap
}

// nodeRecord is the part of a leadership that is about one node.
type nodeRecord struct {
	name   string
	of     *leadership
	terms  []*leaderTerm
	faults []*recorded.Fault
	// operations are in order of invocation, and signs in order of time.
	operations []*histories.Operation
	signs      []sign
}

// NewAccount returns the account of a history. ofLeaders is set for the model Leadership.
func NewAccount(h *histories.History, faults []recorded.Fault, roles *recorded.Roles, ofLeaders bool) *Account {
	terms := findTerms(h, faults)
	a := &Account{
		h: h, faults: faults, roles: roles, scopes: newScopes(h, terms, ofLeaders), terms: terms, held: groupByNodeAndKey(terms),
		leaderships: map[histories.Value]*leadership{}, faultsOn: map[string][]*recorded.Fault{}, paths: make([]service, len(h.Paths)),
		written: sync.OnceValue(func() *writeIndex { return newWriteIndex(h, roles) }),
	}
	if len(terms) == 0 {
		return a
	}
	reports := h.RoleReports()
	a.timed = hasAllTimes(h, faults, reports)
	a.knowsMembers = len(h.Groups()) > 0 || ofLeaders
	a.fileFaults()
	a.fileTerms()
	a.fileOperations()
	a.addReports(reports)
	a.eachNode(a.addKills)
	a.readDeclarations()
	a.eachNode(a.surveyServices)
	for _, r := range a.replacedTerms() {
		r.firstWrite = a.firstWriteAfter(r)
	}
	a.findGaps()
	a.eachNode(a.addNewsOfSuccessors)
	a.eachNode(a.addAnswersAndRefusals)
	for _, r := range a.replacedTerms() {
		r.earliestWrite = a.earliestWriteAfter(r)
		r.successor.mayBeOldClaim = a.mayBeOldClaim(r.successor)
	}
	return a
}

func hasAllTimes(h *histories.History, faults []recorded.Fault, reports []histories.RoleReport) bool {
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Call == histories.UnknownTime || op.Return == histories.UnknownTime {
			return false
		}
	}
	return !slices.ContainsFunc(faults, func(f recorded.Fault) bool { return f.From == histories.UnknownTime }) &&
		!slices.ContainsFunc(reports, func(r histories.RoleReport) bool { return r.At.Latest == histories.UnknownTime })
}

func (a *Account) fileFaults() {
	for i := range a.faults {
		if f := &a.faults[i]; f.Acted() {
			for _, node := range f.Targets {
				a.faultsOn[node] = append(a.faultsOn[node], f)
			}
		}
	}
}

func (a *Account) fileTerms() {
	for _, r := range a.terms {
		if r.before == nil {
			a.leaderships[r.Key] = &leadership{nodes: map[string]*nodeRecord{}}
		}
		r.dated = r.dated || a.scopes.ofLeaders // that model rests on exact records of who led
		r.of = a.leaderships[r.Key]
		r.of.terms = append(r.of.terms, r)
		n := a.ensureRecord(r.of, r.Node)
		n.terms = append(n.terms, r)
	}
}

func (a *Account) fileOperations() {
	var led []histories.Value
	for i := range a.h.Operations {
		op := &a.h.Operations[i]
		isAck := op.Outcome == histories.Happened && a.roles.Writes(op)
		led = a.scopes.appendLedKeys(led[:0], op)
		for _, key := range led {
			l := a.leaderships[key]
			if l == nil {
				continue
			}
			if isAck && (len(led) == 1 || a.scopes.changes(op, key)) {
				l.acks = append(l.acks, op)
			}
			if op.Node != 0 {
				n := a.ensureRecord(l, a.nodeOf(op))
				n.operations = append(n.operations, op)
			}
		}
	}
	for _, l := range a.leaderships {
		slices.SortFunc(l.acks, byCompletion)
	}
}

func (a *Account) ensureRecord(l *leadership, node string) *nodeRecord {
	n := l.nodes[node]
	if n == nil {
		n = &nodeRecord{name: node, of: l, faults: a.faultsOn[node]}
		l.nodes[node] = n
	}
	return n
}

func (a *Account) eachNode(visit func(*nodeRecord)) {
	for _, l := range a.leaderships {
		for _, n := range l.nodes {
			visit(n)
		}
	}
}

func (a *Account) nodeOf(op *histories.Operation) string { return a.h.Nodes[op.Node] }

func byCompletion(a, b *histories.Operation) int { return cmp.Compare(a.Completed, b.Completed) }

// completedBetween returns those of some operations, which are in order of completion, that completed between two positions.
func completedBetween(ops []*histories.Operation, from, to int32) []*histories.Operation {
	ops = ops[sort.Search(len(ops), func(i int) bool { return ops[i].Completed > from }):]
	return ops[:sort.Search(len(ops), func(i int) bool { return ops[i].Completed >= to })]
}

// termsAround returns the last of some terms that was recorded before a position, and the next one. Either may be nil.
func termsAround(terms []*leaderTerm, position int32) (last, next *leaderTerm) {
	i := sort.Search(len(terms), func(i int) bool { return terms[i].Began.Position > position })
	if i > 0 {
		last = terms[i-1]
	}
	if i < len(terms) {
		next = terms[i]
	}
	return last, next
}

// recordedAt returns the position of a term's event, or histories.Open if r is nil.
func (r *leaderTerm) recordedAt() int32 {
	if r == nil {
		return histories.Open
	}
	return r.Began.Position
}

func (r *leaderTerm) record() *nodeRecord { return r.of.nodes[r.Node] }

// operationsAfter returns those that were sent to the term's node after a position, and before its next term.
func (r *leaderTerm) operationsAfter(position int32) []*histories.Operation {
	ops := r.record().operations
	ops = ops[sort.Search(len(ops), func(i int) bool { return ops[i].Invoked > position }):]
	return ops[:sort.Search(len(ops), func(i int) bool { return ops[i].Invoked > r.next.recordedAt() })]
}
