package leaders

import (
	"cmp"
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// Missing is what a history lacks to decide whether an operation was a deposed leader's.
type Missing = string

// checker.OpenRead explains the exported values. The others only select a remedy.
const (
	MissingRole      Missing = "role"
	MissingTakeover  Missing = "takeover"
	MissingEpoch     Missing = "epoch"
	MissingLeader    Missing = "leader"
	MissingShard     Missing = "shard"
	MissingNode      Missing = "node"
	MissingWrite     Missing = "write"
	MissingStaleness Missing = "staleness"

	missingTimes Missing = "times"
	missingNames Missing = "names"
)

// Recorder says who recorded a history, and so what the user can do to get a better one.
type Recorder string

// Package checker explains these.
const (
	UsersRecorder  Recorder = ""
	ExperimentFile Recorder = "experiment-file"
	GoTest         Recorder = "go-test"
	BuiltInSystem  Recorder = "built-in"
)

// Each remedy names earliest together with its event. A poller's events without it would pass for exact.
const (
	recordResignations = "record when nodes resign (the event resigns, with the field earliest for when the node last said that it leads)"
	recordLeaders      = "record every leader, also the first (the event leads, with the field earliest for when it may have taken over), " +
		"and list the nodes in the event members"
	// A resignation that is recorded while its node is dead does not count.
	afterRestart      = ", once the restarted node says that it follows"
	declareLeaderOnly = "read on a path that only leaders serve, and list it in the event leader-only"
)

var remediesForRecorders = map[Missing]string{
	MissingRole:      recordResignations,
	MissingTakeover:  recordLeaders,
	MissingLeader:    recordLeaders,
	MissingEpoch:     "record the epoch of each leader",
	MissingShard:     "give each operation the field shard",
	MissingNode:      "give each operation the field node",
	MissingWrite:     "let clients write after each takeover",
	MissingStaleness: "test registers, and write each value only once",
	missingTimes:     "give each event the field time",
	missingNames:     "give each operation the field node, spelt as in the event leads; also " + recordResignations,
}

// Remedy says how to get what is missing.
func Remedy(missing Missing, recorder Recorder) string {
	switch {
	case recorder == UsersRecorder:
		return remediesForRecorders[missing]
	case missing == MissingStaleness:
		return "test the workload register"
	case missing == MissingWrite:
		return "run for longer, so that a write succeeds after each takeover"
	case recorder == ExperimentFile:
		return "let each node tell its own role with role in the experiment file (role: client ${key} if keys have leaders), " +
			"and list the paths that only leaders serve under leader-only"
	case recorder == GoTest:
		return "let each node tell its own role with the function Leads, or read on a path that followers refuse"
	}
	// The run has asked all that the nodes can tell.
	return "run again with a fault that cuts the leader off, so that it can be asked for its role while it is replaced"
}

// OpenRead converts to checker.OpenRead, which explains its fields.
type OpenRead struct {
	Node      string   `json:"node,omitempty"`
	Path      string   `json:"path,omitempty"`
	Event     int      `json:"event"`
	AtMS      *float64 `json:"at_ms,omitempty"`
	OverlapMS *float64 `json:"overlap_ms,omitempty"`
	Missing   string   `json:"missing"`
	Why       string   `json:"why"`
	Remedy    string   `json:"remedy"`
	IsWrite   bool     `json:"is_write,omitempty"`
}

// Doubt is why an operation is open.
type Doubt struct {
	Missing Missing
	// term is the one that the node may have acted on, if that is recorded.
	term *Term
}

// Describe describes a wrong read that is open.
func (a *Account) Describe(read *histories.Operation, d Doubt) *OpenRead {
	since := a.h.Operations[0].Call
	if d.term != nil {
		t := d.term.node.tenureAt(read.Invoked)
		if t != nil && t.term == d.term && t.resigned().before(a.returned(read)) && t.next.notBegun(a.returned(read)) != unproven {
			return a.describe(read, d, nil) // it is no overlap
		}
		since = cmp.Or(a.likelyWrite(d.term).Operation, read).Return
	}
	if read.Return == histories.UnknownTime {
		return a.describe(read, d, nil)
	}
	return a.describe(read, d, new(words.MS(read.Return-since)))
}

func (a *Account) describe(op *histories.Operation, d Doubt, overlapMS *float64) *OpenRead {
	open := &OpenRead{
		Node: a.nodeOf(op), Path: a.h.Paths[op.Path], Event: int(op.Completed), AtMS: words.KnownMS(op.Return), OverlapMS: overlapMS,
		Missing: d.Missing, Why: reasons[d.Missing], Remedy: Remedy(d.Missing, UsersRecorder), IsWrite: a.roles.Writes(op),
	}
	switch t := d.term; {
	case d.Missing == MissingRole:
		a.explainRole(open, t, op)
	case d.Missing == MissingTakeover && t != nil && t.firstTrace == nil && t.ReplacedBy != nil && t.ReplacedBy.dated:
		open.Why = "its successor was noticed too late to tell"
		open.Remedy = "ask each node for its own role, and more often, so that the field earliest of the event leads is closer to its time"
	}
	// Name what would be missing next, so that the user need not record again and again.
	if !a.hasResignations && (d.Missing == MissingNode || d.Missing == MissingLeader) {
		open.Remedy += "; also " + recordResignations
	} else if !a.knowsMembers && d.Missing == MissingNode {
		open.Remedy += "; also " + recordLeaders
	}
	isDated := d.term != nil && d.term.ReplacedBy != nil && d.term.ReplacedBy.dated
	if !a.timed && (d.Missing == MissingRole || isDated) {
		open.Remedy = Remedy(missingTimes, UsersRecorder) + ", and " + open.Remedy
	}
	return open
}

var reasons = map[Missing]string{
	MissingTakeover:  "another node may have taken over before that was recorded",
	MissingEpoch:     "two nodes said that they led, and nothing shows which was elected last",
	MissingLeader:    "not every leader is recorded",
	MissingShard:     "nothing shows which leader's data was stale",
	MissingNode:      "it names no node",
	MissingWrite:     "no write is known to have succeeded under a later leader when its answers became stale",
	MissingStaleness: "its value does not show whether it was stale",
}

func (a *Account) explainRole(open *OpenRead, term *Term, op *histories.Operation) {
	name := words.Node(open.Node)
	open.Why = words.Node(term.ReplacedBy.Node) + " had taken over" + words.Prefixed(" ", term.KeyName())
	t := term.node.tenureAt(op.Invoked)
	if t == nil || t.resigned() == endOfTime || len(t.words) == 0 || t.resigned().before(a.sent(op)) {
		open.Why += ", and nothing shows when " + name + " gave up the lead"
		if t != nil && t.killed != nil {
			open.Remedy += afterRestart
		}
		return
	}
	resignation := t.words[len(t.words)-1]
	open.Why += fmt.Sprintf(", and %s was seen to resign only at %s", name, words.Moment(resignation.At.Latest, resignation.At.Position))
	switch {
	case a.h.ClockError > 0 && op.Call > resignation.At.Earliest-2*int64(a.h.ClockError):
		open.Remedy = "record roles and operations with one clock, or " + declareLeaderOnly
	case !resignation.Dated:
		open.Remedy = "give each event resigns the field earliest, for when the node last said that it leads"
	case t.resigned().before(a.returned(op)):
		open.Why += ", before it answered"
		open.Remedy = declareLeaderOnly
	default:
		open.Remedy = "ask each node for its role more often, or " + declareLeaderOnly
	}
}
