package coordination

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/tree"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// The names of nodes begin with their kind. Only the leader's is used again.
const (
	persistent = "p"
	ephemeral  = "e"
	leader     = "leader"
)

const (
	// A member's session ends after about sessionLength operations, and one in abandonEvery is
	// left to expire. An observer moves after about stayLength reads.
	sessionLength = 30
	abandonEvery  = 4
	stayLength    = 50
	// nodesPerFolder is about how many nodes a member keeps in each folder.
	nodesPerFolder = 2
)

// client is a member, an observer or an auditor.
type client struct {
	workloads.Agent
	w      *Workload
	role   tree.Role
	number int
	rng    *rand.Rand

	session tree.Session
	id      string

	created int
	nodes   []tree.Change // that it may have created, and has not tried to delete
	vacant  bool          // its last read of the election found no leader
	// epoch is the last that it won. Like a controller that has not noticed its successor, it
	// keeps the epoch in later sessions, until a change is refused.
	epoch int64

	// How to do the next operation.
	change            tree.Change
	orderly, inspects bool
}

func (w *Workload) newClient(a workloads.Agent, role tree.Role) *client {
	c := &client{Agent: a, w: w, role: role, number: len(w.clients), rng: workloads.Rand(w.options.Seed, "client "+a.Name)}
	c.Client, c.Sender = c, w.load.Sender(c, a.Node)
	return c
}

// awaitSession opens a session if there is none, and waits for its connection.
func (c *client) awaitSession(ctx context.Context) (expired bool, err error) {
	if c.session == nil {
		if c.session, err = c.w.tree.Open(c.Node, c.role); err != nil {
			return false, err
		}
	}
	c.id, expired = c.session.Await(ctx)
	if expired && (c.role != tree.Member || c.id == "") { // it owns no nodes
		c.endSession(false)
		return c.awaitSession(ctx)
	}
	return expired, nil
}

func (c *client) endSession(orderly bool) {
	if c.session != nil {
		c.session.End(orderly)
	}
	c.session = nil
	c.id = ""
	c.nodes = slices.DeleteFunc(c.nodes, func(n tree.Change) bool { return n.Ephemeral })
}

// Prepare connects, and chooses the operation unless it is given.
func (c *client) Prepare(ctx context.Context, op *systems.Op) error {
	expired, err := c.awaitSession(ctx)
	switch {
	case err != nil:
		return err
	case expired:
		*op = c.closeOperation(false)
	case op.F == "":
		*op = c.drawOperation(ctx.Err() == nil)
	}
	op.Conditional = false
	return nil
}

// drawOperation chooses an operation. A session that is not connected is kept, so that it may outlast a fault.
func (c *client) drawOperation(connected bool) systems.Op {
	folders := c.w.folders
	if c.role == tree.Observer {
		return c.readOperation(folders[c.rng.IntN(len(folders))])
	}
	folder := folders[c.rng.IntN(len(folders)-1)]
	switch n := c.rng.IntN(10); {
	case connected && c.rng.IntN(sessionLength) == 0:
		return c.closeOperation(c.rng.IntN(abandonEvery) > 0)
	case c.vacant || c.rng.IntN(sessionLength) == 0:
		c.vacant = false
		return c.changeOperation("elect", tree.Change{Folder: tree.Election, Name: leader, Ephemeral: true, Elect: true})
	case n == 0:
		return c.readOperation(tree.Election)
	case n == 1:
		return c.readOperation(folder)
	case c.rng.IntN(2*nodesPerFolder*len(folders)) < len(c.nodes):
		i := c.rng.IntN(len(c.nodes))
		node := c.nodes[i]
		if connected {
			c.nodes = slices.Delete(c.nodes, i, i+1)
		}
		return c.changeOperation("delete", tree.Change{Folder: node.Folder, Name: node.Name, Delete: true, Epoch: c.epoch})
	}
	c.created++
	kind := []string{persistent, ephemeral}[c.rng.IntN(2)]
	name := fmt.Sprintf("%s%d-%d", kind, c.number, c.created)
	return c.changeOperation("create", tree.Change{Folder: folder, Name: name, Ephemeral: kind == ephemeral, Epoch: c.epoch})
}

func (c *client) readOperation(folder string) systems.Op {
	return systems.Op{F: "read", Key: folder, Path: c.w.options.Paths[0], Conditional: true}
}

func (c *client) closeOperation(orderly bool) systems.Op {
	c.orderly = orderly
	return systems.Op{F: "close", Key: "sessions", Value: histories.Map(c.inSession()...)}
}

func (c *client) changeOperation(f string, change tree.Change) systems.Op {
	c.change = change
	request := append(c.inSession(), namedField("name", histories.String(change.Name)))
	if change.Ephemeral && !change.Elect {
		request = append(request, namedField("ephemeral", histories.Bool(true)))
	}
	if change.Epoch > 0 {
		request = append(request, namedField("epoch", histories.Int(change.Epoch)))
	}
	return systems.Op{F: f, Key: change.Folder, Value: histories.Map(request...)}
}

func namedField(name string, v histories.Value) histories.Pair {
	return histories.Pair{Key: histories.String(name), Value: v}
}

func (c *client) inSession() []histories.Pair {
	if c.id == "" {
		return nil
	}
	return []histories.Pair{namedField("session", histories.String(c.id))}
}

// Invoke does the operation that was chosen last.
func (c *client) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	switch {
	case op.F == "close":
		c.endSession(c.orderly)
		return systems.Outcome{Type: histories.OK}
	case c.id == "":
		return systems.Outcome{Type: histories.Fail, Err: errors.New("no server has begun the session")}
	case op.F == "read":
		return c.readFolder(ctx, op.Key)
	}
	zxid, epoch, err := c.session.Change(ctx, c.change)
	o := systems.Outcome{Type: histories.Info, Node: c.session.Server(), Err: err}
	switch {
	case err == nil:
		answer := []histories.Pair{namedField("zxid", histories.Int(zxid))}
		if c.change.Elect {
			c.epoch, answer = epoch, append(answer, namedField("epoch", histories.Int(epoch)))
		}
		o.Type = histories.OK
		o.Value = histories.Map(answer...)
	case errors.Is(err, tree.ErrRefused):
		o.Type = histories.Fail
		o.Conflict = errors.Is(err, tree.ErrTaken) || errors.Is(err, tree.ErrFenced)
	}
	if errors.Is(err, tree.ErrFenced) {
		c.epoch = 0
	}
	if op.F == "create" && o.Type != histories.Fail {
		c.nodes = append(c.nodes, c.change)
	}
	return o
}

func (c *client) readFolder(ctx context.Context, folder string) systems.Outcome {
	read := c.session.Read
	if c.inspects {
		read = c.session.Inspect
	}
	l, err := read(ctx, folder)
	server := c.session.Server()
	if err != nil {
		return systems.Outcome{Type: histories.Fail, Node: server, Err: err}
	}
	c.vacant = folder == tree.Election && len(l.Children) == 0
	if c.role == tree.Observer && c.rng.IntN(stayLength) == 0 {
		c.session.Move()
	}
	children := xslices.ConvertAll(slices.Sorted(slices.Values(l.Children)), histories.String)
	answer := append(c.inSession(), namedField("zxid", histories.Int(l.Zxid)), namedField("children", histories.List(children...)))
	if l.Watched {
		answer = append(answer, namedField("notified", histories.Bool(l.Notified)))
	}
	var stats []histories.Pair
	for name, stat := range l.Stats {
		stats = append(stats, namedField(name, histories.String(stat)))
	}
	if stats != nil {
		answer = append(answer, namedField("stats", histories.Map(stats...)))
	}
	return systems.Outcome{Type: histories.OK, Node: server, Value: histories.Map(answer...)}
}

// listUnrecorded lists a folder without recording it.
func (c *client) listUnrecorded(ctx context.Context, folder string) (tree.Listing, error) {
	ctx, cancel := context.WithTimeout(ctx, c.w.load.Patience())
	defer cancel()
	if _, err := c.awaitSession(ctx); err != nil {
		return tree.Listing{}, err
	}
	return c.session.Read(ctx, folder)
}

// Identity returns the session's id.
func (c *client) Identity() string { return c.id }

// Close ends the session.
func (c *client) Close() error {
	c.endSession(true)
	return nil
}
