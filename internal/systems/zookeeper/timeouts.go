package zookeeper

import (
	"cmp"
	"context"
	"io"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file finds out an ensemble's tickTime and syncLimit, which decide how long a failover takes.
// A run uses them to keep a fault in force until the leader has been replaced.

// assumedSyncLimit is used if the real syncLimit is unknown. It is the value in ZooKeeper's sample
// configuration, and the largest default among the common images.
const assumedSyncLimit = 5

// timeouts are the settings that decide how soon an ensemble replaces its leader.
type timeouts struct {
	tick      time.Duration
	syncLimit int // 0 if it is not known
}

// syncTimeout returns how long the leader and its followers wait for each other before they give
// up, or 0 if that is unknown.
func (t timeouts) syncTimeout() time.Duration { return time.Duration(t.syncLimit) * t.tick }

// takeoverTime returns how long it takes to replace a silent leader: syncLimit ticks to notice, and
// one for the election.
func (t timeouts) takeoverTime() time.Duration {
	return time.Duration(cmp.Or(t.syncLimit, assumedSyncLimit)+1) * t.tick
}

// Tick implements systems.ClusterAbilities.Tick. It returns the ensemble's tickTime.
func (r *running) Tick(ctx context.Context) time.Duration {
	if r.ours != nil { // the run has started the ensemble itself
		return r.ours.options.TickTime
	}
	return queryTimeouts(ctx, r.access.Credentials, r.ClientAddr(r.Nodes()[0])).tick
}

// queryTimeouts finds out the timeouts of a server that the user runs. It tries the conf command,
// which most servers do not allow. Otherwise it infers tickTime from the shortest and the longest
// session timeout that the server grants, which are 2 and 20 ticks by default. If their ratio is
// different, it assumes DefaultTickTime.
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

// parseTimeouts parses the response to the conf command. Missing values are 0.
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

// negotiateSessionTimeout opens a session with the requested timeout, and closes it again. It
// returns the timeout that the server granted, which the client library does not expose, or 0 after any error.
func negotiateSessionTimeout(ctx context.Context, access *systems.Credentials, address string, milliseconds int32) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, 4*askTimeout)
	defer cancel()
	conn, err := access.Dial(ctx, "tcp", address)
	if err != nil {
		return 0
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })() // it fails only if conn is closed
	w := rawConn{conn}
	granted, err := w.beginSession(milliseconds)
	if err != nil {
		return 0
	}
	_, _ = w.call(opClose, nil)      // if this fails, the session expires by itself
	_, _ = io.Copy(io.Discard, conn) // the server hangs up when the session has ended
	return granted
}
