package sim

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// tree is the content of the store, in all revisions that some server may still need. So
// servers need no copies of their own: a server that has applied write z sees the newest
// revision of each node up to z.
type tree map[string]*znode

type znode struct {
	revisions []revision // oldest first
	children  []string   // names of the children in all revisions, sorted
	changed   []int64    // writes that created or deleted children, oldest first
	alive     int        // number of children in the newest state
	sequence  int64      // the number of the next sequential child
}

type revision struct {
	zxid   int64
	exists bool
	data   []byte
	stat   node.Stat
	owner  int64 // for ephemeral nodes, the session
}

func (t tree) node(path string) *znode {
	n := t[path]
	if n == nil {
		n = &znode{}
		t[path] = n
	}
	return n
}

// newest returns a node's newest state.
func (t tree) newest(path string) revision {
	if n := t[path]; n != nil && len(n.revisions) > 0 {
		return n.revisions[len(n.revisions)-1]
	}
	return revision{}
}

// at returns a node's state after the write zxid.
func (t tree) at(path string, zxid int64) revision {
	if n := t[path]; n != nil {
		for i := len(n.revisions) - 1; i >= 0; i-- {
			if n.revisions[i].zxid <= zxid {
				return n.revisions[i]
			}
		}
	}
	return revision{}
}

// childrenAt lists the names of a node's children after the write zxid.
func (t tree) childrenAt(path string, zxid int64) []string {
	n := t[path]
	if n == nil {
		return nil
	}
	return xslices.Filter(n.children, func(name string) bool { return t.at(join(path, name), zxid).exists })
}

// childrenChanged returns the last write up to zxid that created or deleted a child of a
// node.
func (t tree) childrenChanged(path string, zxid int64) int64 {
	if n := t[path]; n != nil {
		for i := len(n.changed) - 1; i >= 0; i-- {
			if n.changed[i] <= zxid {
				return n.changed[i]
			}
		}
	}
	return 0
}

// multi returns the changes that operations make to the newest state, or an error if one of
// them fails. It does not apply them.
func (t tree) multi(ops []node.StoreOp, zxid, session int64) ([]Change, []node.Stat, error) {
	var changes []Change
	stats := make([]node.Stat, 0, len(ops))
	// Later operations of a multi see the changes of earlier ones.
	state := func(path string) revision {
		for i := len(changes) - 1; i >= 0; i-- {
			if c := &changes[i]; c.Path == path {
				return revision{exists: c.Kind != node.Delete, data: c.Data, stat: c.Stat, owner: c.owner}
			}
		}
		return t.newest(path)
	}
	created := func(parent string) (n int64, alive int) {
		if p := t[parent]; p != nil {
			n, alive = p.sequence, p.alive
		}
		for i := range changes {
			if parentOf(changes[i].Path) == parent {
				switch changes[i].Kind {
				case node.Create:
					n, alive = n+1, alive+1
				case node.Delete:
					alive--
				}
			}
		}
		return n, alive
	}
	for i, op := range ops {
		now := state(op.Path)
		change := Change{Kind: op.Kind, Path: op.Path, Data: op.Data}
		var err error
		switch op.Kind {
		case node.Create:
			if op.Sequential {
				n, _ := created(parentOf(op.Path))
				change.Path = fmt.Sprintf("%s%010d", op.Path, n)
				now = state(change.Path)
			}
			switch {
			case !validPath(change.Path):
				err = fmt.Errorf("%q is not a path; expected /a/b", op.Path)
			case now.exists:
				err = node.ErrNodeExists
			case !state(parentOf(change.Path)).exists:
				err = node.ErrNoNode
			}
			change.Stat = node.Stat{Czxid: zxid, Mzxid: zxid}
			if op.Ephemeral {
				change.owner = session
			}
		case node.Set, node.Delete, node.Check:
			switch {
			case !now.exists:
				err = node.ErrNoNode
			case op.Version != node.AnyVersion && op.Version != now.stat.Version:
				err = node.ErrBadVersion
			}
			change.Stat, change.owner = now.stat, now.owner
			switch {
			case err != nil:
			case op.Kind == node.Set:
				change.Stat.Mzxid = zxid
				change.Stat.Version++
			case op.Kind == node.Delete:
				change.Data = nil
				if _, alive := created(op.Path); alive > 0 {
					err = node.ErrNotEmpty
				}
			}
		default:
			err = fmt.Errorf("unknown operation %v", op.Kind)
		}
		if err != nil {
			return nil, nil, &node.OpError{Index: i, Op: op, Err: err}
		}
		stats = append(stats, change.Stat)
		if op.Kind != node.Check {
			changes = append(changes, change)
		}
	}
	return changes, stats, nil
}

// put adds a change of the write zxid as the newest revision. It removes revisions that no
// server needs, given that all have applied the write oldest.
func (t tree) put(c Change, zxid, oldest int64) {
	n := t.node(c.Path)
	r := revision{zxid: zxid}
	if c.Kind != node.Delete {
		r = revision{zxid: zxid, exists: true, data: c.Data, stat: c.Stat, owner: c.owner}
	}
	if last := len(n.revisions) - 1; last >= 0 && n.revisions[last].zxid == zxid {
		n.revisions[last] = r // changed twice by one write
	} else {
		n.revisions = append(prune(n.revisions, oldest), r)
	}
	if c.Kind == node.Set {
		return
	}
	parent, name := split(c.Path)
	p := t.node(parent)
	p.changed = append(p.changed, zxid)
	for len(p.changed) > 1 && p.changed[1] <= oldest {
		p.changed = p.changed[1:]
	}
	if c.Kind == node.Delete {
		p.alive--
		return
	}
	p.alive++
	p.sequence++
	i, found := slices.BinarySearch(p.children, name)
	if !found {
		p.children = slices.Insert(p.children, i, name)
		t.forget(parent, p, oldest)
	}
}

// forget removes deleted children that no server sees any more, if there are many.
func (t tree) forget(parent string, p *znode, oldest int64) {
	if len(p.children) < 64 || len(p.children) < 2*p.alive {
		return
	}
	p.children = slices.DeleteFunc(p.children, func(name string) bool {
		path := join(parent, name)
		r := t.newest(path)
		gone := !r.exists && r.zxid <= oldest
		if n := t[path]; gone && n != nil && len(n.children) == 0 {
			delete(t, path)
		}
		return gone
	})
}

// prune removes the revisions that are older than the one that a server at oldest sees.
func prune(revisions []revision, oldest int64) []revision {
	for len(revisions) > 1 && revisions[1].zxid <= oldest {
		revisions = revisions[1:]
	}
	return revisions
}

func validPath(path string) bool {
	return len(path) > 1 && path[0] == '/' && path[len(path)-1] != '/' && !strings.Contains(path, "//")
}

func split(path string) (parent, name string) {
	i := strings.LastIndexByte(path, '/')
	if i <= 0 {
		return "/", path[i+1:]
	}
	return path[:i], path[i+1:]
}

func parentOf(path string) string {
	parent, _ := split(path)
	return parent
}

func join(parent, name string) string {
	if parent == "/" {
		return "/" + name
	}
	return parent + "/" + name
}
