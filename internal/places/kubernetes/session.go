package kubernetes

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
)

// session is the input and output of a helper, through kubectl exec.
type session struct {
	*io.PipeReader
	io.WriteCloser
	kill context.CancelFunc
}

// Close ends the helper's input. kubectl gets a moment to pass that on.
func (s session) Close() error {
	time.AfterFunc(2*time.Second, s.kill)
	return errors.Join(s.WriteCloser.Close(), s.PipeReader.Close())
}

// openSession runs the helper in its container, and returns once it answers.
func (k kubectl) openSession(ctx context.Context, c ephemeralContainer) (*helper.Client, error) {
	running, kill := context.WithCancel(context.Background())
	// The helper's memory counts towards the limit of the pod, and Go would take some for each processor.
	cmd := k.command(running, c.execArgs(busy+"export GOMAXPROCS=2; exec "+c.command+" "+helper.RemoteFlag)...)
	var stderr bytes.Buffer
	out, stdout := io.Pipe()
	cmd.Stdout, cmd.Stderr = stdout, &stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		kill()
		return nil, err
	}
	ended := make(chan error, 1)
	go func() {
		ended <- cmd.Run()
		stdout.Close()
	}()
	streams := session{out, in, kill}
	client, err := helper.NewRemoteClient(streams)
	if err != nil {
		return nil, errors.Join(err, streams.Close())
	}
	if _, err := client.Count(ctx); err != nil {
		client.Close()
		exit := <-ended
		return nil, fmt.Errorf("the helper in %s does not answer: %s", c.Pod, cmp.Or(stderrAsOneLine(stderr.String()), cmp.Or(exit, err).Error()))
	}
	return client, nil
}
