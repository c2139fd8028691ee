package zookeeper

import (
	"cmp"
	"context"
	"encoding/binary"
	"io"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/systems"
)

// assumedSyncLimit is that of ZooKeeper's sample configuration, and the largest of the common images.
const assumedSyncLimit = 5

// timeouts are the settings that decide how soon an ensemble replaces its leader.
type timeouts struct {
	tick      time.Duration
	syncLimit int // 0 if it is not known
}

// syncTimeout returns how long the servers wait for each other, or 0 if that is not known.
func (t timeouts) syncTimeout() time.Duration { return time.Duration(t.syncLimit) * t.tick }

// takeoverTime returns how long it takes to replace a silent leader. The election gets one tick.
func (t timeouts) takeoverTime() time.Duration {
	return time.Duration(cmp.Or(t.syncLimit, assumedSyncLimit)+1) * t.tick
}

// Tick implements systems.Ticking.
func (r *running) Tick(ctx context.Context) time.Duration {
	if r.ours != nil {
		return r.ours.options.TickTime
	}
	return queryTimeouts(ctx, r.access.Credentials, r.ClientAddr(r.Nodes()[0])).tick
}

// queryTimeouts asks a server of somebody else. Most do not allow the word conf, but their tick shows in
// the sessions that they grant: from 2 to 20 ticks, unless that is set otherwise.
func queryTimeouts(ctx context.Context, access *systems.Credentials, address string) timeouts {
	answer, _ := fourLetterWord(ctx, access, address, "conf")
	if t := parseTimeouts(answer); t.tick > 0 {
		return t
	}
	shortest := negotiateSessionTimeout(ctx, access, address, 1)
	longest := negotiateSessionTimeout(ctx, access, address, math.MaxInt32)
	if shortest > 0 && longest == 10*shortest {
		return timeouts{tick: shortest / 2}
	}
	return timeouts{tick: DefaultTickTime}
}

// parseTimeouts parses the answer to conf. What it lacks is 0.
func parseTimeouts(conf string) (t timeouts) {
	for line := range strings.Lines(conf) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		n, _ := strconv.Atoi(value)
		switch key {
		case "tickTime":
			t.tick = time.Duration(n) * time.Millisecond
		case "syncLimit":
			t.syncLimit = n
		}
	}
	return t
}

// The packets that begin and end a session. The library does not tell which timeout it was granted.
type (
	connectRequest struct {
		Length, Version int32
		LastZxid        int64
		Milliseconds    int32
		Session         int64
		PasswordLength  int32
		Password        [16]byte
	}
	connectResponse struct{ Length, Version, Milliseconds int32 }
	closeRequest    struct{ Length, Xid, Operation int32 }
)

const closeOperation = -11

// negotiateSessionTimeout returns the timeout that a server grants a session that asks for some milliseconds,
// or 0 if it grants none.
func negotiateSessionTimeout(ctx context.Context, access *systems.Credentials, address string, milliseconds int32) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, 4*askTimeout)
	defer cancel()
	conn, err := access.Dial(ctx, "tcp", address)
	if err != nil {
		return 0
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })() // it fails only if conn is closed
	request := connectRequest{Length: int32(binary.Size(connectRequest{})) - 4, Milliseconds: milliseconds, PasswordLength: 16}
	var response connectResponse
	if binary.Write(conn, binary.BigEndian, request) != nil || binary.Read(conn, binary.BigEndian, &response) != nil {
		return 0
	}
	if binary.Write(conn, binary.BigEndian, closeRequest{Length: 8, Xid: 1, Operation: closeOperation}) == nil {
		_, _ = io.Copy(io.Discard, conn) // the server hangs up when the session has ended
	}
	return time.Duration(response.Milliseconds) * time.Millisecond
}
