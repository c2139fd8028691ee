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
	"github.com/stalemate-io/stalemate/internal/systems/clock"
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

// Elected implements systems.ClusterAbilities.Elected. No command that servers allow by default tells when the leader was
// elected, but the ids of its sessions do.
func (r *running) Elected(ctx context.Context) time.Time {
	leader, err := r.Leader(ctx)
	if err != nil {
		return time.Time{}
	}
	session := requestSession(ctx, r.access.Credentials, r.ClientAddr(leader), 1)
	age, isKnown := servingFor(session.id, clock.Now())
	if !isKnown {
		return time.Time{}
	}
	return time.Now().Add(-age)
}

// maxKnownAge is the longest time for which a leader's ticks are taken not to have drifted.
const maxKnownAge = 5 * time.Minute

// servingFor returns for how long a server has served, given the id of one of its sessions and the monotonic clock of this
// machine. An id has 8 bits for the server, 40 bits for the server's monotonic clock in milliseconds when it began to serve,
// and 16 bits for a counter. The clock of a server on another machine gives an implausible age, which is not known.
func servingFor(sessionID uint64, now time.Duration) (age time.Duration, isKnown bool) {
	const counterBits, clockBits = 16, 40
	began := time.Duration(sessionID>>counterBits%(1<<clockBits)) * time.Millisecond
	age = now - began
	return age, sessionID != 0 && age >= 0 && age <= maxKnownAge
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
	shortest := requestSession(ctx, access, address, 1).timeout
	longest := requestSession(ctx, access, address, math.MaxInt32).timeout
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

// requestSession opens a session with the requested timeout, and closes it again. It returns what the server granted, which
// the client library does not fully expose, or the zero value after any error.
func requestSession(ctx context.Context, access *systems.Credentials, address string, milliseconds int32) grantedSession {
	ctx, cancel := context.WithTimeout(ctx, 4*askTimeout)
	defer cancel()
	conn, err := access.Dial(ctx, "tcp", address)
	if err != nil {
		return grantedSession{}
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })() // it fails only if conn is closed
	w := rawConn{conn}
	granted, err := w.beginSession(milliseconds)
	if err != nil {
		return grantedSession{}
	}
	_, _ = w.call(opClose, nil)      // if this fails, the session expires by itself
	_, _ = io.Copy(io.Discard, conn) // the server hangs up when the session has ended
	return granted
}
