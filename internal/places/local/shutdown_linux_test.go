package local

import (
	"context"
	"testing"
)

func TestAServerBehindAShellGetsTimeToShutDown(t *testing.T) {
	p := run(t, `sh -c "trap 'sleep 0.2; echo bye; exit' TERM; echo ready; while :; do sleep 0.01; done"; true`)
	await(t, "the server to begin", func() bool { return p.Tail(1) == "ready" })
	ctx, cancel := context.WithTimeout(t.Context(), soon)
	defer cancel()
	if err := p.Terminate(ctx); err != nil {
		t.Fatal(err)
	}
	if got := p.Tail(1); got != "bye" {
		t.Errorf("its last line is %q: want bye", got)
	}
}
