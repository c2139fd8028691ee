package helper

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/yamux"

	"github.com/stalemate-io/stalemate/internal/systems/clock"
)

// The helper is here and not a command, so that it also works in tests and in users' programs.
func init() {
	configs := map[string]*yamux.Config{Flag: sessionConfig(), RemoteFlag: leasedConfig(Lease), HostFlag: leasedConfig(HostLease)}
	if len(os.Args) != 2 || configs[os.Args[1]] == nil {
		return
	}
	// SIGPIPE would end it before it has restored the network. If it were ignored, a server would inherit that.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	h := new(handler)
	h.shaper.onHost = os.Args[1] == HostFlag
	if err := h.serveSession(standardStreams{os.Stdin, os.Stdout}, configs[os.Args[1]]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

type standardStreams struct {
	io.Reader
	io.Writer
}

// Close does nothing, since a read of the input could not be interrupted.
func (standardStreams) Close() error { return nil }

// handler has the state of a helper.
type handler struct {
	shaper  shaper
	target  targetProcesses
	servers atomic.Pointer[hostServers] // nil except on a host
}

func (h *handler) serveSession(conn io.ReadWriteCloser, config *yamux.Config) error {
	session, err := yamux.Server(conn, config)
	if err != nil {
		return err
	}
	ReapOrphans()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGHUP, syscall.SIGINT)
	defer stop()
	for {
		stream, err := session.AcceptStreamWithContext(ctx)
		if err != nil {
			break
		}
		go h.serveStream(stream)
	}
	err = h.restore()
	return errors.Join(err, h.shaper.close()) // a request that was under way may have shaped a link again
}

// restore ends all faults, the quickest first.
func (h *handler) restore() error {
	err := h.shaper.close()
	h.target.thaw()
	if servers := h.servers.Load(); servers != nil {
		err = errors.Join(err, servers.restore())
	}
	return err
}

// dialTimeout limits a dial inside the container.
const dialTimeout = 10 * time.Second

func (h *handler) serveStream(stream *yamux.Stream) {
	defer stream.Close()
	in := bufio.NewReader(stream)
	r, err := readLine[request](in)
	if err != nil {
		return
	}
	var (
		a          response
		server     net.Conn
		logCommand []string
	)
	switch r.Do {
	case doLook:
		a.View, err = Look(r.OwnPorts)
	case doDial:
		server, err = net.DialTimeout("tcp", r.Name, dialTimeout)
	case doRead:
		a.File, err = h.target.readFile(r.Name)
	case doClock:
		a.Clock = clock.ThisMoment()
	case doClaim:
		err = claimNetwork()
	case doAttach:
		err = h.target.attach(r.Name)
	case doFreeze:
		err = h.freeze()
	case doThaw:
		h.target.thaw()
	case doKill:
		err = h.target.kill()
	case doPause, doResume:
		err = SetPaused(r.Do == doPause)
	case doShape, doCount, doReset, doHold, doRelease:
		a, err = h.shaper.serve(r)
	case doFollowLog:
		logCommand, err = logCommandFor(r.Port)
	default:
		a, err = h.serveHost(r)
	}
	if err != nil {
		a.Error = err.Error()
	}
	_ = json.NewEncoder(stream).Encode(a) // without a client, the relay ends at once
	if server != nil {
		Relay(streamConn{in, stream}, server.(*net.TCPConn))
	}
	if logCommand != nil {
		copyOutput(logCommand, streamConn{in, stream})
	}
}

// claimNetwork binds an abstract socket, whose name belongs to the network and is free again when this process ends.
func claimNetwork() error {
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	if err := syscall.Bind(fd, &syscall.SockaddrUnix{Name: "@stalemate"}); err != nil {
		return errors.Join(err, syscall.Close(fd))
	}
	return nil
}
