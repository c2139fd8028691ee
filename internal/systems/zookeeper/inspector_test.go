package zookeeper

import (
	"context"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

func TestACommandThatHangsIsNotRepeated(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	var blocked atomic.Int32
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func() {
				defer conn.Close()
				word := make([]byte, 4)
				_, _ = io.ReadFull(conn, word)
				if string(word) == "mntr" {
					blocked.Add(1)
					<-t.Context().Done()
				}
				_, _ = io.WriteString(conn, "Mode: leader\n")
			}()
		}
	}()
	gate := inflight.New()
	defer gate.Close()
	inspector := &Inspector{gate: gate}
	server := listener.Addr().String()
	patience.Until(t, "a hang", func() bool {
		for range 3 {
			ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
			_, err := inspector.Send(ctx, server, "mntr")
			cancel()
			if !inflight.IsUnanswered(err) {
				t.Errorf("mntr: got %v", err)
			}
		}
		_, err := inspector.Send(t.Context(), server, "srvr")
		return err == nil && gate.Hangs() != nil && blocked.Load() > 0
	})
	if blocked.Load() != 1 {
		t.Errorf("%d commands are blocked", blocked.Load())
	}
}
