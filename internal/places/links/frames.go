package links

import (
	"encoding/binary"
	"errors"
	"io"
	"sync"
	"time"
)

// Fate is what happens to a frame on a link, in addition to what the link does to all
// bytes. The zero Fate lets it pass.
type Fate struct {
	// Delay holds the frame back while later frames pass it. A frame that is held arrives
	// even after its sender has closed the connection, like one that the receiver's
	// kernel has accepted and the receiver has not read yet.
	Delay time.Duration
}

// maxFrame is the frame size from which on a connection is assumed not to consist of
// frames.
const maxFrame = 64 << 20

// readFrames is read for a connection of frames: each has its length in four bytes,
// big-endian, and then that many bytes. judge decides what happens to each.
func (s *stream) readFrames(judge func(frame []byte) Fate) {
	defer close(s.ended)
	var late sync.WaitGroup
	held := false
	for {
		frame, err := readFrame(s.src)
		if err != nil {
			late.Wait() // the end comes after frames that are still on their way
			if len(frame) > 0 {
				s.push(chunk{bytes: frame, arrived: time.Now()})
			}
			// A reset would make the receiver's kernel discard what arrived late.
			s.push(chunk{last: true, reset: !held && !errors.Is(err, io.EOF), arrived: time.Now()})
			return
		}
		fate := judge(frame[4:])
		if fate.Delay > 0 {
			held = true
			late.Go(func() { s.pushLate(frame, fate.Delay) })
			continue
		}
		s.push(chunk{bytes: frame, arrived: time.Now()})
	}
}

// pushLate pushes a frame once d has passed.
func (s *stream) pushLate(frame []byte, d time.Duration) {
	select {
	case <-time.After(d):
		s.push(chunk{bytes: frame, arrived: time.Now()})
	case <-s.gone:
	case <-s.stop:
	}
}

// errNoFrames reports a connection that does not consist of frames.
var errNoFrames = errors.New("the length of a frame is out of range")

// readFrame reads a frame with its length. With an error it returns the part that was
// read.
func readFrame(r io.Reader) ([]byte, error) {
	var length [4]byte
	if n, err := io.ReadFull(r, length[:]); err != nil {
		return length[:n], plainEnd(err)
	}
	n := binary.BigEndian.Uint32(length[:])
	if n > maxFrame {
		return length[:], errNoFrames
	}
	// Memory grows with what arrives, not with the claimed length.
	frame := append(make([]byte, 0, 4+min(int(n), readSize)), length[:]...)
	for len(frame) < 4+int(n) {
		had := len(frame)
		frame = append(frame, make([]byte, min(4+int(n)-had, readSize))...)
		k, err := io.ReadFull(r, frame[had:])
		if err != nil {
			return frame[:had+k], plainEnd(err)
		}
	}
	return frame, nil
}

// plainEnd turns an end in the middle of a frame into io.EOF.
func plainEnd(err error) error {
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return io.EOF
	}
	return err
}
