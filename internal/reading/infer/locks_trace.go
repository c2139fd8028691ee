package infer

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file follows who holds which lock.

// unnamedLock is the lock of a line that names none, until traceLocks has found it.
const unnamedLock = -1

// mayTake is what an attempt to get a lock does if its outcome is unknown. traceLocks leaves these attempts out.
const mayTake = "may take"

// readLockLines returns each request that may change a lock, in the order of their times. instance is the role of the
// fields that name the instance. Without them, each file is an instance.
func readLockLines(p *plan.Plan, instance vocab.Role, given mapping.Mapping, a *plan.Account) (log plan.LockLog, err error) {
	var instances, locks table.Dictionary[string]
	hasNames := make([]bool, len(p.Table.Files))
	var nameless []int
	unanswered := map[string][]plan.LockChange{} // the attempts that may have taken each lock
	log.Changes = make([]plan.LockChange, 0, len(p.Requests))
	for i := range p.Requests {
		r := &p.Requests[i]
		if r.IsMarker() {
			continue
		}
		c, happened, err := lockChangeOf(p, r, given)
		if err != nil {
			return log, err
		}
		name, file := p.Name(*r, instance), p.Table.FileOf(r.Last())
		if name == "" {
			name = p.Table.Files[file]
			nameless = append(nameless, r.Last())
		} else {
			hasNames[file] = true
		}
		c.Instance, _ = instances.Number(name)
		lock := p.Name(*r, vocab.Scope, vocab.Key)
		if !happened {
			a.LeaveOut("attempts that report a failure or have no end", 1)
			if c.Does == vocab.Leads && r.Outcome != vocab.Refused {
				c.Does = mayTake
				unanswered[lock] = append(unanswered[lock], c)
			}
			continue
		}
		if lock != "" {
			c.Lock, _ = locks.Number(lock)
		}
		log.Changes = append(log.Changes, c)
	}
	// The name of a file must not stand for a further instance, besides those that its other lines name.
	for _, row := range nameless {
		if hasNames[p.Table.FileOf(row)] {
			return log, p.Table.Errorf(row, "expected the instance in the field %s, as in other lines; "+
				"if another field has it in all lines, set --field node=NAME (candidates: %s)",
				strings.Join(p.Fields[instance].Names(), " or "), vocab.ListFirstNames(p.Table.Names()))
		}
	}
	if locks.Values == nil {
		locks.Number("")
	}
	log.Instances, log.Names = instances.Values, locks.Values
	for lock, name := range log.Names {
		for _, c := range unanswered[name] {
			c.Lock = int32(lock)
			log.Changes = append(log.Changes, c)
		}
	}
	slices.SortFunc(log.Changes, func(a, b plan.LockChange) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Call, b.Call)) })
	return log, nil
}

// lockChangeOf returns what a request does, and when. A client certainly has the lock only from the end of the request
// that grants it to the start of the one that releases it.
func lockChangeOf(p *plan.Plan, r *plan.Request, given mapping.Mapping) (c plan.LockChange, happened bool, err error) {
	span, err := p.Span(*r)
	if span.Call == timeline.UnknownStart {
		span.Call = span.Return
	}
	c = plan.LockChange{Request: r, Holder: plan.Holder{Lock: unnamedLock}, Does: r.Name, At: span.Call, Since: span.Call}
	if vocab.Grants(r.Name) {
		c.Does = vocab.Leads
		if cell.IsFalse(p.Get(*r, vocab.Value)) { // as in event=is_leader value=false
			c.Does = vocab.Follows
		}
	}
	if c.Extends() {
		c.At = span.Return
		return c, r.Succeeded() && span.Ended, err
	}
	// A word that the user calls work may be a request, such as a heartbeat, which shows nothing if it fails.
	isFailedRequest := c.Does == vocab.Works && !r.Succeeded() && given.Functions[r.Word] != ""
	return c, !isFailedRequest, err
}

// A holding is the time from a grant to its release.
type holding struct {
	lastSeen   int64
	isRepeated bool
}

type lockTracer struct {
	changes []plan.LockChange
	// holdings has the locks that each instance holds.
	holdings []map[int32]holding
	// failedReleases has the index in changes of a holder's last change, if that was a release that reported a failure.
	failedReleases map[plan.Holder]int
}

// traceLocks completes the lines of a log, and leaves out those that change nothing. A line without a lock is about
// one that its instance holds. But an instance that crashes loses all of its locks.
func traceLocks(log plan.LockLog, a *plan.Account) plan.LockLog {
	t := lockTracer{changes: make([]plan.LockChange, 0, len(log.Changes)), failedReleases: map[plan.Holder]int{}}
	for range log.Instances {
		t.holdings = append(t.holdings, map[int32]holding{})
	}
	lastLock := make([]int32, len(log.Instances))
	unnamed := map[string]bool{}
	for _, c := range log.Changes {
		switch {
		case c.Does == mayTake: // a later release may be of this grant, and so is no retry of an earlier one
			delete(t.failedReleases, c.Holder)
		case c.Lock != unnamedLock:
			lastLock[c.Instance] = c.Lock
			t.add(c)
		case len(log.Names) > 1 && (c.Does == vocab.Follows || c.Does == vocab.Rejoins):
			for _, c.Lock = range slices.Sorted(maps.Keys(t.holdings[c.Instance])) {
				t.add(c)
			}
		default:
			unnamed[c.Does] = len(log.Names) > 1
			c.Lock = t.lockInUse(c.Instance, lastLock[c.Instance])
			t.add(c)
		}
	}
	if unnamed[vocab.Leads] {
		a.Doubt("some grants name no lock, although the log has several; it cannot show who held which")
	}
	if unnamed[vocab.Works] {
		a.Note("some work names no lock, and the answer assumes that it was done only under its lock")
	}
	log.Changes = slices.DeleteFunc(t.changes, func(c plan.LockChange) bool { return c.Request == nil })
	return describeHoldings(log, a)
}

// lockInUse returns the lock that an instance has named last, unless it holds only others.
func (t *lockTracer) lockInUse(instance, lastNamed int32) int32 {
	held := t.holdings[instance]
	if _, isHeld := held[lastNamed]; isHeld || len(held) == 0 {
		return lastNamed
	}
	return slices.Min(slices.Collect(maps.Keys(held)))
}

// add adds a change, unless it says nothing. A release that has failed still ends the holding, since the instance may
// have found that its lease had expired. But if a second release succeeds, the instance held the lock until then.
func (t *lockTracer) add(c plan.LockChange) {
	held, wasHolder := t.holdings[c.Instance][c.Lock]
	c.WasHolder, c.WasRepeated = wasHolder, held.isRepeated
	switch c.Does {
	case vocab.Leads:
		t.holdings[c.Instance][c.Lock] = holding{lastSeen: c.At, isRepeated: wasHolder}
		delete(t.failedReleases, c.Holder)
	case vocab.Renewed, vocab.Works:
		if wasHolder {
			t.holdings[c.Instance][c.Lock] = holding{lastSeen: c.At, isRepeated: held.isRepeated}
		} else {
			c.Does = vocab.Works
		}
	case vocab.Resigns:
		at, hasFailed := t.failedReleases[c.Holder]
		switch {
		case !c.Succeeded() && !wasHolder:
			return
		case !c.Succeeded():
			t.failedReleases[c.Holder] = len(t.changes)
		case hasFailed:
			t.changes[at].Request = nil
			c.WasHolder = true
			delete(t.failedReleases, c.Holder)
		}
		delete(t.holdings[c.Instance], c.Lock)
	default:
		if !wasHolder {
			return
		}
		c.Since = held.lastSeen
		if c.Does != vocab.Down {
			delete(t.holdings[c.Instance], c.Lock)
		}
	}
	t.changes = append(t.changes, c)
}

// describeHoldings finds what kind of log the changes are from.
func describeHoldings(log plan.LockLog, a *plan.Account) plan.LockLog {
	var firstGrant *plan.Request
	var repeats, releases, failedReleases int
	for _, c := range log.Changes {
		switch {
		case c.Takes():
			firstGrant = cmp.Or(firstGrant, c.Request)
		case c.Does == vocab.Leads:
			repeats++
		case c.Does == vocab.Resigns && c.Succeeded():
			releases++
		case c.Does == vocab.Resigns:
			failedReleases++
		}
	}
	if failedReleases > 0 {
		a.Note("releases that report a failure: %d; the answer assumes that the instance stopped using the lock even so", failedReleases)
	}
	log.IsElection = firstGrant == nil || firstGrant.Name == vocab.Leads
	log.HasRepeats = repeats > 0
	log.IsPolled = log.IsElection && log.HasRepeats && releases == 0
	return log
}
