package local

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"runtime"
	"syscall"
)

// Ports are chosen below the range from which kernels take the source ports of
// outgoing connections (Linux from 32768, the others from 49152), so that a port
// stays free for a server that is killed and started again.
const (
	firstPort = 10240
	lastPort  = 32767
)

// Ports are TCP ports of the loopback address, reserved until Release.
type Ports struct {
	Numbers   []int
	listeners []net.Listener
	claims    []net.PacketConn
}

// claim marks a port as taken for every stalemate on this machine, also while nothing listens
// at it. The mark is an abstract socket, which only Linux has and which ends with the process.
// claim fails only if the port is marked already.
func (p *Ports) claim(port int) error {
	if runtime.GOOS != "linux" {
		return nil
	}
	mark, err := net.ListenPacket("unixgram", fmt.Sprintf("@stalemate-port-%d", port))
	if errors.Is(err, syscall.EADDRINUSE) {
		return err
	}
	if err == nil {
		p.claims = append(p.claims, mark)
	}
	return nil
}

// ReservePorts finds n free ports and reserves them. No program can bind them until
// HandOver or Release.
func ReservePorts(n int) (*Ports, error) {
	p := &Ports{}
	span := lastPort - firstPort + 1
	at := rand.IntN(span)
	var last error
	for range span {
		if len(p.Numbers) == n {
			return p, nil
		}
		port := firstPort + at
		at = (at + 1) % span
		if err := p.reserve(port); err != nil {
			last = err
		}
	}
	p.Release()
	return nil, fmt.Errorf("no %d free TCP ports between %d and %d: %w", n, firstPort, lastPort, last)
}

// ReserveExactly is like ReservePorts for ports with given numbers.
func ReserveExactly(numbers []int) (*Ports, error) {
	p := &Ports{}
	for _, port := range numbers {
		if err := p.reserve(port); err != nil {
			p.Release()
			return nil, fmt.Errorf("port %d is in use: %w", port, err)
		}
	}
	return p, nil
}

func (p *Ports) reserve(port int) error {
	// The claim comes first. Even a short listen at a port that another run has claimed could keep its server from binding it.
	claimed := len(p.claims)
	if err := p.claim(port); err != nil {
		return err
	}
	l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		for _, mark := range p.claims[claimed:] {
			mark.Close()
		}
		p.claims = p.claims[:claimed]
		return err
	}
	p.listeners = append(p.listeners, l)
	p.Numbers = append(p.Numbers, port)
	return nil
}

// Release frees the ports for all programs.
func (p *Ports) Release() {
	p.HandOver()
	for _, mark := range p.claims {
		mark.Close()
	}
	p.claims = nil
}

// HandOver frees the ports for the programs that are to bind them. On Linux, no ReservePorts of
// any process returns them until Release, so a node that is down keeps its ports.
func (p *Ports) HandOver() {
	for _, l := range p.listeners {
		l.Close()
	}
	p.listeners = nil
}
