package asyncstore

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

var nodes = []string{"a", "b", "c"}

// step is an operation of a client, or an event of the cluster.
type step struct {
	begin, end time.Duration
	// isRecorded says whether some evidence includes the step.
	isRecorded func(Evidence) bool
	// event is the text of an event. The other fields are for operations.
	event string

	client                    int
	node, function, key, path string
	// value is what was written or read, and expected is the condition of a compare-and-set.
	value, expected string
	outcome         string // "ok", "fail" or "info"
	// number counts the writes from 1. It is 0 in a read.
	number int
	// state has the writes of the key that the node had after the operation.
	state []*step
	// ledEpoch is the epoch in which the node believed that it led the key, or 0.
	ledEpoch         int
	isRightfulLeader bool
	// isLast marks the final reads, and the healing before them.
	isLast bool
	// wasDropped is set if the write took effect, and some rightful leader did not have it.
	wasDropped bool
}

// group replicates some keys. During a partition, deposed is its old leader, which still believes that it leads.
type group struct {
	scope           string // the field that limits an event to the group
	leader, deposed string
	epoch           int
	logs            map[string][]*step
}

type store struct {
	Run
	dice
	groups map[string]*group // by key
	cutOff string
	writes int
	// now is when the last step took effect. No operation begins before lastEvent, or before its client is idle.
	now, lastEvent time.Duration
	idleFrom       map[int]time.Duration
	isEnding       bool
}

func always(Evidence) bool             { return true }
func withLeaders(e Evidence) bool      { return e.Leaders }
func withFaults(e Evidence) bool       { return e.Faults }
func withFurtherReads(e Evidence) bool { return e.FurtherReads }

func newStore(d dice, f Features) *store {
	s := &store{Run: Run{Features: f}, dice: d, groups: map[string]*group{}, idleFrom: map[int]time.Duration{}}
	s.announce(withLeaders, "members a b c")
	if f.Owners {
		s.Paths = []string{"p", "q"}[:len(f.Paths)]
		s.announce(always, "ordered-per-key "+strings.Join(s.Paths, " "))
	}
	for i, key := range f.Keys {
		if i > 0 && !f.Owners {
			s.groups[key] = s.groups["x"]
			continue
		}
		g := &group{logs: map[string][]*step{}}
		if f.Owners {
			g.scope = " key=" + key
		}
		s.groups[key] = g
		s.elect(g, nodes[i])
	}
	return s
}

func simulate(d dice, f Features) *Run {
	s := newStore(d, f)
	s.writeConcurrently()
	for range 5 + s.IntN(20) {
		s.now += oneOf[time.Duration](d, 5, 50, 300, 3000) * time.Millisecond
		switch n := s.IntN(100); {
		case n < 35:
			s.writeConcurrently()
		case n < 65:
			s.readAnywhere()
		case n < 85:
			s.readAnywhere().isRecorded = withFurtherReads
		case s.cutOff == "":
			s.failOver()
		default:
			s.heal()
		}
	}
	s.readAnywhere()
	s.readFinally()
	return s.finish()
}

func (s *store) finish() *Run {
	for _, key := range s.Keys {
		s.kept = append(s.kept, s.stateAt(s.groups[key].leader, key)...)
	}
	return &s.Run
}

func (s *store) add(st *step) {
	if s.WholeMilliseconds {
		st.begin = st.begin.Truncate(time.Millisecond)
		st.end = st.end.Truncate(time.Millisecond)
	}
	st.isLast = s.isEnding
	s.steps = append(s.steps, st)
}

// announce adds an event, once all operations have ended.
func (s *store) announce(isRecorded func(Evidence) bool, event string) {
	s.now += s.Latency + 2*time.Millisecond
	s.lastEvent = s.now
	s.add(&step{begin: s.now, isRecorded: isRecorded, event: event})
}

// request adds an operation that takes effect now.
func (s *store) request(client int, node, key string) *step {
	s.now = max(s.now, s.idleFrom[client]) + s.upTo(s.Latency/2)
	g := s.groups[key]
	op := &step{client: client, node: node, key: key, outcome: "ok", isRecorded: always, isRightfulLeader: node == g.leader}
	op.begin = max(s.now-s.upTo(s.Latency), s.idleFrom[client], s.lastEvent)
	op.end = s.now + s.upTo(s.Latency)
	op.state = s.stateAt(node, key)
	switch node {
	case g.leader:
		op.ledEpoch = g.epoch
	case g.deposed:
		op.ledEpoch = g.epoch - 1
	}
	s.idleFrom[client] = op.end
	s.add(op)
	return op
}

func (s *store) stateAt(node, key string) []*step {
	return slices.DeleteFunc(slices.Clone(s.groups[key].logs[node]), func(w *step) bool { return w.key != key })
}

func (s *store) isStuck(node string) bool { return s.HasStuckNode && node == "c" }

func (s *store) writeConcurrently() {
	for range 1 + s.IntN(s.Writers) {
		key := oneOf(s.dice, s.Keys...)
		g := s.groups[key]
		if g.deposed != "" && s.chance(25) {
			s.write(g.deposed, key)
		} else {
			s.write(g.leader, key)
		}
		s.replicate(g, 70)
		if s.Writers > 1 && s.chance(15) {
			s.readAnywhere()
		}
	}
}

func (s *store) write(node, key string) {
	g := s.groups[key]
	w := s.request(s.IntN(s.Writers), node, key)
	s.writes++
	w.number = s.writes
	s.chooseChange(w)
	applies := (node == g.leader || !s.SafeFailovers) && (w.function != "cas" || w.expected == s.valueOf(w.state))
	if !applies {
		w.outcome = "fail"
	}
	if s.Timeouts && s.chance(20) {
		w.outcome = "info"
		applies = applies && s.chance(60)
	}
	if applies {
		g.logs[node] = append(slices.Clip(g.logs[node]), w)
		w.state = append(w.state, w)
		w.wasDropped = node != g.leader
	}
}

func (s *store) chooseChange(w *step) {
	w.function = "write"
	w.value = fmt.Sprint(w.number)
	switch {
	case s.Kind == "count":
		w.value = "1"
	case s.RepeatedValues:
		w.value = fmt.Sprint(1 + s.IntN(3))
	case s.Appends:
		w.value = fmt.Sprintf(`"%d,"`, w.number)
	}
	switch {
	case s.Kind != "write":
		w.function = "add"
	case s.Appends && s.chance(60):
		w.function = "append"
	case s.Deletes && s.chance(25):
		w.function = "delete"
		w.value = "nil"
	case s.CompareAndSets && len(w.state) > 0 && s.chance(50):
		w.function = "cas"
		w.expected = s.valueOf(w.state[:len(w.state)-oneOf(s.dice, 0, 0, 0, 1)])
	}
}

// valueOf returns what a read returns after some writes of a key.
func (f Features) valueOf(state []*step) string {
	var parts []string
	for _, w := range state {
		if w.function != "add" && w.function != "append" {
			parts = nil
		}
		if w.function != "delete" {
			parts = append(parts, w.value)
		}
	}
	switch f.Kind {
	case "add":
		return fmt.Sprint(parts)
	case "count":
		return fmt.Sprint(len(parts))
	}
	return cmp.Or(strings.ReplaceAll(strings.Join(parts, ""), `""`, ""), "nil")
}

// replicate lets each connected follower catch up, with a chance in percent.
func (s *store) replicate(g *group, percent int) {
	for _, follower := range nodes {
		if follower != s.cutOff && !s.isStuck(follower) && s.chance(percent) {
			g.logs[follower] = g.logs[g.leader]
		}
	}
}

func (s *store) readAnywhere() *step {
	return s.read(oneOf(s.dice, nodes...), oneOf(s.dice, s.Keys...), oneOf(s.dice, s.Paths...))
}

func (s *store) read(node, key, path string) *step {
	r := s.request(s.Writers+slices.Index(nodes, node), node, key)
	r.function = "read"
	r.path = path
	r.value = s.valueOf(r.state)
	return r
}

// failOver cuts off the leader of x. Every group that it led elects another node.
func (s *store) failOver() {
	s.cutOff = s.groups["x"].leader
	s.announce(withFaults, "start-isolate "+s.cutOff)
	s.now += 150 * time.Millisecond
	candidates := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return n == s.cutOff || s.isStuck(n) })
	for _, key := range s.Keys {
		g := s.groups[key]
		if g.leader != s.cutOff {
			continue
		}
		g.deposed = g.leader
		s.elect(g, oneOf(s.dice, candidates...))
		if s.SafeFailovers {
			g.logs[g.leader] = g.logs[g.deposed]
		}
		for _, w := range g.logs[g.deposed] {
			w.wasDropped = w.wasDropped || !slices.Contains(g.logs[g.leader], w)
		}
	}
}

func (s *store) elect(g *group, node string) {
	g.leader = node
	g.epoch++
	s.announce(withLeaders, fmt.Sprintf("%s leads%s epoch=%d", node, g.scope, g.epoch))
}

func (s *store) heal() {
	s.announce(withFaults, "stop-isolate "+s.cutOff)
	for _, key := range s.Keys {
		g := s.groups[key]
		if g.deposed != "" {
			s.announce(withLeaders, g.deposed+" resigns"+g.scope)
		}
		g.logs[s.cutOff] = g.logs[g.leader]
		g.deposed = ""
	}
	s.cutOff = ""
}

func (s *store) readFinally() {
	s.isEnding = true
	if s.cutOff != "" {
		s.heal()
	}
	s.now += 500 * time.Millisecond
	s.announce(always, "final-reads")
	for _, node := range nodes {
		if s.isStuck(node) && s.chance(70) {
			continue
		}
		for _, key := range s.Keys {
			s.replicate(s.groups[key], 100)
			for _, path := range s.Paths {
				s.read(node, key, path)
			}
		}
	}
}
