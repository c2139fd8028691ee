package wire

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/semaphore"

	"github.com/stalemate-io/stalemate/internal/systems/kafka/codec"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/tcp"
)

// maxRequest is the largest request in bytes. Nodes send much smaller ones, and Kafka's
// producers send at most this much by default.
const maxRequest = 1 << 20

// Protocol implements tcp.Protocol for the nodes of a toy system. It is safe for concurrent
// use.
type Protocol struct {
	cluster  Cluster
	services map[int16]service
	keys     []kmsg.ApiVersionsResponseApiKey // the supported requests, for ApiVersions

	// A decoded request can need far more memory than its bytes. A list is allocated with as
	// many entries as it claims to have. It may claim one for each remaining byte, and each
	// entry is a struct. decoding therefore limits how many bytes are decoded at the same
	// time, on all connections together.
	decoding *semaphore.Weighted
}

var _ tcp.Protocol = (*Protocol)(nil)

// New returns the protocol of a cluster.
func New(c Cluster) *Protocol {
	p := &Protocol{cluster: c, services: map[int16]service{}, decoding: semaphore.NewWeighted(maxRequest)}
	for _, s := range append(services, p.apiVersions()) {
		if s.key == int16(kmsg.DescribeQuorum) && !c.Quorum {
			continue
		}
		p.services[s.key] = s
		k := kmsg.NewApiVersionsResponseApiKey()
		k.ApiKey, k.MinVersion, k.MaxVersion = s.key, s.oldest, s.newest
		p.keys = append(p.keys, k)
	}
	slices.SortFunc(p.keys, func(a, b kmsg.ApiVersionsResponseApiKey) int { return cmp.Compare(a.ApiKey, b.ApiKey) })
	return p
}

// asked is a request of Kafka's protocol, with what is needed to answer it.
type asked struct {
	service service
	request kmsg.Request
}

// ParseRequest parses a request. If it is not supported, Answer is a response with an error
// code. If there is no such response, or if the request is malformed, ParseRequest returns
// an error, and the connection must be closed, as in Kafka.
func (p *Protocol) ParseRequest(frame []byte) (tcp.Request, error) {
	if len(frame) > maxRequest {
		return tcp.Request{}, fmt.Errorf("request of %d bytes: expected at most %d", len(frame), maxRequest)
	}
	h, body, err := parseHeader(frame)
	if err != nil {
		return tcp.Request{}, err
	}
	_ = p.decoding.Acquire(context.Background(), int64(len(body))) // it fails only if the context ends
	defer p.decoding.Release(int64(len(body)))
	r := tcp.Request{ID: h.correlation, From: node.ID(h.client)}
	if h.key == keyPlain {
		r.Message, err = parseMessage(body)
		return r, err
	}
	q := kmsg.RequestForKey(h.key)
	if q == nil {
		return r, fmt.Errorf("request with key %d: expected one of Kafka's", h.key)
	}
	s, served := p.services[h.key]
	served = served && s.oldest <= h.version && h.version <= s.newest
	if h.key == keyApiVersions && !served {
		r.Answer = p.oldestApiVersions(h.correlation)
		return r, nil
	}
	if h.version < 0 || h.version > q.MaxVersion() {
		return r, fmt.Errorf("%s in version %d: expected at most %d", kmsg.NameForKey(h.key), h.version, q.MaxVersion())
	}
	q.SetVersion(h.version)
	if q.IsFlexible() {
		if body, err = skipTags(body); err != nil {
			return r, err
		}
	}
	if err := q.ReadFrom(body); err != nil {
		return r, fmt.Errorf("%s: %w", kmsg.NameForKey(h.key), err)
	}
	err = errNotServed
	if served {
		r.Message, err = s.ask(q)
	}
	if err == nil {
		r.Context = asked{s, q}
		return r, nil
	}
	r.Message = nil
	if r.Answer = refusal(h.correlation, q, err); r.Answer == nil {
		return r, fmt.Errorf("%s in version %d: %w", kmsg.NameForKey(h.key), h.version, err)
	}
	return r, nil
}

var errNotServed = errors.New("not served")

// AppendResponse appends the frame of the answer to a request. A produce with acks=0 has no
// answer.
func (p *Protocol) AppendResponse(to []byte, r tcp.Request, m node.Message) ([]byte, error) {
	c, ok := r.Context.(asked)
	if !ok {
		start := len(to)
		to = binary.BigEndian.AppendUint32(append(to, 0, 0, 0, 0), uint32(r.ID))
		to, err := appendMessage(to, m)
		return finish(to, start), err
	}
	if q, ok := c.request.(*kmsg.ProduceRequest); ok && q.Acks == 0 {
		return to, nil
	}
	a := newResponse(c.request)
	if err := c.service.answer(&p.cluster, c.request, m, a); err != nil {
		return to, fmt.Errorf("answer to %s: %w", kmsg.NameForKey(c.request.Key()), err)
	}
	return appendResponse(to, r.ID, a), nil
}

// newResponse returns an empty response in the version of the request.
func newResponse(q kmsg.Request) kmsg.Response {
	r := q.ResponseKind()
	r.SetVersion(q.GetVersion())
	return r
}

func appendResponse(to []byte, id int32, a kmsg.Response) []byte {
	start := len(to)
	to = append(to, 0, 0, 0, 0)
	to = binary.BigEndian.AppendUint32(to, uint32(id))
	// The header of ApiVersions is never flexible, since the client does not know the
	// server's versions yet.
	if a.IsFlexible() && a.Key() != keyApiVersions {
		to = append(to, 0)
	}
	return finish(a.AppendTo(to), start)
}

// oldestApiVersions answers an ApiVersions request in an unsupported version. The answer
// has version 0, which every client understands.
func (p *Protocol) oldestApiVersions(id int32) []byte {
	a := kmsg.NewPtrApiVersionsResponse()
	a.ErrorCode, a.ApiKeys = codec.Number(protocol.UnsupportedVersion), p.keys
	return appendResponse(nil, id, a)
}
