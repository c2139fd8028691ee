package reference

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// The size of a LeaderStory, and the time between two of its acts.
const (
	LeaderNodes   = 3
	LeaderClients = 3
	LeaderStep    = 400 * time.Millisecond
)

// LeaderStory is a small history of one register. It need not be one that any sensible system would produce.
type LeaderStory struct {
	Recording
	Acts []Act
}

// Recording says what a story records and declares besides its acts.
type Recording struct{ Members, Dated, Epochs, LeaderOnlyReads, LeaderOnlyWrites bool }

// Recordings returns all of them.
func Recordings() (all []Recording) {
	for n := range 32 {
		all = append(all, Recording{n&1 != 0, n&2 != 0, n&4 != 0, n&8 != 0, n&16 != 0})
	}
	return all
}

// ActKind is what happens in an act.
type ActKind string

// The kinds of acts. Heal ends the fault on a node. After a Timeout, a write may still take effect.
const (
	Leads   ActKind = "leads"
	Claims  ActKind = "claims"
	Resigns ActKind = "resigns"
	Request ActKind = "request"
	Answer  ActKind = "answer"
	Timeout ActKind = "timeout"
	Pause   ActKind = "pause"
	Kill    ActKind = "kill"
	Isolate ActKind = "isolate"
	Heal    ActKind = "heal"
)

// Act is one step of a story.
type Act struct {
	Kind ActKind
	Node int
	// Earliest is the step just before which a recorder last asked.
	Earliest int
	// The rest is for requests and answers. A local read takes a second path, which is never declared leader-only.
	Client                  int
	IsWrite, IsLocal, Fails bool
	Value                   int
}

func (s LeaderStory) isLeaderOnly(op *Act) bool {
	if op.IsWrite {
		return s.LeaderOnlyWrites
	}
	return s.LeaderOnlyReads && !op.IsLocal
}

// lastStep returns the last step before another that fits, or -1.
func (s LeaderStory) lastStep(before int, fits func(Act) bool) int {
	for i, act := range slices.Backward(s.Acts[:before]) {
		if fits(act) {
			return i
		}
	}
	return -1
}

// lastAct returns the last act that fits, or the zero Act.
func (s LeaderStory) lastAct(fits func(Act) bool) Act {
	if i := s.lastStep(len(s.Acts), fits); i >= 0 {
		return s.Acts[i]
	}
	return Act{}
}

func (s LeaderStory) requestOf(answer int) int {
	return s.lastStep(answer, func(a Act) bool { return a.Kind == Request && a.Client == s.Acts[answer].Client })
}

// newestBefore returns the greatest value that was acknowledged or read before a step.
func (s LeaderStory) newestBefore(step int) (value int) {
	for _, act := range s.Acts[:step] {
		if act.Kind == Answer && !act.Fails {
			value = max(value, act.Value)
		}
	}
	return value
}

// openValue returns the value of the last write if that waits or has timed out, and otherwise 0.
func (s LeaderStory) openValue() int {
	if last := s.lastAct(func(a Act) bool { return a.IsWrite }); last.Kind != Answer {
		return last.Value
	}
	return 0
}

// mayWrite reports whether a new value would certainly be newer than all that can still be read. After a retry it would
// not, since the other attempt may follow it.
func (s LeaderStory) mayWrite() bool {
	waiting, isWaiting := s.pendingRequest()
	return !(isWaiting && waiting.IsWrite) && !s.hasTimedOut(retryingClient)
}

// retryingClient sends the write again that timed out for the second client.
const retryingClient = 2

func (s LeaderStory) hasTimedOut(client int) bool {
	return s.lastAct(func(a Act) bool { return a.Client == client }).Kind == Timeout
}

func unansweredWrite(client, node, value int) []Act {
	request := Act{Kind: Request, Client: client, Node: node, IsWrite: true, Value: value}
	timeout := request
	timeout.Kind = Timeout
	return []Act{request, timeout}
}

// isStale reports whether an answer belongs to a stale read. Writes do not overlap, and their values grow.
func (s LeaderStory) isStale(answer int) bool {
	return !s.Acts[answer].IsWrite && s.newestBefore(s.requestOf(answer)) > s.Acts[answer].Value
}

func (s LeaderStory) faultOn(node int) ActKind {
	kind := s.lastAct(func(a Act) bool {
		return a.Node == node && slices.Contains([]ActKind{Pause, Kill, Isolate, Heal}, a.Kind)
	}).Kind
	if kind == Heal {
		return ""
	}
	return kind
}

func (s LeaderStory) isRunning(node int) bool {
	return s.faultOn(node) == "" || s.faultOn(node) == Isolate
}

// pendingRequest returns the request of the second client, if it has had no answer yet. The first client is always answered
// at once.
func (s LeaderStory) pendingRequest() (_ Act, ok bool) {
	last := s.lastAct(func(a Act) bool { return a.Client == 1 })
	return last, last.Kind == Request
}

func (s LeaderStory) withActs(acts ...Act) LeaderStory {
	s.Acts = slices.Concat(s.Acts, acts)
	return s
}

// answersTo returns the answers that a request may get: a failure, the node's last value, the newest
// known one, or the value of a write without an answer.
func (s LeaderStory) answersTo(request Act) []Act {
	answer := request
	answer.Kind = Answer
	failure := answer
	failure.Fails = true
	wasRead := request.IsWrite && request.Value == s.newestBefore(len(s.Acts))
	switch {
	case wasRead && s.isRunning(request.Node):
		return []Act{answer}
	case wasRead:
		answer.Kind = Timeout
		return []Act{answer}
	case !s.isRunning(request.Node):
		return []Act{failure}
	case request.IsWrite:
		return []Act{failure, answer}
	}
	old := answer
	old.Value = max(1, s.lastAct(func(a Act) bool { return a.Kind == Answer && a.Node == request.Node && !a.IsWrite && !a.Fails }).Value)
	answer.Value = s.newestBefore(len(s.Acts))
	early := answer
	early.Value = max(answer.Value, s.openValue())
	return slices.Compact([]Act{failure, old, answer, early})
}

// movesAt returns all ways in which a story can go on at a node. A move is an event, a whole operation, or half of
// one that waits.
func (s LeaderStory) movesAt(node int) (moves [][]Act) {
	now := len(s.Acts)
	if s.isRunning(node) {
		moves = append(moves, []Act{{Kind: Claims, Node: node, Earliest: now}})
		for _, kind := range []ActKind{Leads, Resigns} {
			moves = append(moves, []Act{{Kind: kind, Node: node, Earliest: now}})
			if s.Dated {
				moves = append(moves, []Act{{Kind: kind, Node: node, Earliest: max(1, now-4)}})
			}
		}
	}
	faults := []ActKind{Heal}
	if s.faultOn(node) == "" {
		faults = []ActKind{Pause, Kill, Isolate}
	}
	for _, kind := range faults {
		moves = append(moves, []Act{{Kind: kind, Node: node}})
	}
	return append(moves, s.operationsAt(node)...)
}

func (s LeaderStory) operationsAt(node int) (moves [][]Act) {
	waiting, isWaiting := s.pendingRequest()
	requests := []Act{{Kind: Request, Node: node}}
	if s.LeaderOnlyReads {
		requests = append(requests, Act{Kind: Request, Node: node, IsLocal: true})
	}
	isFree := !isWaiting && !s.hasTimedOut(1)
	if isFree {
		moves = append(moves, unansweredWrite(1, node, len(s.Acts)))
	} else if s.mayWrite() && s.openValue() > 0 {
		moves = append(moves, unansweredWrite(retryingClient, node, s.openValue()))
	}
	if s.mayWrite() {
		requests = append(requests, Act{Kind: Request, Node: node, IsWrite: true, Value: len(s.Acts)})
	}
	for _, request := range requests {
		for _, answer := range s.answersTo(request) {
			moves = append(moves, []Act{request, answer})
		}
		if isFree {
			request.Client = 1
			moves = append(moves, []Act{request})
		}
	}
	if isWaiting && waiting.Node == node {
		for _, answer := range s.answersTo(waiting) {
			moves = append(moves, []Act{answer})
		}
	}
	return moves
}

// withTerm adds a takeover and a write at the new leader.
func (s LeaderStory) withTerm(node int) LeaderStory {
	write := Act{Kind: Request, Node: node, IsWrite: true, Value: len(s.Acts) + 1}
	return s.withActs(Act{Kind: Leads, Node: node, Earliest: len(s.Acts)}, write, s.answersTo(write)[1])
}

// openingStory has a leader that writes and reads, so that there is something to check.
func openingStory(r Recording) LeaderStory {
	return LeaderStory{Recording: r}.withTerm(0).withActs(Act{Kind: Request}, Act{Kind: Answer, Value: 1})
}

// AllLeaderStories returns every story of two nodes that has an opening and up to some moves, in which every request
// gets an answer. Each comes also with a failover at any one place among its moves: the second node takes over and
// writes.
func AllLeaderStories(r Recording, moves int) iter.Seq[LeaderStory] {
	return func(yield func(LeaderStory) bool) { openingStory(r).eachSequel(moves, true, yield) }
}

func (s LeaderStory) eachSequel(moves int, mayFailOver bool, yield func(LeaderStory) bool) bool {
	_, isWaiting := s.pendingRequest()
	if !isWaiting && !yield(s) {
		return false
	}
	if mayFailOver && s.isRunning(1) && s.mayWrite() && !s.withTerm(1).eachSequel(moves, false, yield) {
		return false
	}
	for node := 0; node < 2 && moves > 0; node++ {
		for _, move := range s.movesAt(node) {
			if !s.withActs(move...).eachSequel(moves-1, mayFailOver, yield) {
				return false
			}
		}
	}
	return true
}

// RandomLeaderStory draws a story of three nodes with up to some moves, which are mostly at nodes that have led.
func RandomLeaderStory(random *rand.Rand, moves int) LeaderStory {
	recordings := Recordings()
	s := openingStory(recordings[random.IntN(len(recordings))])
	for range 3 + random.IntN(moves-2) {
		node := min(random.IntN(LeaderNodes), random.IntN(LeaderNodes))
		leader := s.lastAct(func(a Act) bool { return a.Kind == Leads }).Node
		next := (leader + 1 + random.IntN(3)/2) % LeaderNodes
		choices := s.movesAt(node)
		switch {
		case random.IntN(6) == 0 && s.isRunning(next) && s.mayWrite():
			s = s.withDrawnTerm(random, next)
		case random.IntN(3) == 0 && s.faultOn(node) != "":
			s = s.withActs(Act{Kind: Heal, Node: node})
		default:
			s = s.withActs(choices[random.IntN(len(choices))]...)
		}
	}
	if waiting, isWaiting := s.pendingRequest(); isWaiting {
		answers := s.answersTo(waiting)
		s = s.withActs(answers[random.IntN(len(answers))])
	}
	return s
}

// withDrawnTerm is like withTerm, but the write may be known only from a read. It then goes to any node, waits or times
// out, and may be sent twice.
func (s LeaderStory) withDrawnTerm(random *rand.Rand, node int) LeaderStory {
	if _, isWaiting := s.pendingRequest(); isWaiting || s.hasTimedOut(1) || random.IntN(2) == 0 {
		return s.withTerm(node)
	}
	value := len(s.Acts)
	anyNode := func() int { return []int{node, random.IntN(LeaderNodes)}[random.IntN(2)] }
	acts := slices.Concat(unansweredWrite(1, anyNode(), value), unansweredWrite(retryingClient, anyNode(), value))
	acts = acts[:[]int{1, 2, 4}[random.IntN(3)]]
	takeover := random.IntN(2) * random.IntN(len(acts)+1)
	acts = slices.Insert(acts, takeover, Act{Kind: Leads, Node: node, Earliest: len(s.Acts) + takeover})
	return s.withActs(acts...).withActs(Act{Kind: Request, Node: node}, Act{Kind: Answer, Node: node, Value: value})
}

func leaderName(node int) string { return string(rune('a' + node)) }

// Events returns the history of a story.
func (s LeaderStory) Events() (events []histories.Event) {
	only := histories.LeaderOnly{Writes: s.LeaderOnlyWrites}
	if s.LeaderOnlyReads {
		only.Paths = []string{"leader"}
	}
	events = append(events, only.Event())
	if s.Members {
		events = append(events, histories.Group{Nodes: []string{"a", "b", "c"}}.Event())
	}
	var terms int64
	for i, act := range s.Acts {
		if act.Kind == Leads {
			terms++
		}
		e := s.eventAt(i, terms)
		e.Time = int64(i+1) * int64(LeaderStep)
		events = append(events, e)
	}
	return events
}

func (s LeaderStory) eventAt(step int, term int64) histories.Event {
	act := s.Acts[step]
	name := leaderName(act.Node)
	earliest := histories.UnknownTime
	if s.Dated {
		earliest = int64(2*act.Earliest+1) * int64(LeaderStep) / 2
	}
	fault := histories.Event{Process: histories.Nemesis, Type: histories.Info, F: "start-" + string(act.Kind), Value: histories.List(histories.String(name))}
	switch act.Kind {
	case Leads:
		if s.Epochs {
			return histories.Leads(name, histories.At(term), earliest)
		}
		return histories.Leads(name, histories.Version{}, earliest)
	case Claims:
		return histories.Claims(name, earliest)
	case Resigns:
		return histories.Resigns(name, earliest)
	case Request, Answer, Timeout:
		return s.operationAt(step)
	case Heal:
		fault.F = "stop-" + string(LeaderStory{Acts: s.Acts[:step]}.faultOn(act.Node))
	}
	return fault
}

func (s LeaderStory) operationAt(step int) histories.Event {
	act := s.Acts[step]
	e := histories.Event{Process: histories.Process{Client: step}, Type: histories.Invoke, F: "read", Path: "leader", Node: leaderName(act.Node)}
	if act.IsWrite {
		e.F = "write"
		e.Path = ""
	} else if act.IsLocal {
		e.Path = "local"
	}
	if act.Value > 0 {
		e.Value = histories.Int(int64(act.Value))
	}
	if act.Kind != Request {
		e.Process.Client = s.requestOf(step)
		e.Type = histories.OK
	}
	if act.Kind == Timeout {
		e.Type = histories.Info
	}
	if act.Fails {
		e.Type = histories.Fail
	}
	return e
}

func (s LeaderStory) String() string {
	var acts []string
	for i, act := range s.Acts {
		what := string(act.Kind)
		if act.Kind == Request || act.Kind == Answer {
			e := s.operationAt(i)
			what = fmt.Sprint(e.Type, " ", e.F, " ", e.Path, " ", e.Value)
		} else if s.Dated && act.Earliest > 0 && act.Earliest < i {
			what += fmt.Sprint(" from ", act.Earliest)
		}
		acts = append(acts, fmt.Sprint(i, " ", leaderName(act.Node), " ", what))
	}
	return fmt.Sprintf("%+v: %s", s.Recording, strings.Join(acts, "; "))
}
