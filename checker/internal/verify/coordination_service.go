package verify

import (
	"errors"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// The reasons why a correct coordination service cannot have taken a step.
var (
	ErrSessionOver   = errors.New("a change was accepted after its session had ended")
	ErrWrongEpoch    = errors.New("a change was accepted outside its epoch, or an election began no new one")
	ErrZnodeExists   = errors.New("a node was created while it existed")
	ErrZnodeAbsent   = errors.New("a node was deleted while it did not exist")
	ErrWrongChildren = errors.New("a read does not list the nodes that its folder had at its zxid")
	ErrStatsDiffer   = errors.New("two reads of one zxid have different stats")
	ErrOrphanAtEnd   = errors.New("a final read lists a node of a session that was closed")
)

// znodeService is a correct coordination service.
type znodeService struct {
	folders []znodeFolder // by key
	epoch   int64
	// hasElections is false if the history records no election, so that an epoch may begin at any time.
	hasElections bool
	ephemerals   map[string][]*znodeOp // by session, the operations that made its nodes
	isEnded      map[string]bool
	// mustHaveExpired has the sessions that must be over for the reads that begin after the position final.
	mustHaveExpired map[string]bool
	final           int32
}

type znodeFolder struct {
	nodes map[string]*znodeOp // by name, the operation that made the node
	// lastAnswer is the zxid of the folder's last answer so far, and stats is what a read with that zxid returned.
	lastAnswer int64
	stats      []histories.Pair
	// now is the present state, and past has each state with the zxid at which it began.
	now  folderState
	past []datedFolderState
}

// folderState tells the states of one folder apart. Only the election's node can come back, and its owner does not show
// in a read. So a state has that node's presence, and counts all other changes, including each rise of the folder's zxid.
type folderState struct {
	changes   int
	hasLeader bool
}

type datedFolderState struct {
	folderState
	since int64
}

func newZnodeService(h *histories.History, ops []znodeOp) *znodeService {
	s := &znodeService{
		folders: make([]znodeFolder, len(h.Keys)), ephemerals: map[string][]*znodeOp{},
		isEnded: map[string]bool{}, mustHaveExpired: map[string]bool{}, final: finalReadsBegin(h),
	}
	for key := range s.folders {
		s.folders[key] = znodeFolder{nodes: map[string]*znodeOp{}, lastAnswer: noZxid}
	}
	isTooEarly := slices.ContainsFunc(h.Faults, func(e histories.Event) bool {
		return e.Index == int(s.final) && slices.Contains(e.Extra, histories.Field{Name: "expired", Value: histories.Bool(false)})
	})
	for i := range ops {
		op := &ops[i]
		s.hasElections = s.hasElections || op.f == "elect"
		isClosed := op.f == "close" && op.Outcome == histories.Happened
		if isClosed && op.Completed < s.final && !isTooEarly {
			s.mustHaveExpired[op.session] = true
		}
	}
	return s
}

// execute takes the next step of the order.
func (s *znodeService) execute(op *znodeOp) error {
	folder := &s.folders[op.Key]
	defer folder.recordState(op.zxid)
	if op.Outcome == histories.Happened && op.zxid > folder.lastAnswer {
		folder.lastAnswer = op.zxid
		folder.stats = nil
		folder.now.changes++
	}
	if !op.isChange() {
		return s.read(folder, op)
	}
	if s.isEnded[op.session] {
		return ErrSessionOver
	}
	if !s.admitsEpoch(op) {
		return ErrWrongEpoch
	}
	s.epoch = max(s.epoch, op.epoch)
	switch exists := folder.nodes[op.name] != nil; {
	case op.f == "delete" && !exists:
		return ErrZnodeAbsent
	case op.f == "delete":
		folder.remove(op.name)
	case exists:
		return ErrZnodeExists
	default:
		folder.add(op)
		if op.belongsToSession() {
			s.ephemerals[op.session] = append(s.ephemerals[op.session], op)
		}
	}
	return nil
}

// belongsToSession reports whether the node that an operation makes goes with its session.
func (op *znodeOp) belongsToSession() bool { return op.isEphemeral || op.f == "elect" }

func (s *znodeService) admitsEpoch(change *znodeOp) bool {
	switch {
	case change.f == "elect":
		return change.epoch > s.epoch
	case change.epoch == 0:
		return true
	case s.hasElections:
		return change.epoch == s.epoch
	}
	return change.epoch >= s.epoch
}

func (s *znodeService) read(folder *znodeFolder, read *znodeOp) error {
	children, _ := read.children.Elements()
	names := make([]string, len(children))
	for i, child := range children {
		names[i] = nameIn(child)
		maker := folder.nodes[names[i]]
		if maker == nil {
			return ErrWrongChildren
		}
		if read.Invoked > s.final && maker.belongsToSession() && s.mustHaveExpired[maker.session] {
			return ErrOrphanAtEnd
		}
	}
	slices.Sort(names)
	if len(children) != len(folder.nodes) || len(slices.Compact(names)) != len(children) {
		return ErrWrongChildren
	}
	if stats, _ := read.stats.Pairs(); len(stats) > 0 {
		if folder.stats != nil && !slices.Equal(stats, folder.stats) {
			return ErrStatsDiffer
		}
		folder.stats = stats
	}
	return nil
}

// endSession removes all nodes of a session in one step.
func (s *znodeService) endSession(session string, zxid int64) {
	s.isEnded[session] = true
	for _, maker := range s.ephemerals[session] {
		if folder := &s.folders[maker.Key]; folder.nodes[maker.name] == maker {
			folder.remove(maker.name)
			folder.recordState(zxid)
		}
	}
	delete(s.ephemerals, session)
}

func (f *znodeFolder) add(maker *znodeOp) {
	f.nodes[maker.name] = maker
	f.noteChange(maker)
}

func (f *znodeFolder) remove(name string) {
	f.noteChange(f.nodes[name])
	delete(f.nodes, name)
}

// noteChange notes that the node which an operation made comes or goes.
func (f *znodeFolder) noteChange(maker *znodeOp) {
	if maker.f == "elect" {
		f.now.hasLeader = !f.now.hasLeader
	} else {
		f.now.changes++
	}
}

// recordState makes the present state the one of a zxid.
func (f *znodeFolder) recordState(zxid int64) {
	if n := len(f.past); n > 0 && f.past[n-1].since == zxid {
		f.past = f.past[:n-1]
	}
	if n := len(f.past); n == 0 || f.past[n-1].folderState != f.now {
		f.past = append(f.past, datedFolderState{f.now, zxid})
	}
}

// indexAt returns the index into past of the state at a zxid, which must not be below that of the first answer.
func (f *znodeFolder) indexAt(zxid int64) int {
	return sort.Search(len(f.past), func(n int) bool { return f.past[n].since > zxid }) - 1
}

// isOutdatedAt reports whether the folder of a read had moved on to another state by a zxid.
func (f *znodeFolder) isOutdatedAt(read *znodeOp, zxid int64) bool {
	return zxid > read.zxid && f.past[f.indexAt(zxid)].folderState != f.past[f.indexAt(read.zxid)].folderState
}

// nextChangeAfter returns the zxid at which the state that an outdated read shows came to its end.
func (f *znodeFolder) nextChangeAfter(read *znodeOp) int64 {
	return f.past[f.indexAt(read.zxid)+1].since
}
