package sockets

import (
	"context"
	"maps"
	"slices"
	"time"
)

// Nodes names the nodes that run, by the ids of their process groups. A node is the processes in its
// group, and their descendants in other groups.
type Nodes map[int]string

// Owners finds the nodes that have sockets. Callers take turns, and each search records all sockets
// that it sees. So however many callers wait, one search serves them all.
type Owners struct {
	turn chan struct{} // holds a value while a caller has its turn

	processes processes
	nodes     Nodes             // that the fields below are about
	members   map[int]string    // the processes of these nodes
	owner     map[uint32]string // by inode
	searched  time.Time         // when the last search of all processes began

	tables     []Socket // from /proc/net, where sock_diag is missing
	tablesRead time.Time
}

// NewOwners returns Owners that know nothing yet.
func NewOwners() *Owners { return &Owners{turn: make(chan struct{}, 1)} }

// wait waits for the caller's turn, which done ends.
func (o *Owners) wait(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	select {
	case o.turn <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (o *Owners) releaseTurn() { <-o.turn }

// Of returns the node that has each of some sockets, "" for none.
func (o *Owners) Of(ctx context.Context, nodes Nodes, sockets ...Socket) ([]string, error) {
	asked := time.Now()
	if err := o.wait(ctx); err != nil {
		return nil, err
	}
	defer o.releaseTurn()
	return o.lookUp(ctx, asked, nodes, sockets)
}

// lookUp does the work of Of. The caller must have its turn, and the sockets must have existed at
// the time asked. A complete search that began after that time has seen them if a node has them, so
// lookUp does not search again.
func (o *Owners) lookUp(ctx context.Context, asked time.Time, nodes Nodes, sockets []Socket) ([]string, error) {
	if o.owner == nil || !maps.Equal(nodes, o.nodes) {
		o.nodes = maps.Clone(nodes)
		o.members = maps.Clone(nodes)
		o.owner = map[uint32]string{}
		o.searched = time.Time{}
	}
	missing := func() bool {
		return slices.ContainsFunc(sockets, func(s Socket) bool { return s.Inode != 0 && o.owner[s.Inode] == "" })
	}
	if missing() && !o.searched.After(asked) {
		if err := o.scanNodeSockets(ctx, missing); err != nil {
			return nil, err
		}
	}
	names := make([]string, len(sockets))
	for i, s := range sockets {
		names[i] = o.owner[s.Inode]
	}
	return names, nil
}

// remembered is the number of sockets above which Owners forgets them, since most have ended.
const remembered = 1 << 16

// scanNodeSockets records the sockets of nodes while some are missing. It looks for new processes last.
func (o *Owners) scanNodeSockets(ctx context.Context, missing func() bool) error {
	began := time.Now()
	if len(o.owner) > remembered {
		o.owner = map[uint32]string{}
		o.searched = time.Time{}
	}
	record := func(pid int, node string) {
		if ctx.Err() == nil {
			eachSocket(pid, func(inode uint32) { o.owner[inode] = node })
		}
	}
	known := o.members
	if began.Sub(o.searched) > pidTrustPeriod {
		known = o.nodes
	}
	for pid, node := range known {
		record(pid, node)
		if !missing() {
			return nil
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	all, err := o.processes.refreshed()
	if err != nil {
		return err
	}
	o.processes = all
	o.members = map[int]string{}
	for pid := range all {
		if node := all.nodeOf(pid, o.nodes); node != "" {
			o.members[pid] = node
			if known[pid] != node {
				record(pid, node)
			}
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	o.searched = began
	return nil
}

// pidTrustPeriod is how long the id of a node's process is trusted not to be another process's.
const pidTrustPeriod = time.Second
