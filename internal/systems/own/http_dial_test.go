package own

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"time"
)

func TestARequestThatWasGivenUpLeavesNoConnection(t *testing.T) {
	ours, theirs := net.Pipe()
	defer theirs.Close()
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	returned := make(chan struct{})
	slowDial := func(context.Context, string, string) (net.Conn, error) {
		giveUp()
		<-returned
		return ours, nil
	}
	c := (&requests{ops: map[string]string{"read": "GET /${key}"}}).open("127.0.0.1:1", slowDial)
	defer c.Close()
	if a, _ := c.ask(ctx, operation{F: "read", Key: "k"}); a.Type == "ok" {
		t.Fatalf("the answer is %+v", a)
	}
	if err := theirs.SetReadDeadline(time.Now().Add(30 * time.Second)); err != nil {
		t.Fatal(err)
	}
	close(returned)
	if _, err := theirs.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("the server still waits for a request: %v", err)
	}
}
