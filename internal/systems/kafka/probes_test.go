package kafka

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// answering answers every request in turn.
type answering struct {
	t       *testing.T
	answers []any
	last    protocol.Message
}

func (a *answering) Close() error { return nil }

func (a *answering) Call(_ context.Context, _ protocol.ID, m protocol.Message, _ time.Duration) (protocol.Message, error) {
	if len(a.answers) == 0 {
		a.t.Fatal("asked once too often")
	}
	next := a.answers[0]
	a.last = m
	a.answers = a.answers[1:]
	if err, ok := next.(error); ok {
		return nil, err
	}
	return next, nil
}

func TestProbes(t *testing.T) {
	believes := func(leader, epoch int32) *protocol.MetadataResponse {
		return &protocol.MetadataResponse{Leader: leader, LeaderEpoch: epoch, Offset: protocol.NoOffset}
	}
	refused := &protocol.MetadataResponse{Error: protocol.UnknownLeaderEpoch}
	at := func(offset int64) *int64 { return &offset }
	lost := errors.New("lost")
	for _, tt := range []struct {
		name    string
		path    protocol.ReadPath
		answers []any
		leader  int32
		offset  int64
		err     error
		code    protocol.Code
	}{
		{"a role counts when it is told twice", protocol.ReadRole, []any{believes(1, 4), believes(1, 4)}, 1, -1, nil, ""},
		{"a leader of one epoch with the number of the next does not", protocol.ReadRole,
			[]any{believes(1, 5), believes(2, 5), believes(2, 5)}, 2, -1, nil, ""},
		{"a role that never stands still is given up", protocol.ReadRole,
			[]any{believes(1, 4), believes(2, 5), believes(1, 6), believes(2, 7)}, 0, 0, errUnsteady, ""},
		{"a broker that tells no role is not asked again", protocol.ReadRole, []any{refused}, 0, 0, nil, protocol.UnknownLeaderEpoch},
		{"nor one that is gone", protocol.ReadRole, []any{believes(1, 4), lost}, 0, 0, lost, ""},
		{"an answer between two equal offsets is from there", protocol.ReadBroker, []any{at(7), believes(1, 4), at(7)}, 1, 7, nil, ""},
		{"one between two that differ is from nobody knows where", protocol.ReadBroker, []any{at(7), believes(1, 4), at(8)}, 1, -1, nil, ""},
		{"it stands though the second offset is lost", protocol.ReadBroker, []any{at(7), believes(1, 4), lost}, 1, -1, nil, ""},
		{"and is not asked for when the first is", protocol.ReadBroker, []any{lost}, 0, 0, lost, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			world := &answering{t: t, answers: tt.answers}
			c := &client{Caller: world, mode: KRaft}
			m, err := c.Call(t.Context(), "b1", &protocol.MetadataRequest{Path: tt.path}, time.Second)
			if !errors.Is(err, tt.err) {
				t.Fatalf("error is %v, want %v", err, tt.err)
			}
			if len(world.answers) > 0 {
				t.Errorf("%d answers unused", len(world.answers))
			}
			if err != nil {
				return
			}
			a := m.(*protocol.MetadataResponse)
			if a.Error != tt.code || a.Error == "" && (a.Leader != tt.leader || a.Offset != tt.offset) {
				t.Errorf("answered %+v", a)
			}
		})
	}
}

func TestTheLatestValue(t *testing.T) {
	at := func(offset int64) *latestResponse { return &latestResponse{offset: offset} }
	values := func(highWatermark int64, values ...int64) *protocol.FetchResponse {
		return &protocol.FetchResponse{Values: values, HighWatermark: highWatermark}
	}
	lost := errors.New("lost")
	for _, tt := range []struct {
		name    string
		answers []any
		from    int64 // where the fetch begins
		want    int
		err     error
		code    protocol.Code
	}{
		{"it stands before the high watermark", []any{at(8), values(8, 70)}, 7, 1, nil, ""},
		{"or is one that came meanwhile", []any{at(8), values(10, 70, 80, 90)}, 7, 3, nil, ""},
		{"an empty partition has none", []any{at(0), values(0)}, 0, 0, nil, ""},
		{"a leader that does not know where that is tells nothing", []any{&latestResponse{err: protocol.OffsetNotAvailable}}, 0, 0, nil, protocol.OffsetNotAvailable},
		{"nor does one that fell meanwhile", []any{at(8), &protocol.FetchResponse{Error: protocol.FencedLeaderEpoch}}, 7, 0, nil, protocol.FencedLeaderEpoch},
		{"an answer that ends elsewhere is none", []any{at(8), values(7)}, 7, 0, errNotLatest, ""},
		{"who is gone says nothing", []any{lost}, 0, 0, lost, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			world := &answering{t: t, answers: tt.answers}
			c := &client{Caller: world, mode: ZooKeeper}
			m, err := c.Call(t.Context(), "b1", &protocol.FetchRequest{Offset: protocol.LatestOffset}, time.Second)
			if !errors.Is(err, tt.err) {
				t.Fatalf("error is %v, want %v", err, tt.err)
			}
			if err == nil {
				if a := m.(*protocol.FetchResponse); a.Error != tt.code || len(a.Values) != tt.want {
					t.Errorf("answered %+v", a)
				}
			}
			if f, ok := world.last.(*protocol.FetchRequest); ok && f.Offset != tt.from {
				t.Errorf("fetched from %d, want %d", f.Offset, tt.from)
			}
			if len(world.answers) > 0 {
				t.Errorf("%d answers unused", len(world.answers))
			}
		})
	}
}
