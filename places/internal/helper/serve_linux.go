package helper

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"github.com/hashicorp/yamux"
)

// The helper is here and not a command, so that it also works in tests and in users' programs.
func init() {
	if len(os.Args) != 2 || os.Args[1] != Flag {
		return
	}
	if err := Serve(standardStreams{os.Stdin, os.Stdout}); err != nil {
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

// Serve answers the requests of a Client until that is gone. Shaping needs NET_ADMIN, NET_RAW and
// /dev/net/tun. Files and sockets of another user's processes need SYS_PTRACE and DAC_READ_SEARCH, and
// pausing them needs KILL.
func Serve(conn io.ReadWriteCloser) error {
	session, err := yamux.Server(conn, sessionConfig())
	if err != nil {
		return err
	}
	ReapOrphans()
	var s shaper
	for {
		stream, err := session.AcceptStream()
		if err != nil {
			return s.close()
		}
		go serveStream(stream, &s)
	}
}

// dialTime limits a dial inside the container.
const dialTime = 10 * time.Second

func serveStream(stream *yamux.Stream, s *shaper) {
	defer stream.Close()
	in := bufio.NewReader(stream)
	r, err := readLine[request](in)
	if err != nil {
		return
	}
	var (
		a      answer
		server net.Conn
	)
	switch r.Do {
	case doLook:
		a.View, err = Look(r.OwnPorts)
	case doDial:
		server, err = net.DialTimeout("tcp", r.Name, dialTime)
	case doRead:
		a.File, err = ReadFile(r.Name)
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
