package bubble

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
)

// callNamer names the messages of one connection by their calls of HTTP or gRPC. A user's Label cannot do that,
// since it sees one write alone, and HTTP/2 sends each header only once on a connection.
type callNamer struct {
	// request is the last one of HTTP/1, such as "GET /key".
	request string
	// These are set for HTTP/2. paths has the request path of each stream.
	fromClient, fromServer *frameReader
	paths                  map[uint32]string
}

const http2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"

var (
	requestLine = regexp.MustCompile(`^([A-Z]+ [!-~]+) HTTP/1\.[01]\r\n`)
	statusLine  = regexp.MustCompile(`^HTTP/1\.[01] [ -~]+`)
)

// textOf returns the text of the next message in one direction.
func (n *callNamer) textOf(data []byte, fromDialer bool) string {
	if frames, begins := bytes.CutPrefix(data, []byte(http2Preface)); begins && fromDialer && seeded.SeededHooks.NewHeaderDecoder != nil {
		n.fromClient = newFrameReader()
		n.fromServer = newFrameReader()
		n.paths = map[uint32]string{}
		data = frames
	}
	if n.fromClient != nil {
		return n.nameFrames(data, fromDialer)
	}
	m := messagelog.Message{Text: messagelog.TextOf(data), Size: len(data)}
	switch line := requestLine.FindSubmatch(data); {
	case line != nil && fromDialer:
		n.request = string(line[1])
		return cmp.Or(m.Text, n.request+", "+m.Content())
	case n.request == "":
		return m.Text
	case fromDialer:
		return "body of " + n.request + ": " + m.Content()
	}
	return "answer to " + n.request + ": " + cmp.Or(m.Text, string(statusLine.Find(data)), m.Content())
}

// The types of frames, from RFC 9113.
const (
	dataFrame         = 0
	headersFrame      = 1
	resetFrame        = 3
	pingFrame         = 6
	goAwayFrame       = 7
	continuationFrame = 9
)

func (n *callNamer) nameFrames(data []byte, fromDialer bool) string {
	r := n.fromServer
	role := "answer to "
	if fromDialer {
		r = n.fromClient
		role = "call of "
	}
	var names []string
	control := "HTTP/2 flow control"
	for len(data) > 0 {
		data = r.consumeFrame(data)
		if r.path != "" {
			n.paths[r.stream] = r.path
		}
		switch call := cmp.Or(n.paths[r.stream], "an unknown path"); r.kind {
		case dataFrame, headersFrame, continuationFrame:
			names = append(names, role+call)
		case resetFrame:
			names = append(names, "cancel of "+call)
		case pingFrame:
			control = "HTTP/2 ping"
		case goAwayFrame:
			names = append(names, "HTTP/2 GOAWAY")
		}
		if r.failure != "" {
			names = append(names, r.failure)
		}
	}
	return cmp.Or(strings.Join(slices.Compact(names), ", "), control)
}

// frameReader follows the frames of one direction, which may be split anywhere.
type frameReader struct {
	decode func(block []byte) error
	// frame has the present frame so far, and block the headers of earlier frames that it continues.
	frame, block []byte

	// These describe the frame that advance has last read from. path and failure are set by the end of its headers.
	kind          int
	stream        uint32
	path, failure string
}

func newFrameReader() *frameReader {
	r := new(frameReader)
	r.decode = seeded.SeededHooks.NewHeaderDecoder(func(name, value string) {
		switch {
		case name == ":path":
			r.path = value
		case name == ":status" && value != "200", name == "grpc-status" && value != "0":
			r.failure = strings.TrimPrefix(name, ":") + " " + value
		}
	})
	return r
}

// consumeFrame reads up to the end of a frame, and returns the rest of the data.
func (r *frameReader) consumeFrame(data []byte) []byte {
	const headerSize, unknownKind = 9, -1
	growTo := func(size int) bool {
		count := min(len(data), max(0, size-len(r.frame)))
		r.frame = append(r.frame, data[:count]...)
		data = data[count:]
		return len(r.frame) >= size
	}
	r.kind = unknownKind
	r.path = ""
	r.failure = ""
	if !growTo(headerSize) {
		return data
	}
	r.kind = int(r.frame[3])
	r.stream = binary.BigEndian.Uint32(r.frame[5:])
	if !growTo(headerSize + int(binary.BigEndian.Uint32(r.frame)>>8)) {
		return data
	}
	if r.kind == headersFrame || r.kind == continuationFrame {
		r.readHeaders(r.frame[4], r.frame[headerSize:])
	}
	r.frame = r.frame[:0]
	return data
}

func (r *frameReader) readHeaders(flags byte, payload []byte) {
	const endHeaders, padded, priority, prioritySize = 0x4, 0x8, 0x20, 5
	if flags&padded != 0 && len(payload) > 0 {
		payload = payload[1:max(1, len(payload)-int(payload[0]))]
	}
	if flags&priority != 0 {
		payload = payload[min(prioritySize, len(payload)):]
	}
	r.block = append(r.block, payload...)
	if flags&endHeaders != 0 {
		_ = r.decode(r.block) // the path then stays unknown
		r.block = nil
	}
}
