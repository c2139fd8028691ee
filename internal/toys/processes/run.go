package processes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/store"
	"github.com/stalemate-io/stalemate/internal/toys/tcp"
	"github.com/stalemate-io/stalemate/internal/toys/wire"
)

const (
	// retireTimeout limits how long a clean shutdown may take.
	retireTimeout = 5 * time.Second
	// lastWords is how long a node continues to run after a clean shutdown, so that its
	// last messages are sent.
	lastWords = 100 * time.Millisecond
)

// Run runs a node in this process until ctx is done, and then shuts it down cleanly. It
// returns an error if the node could not start or continue.
func Run(ctx context.Context, c NodeConfig) (err error) {
	if err := c.check(); err != nil {
		return err
	}
	r, err := c.role()
	if err != nil {
		return err
	}
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", c.Listen)
	if err != nil {
		return fmt.Errorf("node %s: %w", c.Self, err)
	}
	config := tcp.Config{
		Self: c.Self, New: r.new, Protocol: wire.New(wire.Cluster{ID: "stalemate", Addresses: c.Advertised, Quorum: c.Cluster.System == "kraft"}),
		Peers: c.Peers, Listener: l, Dir: c.Disk, Store: c.store(), Clock: os.Getenv(places.ClockVariable),
	}
	if c.Trace != "" {
		trace, err := openTrace(c.Trace)
		if err != nil {
			return errors.Join(err, l.Close())
		}
		defer func() { err = errors.Join(err, trace.Close()) }()
		config.Trace = trace
	}
	n, err := tcp.Start(config)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.Close()) }()
	select {
	case <-n.Done():
		return fmt.Errorf("node %s: %w", c.Self, n.Err())
	case <-ctx.Done():
	}
	if r.retire != nil {
		gone := make(chan struct{})
		n.Post(func(node.Machine) { r.retire(r.machine, c.Self, func() { close(gone) }) })
		select {
		case <-gone:
			time.Sleep(lastWords)
		case <-n.Done():
		case <-time.After(retireTimeout):
		}
	}
	return nil
}

// store returns the function that opens the node's session with the coordination service,
// or nil if there is none.
func (c *NodeConfig) store() func(func(func())) (node.Store, error) {
	if len(c.Store) == 0 {
		return nil
	}
	return func(post func(func())) (node.Store, error) {
		return store.Open(c.Store, c.Cluster.WithDefaults().SessionTimeout, post), nil
	}
}

// openTrace opens a trace to append to it. It removes an incomplete last line.
func openTrace(path string) (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, fmt.Errorf("folder of the trace: %w", err)
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_RDWR, 0o644)
	if err != nil {
		return nil, fmt.Errorf("trace: %w", err)
	}
	if err := cutLine(f); err != nil {
		return nil, errors.Join(fmt.Errorf("trace %s: %w", path, err), f.Close())
	}
	return f, nil
}

// maxLine is longer than any line of a trace.
const maxLine = 64 << 10

// cutLine removes an incomplete last line.
func cutLine(f *os.File) error {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	start := max(0, size-maxLine)
	tail, err := io.ReadAll(io.NewSectionReader(f, start, size-start))
	if err != nil {
		return err
	}
	if end := start + int64(bytes.LastIndexByte(tail, '\n')+1); end < size {
		return f.Truncate(end)
	}
	return nil
}
