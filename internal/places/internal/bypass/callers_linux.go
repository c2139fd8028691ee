package bypass

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/places/internal/sockets"
	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// Caller returns the node that has dialled the proxy which leads to an assigned port. If it was
// another program, Refusals says so from then on.
func (m *Monitor) Caller(conn net.Conn, target uint16) (string, error) {
	node, err := m.owners.Dialler(m.ctx, conn, m.running())
	if !errors.Is(err, sockets.ErrStranger) {
		return node, err
	}
	m.mu.Lock()
	_, explained := m.refusals[target]
	m.mu.Unlock()
	program := ""
	if !explained {
		if program, err = m.diallingProgram(conn); err != nil {
			return "", err
		}
	}
	// A search misses a socket that moves to a new process meanwhile.
	if node, err = m.owners.Dialler(m.ctx, conn, m.running()); errors.Is(err, sockets.ErrStranger) && !explained {
		m.recordRefusal(program, conn.LocalAddr(), target)
	}
	return node, err
}

// socketCloseTimeout is how long a socket may outlast the visible part of a killed process.
const socketCloseTimeout = 2 * time.Second

// diallingProgram returns the name of the program that has dialled. If it finds none, it gives a killed
// process the time to lose its socket.
func (m *Monitor) diallingProgram(conn net.Conn) (string, error) {
	name, err := m.owners.Program(m.ctx, conn)
	for end := time.Now().Add(socketCloseTimeout); name == "" && err == nil && time.Now().Before(end); {
		sleep.For(m.ctx, socketCloseTimeout/20)
		err = m.owners.Open(m.ctx, conn)
	}
	return name, err
}

func (m *Monitor) recordRefusal(program string, proxy net.Addr, target uint16) {
	p := m.portInfo(target)
	address := fmt.Sprintf("%s's address %v", p.Node, proxy)
	if p.Name != "" {
		address += fmt.Sprintf(" (${%s.%s})", p.Node, p.Name)
	}
	sentence := fmt.Sprintf("%s was refused at %s, which is only for other nodes: "+
		"clients and setup use ${%[3]s} or its bare port ${%[3]s.client-port}; or give nodes their own addresses with ${ip}",
		cmp.Or(inert.Line(program), "a program"), address, p.Node)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.refusals[target] = cmp.Or(m.refusals[target], sentence)
}

// Refusals returns a sentence for each proxy that a program which is no node has dialled, sorted.
func (m *Monitor) Refusals() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Sorted(maps.Values(m.refusals))
}
