package divergencetest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
)

// defect is what a store does wrong.
type defect int

const (
	skips defect = iota
	reorders
	rollsBack
	loses
	invents
	splits
	getsStuck
	defects
)

// replica is one copy of the data.
type replica struct {
	node, path string
	applied    []*access
	next       int // its position in the log of the store
	isStuck    bool
}

// store is a log of changes, and replicas that apply it.
type store struct {
	*history
	random    *rand.Rand
	log       []*access
	committed []*access // also what the log has lost, or only one replica took
	replicas  []*replica
	now       float64
	dead      string
	counter   int
	// overlap is how many steps an operation may last.
	overlap                             float64
	repeats, isFlaky, hasCAS, hasDelete bool
	// isAtomic is set if replicas apply whole transactions.
	isAtomic bool
}

func (s *store) oneIn(n int) bool { return s.random.IntN(n) == 0 }

func pick[T any](s *store, of ...T) T { return of[s.random.IntN(len(of))] }

// draw returns the history of a store with one or two defects.
func draw(of data, seed int) *history {
	s := &store{history: &history{data: of, initial: "nil"}, random: rand.New(rand.NewPCG(uint64(seed), 1))}
	s.configure()
	own := []defect{defect(s.random.IntN(int(defects)))}
	if s.oneIn(4) {
		own = append(own, defect(s.random.IntN(int(defects))))
	}
	hasKills := s.hasNodes && s.oneIn(3)
	for range 10 + s.random.IntN(40) {
		s.now++
		r := pick(s, s.replicas...)
		switch {
		case hasKills && s.oneIn(8):
			s.killOrRestart(r.node)
		case r.node == s.dead:
		case s.oneIn(7):
			s.misbehave(r, pick(s, own...))
		case s.oneIn(3):
			s.write(r)
		default:
			s.catchUp(r, s.random.IntN(4))
			s.read(r, pick(s, s.keys...))
		}
	}
	if s.oneIn(2) {
		s.readFinally()
	}
	if (of == registers || of == versions) && !s.hasDelete && s.oneIn(4) {
		s.systemLog = s.log
	}
	s.number()
	return s.history
}

func (s *store) configure() {
	s.keys = []string{"x", "y", "z"}[:pick(s, 1, 2, 2, 3)]
	s.tickMS = pick(s, 0, 30, 100, 100, 100)
	s.hasNodes = !s.oneIn(6)
	s.overlap = pick(s, 0.4, 2, 5)
	s.isFlaky = s.oneIn(2)
	switch s.data {
	case registers, versions:
		s.repeats = s.oneIn(4)
		s.hasCAS = s.oneIn(4)
		s.hasDelete = s.data == registers && s.oneIn(6)
		s.initial = pick(s, "nil", "nil", "0")
	case lists, transactions:
		s.isAtomic = !s.oneIn(8)
	case counters:
		s.repeats = s.oneIn(2)
		s.initial = pick(s, "0", "0", "5")
	case leaderships:
		s.hasOffsets = s.oneIn(2)
	}
	paths := []string{""}
	if s.data != logs && s.oneIn(4) {
		paths = []string{"p", "q"}
		s.onlyPaths = pick(s, nil, nil, nil, paths, paths[1:])
	}
	if s.oneIn(8) {
		s.allowed = pick(s, "regress", "fork", "stuck", "phantom", "lost")
	}
	for _, node := range []string{"n1", "n2", "n3"}[:pick(s, 2, 3)] {
		for _, path := range paths {
			s.replicas = append(s.replicas, &replica{node: node, path: path})
		}
	}
}

func (s *store) killOrRestart(node string) {
	if s.dead == "" {
		s.events = append(s.events, event{at: s.now, fault: "start-kill " + node})
		s.dead = node
		return
	}
	s.events = append(s.events, event{at: s.now, fault: "stop-kill " + s.dead})
	s.dead = ""
}

func (s *store) readFinally() {
	s.now += 10
	if s.dead != "" {
		s.killOrRestart(s.dead)
	}
	s.events = append(s.events, event{at: s.now + 1, fault: finalReads})
	s.now += 10
	for _, r := range s.replicas {
		s.catchUp(r, len(s.log))
		for _, key := range s.keys {
			s.now++
			s.read(r, key)
		}
	}
}

func (s *store) catchUp(r *replica, changes int) {
	if !r.isStuck {
		end := min(len(s.log), r.next+changes)
		for s.isAtomic && 0 < end && end < len(s.log) && s.log[end].operation == s.log[end-1].operation {
			end++
		}
		r.applied = append(r.applied, s.log[r.next:end]...)
		r.next = end
	}
}

func (s *store) misbehave(r *replica, d defect) {
	switch d {
	case skips:
		r.next = min(len(s.log), r.next+1)
	case reorders:
		s.write(r)
		s.write(r)
		s.catchUp(r, max(0, len(s.log)-r.next-2))
		for _, change := range slices.Backward(s.log[r.next:]) {
			r.applied = append(r.applied, change)
			for _, peer := range []*replica{r, pick(s, s.replicas...)} {
				s.now += s.overlap
				s.read(peer, change.key)
			}
		}
		r.next = len(s.log)
	case rollsBack:
		r.next = s.random.IntN(r.next + 1)
		r.applied = slices.Clone(s.log[:r.next])
	case loses:
		s.log = s.log[:max(0, len(s.log)-1)]
		for _, r := range s.replicas {
			r.next = min(r.next, len(s.log))
			r.applied = slices.Clone(s.log[:r.next])
		}
	case invents:
		change := s.newChange(r.applied, pick(s, s.keys...))
		r.applied = append(r.applied, change)
		if s.oneIn(2) {
			s.record(r, "fail", change)
		}
	case splits:
		change := s.newChange(r.applied, pick(s, s.keys...))
		r.applied = append(r.applied, change)
		r.isStuck = s.oneIn(2)
		s.committed = append(s.committed, change)
		s.record(r, "ok", change)
	case getsStuck:
		r.isStuck = true
	}
}

// newChange returns a write that follows some changes.
func (s *store) newChange(before []*access, key string) *access {
	s.counter++
	old := s.state(before, key)
	change := &access{key: key, isWrite: true, value: strconv.Itoa(s.counter), version: old.version + 1}
	switch {
	case s.data == leaderships:
		change.value = fmt.Sprintf("n%d/%d", pick(s, 1, 2, 3), change.version)
	case s.data == counters && s.hasNodes && s.repeats && s.oneIn(20):
		change.value = "-1"
	case s.repeats:
		change.value = pick(s, "1", "2", "3")
	case s.data == counters:
		change.value = strconv.Itoa(1 << (s.counter % 10))
	case s.hasDelete && s.oneIn(4):
		change.value = "nil"
	}
	if s.hasCAS && change.value != "nil" && s.oneIn(2) {
		change.expected = old.value
	}
	return change
}

// state returns what a read of a key gets after some changes.
func (s *store) state(changes []*access, key string) *access {
	read := &access{key: key, value: s.initial}
	for _, change := range changes {
		if change.key != key {
			continue
		}
		read.version = change.version
		read.elements = append(read.elements, change.value)
		if s.data == counters {
			read.value = strconv.Itoa(number(read.value) + number(change.value))
		} else {
			read.value = change.value
		}
	}
	switch s.data {
	case sets:
		slices.Sort(read.elements)
		list := fmt.Sprint(read.elements)
		read.value = "#{" + list[1:len(list)-1] + "}"
	case lists:
		read.value = fmt.Sprint(read.elements)
	}
	return read
}

func (s *store) write(r *replica) {
	steps := []*access{s.newChange(s.log, pick(s, s.keys...))}
	if s.data.hasTransactions() && s.oneIn(3) {
		steps = append(steps, s.newChange(s.log, pick(s, s.keys...)))
	}
	outcome := "ok"
	if s.isFlaky {
		outcome = pick(s, "ok", "ok", "ok", "ok", "info", "fail")
	}
	changes := steps
	if s.data.hasTransactions() && s.oneIn(5) {
		steps = append(steps, s.state(slices.Concat(s.log, changes), pick(s, s.keys...)))
	}
	if outcome == "ok" || (outcome == "info" && s.oneIn(2)) {
		s.log = append(s.log, changes...)
		s.committed = append(s.committed, changes...)
	}
	s.record(r, outcome, steps...)
}

func (s *store) read(r *replica, key string) {
	steps := []*access{s.state(r.applied, key)}
	switch {
	case r.node == s.dead:
		return
	case s.data == logs:
		steps = nil
		for _, change := range r.applied {
			if change.key == key {
				steps = append(steps, &access{key: key, value: change.value, version: change.version})
			}
		}
		if steps == nil {
			return
		}
	case s.data.hasTransactions() && s.oneIn(2):
		steps = append(steps, s.state(r.applied, pick(s, s.keys...)))
	}
	outcome := "ok"
	if s.isFlaky && s.oneIn(12) {
		outcome = pick(s, "info", "fail")
	}
	s.record(r, outcome, steps...)
}

// record adds an operation that takes effect now.
func (s *store) record(r *replica, outcome string, steps ...*access) {
	op := &operation{client: slices.Index(s.replicas, r), outcome: outcome, steps: steps, offset: r.next}
	for _, change := range s.committed {
		isBelowOffset := slices.Contains(s.log[:r.next], change)
		isNewer := change.key == steps[0].key && change.version > steps[0].version
		if isNewer || !isBelowOffset || !slices.Contains(r.applied, change) {
			op.recordsBehind++
		}
	}
	if s.hasNodes {
		op.node = r.node
	}
	if !steps[0].isWrite {
		op.path = r.path
	}
	for _, step := range steps {
		step.operation = op
	}
	s.events = append(s.events,
		event{at: s.now - s.random.Float64()*s.overlap, op: op, isInvoke: true},
		event{at: s.now + s.random.Float64()*s.overlap, op: op})
}
