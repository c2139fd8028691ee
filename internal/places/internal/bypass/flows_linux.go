package bypass

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/internal/places/internal/sockets"
	"github.com/stalemate-io/stalemate/internal/systems"
)

type socketEnds struct{ local, remote netip.AddrPort }

// flow is the direction from a TCP socket to its peer on this machine. A program that is no node has
// the name "".
type flow struct {
	systems.Link
	socketEnds
}

// socketKey identifies a TCP socket: by its cookie if the kernel gives one, else by its addresses.
type socketKey struct {
	cookie uint64
	socketEnds
}

func keyOf(s sockets.Socket) socketKey {
	if s.Cookie != 0 {
		return socketKey{cookie: s.Cookie}
	}
	return socketKey{socketEnds: socketEnds{s.Local, s.Remote}}
}

// recordBaseline records what each TCP socket has carried so far, and returns the sockets.
func (w *cutWatch) recordBaseline() ([]sockets.Socket, error) {
	all, err := sockets.Connected(sockets.TCP)
	for _, s := range all {
		w.before[keyOf(s)] = s
	}
	return all, err
}

// checkConnectedSockets reports the connected sockets that have sent across the cut. It gives up on new connections
// when ctx ends.
func (w *cutWatch) checkConnectedSockets(ctx context.Context) error {
	all, err := sockets.Connected(sockets.TCP)
	return errors.Join(err, w.lookAt(ctx, all))
}

// lookLast is a look that is quick however busy other programs are. It leaves out the connections
// since the previous look unless they involve an assigned port.
func (w *cutWatch) lookLast() error {
	all, err := sockets.Connected(sockets.TCP)
	all = slices.DeleteFunc(all, func(s sockets.Socket) bool {
		_, known := w.flows[keyOf(s)]
		return !known && w.portInfo(s.Local.Port()).Node == "" && w.portInfo(s.Remote.Port()).Node == ""
	})
	return errors.Join(err, w.lookAt(w.ctx, all))
}

// lookAt is look for TCP sockets that are listed already.
func (w *cutWatch) lookAt(ctx context.Context, all []sockets.Socket) error {
	err := w.recordNewFlows(ctx, all)
	for _, s := range all {
		// A socket that no process has may be a mere record of an ended connection.
		if s.Counted || s.Inode != 0 {
			w.checkSocket(s)
		}
	}
	return errors.Join(err, w.lookAtDatagrams())
}

// recordNewFlows records the flows of the sockets that are new.
func (w *cutWatch) recordNewFlows(ctx context.Context, all []sockets.Socket) error {
	byEnds := make(map[socketEnds]sockets.Socket, len(all))
	for _, s := range all {
		byEnds[socketEnds{s.Local, s.Remote}] = s
	}
	// Most connections end in this program, at a proxy or a client. They need no search of the nodes,
	// and neither do connections that one end has left.
	ours := sync.OnceValue(w.ours)
	var pairs []sockets.Socket // each other socket, followed by its peer
	for _, s := range all {
		_, known := w.flows[keyOf(s)]
		peer, here := byEnds[socketEnds{s.Remote, s.Local}]
		switch {
		case known || !here:
		case s.Abandoned(), peer.Abandoned(), ours()[s.Inode], ours()[peer.Inode]:
			w.flows[keyOf(s)] = flow{}
		default:
			pairs = append(pairs, s, peer)
		}
	}
	if len(pairs) == 0 {
		return nil
	}
	nodes, err := w.nodesOf(ctx, pairs)
	if err != nil {
		return err
	}
	for i := 0; i < len(pairs); i += 2 {
		s := pairs[i]
		w.flows[keyOf(s)] = flow{systems.Link{From: nodes[i], To: nodes[i+1]}, socketEnds{s.Local, s.Remote}}
	}
	return nil
}

// takeClosed checks the last counts of the sockets that have ended.
func (w *cutWatch) takeClosed() {
	for _, s := range w.closings.Take() {
		if s.Counted {
			w.checkSocket(s)
		}
	}
}

// checkSocket reports a TCP socket if it has sent or received across the cut, or may have. Both ends
// are checked, since one loses its counts if it aborts the connection.
func (w *cutWatch) checkSocket(s sockets.Socket) {
	f, before := w.flows[keyOf(s)], w.before[keyOf(s)]
	switch {
	case w.hasLeaked():
	case w.isCut(f.From, f.To) && !s.Counted:
		w.reportFlow(f, "had a connection open")
	case w.isCut(f.From, f.To) && s.Sent > before.Sent:
		w.reportFlow(f, "sent data")
	case w.isCut(f.To, f.From) && s.Received > before.Received:
		w.reportFlow(flow{systems.Link{From: f.To, To: f.From}, socketEnds{f.remote, f.local}}, "sent data")
	}
}

// reportFlow reports a flow with the port at which it was accepted.
func (w *cutWatch) reportFlow(f flow, did string) {
	if listeners, _ := w.receiversAt(sockets.TCP, f.local); slices.Contains(listeners, f.From) {
		w.recordLeak(fmt.Sprintf("%s %s from its %s to %s, around the proxy", f.From, did, w.describePort(f.From, f.local.Port()), f.To))
		return
	}
	w.recordLeak(fmt.Sprintf("%s %s to %s's %s, around the proxy", f.From, did, f.To, w.describePort(f.To, f.remote.Port())))
}

// nodesOf returns the node that has each TCP socket, "" for none.
func (w *cutWatch) nodesOf(ctx context.Context, all []sockets.Socket) ([]string, error) {
	nodes, err := w.owners.Of(ctx, w.running(), all...)
	if err != nil {
		return nil, err
	}
	for i, s := range all {
		// A socket that is not accepted yet, or whose process is unknown, belongs to its listener.
		if nodes[i] == "" && (s.Inode == 0 || w.portInfo(s.Local.Port()).Node != "") {
			listeners, err := w.receiversAt(sockets.TCP, s.Local)
			if err != nil {
				return nil, err
			}
			if len(listeners) > 0 {
				nodes[i] = listeners[0]
			}
		}
	}
	return nodes, nil
}

// lookAtDatagrams reports UDP sockets that are connected across the cut. They can send without
// naming an address, and the kernel does not count what they send.
func (w *cutWatch) lookAtDatagrams() error {
	all, err := sockets.Connected(sockets.UDP)
	if err != nil {
		return err
	}
	for _, s := range all {
		receivers, err := w.receiversAt(sockets.UDP, s.Remote)
		if err != nil {
			return err
		}
		for _, to := range receivers {
			from, err := w.owners.Of(w.ctx, w.running(), s)
			if err != nil {
				return err
			}
			if w.isCut(from[0], to) {
				w.recordLeak(fmt.Sprintf("%s had a UDP socket connected to %s's %s, around the proxy", from[0], to, w.describePort(to, s.Remote.Port())))
			}
		}
	}
	return nil
}
