package sockets

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Why a connection has no node as its dialler.
var (
	ErrGone     = errors.New("the connection's dialler has closed it")
	ErrStranger = errors.New("a connection by none of the cluster's nodes")
)

// Dialler returns the node that has dialled an accepted connection.
func (o *Owners) Dialler(ctx context.Context, conn net.Conn, nodes Nodes) (string, error) {
	asked := time.Now()
	if err := o.wait(ctx); err != nil {
		return "", err
	}
	defer o.releaseTurn()
	s, err := o.otherEnd(asked, conn)
	if err != nil {
		return "", err
	}
	names, err := o.lookUp(ctx, asked, nodes, []Socket{s})
	if err != nil {
		return "", err
	}
	if names[0] == "" {
		return "", ErrStranger
	}
	return names[0], nil
}

// Open returns ErrGone if the dialler of an accepted connection has closed it.
func (o *Owners) Open(ctx context.Context, conn net.Conn) error {
	asked := time.Now()
	if err := o.wait(ctx); err != nil {
		return err
	}
	defer o.releaseTurn()
	_, err := o.otherEnd(asked, conn)
	return err
}

// Program returns the name of the program that has dialled an accepted connection, or "" if no
// process that may be inspected has it. It is slow, since it may look at all processes.
func (o *Owners) Program(ctx context.Context, conn net.Conn) (string, error) {
	asked := time.Now()
	if err := o.wait(ctx); err != nil {
		return "", err
	}
	s, err := o.otherEnd(asked, conn)
	all := o.processes // which is replaced, never changed
	o.releaseTurn()
	if err != nil {
		return "", err
	}
	if all, err = all.refreshed(); err != nil {
		return "", err
	}
	for _, pid := range slices.Backward(slices.Sorted(maps.Keys(all))) { // it is probably young
		if err := ctx.Err(); err != nil {
			return "", err
		}
		has := false
		eachSocket(pid, func(inode uint32) { has = has || inode == s.Inode })
		if has {
			name, _ := os.ReadFile(procPath(pid, "comm"))
			return strings.TrimSpace(string(name)), nil
		}
	}
	return "", nil
}

// hasDiag reports whether the kernel has sock_diag for TCP.
var hasDiag = sync.OnceValue(func() bool {
	_, err := listBySockDiag(TCP, listening, 1)
	return err == nil
})

// otherEnd returns the socket that has dialled a connection which existed at some time.
func (o *Owners) otherEnd(existed time.Time, conn net.Conn) (Socket, error) {
	from, ok := conn.RemoteAddr().(*net.TCPAddr)
	to, alsoOK := conn.LocalAddr().(*net.TCPAddr)
	if !ok || !alsoOK {
		return Socket{}, fmt.Errorf("a connection from %v to %v: expected one by TCP", conn.RemoteAddr(), conn.LocalAddr())
	}
	local, remote := normalizedAddrPort(from.AddrPort().Addr(), uint16(from.Port)), normalizedAddrPort(to.AddrPort().Addr(), uint16(to.Port))
	found, err := lookUp(local, remote)
	if err != nil && !(errors.Is(err, unix.ENOENT) && hasDiag()) {
		if found, err = o.tablesSince(existed); err != nil {
			return Socket{}, err
		}
	}
	for _, s := range found {
		if s.Local == local && s.Remote == remote && s.Inode != 0 {
			return s, nil
		}
	}
	return Socket{}, ErrGone
}

// tablesSince returns the TCP sockets in /proc/net, as they were after some time.
func (o *Owners) tablesSince(t time.Time) ([]Socket, error) {
	now := time.Now()
	if !o.tablesRead.After(t) {
		tables, err := readTables(TCP)
		if err != nil {
			return nil, err
		}
		o.tables = tables
		o.tablesRead = now
	}
	return o.tables, nil
}
