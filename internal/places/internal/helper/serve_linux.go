package helper

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/hashicorp/yamux"

	"github.com/stalemate-io/stalemate/internal/systems/clock"
)

// The helper is here and not a command, so that it also works in tests and in users' programs.
func init() {
	if len(os.Args) != 2 || (os.Args[1] != Flag && os.Args[1] != RemoteFlag) {
		return
	}
	config := sessionConfig()
	if os.Args[1] == RemoteFlag {
		config = leasedConfig(Lease)
	}
	signal.Ignore(syscall.SIGPIPE) // which would end it before it has restored the network
	if err := serveSession(standardStreams{os.Stdin, os.Stdout}, config); err != nil {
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

func serveSession(conn io.ReadWriteCloser, config *yamux.Config) error {
	session, err := yamux.Server(conn, config)
	if err != nil {
		return err
	}
	ReapOrphans()
	var s shaper
	var t targetContainer
	defer t.thaw()
	for {
		stream, err := session.AcceptStream()
		if err != nil {
			return s.close()
		}
		go serveStream(stream, &s, &t)
	}
}

// dialTimeout limits a dial inside the container.
const dialTimeout = 10 * time.Second

func serveStream(stream *yamux.Stream, s *shaper, t *targetContainer) {
	defer stream.Close()
	in := bufio.NewReader(stream)
	r, err := readLine[request](in)
	if err != nil {
		return
	}
	var (
		a      response
		server net.Conn
	)
	switch r.Do {
	case doLook:
		a.View, err = Look(r.OwnPorts)
	case doDial:
		server, err = net.DialTimeout("tcp", r.Name, dialTimeout)
	case doRead:
		a.File, err = t.readFile(r.Name)
	case doClock:
		a.Clock = clock.ThisMoment()
	case doClaim:
		err = claimNetwork()
	case doAttach:
		err = t.attach(r.Name)
	case doFreeze:
		err = t.freeze()
	case doThaw:
		t.thaw()
	case doKill:
		err = t.kill()
	case doPause, doResume:
		err = SetPaused(r.Do == doPause)
	default:
		a, err = s.serve(r)
	}
	if err != nil {
		a.Error = err.Error()
	}
	_ = json.NewEncoder(stream).Encode(a) // without a client, the relay ends at once
	if server != nil {
		Relay(streamConn{in, stream}, server.(*net.TCPConn))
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
