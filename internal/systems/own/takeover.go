package own

import (
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// An answer that names a leader may come from a node that is cut off, or from a scout that has not heard
// of the successor yet. So it shows that there is no successor only if no fault explains it. During a
// fault, only the successor itself shows that: it refuses a write, or it is missing from the output of a
// command that prints all claimants.

// faultPeriods knows when faults were in force.
type faultPeriods struct {
	mu sync.Mutex
	// changes has the beginning of each period, followed by its end.
	changes []time.Time
}

func (f *faultPeriods) recordChange(inForce bool, at time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if wasInForce := len(f.changes)%2 == 1; inForce != wasInForce {
		f.changes = append(f.changes, at)
	}
}

// isUnaffected reports whether no fault has a bearing on an answer that was asked for between faults, and
// whose leader was first named at some time. Any fault since then may have deposed it unnoticed. A leader
// that a fault has brought in counts once it has lasted until the next one.
func (f *faultPeriods) isUnaffected(named, asked time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	first, _ := slices.BinarySearchFunc(f.changes, named, time.Time.Compare)
	last, _ := slices.BinarySearchFunc(f.changes, asked, time.Time.Compare)
	return last == first || (last == first+1 && last < len(f.changes))
}

// inForceAt reports whether a fault was in force at some time.
func (f *faultPeriods) inForceAt(at time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	before, _ := slices.BinarySearchFunc(f.changes, at, time.Time.Compare)
	return before%2 == 1
}

// takeoverTimes finds how early each leader of the cluster, or of one key, may have taken over. Each of
// its times is when a request for the leader was sent.
type takeoverTimes struct {
	mu     sync.Mutex
	leader string
	named  time.Time // when it first was
	// healthy is the last answer while no fault was in force. No successor can have taken over before sure.
	healthy, sure time.Time
	// refused and unlisted have when each node last refused a write, and was last missing from the claimants.
	refused, unlisted map[string]time.Time
	earliest          map[string]time.Time // of each node's last takeover
}

func setTime(times *map[string]time.Time, node string, at time.Time) {
	if *times == nil {
		*times = map[string]time.Time{}
	}
	(*times)[node] = laterTime((*times)[node], at)
}

func laterTime(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// noteRefusal records that a node refused a write.
func (t *takeoverTimes) noteRefusal(node string, asked time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	setTime(&t.refused, node, asked)
}

// noteUnlisted records that a command did not print a node.
func (t *takeoverTimes) noteUnlisted(node string, asked time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	setTime(&t.unlisted, node, asked)
}

// noteLeader records that an answer named a leader. listsAll is set if it came from a command that is known
// to print all claimants.
func (t *takeoverTimes) noteLeader(node string, asked time.Time, listsAll bool, faults *faultPeriods) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if faults.isUnaffected(t.named, t.healthy) {
		t.sure = laterTime(t.sure, t.healthy)
	}
	if node != t.leader {
		followed := t.refused[node]
		if listsAll {
			followed = laterTime(followed, t.unlisted[node])
		}
		if followed.After(t.earliest[t.leader]) { // what the node itself did is the better evidence
			t.sure = followed
		}
		t.leader = node
		t.named = asked
		t.healthy = time.Time{}
		setTime(&t.earliest, node, t.sure)
	}
	if !faults.inForceAt(asked) {
		t.healthy = laterTime(t.healthy, asked)
	}
}

// earliestOf returns how early a node may have taken over; the zero time if nothing is known.
func (t *takeoverTimes) earliestOf(node string) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.earliest[node]
}

// NoteFaults implements systems.ClusterAbilities.NoteFaults.
func (c *cluster) NoteFaults(inForce bool) { c.faultPeriods.recordChange(inForce, time.Now()) }

// LongestReign implements systems.ClusterAbilities.LongestReign for the leader of the cluster.
func (c *cluster) LongestReign(_ histories.Value, node string) time.Duration {
	return time.Since(c.leadership.takeovers.earliestOf(node))
}

// LongestReign implements systems.DataAbilities.LongestReign for the leader of a register or a log.
func (r *registers) LongestReign(key histories.Value, node string) time.Duration {
	name, _ := key.AsString()
	if log, isLog := key.AsInt(); isLog {
		name = logName(int(log))
	}
	l := &r.keyLeaders
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Since(l.entryFor(r.prefix + name).takeovers.earliestOf(node))
}
