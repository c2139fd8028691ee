package verdicts

import (
	"fmt"
	"math"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file has the part of a verdict that says what was tried, as opposed to what was found. A run is a test in which
// stalemate itself sends the requests and injects the faults. It knows more than its history shows.

// Tested summarizes what a history put to the test: its operations, faults and changes of leader.
// That shows how much a pass is worth. In Go, checker.NewTested fills in what the history shows, and a run adds
// what only it knows, such as crashes.
type Tested struct {
	// Writes counts the operations that only change something, and the transactions that write.
	// Reads counts the operations that return something, even if they also remove it, as a dequeue
	// does.
	Writes Outcomes      `json:"writes"`
	Reads  Outcomes      `json:"reads"`
	Faults []TestedFault `json:"faults"` // Each fault of the run, and what it did.
	// LeaderChanges has each change of leader. It is nil if the history names no leader, and empty if the leader never changed.
	LeaderChanges []LeaderChange `json:"leader_changes,omitzero"`
	// ReachByPath has the read paths on which an old leader, while it still had its role, was asked for a key that a later
	// leader had changed.
	ReachByPath map[string]Reach `json:"reach_by_path,omitempty"`
	// PathsOutOfReach has the read paths whose reads did not get as far as a test of this system needs. Only a run sets it.
	PathsOutOfReach []string `json:"paths_out_of_reach,omitempty"`
	// LedKeys counts the keys that have leaders of their own, such as the partitions of Kafka.
	LedKeys int `json:"led_keys,omitempty"`
	// Topic is the topic that the run created in an existing Kafka cluster. Its partitions are the
	// keys, which brief reports call "partition 0" and so on.
	Topic string `json:"topic,omitempty"`
	// SessionTimeoutMS is how long a node may be silent before the cluster considers it dead, if
	// that is known.
	SessionTimeoutMS float64 `json:"session_timeout_ms,omitempty"`
	// Stalled is set if the last writes all failed or have an unknown outcome.
	Stalled *Stall `json:"stalled,omitempty"`
	// Activity counts elections, and the events that the servers log, such as snapshots. An event that the system does not
	// show is absent.
	Activity     map[string]int `json:"activity,omitempty"`
	NotRestarted []NotRestarted `json:"not_restarted,omitempty"` // The nodes that did not come back after a fault.
	Crashes      []Crash        `json:"crashes,omitempty"`       // The servers that exited without being killed by the run.
	// BrokenInvariant says when and how the nodes of a test in virtual time broke an invariant,
	// which ended the run. It fails the run whatever the policy says.
	BrokenInvariant string `json:"broken_invariant,omitempty"`
	// Trouble is nil unless the run tried to provoke a trouble that depends on timing.
	Trouble *TestedTrouble `json:"trouble,omitempty"`
}

// Reach says how far a read got at an old leader that still had its role.
type Reach string

const (
	// ReachAsked is a read that was sent to such a node.
	ReachAsked Reach = "asked"
	// ReachAnswered is a read that such a node answered.
	ReachAnswered Reach = "answered"
)

// OldLeaderReads returns the sums of Reads and Answered over all changes of leader.
func (t *Tested) OldLeaderReads() (reads, answered int) {
	for _, c := range t.LeaderChanges {
		reads += c.Reads
		answered += c.Answered
	}
	return reads, answered
}

// TestedTrouble says whether a run provoked the trouble that it aimed at. A trouble is a named
// scenario of faults, such as write-then-crash, that shows a bug only if the faults hit at the
// right moment.
type TestedTrouble struct {
	Name string `json:"name"` // The name of the trouble.
	// MomentCame is true if the history shows that the faults hit at that moment.
	MomentCame bool `json:"moment_came"`
	// Text is a clause that says what happened at that moment, or what is missing.
	Text string `json:"text"`
}

// Crash is a server process that exited without being killed by the run.
type Crash struct {
	Node string `json:"node"` // The server that crashed.
	// Fault is set if the server ended as it was restarted after that fault.
	Fault string `json:"fault,omitempty"`
	// Exit is how it ended, such as "exit status 2".
	Exit string `json:"exit,omitempty"`
	// Line is its panic or fatal line, or else its signal or last line. Like Exit, it is empty if the run
	// did not record it.
	Line string `json:"line,omitempty"`
}

// String says what happened. It leaves out c.Line.
func (c Crash) String() string {
	text := c.Node + " ended by itself"
	if c.Fault != "" {
		text = c.Node + " did not restart after " + c.Fault
	}
	if c.Exit != "" {
		text += " (" + c.Exit + ")"
	}
	return text
}

// NotRestarted is a node that did not come back after a fault.
type NotRestarted struct {
	Node  string `json:"node"`  // The node that did not come back.
	Fault string `json:"fault"` // The fault after which it was to restart.
	Why   string `json:"why"`   // What went wrong.
	// Log has the last lines of the node's log.
	Log string `json:"log,omitempty"`
	// Ended is set if its process ended by itself. Otherwise it may only have been slow.
	Ended bool `json:"ended,omitempty"`
}

func (n NotRestarted) String() string {
	return n.Node + " did not restart after " + n.Fault + ": " + n.Why
}

// Outcomes counts operations by their outcome.
type Outcomes struct {
	OK      int `json:"ok"`      // The number of operations that succeeded.
	Failed  int `json:"failed"`  // The number of operations that failed.
	Unknown int `json:"unknown"` // The number of operations whose outcome is unknown.
	// Accepted counts the granted requests to move a leader, which OK, Failed and Unknown do not
	// include. The changes of leader that they led to are part of OK.
	Accepted int `json:"accepted,omitempty"`
	// Declined and Conflicts count the harmless part of Failed. Declined has the requests to move a leader that were
	// needless, impossible or did not reach the controller. Conflicts has the writes that lost a race with another client.
	// Only a run sets Accepted, Declined and Conflicts.
	Declined  int `json:"declined,omitempty"`
	Conflicts int `json:"conflicts,omitempty"`
}

// TestedFault is a fault and what it did to the system.
type TestedFault struct {
	Fault
	// HealingMS is how long it took to undo the fault at its end, for example by a restart.
	HealingMS float64 `json:"healing_ms,omitempty"`
	// Traits says what the fault does to its targets, as the history declares or its name suggests.
	Traits histories.Traits `json:"traits,omitzero"`
	// TookEffect is false if the fault could not begin, met no traffic or leaked, and Why says why. Any other fault counts
	// as effective.
	TookEffect bool   `json:"took_effect"`
	Why        string `json:"why,omitempty"`
	// Leaked is true if nodes that the fault was meant to separate still reached each other.
	Leaked bool `json:"leaked,omitempty"`
	// Disks says what a power loss dropped and spared on each target.
	Disks []histories.DiskLoss `json:"disks,omitempty"`
	// AimedAtLeader is true if it was meant to depose the leader.
	AimedAtLeader bool `json:"aimed_at_leader"`
	// LeaderChanged reports whether another node took over the cluster or a key during the fault, or
	// in the pause before the next fault. It is nil if the history names no leaders.
	LeaderChanged *bool `json:"leader_changed,omitempty"`
	// WritesUnavailableMS and ReadsUnavailableMS are the longest times without a successful
	// operation, on any node, that overlap the fault.
	WritesUnavailableMS float64 `json:"writes_unavailable_ms"`
	ReadsUnavailableMS  float64 `json:"reads_unavailable_ms"`
}

// Stall is the end of a history in which no write succeeded. It runs from the last successful write to the last attempt.
type Stall struct {
	FromMS   float64 `json:"from_ms"`  // When the last write succeeded.
	ToMS     float64 `json:"to_ms"`    // When the last write was attempted.
	Attempts int     `json:"attempts"` // How many writes were attempted in that time.
	// HealthyMS is for how much of that time no fault was in force.
	HealthyMS float64 `json:"healthy_ms"`
}

// LeaderChange is one change of leader, from the node Old to the node New. It counts the reads that
// were sent to Old afterwards, since only such reads can expose a deposed leader that serves stale
// data. Its times are milliseconds since the start of the run, and absent if the history has none.
type LeaderChange struct {
	Old string `json:"old"` // The old leader.
	New string `json:"new"` // Its successor.
	// Key is the key or log whose leader changed. It is empty for the leader of the cluster.
	Key string `json:"key,omitempty"`
	// AtMS is when New had taken over at the latest.
	AtMS *float64 `json:"at_ms,omitempty"`
	// FirstWriteEvent is the position at which the first write under New was acknowledged, and
	// FirstWriteMS its time. They are absent if there was none.
	FirstWriteEvent *int     `json:"first_write_event,omitempty"`
	FirstWriteMS    *float64 `json:"first_write_ms,omitempty"`
	// Reads counts the reads that were sent to Old after the first write under New, while Old may still have
	// considered itself the leader. Answered counts how many of them returned a result.
	Reads    int `json:"reads"`
	Answered int `json:"answered"`
}

// Unfinished describes a run that did not reach its end. Such a run can show a violation, but it
// cannot pass, because the part that it skipped might have failed.
type Unfinished struct {
	// Killed is set if the run recorded no end: it was killed, or was still in progress when it was
	// checked. Otherwise it was interrupted.
	Killed bool `json:"killed"`
	// RanMS is how long the clients worked, and PlannedMS is how long they were meant to work.
	RanMS     float64 `json:"ran_ms"`
	PlannedMS float64 `json:"planned_ms"`
}

// String says how and when the run ended, such as "the run was interrupted after 12.5 s of 60 s".
func (u *Unfinished) String() string {
	ran, planned := math.Round(u.RanMS/100)/10, math.Round(u.PlannedMS/100)/10
	when := fmt.Sprintf("after %g s of %g s", ran, planned)
	if ran >= planned {
		when += ", before its final steps were done"
	}
	if u.Killed {
		return "the run was killed " + when + ", unless its disk was full or it is still in progress"
	}
	return "the run was interrupted " + when
}
