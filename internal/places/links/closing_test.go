package links

import (
	"net/netip"
	"os"
	"testing"
)

// lateWire is a host whose only frame is read while the wire is being closed.
type lateWire struct {
	frames   chan []byte
	last     []byte
	received int
}

func (w *lateWire) Close() error {
	w.frames <- w.last
	close(w.frames)
	return nil
}

func (w *lateWire) Read(buf []byte) (int, error) {
	frame, open := <-w.frames
	if !open {
		return 0, os.ErrClosed
	}
	return copy(buf, frame), nil
}

func (w *lateWire) Write(frame []byte) (int, error) {
	w.received++
	return len(frame), nil
}

func (*lateWire) Header() []byte { return nil }

func TestAClosingMeshResetsNoConnection(t *testing.T) {
	host := netip.MustParseAddrPort("10.0.0.1:1000")
	unplugged := netip.MustParseAddrPort("10.0.0.2:80")
	w := &lateWire{frames: make(chan []byte), last: segment{from: host, to: unplugged, flags: flagACK}.appendTo(nil)}
	m := New("", "a", "b")
	m.Plug("a", host.Addr(), w)
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	if w.received != 0 {
		t.Errorf("the host received %d frames, want none", w.received)
	}
}
