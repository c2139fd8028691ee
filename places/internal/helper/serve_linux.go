package helper

import (
	"bufio"
	"encoding/json"
	"errors"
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
// /dev/net/tun. Files and sockets of another user's processes need SYS_PTRACE and DAC_READ_SEARCH.
func Serve(conn io.ReadWriteCloser) error {
	session, err := yamux.Server(conn, sessionConfig())
	if err != nil {
		return err
	}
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

// mostRead limits the size of a file that is read.
const mostRead = 64 << 10

// ReadFile returns a small file as the first process of this container sees it.
func ReadFile(path string) ([]byte, error) {
	from := "/proc/1/cwd/"
	if len(path) > 0 && path[0] == '/' {
		from = "/proc/1/root"
	}
	f, err := os.Open(from + path)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(f, mostRead))
	return text, errors.Join(err, f.Close())
}
