package local

import (
	"context"
	"errors"
	"io"
	"os"
	"time"
)

// Run runs a command until it ends, copies its output to out, and returns how it ended. If ctx is
// over first, the command is killed, with its children.
func Run(ctx context.Context, c Command, out io.Writer) error {
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer r.Close()
	c.Out = w
	p, err := Start(c)
	w.Close()
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = p.Close() })()
	go func() { // a process that left the command's group may keep its output open
		<-p.Done()
		_ = r.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
	}()
	_, err = io.Copy(out, r)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = nil
	}
	<-p.Done()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return errors.Join(p.Err(), err)
}
