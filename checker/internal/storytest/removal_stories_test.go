package storytest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// A fullStory is a history that records everything. The tests of removals take something out of it.
type fullStory struct {
	model   checker.Model
	initial histories.Value
	events  []histories.Event
	// hasLeaders is set for a story of failovers.
	hasLeaders bool
}

// A storyteller draws a story, which may or may not break anything.
type storyteller func(*testing.T, *rand.Rand) fullStory

// storytellers returns at least one for each model.
func storytellers() []storyteller {
	all := []storyteller{tellOfFailovers, tellOfFailovers, tellOfTransactions, tellOfTransactions, tellOfTransactions}
	for _, m := range []checker.Model{checker.Register, checker.CASRegister, checker.VersionedRegister, checker.Leadership} {
		all = append(all, tellerOfRegisters(m))
	}
	for _, m := range checker.Models() {
		isThis := func(object *model.Model) bool { return object.Name == m.String() && !object.Register }
		games := []*model.Model{model.Bank, model.FencedLock, model.AckQueue, model.KeyValue, model.Registers}
		if at := slices.IndexFunc(modeltest.Basic, isThis); at >= 0 {
			all = append(all, tellerOfObjects(m, modeltest.Basic[at]))
		}
		if at := slices.IndexFunc(games, isThis); at >= 0 {
			all = append(all, tellerOfGames(m, games[at]))
		}
		if dialect, ok := replicaDialects[m]; ok {
			all = append(all, tellerOfReplicas(m, dialect))
		}
	}
	return append(all, tellerOfObjects(checker.MessageQueue, model.UnorderedQueue))
}

func tellOfFailovers(t *testing.T, random *rand.Rand) fullStory {
	return fullStory{events: NewForgetfulWorld(t, random.Uint64()).CompleteEvents, hasLeaders: true}
}

func tellOfTransactions(_ *testing.T, random *rand.Rand) fullStory {
	transactions := reference.RandomTransactions(random)
	s := fullStory{model: checker.RWRegister, events: withTimesAndNodes(transactions.Events())}
	if transactions.OnLists {
		s.model = checker.ListAppend
	}
	return s
}

func tellerOfRegisters(m checker.Model) storyteller {
	return func(_ *testing.T, random *rand.Rand) fullStory {
		mixture := reference.LaggingMixture(random)
		mixture.Operations += 4
		mixture.Named = 1
		if m == checker.VersionedRegister { // wrong versions put a client's writes in the wrong order
			mixture = reference.Mixture{Clients: 2, Nodes: 2, Keys: 1, Paths: 1, Operations: 8, WriteVersions: 1, ReadVersions: 1, Named: 1, Lag: 0.3}
		}
		mixture.Revisions = false
		if m == checker.Register || m == checker.Leadership {
			mixture.CAS = 0
		}
		events, _ := mixture.Events(random)
		if m == checker.VersionedRegister {
			swapVersions(events, histories.At(2+random.Int64N(2)), histories.At(4))
		}
		return fullStory{model: m, events: events}
	}
}

func swapVersions(events []histories.Event, a, b histories.Version) {
	for i := range events {
		switch version := &events[i].Version; *version {
		case a:
			*version = b
		case b:
			*version = a
		}
	}
}

func tellerOfObjects(m checker.Model, object *model.Model) storyteller {
	return func(_ *testing.T, random *rand.Rand) fullStory {
		h, _ := modeltest.RandomHistory(random, object, 3, 10, 0)
		return fullStory{model: m, events: eventsOfOperations(h)}
	}
}

func tellerOfGames(m checker.Model, object *model.Model) storyteller {
	return func(t *testing.T, random *rand.Rand) fullStory {
		h, initial := modeltest.Game{Model: object, Clients: 3, Operations: 10, Unknown: 0.05, Wrong: 2, Lose: 0.1}.Play(t, random)
		return fullStory{model: m, initial: initial, events: eventsOfOperations(h)}
	}
}

// eventsOfOperations returns the events of a history without keys. Each operation goes to the first client that is free.
func eventsOfOperations(h *histories.History) (events []histories.Event) {
	var busyUntil []int32
	for _, op := range h.Operations {
		client := slices.IndexFunc(busyUntil, func(until int32) bool { return until < op.Invoked })
		if client < 0 {
			client = len(busyUntil)
			busyUntil = append(busyUntil, 0)
		}
		busyUntil[client] = op.Completed
		e := histories.Event{Index: int(op.Invoked), Process: histories.Process{Client: client}, Type: histories.Invoke, F: model.FunctionName(h, op.F), Value: h.Data.Unpack(op.Argument)}
		if op.F == histories.CAS {
			e.Value = histories.List(e.Value, h.Data.Unpack(op.Result))
		}
		events = append(events, e)
		e.Index = int(op.Completed)
		e.Type = []histories.Type{histories.Unknown: histories.Info, histories.Happened: histories.OK, histories.Failed: histories.Fail}[op.Outcome]
		if op.F != histories.CAS {
			e.Value = h.Data.Unpack(cmp.Or(op.Result, op.Argument))
		}
		events = append(events, e)
	}
	slices.SortStableFunc(events, func(a, b histories.Event) int { return a.Index - b.Index })
	return withTimesAndNodes(events)
}

// withTimesAndNodes puts events a millisecond apart, and lets the clients share two nodes.
func withTimesAndNodes(events []histories.Event) []histories.Event {
	for i := range events {
		events[i].Time = int64(i) * 1e6
		events[i].Node = fmt.Sprint("n", events[i].Process.Client%2)
	}
	return events
}

// A replicaDialect has the change number $N of a model, and a read after that many changes, as steps of a story.
// $ALL is the numbers up to $N, $NAMES the same as keywords, and $NEW the messages that a client has not polled yet.
type replicaDialect struct{ change, read string }

var replicaDialects = map[checker.Model]replicaDialect{
	checker.Register:     {"write $N", "read $N"},
	checker.KeyValue:     {"append $N", "read [$ALL]"},
	checker.Counter:      {"add 1", "read $N"},
	checker.Set:          {"add $N", "read [$ALL]"},
	checker.UniqueIDs:    {"generate -$N", "generate $N"},
	checker.ListAppend:   {"txn [[:append 0 $N]]", "txn [[:r 0 nil]] -> [[:r 0 [$ALL]]]"},
	checker.RWRegister:   {"txn [[:w 0 $N]]", "txn [[:r 0 nil]] -> [[:r 0 $N]]"},
	checker.Log:          {"send [[:send 0 $N]] -> [[:send 0 [$N $N]]]", "poll [[:poll]] -> [[:poll {0 [$NEW]}]]"},
	checker.Coordination: {"create {:name :a$N} -> {:zxid $N}", "read {:zxid $N :children [$NAMES]}"},
}

// replicas apply one sequence of changes. Each is a node on a path.
type replicas struct {
	*testing.T
	*rand.Rand
	events []histories.Event
	polled [3]int // by client
}

// tellerOfReplicas tells of replicas that lag. One may go back or get stuck, or all may lose the last changes.
func tellerOfReplicas(m checker.Model, dialect replicaDialect) storyteller {
	return func(t *testing.T, random *rand.Rand) fullStory {
		r := &replicas{T: t, Rand: random}
		applied := []int{1, 1, 1, 1}
		if m == checker.Coordination {
			applied = applied[:2]
		}
		const changes = 5
		maxApplied := slices.Repeat([]int{changes}, len(applied))
		switch r.IntN(3) {
		case 0:
			maxApplied[r.IntN(len(maxApplied))] = 2
		case 1:
			maxApplied = slices.Repeat([]int{changes - 2}, len(applied))
		}
		goesBack := r.IntN(3) == 0
		for n := 1; n <= changes; n++ {
			r.operate(dialect.change, n, "n0", "")
			for replica := range applied {
				applied[replica] = min(maxApplied[replica], max(applied[replica], n-r.IntN(2)))
				if goesBack && r.IntN(8) == 0 {
					applied[replica] = 1
				}
				r.readAt(dialect.read, replica, applied[replica])
			}
		}
		r.record(histories.Event{Process: histories.Nemesis, Type: histories.Info, F: "final-reads"})
		for replica := range applied {
			r.readAt(dialect.read, replica, maxApplied[replica])
		}
		return fullStory{model: m, events: r.events}
	}
}

func (r *replicas) readAt(read string, replica, applied int) {
	r.operate(read, applied, fmt.Sprint("n", replica%2), []string{"near", "far"}[replica/2])
}

func (r *replicas) operate(template string, n int, node, path string) {
	client := r.IntN(len(r.polled))
	var all, names, messages string
	for i := 1; i <= n; i++ {
		all += fmt.Sprint(" ", i)
		names += fmt.Sprint(" :a", i)
		if i > r.polled[client] && path != "" {
			messages += fmt.Sprintf("[%d %d]", i, i)
			r.polled[client] = i + []int{-1, 1, 0}[min(2, r.IntN(12))] // a consumer may go back, or skip a message
		}
	}
	step := strings.NewReplacer("$ALL", all, "$NAMES", names, "$NEW", messages, "$N", fmt.Sprint(n)).Replace(template)
	for _, e := range script.Events(r, step) {
		r.record(histories.Event{
			Process: histories.Process{Client: client}, Type: e.Type, F: e.F, Value: e.Value, Node: node, Path: path,
		})
	}
}

func (r *replicas) record(e histories.Event) {
	e.Time = int64(len(r.events)) * 100e6
	r.events = append(r.events, e)
}
