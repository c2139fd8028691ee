package protocol

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"runtime"
	"testing"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// serve makes a node echo frames until somebody closes what it gives. It says nothing
// to the frame "hush", and ends the connection at "bye".
func serve(t *testing.T, address string) (l net.Listener, end func()) {
	t.Helper()
	l, err := net.Listen("tcp", address)
	must(t, err)
	conns := make(chan net.Conn, 100)
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				close(conns)
				return
			}
			conns <- conn
			go func() {
				for {
					frame, err := ReadFrame(conn, 100)
					switch {
					case err != nil:
						return
					case string(frame) == "bye":
						conn.Close()
					case string(frame) != "hush":
						_, _ = conn.Write(framed(string(frame)))
					}
				}
			}()
		}
	}()
	return l, func() {
		l.Close()
		for conn := range conns {
			conn.Close()
		}
	}
}

func framed(text string) []byte { return append([]byte{0, 0, 0, byte(len(text))}, text...) }

func TestWhatComesOfARequest(t *testing.T) {
	l, end := serve(t, "127.0.0.1:0")
	nobody, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	must(t, nobody.Close())
	c := &Connections{Addresses: map[ID]string{"b1": l.Addr().String(), "b2": nobody.Addr().String()}}
	ask := func(to ID, text string, want error) {
		t.Helper()
		timeout := time.Minute
		if want == ErrTimeout {
			timeout = 20 * time.Millisecond
		}
		a, err := c.Exchange(t.Context(), to, framed(text), timeout)
		if !errors.Is(err, want) || err == nil && string(a) != text {
			t.Errorf("%s: answered %q, %v; want %v", text, a, err, want)
		}
	}
	ask("b1", "hello", nil)
	ask("b1", "again", nil)
	ask("b1", "hush", ErrTimeout)
	ask("b1", "no answer to another request", nil)
	ask("b1", "bye", ErrReset)
	ask("b1", "back", nil)
	ask("b2", "hello", ErrUnreachable)
	ask("b3", "hello", ErrUnreachable)

	// A node that died meanwhile is found to be gone, and then back.
	end()
	for range c.open["b1"].answers {
	}
	ask("b1", "hello", ErrUnreachable)
	_, end = serve(t, l.Addr().String())
	defer end()
	ask("b1", "hello", nil)

	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(10*time.Millisecond, cancel)
	if _, err := c.Exchange(ctx, "b1", framed("hush"), time.Hour); !errors.Is(err, context.Canceled) {
		t.Errorf("called off: %v", err)
	}
	must(t, c.Close())
	must(t, c.Close())
}

func TestAFrameTakesNoMoreMemoryThanHasArrived(t *testing.T) {
	claim := append([]byte{0x30, 0, 0, 0}, make([]byte, 1000)...)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := ReadFrame(bytes.NewReader(claim), 1<<30)
	runtime.ReadMemStats(&after)
	if took := after.TotalAlloc - before.TotalAlloc; !errors.Is(err, io.ErrUnexpectedEOF) || took > 1<<20 {
		t.Errorf("%v, and %d bytes for %d", err, took, len(claim))
	}
	if _, err := ReadFrame(bytes.NewReader(claim), 1<<20); err == nil || errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a frame that is too long: %v", err)
	}
}
