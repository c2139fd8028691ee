package zookeeper

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/tree"
)

// This file has the ZooKeeper sessions of the workload "coordination". Its clients create and
// delete znodes in a few folders, which are znodes with children. They watch these folders, and run
// an election in the folder tree.Election.
//
// The helper await runs a blocking call of the client library, and stops waiting for it when the
// context is done.

// treeSession implements tree.Session, which is one client of the workload "coordination". It
// stands for exactly one ZooKeeper session. The client library would silently open a new session
// after an expiry, so treeSession abandons the connection instead.
type treeSession struct {
	session *Session
	owner   *znodeTree
	servers []Server
	id      string
	// watches has the watch that the last Read of each folder has set.
	watches map[string]childWatch

	expired    atomic.Bool
	attachment atomic.Pointer[serverAttachment]
	// watchGaps counts the reconnects after which the watches were missing for a moment.
	//
	// ZooKeeper promises that a client is notified of a change before it can read that change, and
	// the workload checks this promise. After a reconnect, the library restores its watches with a
	// setWatches request. But a read may overtake that request, and show a change without a
	// notification. That is not the server's fault. So Read does not vouch for a watch if this
	// count has grown since the watch was set.
	watchGaps atomic.Int64
}

// serverAttachment says to which server a session last connected, and when.
type serverAttachment struct {
	server string
	since  time.Time
}

// childWatch is a watch on the children of a folder.
type childWatch struct {
	fired     <-chan zk.Event
	watchGaps int64 // treeSession.watchGaps when the watch was set
}

var errNotConnected = fmt.Errorf("%w: the session is not connected", tree.ErrRefused)

func (z *znodeTree) openSession(servers []Server, timeout time.Duration) (tree.Session, error) {
	t := &treeSession{owner: z, servers: servers, watches: map[string]childWatch{}}
	t.attachment.Store(&serverAttachment{server: servers[0].Name})
	addresses := xslices.ConvertAll(servers, func(s Server) string { return s.Address })
	t.session = newSession(addresses, login{})
	t.session.wrapper = t
	if err := t.session.connect(timeout, t.handleEvent); err != nil {
		return nil, err
	}
	return t, nil
}

// handleEvent receives the library's events, and tracks the state of the session.
func (t *treeSession) handleEvent(e zk.Event) {
	switch {
	case e.Type != zk.EventSession:
	case e.State == zk.StateExpired:
		t.session.Abandon()
		t.expired.Store(true)
	case e.State == zk.StateHasSession:
		i := slices.IndexFunc(t.servers, func(s Server) bool { return s.Address == e.Server })
		t.attachment.Store(&serverAttachment{t.servers[i].Name, time.Now()})
	}
}

// treeSocket wraps one connection of a treeSession, to count gaps in its watches and to shorten the
// handshake.
type treeSocket struct {
	net.Conn
	packets   int // written so far; the first is the handshake
	watchGaps *atomic.Int64
	// handshakeTimeout is 0 to keep the library's own timeout.
	handshakeTimeout time.Duration
}

// wrap is called for each new connection of the session.
func (t *treeSession) wrap(c net.Conn) net.Conn {
	socket := &treeSocket{Conn: c, watchGaps: &t.watchGaps}
	if len(t.servers) > 1 { // giving up early helps only if there is another server
		socket.handshakeTimeout = max(t.owner.options.TickTime, time.Second)
	}
	return socket
}

// SetReadDeadline shortens the first deadline, which applies to the handshake. The library would
// wait for a paused server for many times the session timeout, so all clients would end up stuck at
// that server.
func (c *treeSocket) SetReadDeadline(t time.Time) error {
	if c.handshakeTimeout > 0 {
		t = time.Now().Add(c.handshakeTimeout)
		c.handshakeTimeout = 0
	}
	return c.Conn.SetReadDeadline(t)
}

// Write counts a gap unless the first request after the handshake is setWatches. The library writes
// each packet with one call.
func (c *treeSocket) Write(packet []byte) (int, error) {
	const opcodeAt, setWatches = 8, 101
	c.packets++
	isFirstRequest := c.packets == 2
	if isFirstRequest && binary.BigEndian.Uint32(packet[opcodeAt:]) != setWatches {
		c.watchGaps.Add(1)
	}
	return c.Conn.Write(packet)
}

func (t *treeSession) isConnected() bool { return t.session.State() == zk.StateHasSession }

// Await waits until the session is connected or has expired, or ctx is done.
func (t *treeSession) Await(ctx context.Context) (id string, expired bool) {
	for !t.isConnected() && !t.expired.Load() && ctx.Err() == nil {
		time.Sleep(reconnectPause / 5)
	}
	if n := t.session.SessionID(); n != 0 {
		t.id = fmt.Sprintf("%#x", uint64(n))
	}
	return t.id, t.expired.Load()
}

func (t *treeSession) Server() string { return t.attachment.Load().server }

func (t *treeSession) Uptime() time.Duration {
	if since := t.attachment.Load().since; t.isConnected() && !since.IsZero() {
		return time.Since(since)
	}
	return 0
}

// Change creates or deletes a znode. It returns the zxid of that transaction and, if c.Elect is
// set, the new epoch.
//
// The responses to create and delete have no zxid, but the response to setData has one. So each
// change is an atomic multi request that includes a setData:
//
//	to create a znode    create it, and set its data
//	to delete a znode    set its data, and delete it
//	to win an election   create the znode, and set the data of the election's folder
//
// The epoch is the version of the election's folder, so each winner's setData raises it. A leader
// passes its epoch in c.Epoch, and the request then begins with a check of that version. The check
// fails for a deposed leader, which is how Kafka's controller is fenced too.
func (t *treeSession) Change(ctx context.Context, c tree.Change) (zxid, epoch int64, err error) {
	if !t.isConnected() || ctx.Err() != nil {
		return 0, 0, errNotConnected
	}
	r := t.owner.registers
	create := &zk.CreateRequest{Path: r.znode(c.Folder + "/" + c.Name), Acl: r.acl}
	if c.Ephemeral {
		create.Flags = zk.FlagEphemeral
	}
	set := &zk.SetDataRequest{Path: create.Path, Data: []byte(c.Name), Version: -1}
	steps := []any{create, set}
	switch {
	case c.Elect:
		set.Path = r.znode(c.Folder) // raises the folder's version, which is the epoch
		set.Data = []byte(t.id)
	case c.Delete:
		steps = []any{set, &zk.DeleteRequest{Path: create.Path, Version: -1}}
	}
	if c.Epoch > 0 {
		steps = slices.Insert(steps, 0, any(&zk.CheckVersionRequest{Path: r.znode(tree.Election), Version: int32(c.Epoch)}))
	}
	results, err := await(ctx, func(context.Context) ([]zk.MultiResponse, error) { return t.session.Multi(steps...) })
	switch {
	case errors.Is(err, zk.ErrBadVersion):
		return 0, 0, fmt.Errorf("%w: %w", tree.ErrRefused, tree.ErrFenced)
	case errors.Is(err, zk.ErrNodeExists):
		return 0, 0, fmt.Errorf("%w: %w", tree.ErrRefused, tree.ErrTaken)
	case Refused(err):
		return 0, 0, fmt.Errorf("%w: %w", tree.ErrRefused, err)
	case err != nil:
		return 0, 0, err
	}
	for _, result := range results {
		if result.Stat != nil {
			return result.Stat.Mzxid, int64(result.Stat.Version), nil
		}
	}
	return 0, 0, errors.New("the answer has no result of setData")
}

// Read lists a folder and sets a new watch on it. The result also describes the watch that the
// previous Read of this folder has set. The field Watched is true if that watch has been in place
// ever since, so that the server had to fire it on a change. The field Notified is true if it has
// fired.
func (t *treeSession) Read(ctx context.Context, folder string) (tree.Listing, error) {
	if !t.isConnected() || ctx.Err() != nil {
		return tree.Listing{}, errNotConnected
	}
	type answer struct {
		tree.Listing
		watch childWatch
	}
	a, err := await(ctx, func(context.Context) (a answer, err error) {
		var stat *zk.Stat
		if a.Children, stat, a.watch.fired, err = t.session.ChildrenW(t.owner.registers.znode(folder)); err == nil {
			a.Zxid = stat.Pzxid
		}
		return a, err
	})
	if err != nil && !errors.Is(err, zk.ErrNoNode) {
		return tree.Listing{}, err
	}
	a.watch.watchGaps = t.watchGaps.Load()
	last := t.watches[folder]
	a.Watched = last.fired != nil && last.watchGaps == a.watch.watchGaps
	a.Notified = len(last.fired) > 0 // the event stays in the channel's buffer
	t.watches[folder] = a.watch
	return a.Listing, nil
}

// Inspect syncs, and then lists a folder with the data and the stat of every child, so that servers
// can be compared. It fails if the folder changes meanwhile.
func (t *treeSession) Inspect(ctx context.Context, folder string) (tree.Listing, error) {
	if !t.isConnected() || ctx.Err() != nil {
		return tree.Listing{}, errNotConnected
	}
	path := t.owner.registers.znode(folder)
	return await(ctx, func(ctx context.Context) (l tree.Listing, err error) {
		if _, err := t.session.Sync(path); err != nil {
			return l, err
		}
		children, before, err := t.session.Children(path)
		if errors.Is(err, zk.ErrNoNode) {
			return l, nil
		} else if err != nil {
			return l, err
		}
		l = tree.Listing{Zxid: before.Pzxid, Children: children, Stats: map[string]string{}}
		for _, name := range children {
			if l.Stats[name], _, err = t.describeZnode(path + "/" + name); err != nil || ctx.Err() != nil {
				return l, errors.Join(err, ctx.Err())
			}
		}
		var after *zk.Stat
		if l.Stats["."], after, err = t.describeZnode(path); err == nil && *after != *before {
			err = errors.New("the znode changed while its children were read")
		}
		return l, err
	})
}

// describeZnode returns a znode's data and stat as text, and the stat itself.
func (t *treeSession) describeZnode(path string) (string, *zk.Stat, error) {
	data, s, err := t.session.Get(path)
	if errors.Is(err, zk.ErrNoNode) {
		return "missing", &zk.Stat{}, nil
	} else if err != nil {
		return "", nil, err
	}
	return fmt.Sprintf("data=%s czxid=%#x mzxid=%#x pzxid=%#x ctime=%d mtime=%d version=%d cversion=%d aversion=%d owner=%#x",
		data, s.Czxid, s.Mzxid, s.Pzxid, s.Ctime, s.Mtime, s.Version, s.Cversion, s.Aversion, uint64(s.EphemeralOwner)), s, nil
}

// Move drops the connection, so that the session continues on the next server. It waits briefly for
// the library to notice, so that no request is queued before the one that restores the watches.
func (t *treeSession) Move() {
	t.session.disconnect()
	for n := 0; n < 20 && t.isConnected(); n++ {
		time.Sleep(time.Millisecond)
	}
}

// End closes the session in the background. If orderly is false, it does not tell the server, which
// has to expire the session.
func (t *treeSession) End(orderly bool) {
	if !orderly {
		t.session.Abandon()
	}
	t.owner.closingSessions.Go(func() { _ = t.session.Close() })
}
