// Package host is what a node of a planted store runs on: a process, or a test in virtual time. So each store
// has one source for both.
package host

import (
	"context"
	"fmt"
	"log"
	"net"
	"os"
	"strings"
	"time"

	"github.com/spf13/afero"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
)

// Host is the machine of one start of a node.
type Host struct {
	// Context is over when the node has to stop.
	Context context.Context
	Name    string
	Peers   []string
	// Dial connects to a peer by its name.
	Dial  func(ctx context.Context, network, peer string) (net.Conn, error)
	Files afero.Fs
	Log   *log.Logger
	// Bug is the one bug that is switched on, if any. Trace takes the lines that tell of it.
	Bug   planted.Bug
	Trace func(line string)

	idle idleConns
}

// OfProcess returns the host that a program's arguments describe, and a function that opens its port:
//
//	NAME PORT FOLDER PEER=PORT...
//
// It listens and connects on 127.0.0.1 only. Its bug is in the variable BUG, and traceVariable may name a file
// for the traces of all nodes. A hunt deletes the logs of trials that pass, and must take no hints from them.
//
// A restart counts as done once the port is open. So a node calls listen only after its recovery, which may crash.
func OfProcess(args []string, traceVariable string) (_ *Host, listen func() net.Listener) {
	h := &Host{
		Context: context.Background(), Name: args[0], Files: afero.NewBasePathFs(afero.NewOsFs(), args[2]),
		Log: log.Default(), Bug: planted.Bug(os.Getenv("BUG")), Trace: func(line string) { log.Print(line) },
	}
	ports := map[string]string{}
	for _, arg := range args[3:] {
		peer, port, _ := strings.Cut(arg, "=")
		h.Peers = append(h.Peers, peer)
		ports[peer] = port
	}
	h.Dial = func(ctx context.Context, network, peer string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, "127.0.0.1:"+ports[peer])
	}
	if path := os.Getenv(traceVariable); path != "" {
		file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
		Must(err)
		h.Trace = func(line string) { fmt.Fprintln(file, time.Now().UTC().Format("15:04:05.000"), h.Name, line) }
	}
	Must(os.MkdirAll(args[2], 0o755))
	return h, func() net.Listener {
		listener, err := net.Listen("tcp", "127.0.0.1:"+args[1])
		Must(err)
		return listener
	}
}

// Must ends the process after an error.
func Must(err error) {
	if err != nil {
		log.Fatal("fatal: ", err)
	}
}

// Runs reports whether the node has not been told to stop.
func (h *Host) Runs() bool { return h.Context.Err() == nil }

// Bit says that the faulty line changed what the server did, in a way that can matter.
func (h *Host) Bit(format string, args ...any) { h.Trace(fmt.Sprintf("BUG BIT "+format, args...)) }

// Bites reports whether a bug is on, and traces it if so. Call it only where the faulty line changes what the server does.
func (h *Host) Bites(bug planted.Bug) bool {
	if h.Bug != bug {
		return false
	}
	h.Bit("%s", bug)
	return true
}

// Harm says that this node saw an invariant broken. The node goes on, so that a finding comes from what
// clients see and not from an assertion.
func (h *Host) Harm(format string, args ...any) { h.Trace(fmt.Sprintf("BUG HARM "+format, args...)) }
