package coordination

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Anomaly is one violation.
type Anomaly struct {
	Kind verdicts.Kind
	// Why says what is wrong with Ops, the indexes of the operations that prove it. The last
	// one shows the anomaly.
	Why string
	Ops []int32
}

// StaleRead is a read that missed Behind changes, of which the operation Missed showed one first.
type StaleRead struct{ Read, Missed, Behind int32 }

// Result is what Check found.
type Result struct {
	Anomalies []Anomaly
	Stale     []StaleRead
	// Unread lists final reads that failed, and were not repeated with success.
	Unread []int32
	// Unexplained is an answer that no choice for the unknown outcomes was found to explain, or -1.
	// If there are Anomalies, it says that they may not be all that is wrong.
	Unexplained int32
	// MaybeStale is such an answer if all reads must be current, although none was found stale, or -1.
	MaybeStale int32
	// HiddenSteps is the certificate: what must be added to the answers to give an order. It means nothing if an answer is
	// Unexplained.
	HiddenSteps []verify.HiddenStep
	// What was tested: acknowledged changes, sessions whose nodes were seen to go, elections
	// that were won, and watches that were due.
	Changes, Ended, Elections, Watches int

	ops []*op
}

// Describe says what an operation did. key is the name of its key.
func (r *Result) Describe(i int32, key string) string { return r.ops[i].describe(key) }

// historyCheck is the state of the check of one history.
type historyCheck struct {
	Result
	final    int32
	early    bool          // closed sessions may not have expired by then
	answered answersByZxid // all answers that have a zxid
	sessions map[string]*session
	nodes    []*folderEntry // that were seen and had been created
	epochs   []begunEpoch   // rising
	// unknownElections are the elections of unknown outcome, in order of invocation.
	unknownElections []*op
	// unfollowed shows a node before its creation, so that what became of the node was not checked.
	unfollowed *op
}

// Check checks a history that has only the functions of this package. Reads that begin after the
// event at the position final are final: the system has settled, and closed sessions have had time
// to expire, unless the event's field expired is false.
func Check(h *histories.History, final int32) (*Result, error) {
	c := &historyCheck{final: final, sessions: map[string]*session{}}
	c.early = slices.ContainsFunc(h.Faults, func(e histories.Event) bool {
		return e.Index == int(final) && slices.Contains(e.Extra, histories.Field{Name: "expired", Value: histories.Bool(false)})
	})
	byKey := make([][]*op, len(h.Keys))
	var election *op
	for i := range h.Operations {
		o, err := decodeOperation(h, int32(i))
		if err != nil {
			return nil, err
		}
		if o.f == Elect {
			if election = cmp.Or(election, o); election.Key != o.Key || election.name != o.name {
				return nil, fmt.Errorf("event %d: expected one election, with the key and name of event %d", o.Invoked, election.Invoked)
			}
			if o.Outcome == histories.Unknown {
				c.unknownElections = append(c.unknownElections, o)
			}
		}
		c.ops = append(c.ops, o)
		byKey[o.Key] = append(byKey[o.Key], o)
	}
	c.answered = newOrder(c.ops)
	c.checkChanges()
	c.findSessions()
	orders := make([]answersByZxid, len(byKey))
	for key, ops := range byKey {
		orders[key] = newOrder(ops)
		c.compareReads(orders[key])
		if err := c.followNodes(ops, orders[key]); err != nil {
			return nil, err
		}
	}
	if election != nil {
		c.checkElection(election.name, orders[election.Key])
	}
	for _, n := range c.nodes {
		c.explainAbsence(n)
	}
	if election != nil {
		c.followHolders(election.name, orders[election.Key])
	}
	c.checkEpochs(election != nil)
	for _, n := range c.nodes {
		c.checkUnknownChanges(n)
	}
	c.findOrphans(orders)
	c.Unexplained = -1
	c.MaybeStale = -1
	ordered, current := c.followReads(orders)
	c.explainAll(election, ordered, current)
	if c.unfollowed != nil {
		c.Unexplained = c.unfollowed.index
	}
	return &c.Result, nil
}

func (c *historyCheck) reportAnomaly(kind verdicts.Kind, why string, ops ...*op) {
	a := Anomaly{Kind: kind, Why: why}
	if kind == verdicts.KindDualLeader || kind == verdicts.KindUnfenced { // a read alone shows no epoch
		for _, o := range ops[:len(ops)-1] {
			ops = slices.Concat(o.succession, ops)
		}
	}
	for _, o := range ops {
		if o != nil && !slices.Contains(a.Ops, o.index) {
			a.Ops = append(a.Ops, o.index)
		}
	}
	c.Anomalies = append(c.Anomalies, a)
}
