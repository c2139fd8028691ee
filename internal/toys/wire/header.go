package wire

import (
	"encoding/binary"
	"errors"
	"math"
)

// header contains the fields that begin every request.
type header struct {
	key, version int16
	correlation  int32
	client       string
}

var errShortHeader = errors.New("request ends within its header")

// parseHeader parses the fields that all versions of the header have, and returns the
// remaining bytes. In flexible versions these begin with tagged fields.
func parseHeader(p []byte) (header, []byte, error) {
	if len(p) < 10 {
		return header{}, nil, errShortHeader
	}
	h := header{
		key:         int16(binary.BigEndian.Uint16(p)),
		version:     int16(binary.BigEndian.Uint16(p[2:])),
		correlation: int32(binary.BigEndian.Uint32(p[4:])),
	}
	n := int(int16(binary.BigEndian.Uint16(p[8:])))
	p = p[10:]
	if n > len(p) {
		return header{}, nil, errShortHeader
	}
	if n > 0 {
		h.client, p = string(p[:n]), p[n:]
	}
	return h, p, nil
}

// skipTags skips the tagged fields at the end of a flexible header.
func skipTags(p []byte) ([]byte, error) {
	next := func() (uint64, error) {
		v, n := binary.Uvarint(p)
		if n <= 0 || v > math.MaxInt32 {
			return 0, errors.New("tagged fields of the header end early")
		}
		p = p[n:]
		return v, nil
	}
	count, err := next()
	for ; count > 0 && err == nil; count-- {
		var size uint64
		if _, err = next(); err != nil {
			break
		}
		if size, err = next(); err != nil {
			break
		}
		if size > uint64(len(p)) {
			return nil, errors.New("tagged fields of the header end early")
		}
		p = p[size:]
	}
	return p, err
}

// finish sets the length of a frame that begins at start.
func finish(frame []byte, start int) []byte {
	binary.BigEndian.PutUint32(frame[start:], uint32(len(frame)-start-4))
	return frame
}
