package coordination

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// folderEntry is what a history says about one name in a folder.
type folderEntry struct {
	name   string
	create *op
	// deleted is the first acknowledged delete, and attempts are the deletes of unknown outcome.
	deleted  *op
	attempts []*op
	// first and last are the answers with the lowest and highest zxid that show the node to
	// exist. absent is the last read before first, and missing the first after it that lacks the node.
	absent, first, last, missing *op
	// final is the first final read that has it.
	final *op
	// lost and orphan are set if its end, or its life after its session, is reported as an anomaly.
	lost, orphan bool
}

// existsAt reports whether the node was seen at the zxid or later.
func (n *folderEntry) existsAt(zxid int64) bool {
	if n.last == nil {
		return false
	}
	// A delete shows that the node existed until its zxid, but not at it.
	return n.last.zxid > zxid || (n.last.zxid == zxid && n.last.f != Delete)
}

// followNodes follows each node of a folder from its creation to its end.
func (c *historyCheck) followNodes(ops []*op, folder answersByZxid) error {
	nodes := map[string]*folderEntry{}
	named := func(name string) *folderEntry {
		if nodes[name] == nil {
			nodes[name] = &folderEntry{name: name}
		}
		return nodes[name]
	}
	var elect *op
	for _, o := range ops {
		switch {
		case o.f == Elect:
			elect = o
		case o.f == Delete && o.Outcome == histories.Unknown:
			named(o.name).attempts = append(named(o.name).attempts, o)
		case o.f != Create:
		case named(o.name).create == nil || nodes[o.name].create.Outcome == histories.Failed:
			nodes[o.name].create = o
		case o.Outcome != histories.Failed:
			return fmt.Errorf("event %d: expected each name to be created once, found %s again", o.Invoked, o.name)
		}
	}
	present := map[*folderEntry]bool{}
	var lastRead *op
	see := func(name string, o *op) *folderEntry {
		n := named(name)
		if n.first == nil {
			n.absent = lastRead
			n.first = o
			present[n] = true
		}
		n.last = o
		if o.f == Read && o.Invoked > c.final {
			n.final = cmp.Or(n.final, o)
		}
		return n
	}
	for _, o := range folder.ops {
		switch o.f {
		case Create:
			see(o.name, o)
		case Delete:
			n := see(o.name, o)
			n.deleted = cmp.Or(n.deleted, o)
			delete(present, n)
		case Read:
			for i, name := range o.children {
				if i > 0 && name == o.children[i-1] {
					c.reportAnomaly(verdicts.KindPhantom, name+" is listed twice", o)
				}
				see(name, o)
			}
			lastRead = o
			for n := range present {
				if n.last != o {
					n.missing = o
					delete(present, n)
				}
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(nodes)) {
		switch n := nodes[name]; {
		case elect != nil && name == elect.name:
			if o := cmp.Or(n.create, n.deleted, cmp.Or(n.attempts...)); o != nil {
				return fmt.Errorf("event %d: expected only elections to use the name %s", o.Invoked, name)
			}
		case n.first != nil && c.checkCreation(n):
			c.checkRemoval(n)
			c.nodes = append(c.nodes, n)
		case n.first != nil && n.create != nil && n.create.Outcome != histories.Failed:
			c.unfollowed = n.first
		}
	}
	return nil
}

// checkCreation reports whether a node that was seen had been created by then. If not, it records
// a phantom.
func (c *historyCheck) checkCreation(n *folderEntry) bool {
	switch {
	case n.create == nil:
		c.reportAnomaly(verdicts.KindPhantom, n.name+" exists, but nobody created it", n.first)
	case n.create.Outcome == histories.Failed:
		c.reportAnomaly(verdicts.KindPhantom, n.name+" exists, but its creation failed", n.create, n.first)
	case n.create.happened() && n.first != n.create:
		c.reportAnomaly(verdicts.KindPhantom, n.name+" exists before the zxid of its creation", n.create, n.first)
	case !n.create.happened() && c.reachedBeforeRequest(n.create, n.first) != nil:
		c.reportAnomaly(verdicts.KindPhantom, n.name+" exists at a zxid that had been reached before its creation was requested", c.reachedBeforeRequest(n.create, n.first), n.create, n.first)
	default:
		return true
	}
	return false
}

// checkRemoval checks that a node is gone once it was deleted, and that it goes only by a delete or
// with its session.
//
//	create k/a, ephemeral, by s  zxid 1
//	create j/b by s              zxid 3
//	read k                       zxid 2, lacks a
//
// The node is lost: nobody deleted it, and s was alive at zxid 2, since it made a change at zxid 3.
// Without the second line the history passes, because a session may end at any time. The read is
// then the evidence that s has ended.
func (c *historyCheck) checkRemoval(n *folderEntry) {
	owner := &session{}
	if n.create.ephemeral {
		owner = c.sessionByID(n.create.session)
		owner.nodes = append(owner.nodes, n)
	}
	s := c.sessionByID(n.create.session)
	if !n.create.happened() {
		s.shown = append(s.shown, observedChange{n.create, n.absent})
	}
	if n.deleted != nil && n.existsAt(n.deleted.zxid) {
		c.reportAnomaly(verdicts.KindUndeleted, n.name+" exists after it was deleted", n.deleted, n.last)
	}
	switch {
	case n.missing == nil:
	case c.mayBeDeleted(n):
		if n.existsAt(n.missing.zxid) {
			c.reportAnomaly(verdicts.KindUndeleted, n.name+" exists after a read had found it deleted", n.first, n.attempts[0], n.missing, n.last)
		}
	case n.deleted != nil:
		c.reportLost(n, " is missing before it was deleted", n.first, n.deleted, n.missing)
	case !n.create.ephemeral:
		c.reportLost(n, " is missing, and nobody had deleted it", n.create, n.first, n.missing)
	case owner.aliveAt(n.missing.zxid):
		c.reportLost(n, " is missing while its session is alive, and nobody had deleted it", n.create, n.first, owner.alive, n.missing)
	default:
		owner.endedBy(n.name, n.first, n.missing)
	}
}

func (c *historyCheck) reportLost(n *folderEntry, why string, ops ...*op) {
	n.lost = true
	c.reportAnomaly(verdicts.KindLost, n.name+why, ops...)
}

// mayBeDeleted reports whether a delete of unknown outcome was requested in time to explain why a
// node is missing.
func (c *historyCheck) mayBeDeleted(n *folderEntry) bool {
	isMissingWithoutDelete := n.missing != nil && n.deleted == nil
	return isMissingWithoutDelete && len(n.attempts) > 0 && c.reachedBeforeRequest(n.attempts[0], n.missing) == nil
}
