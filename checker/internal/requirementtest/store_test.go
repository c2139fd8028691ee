package requirementtest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// storeDefect is what is wrong with a simulated store.
type storeDefect string

const (
	healthyStore storeDefect = "no defect"
	// A leader that is cut off goes on serving reads until it hears of its successor. In a split brain it takes writes too.
	leaderNeverGivesUp storeDefect = "a leader that never gives up"
	splitBrain         storeDefect = "a split brain"
	// The leader acknowledges a write that it has not replicated, and is then cut off.
	losesWrite storeDefect = "a lost write"
	// The node c stops applying changes for good.
	stuckReplica storeDefect = "a stuck replica"
)

// A store works in ticks. The time before the first tick is kept for irrelevant operations.
const (
	tickLength = 500 // milliseconds
	firstTick  = 2
	// ticksUntilStuck is how long a connected node must have lacked a write before the lag counts as evidence of a defect.
	ticksUntilStuck = 24
)

var (
	staleLeader = checker.Requirement{About: verdicts.AboutStaleLeader}
	divergence  = checker.Requirement{About: verdicts.AboutDivergence}
	lostWrites  = checker.Requirement{About: verdicts.AboutLostWrites}
	untested    = checker.Requirement{About: verdicts.AboutUntested}
)

// storeSettings say what happens to a store, and what its history records. Times are ticks.
type storeSettings struct {
	Defect storeDefect
	Data   dataType
	Keys   []string
	// OnlyLeadersRead is set if followers refuse reads. Otherwise they answer, and may lag by one tick.
	OnlyLeadersRead bool

	// The leader a is cut off from Cut to Heal, and b is elected at Election. The fault names the nodes of CutSide.
	Cut, Election, Heal int
	CutSide             string
	// The node SecondTarget, if there is one, is cut off later, too briefly for another election.
	SecondTarget          string
	SecondCut, SecondHeal int
	// End is the last tick that is recorded.
	End int

	RecordsLeaders, RecordsResignations, RecordsFaults, HasFinalReads bool

	// AnswersHaveTerms is set if each answer has the role and the term of its node.
	AnswersHaveTerms bool
	// ForwardsWrites is set if clients send their writes to the follower c whenever it can reach the leader.
	ForwardsWrites bool
	// HasTimeouts is set if some writes time out. Half of them take effect.
	HasTimeouts bool
}

func drawStoreSettings(random *rand.Rand) storeSettings {
	s := storeSettings{
		Defect:              oneOf(random, healthyStore, leaderNeverGivesUp, splitBrain, losesWrite, stuckReplica),
		Data:                oneOf(random, dataTypes...),
		Keys:                oneOf(random, []string{"x"}, []string{"x", "y"}),
		Cut:                 firstTick + 2 + random.IntN(3),
		CutSide:             oneOf(random, "a", "a", "b c"),
		RecordsLeaders:      chance(random, 85),
		RecordsResignations: chance(random, 70),
		RecordsFaults:       chance(random, 80),
	}
	s.OnlyLeadersRead = s.Defect != stuckReplica && chance(random, 40)
	s.Election = s.Cut + 2
	s.Heal = s.Election + 1 + random.IntN(8)
	s.SecondTarget = oneOf(random, "", "", "b", "c")
	s.SecondCut = s.Election + 1 + random.IntN(4)
	s.SecondHeal = s.SecondCut + 1 + random.IntN(2)
	lastHeal := max(s.Heal, s.SecondHeal)
	s.End = s.Election + random.IntN(lastHeal-s.Election+6)
	if s.Defect == stuckReplica {
		s.End = lastHeal + random.IntN(ticksUntilStuck+8)
	}
	s.HasFinalReads = s.End > lastHeal && chance(random, 50)
	s.AnswersHaveTerms = chance(random, 40)
	if s.AnswersHaveTerms && chance(random, 70) {
		s.RecordsLeaders = false
	}
	s.ForwardsWrites = !s.OnlyLeadersRead && chance(random, 30)
	s.HasTimeouts = chance(random, 30)
	return s
}

// store simulates three nodes, of which a leads first and b next.
type store struct {
	recording
	storeSettings
	random     *rand.Rand
	maxOverlap checker.Requirement

	tick     int
	replicas map[string]replica
	changes  int
	// lost has, for each acknowledged write that b never gets, the replica of a right after that write.
	lost []replica
}

func simulateStore(seed uint64) *recording {
	random := rand.New(rand.NewPCG(seed, 1))
	s := &store{storeSettings: drawStoreSettings(random), random: random, replicas: map[string]replica{}}
	s.about = fmt.Sprintf("store %d: %+v", seed, s.storeSettings)
	s.isHealthy = s.Defect == healthyStore
	s.maxOverlap = checker.Requirement{About: verdicts.AboutOverlap, Limit: drawOverlapLimit(random)}
	s.requirements = []checker.Requirement{staleLeader, divergence, lostWrites, untested, s.maxOverlap}

	s.start()
	for s.tick = firstTick; s.tick <= s.End; s.tick++ {
		s.recordFaults()
		s.recordRoles()
		s.write()
		s.replicate()
		s.read()
	}
	if s.HasFinalReads {
		s.readFinally()
	}
	s.irrelevant = s.irrelevantSteps()
	return &s.recording
}

// at returns a time within the current tick, in milliseconds.
func (s *store) at(offset int) int { return s.tick*tickLength + offset }

func (s *store) start() {
	if s.RecordsLeaders || !s.AnswersHaveTerms {
		s.record(0, "members a b c")
	}
	if s.RecordsLeaders {
		s.record(0, "a leads epoch=1 earliest=0s")
	}
	if s.OnlyLeadersRead {
		s.record(0, "leader-only main writes=true")
	}
	// What counts as the last moment of a short history depends on its length, which irrelevant operations must not change.
	s.recordRefusal(50, "c", "x")
	for i, key := range s.Keys {
		s.apply("a", "a", change{key: key}, firstTick*tickLength-100+10*i)
	}
	s.replicas["b"] = s.replicas["a"]
	s.replicas["c"] = s.replicas["a"]
}

func (s *store) isCutOff(node string) bool {
	if node == "a" {
		return s.Cut <= s.tick && s.tick < s.Heal
	}
	return node == s.SecondTarget && s.SecondCut <= s.tick && s.tick < s.SecondHeal
}

// resignation returns the tick at which a gives up its role.
func (s *store) resignation() int {
	if s.Defect == leaderNeverGivesUp || s.Defect == splitBrain {
		return s.Heal
	}
	return s.Cut + 1
}

// leader returns the node that can commit writes now, or "".
func (s *store) leader() string {
	switch {
	case s.tick < s.Cut:
		return "a"
	case s.tick >= s.Election && !s.isCutOff("b"):
		return "b"
	}
	return ""
}

func (s *store) recordFaults() {
	if !s.RecordsFaults {
		return
	}
	if s.tick == s.Cut {
		s.record(s.at(0), "start-partition %s", s.CutSide)
	}
	if s.tick == s.Heal {
		s.record(s.at(0), "stop-partition %s", s.CutSide)
	}
	if s.SecondTarget != "" && s.tick == s.SecondCut {
		s.record(s.at(5), "start-isolate %s", s.SecondTarget)
	}
	if s.SecondTarget != "" && s.tick == s.SecondHeal {
		s.record(s.at(5), "stop-isolate %s", s.SecondTarget)
	}
}

func (s *store) recordRoles() {
	if s.RecordsLeaders && s.tick == s.Election {
		s.record(s.at(40), "b leads epoch=2 earliest=%dms", s.at(20))
	}
	if s.RecordsLeaders && s.RecordsResignations && s.tick == s.resignation() {
		s.record(s.at(30), "a resigns earliest=%dms", s.at(10))
	}
}

func (s *store) write() {
	isLastBeforeLoss := s.Defect == losesWrite && s.tick == s.Cut-1
	switch leader := s.leader(); {
	case leader == "":
	case !isLastBeforeLoss && s.HasTimeouts && chance(s.random, 30):
		s.timeOut(leader, s.drawChange())
	case isLastBeforeLoss || chance(s.random, 60):
		s.apply(leader, s.nodeForWrites(leader), s.drawChange(), s.at(100))
	}
	writesWhileCutOff := s.Defect == splitBrain && s.isCutOff("a") && chance(s.random, 50)
	if writesWhileCutOff {
		s.apply("a", "a", s.drawChange(), s.at(150))
	}
	if isLastBeforeLoss || writesWhileCutOff {
		s.lost = append(s.lost, s.replicas["a"])
	}
}

func (s *store) drawChange() change {
	return change{key: oneOf(s.random, s.Keys...), isDelete: s.Data == registersWithDeletes && chance(s.random, 25)}
}

// nodeForWrites returns the node to which clients send a write that a leader will commit.
func (s *store) nodeForWrites(leader string) string {
	if s.ForwardsWrites && !s.isCutOff("c") && !s.isStuck("c") {
		return "c"
	}
	return leader
}

// withChange returns the replica that a node would have after one more change.
func (s *store) withChange(node string, c change, at int) replica {
	s.changes++
	c.number = s.changes
	c.acknowledgedAt = at
	return append(slices.Clip(s.replicas[node]), c)
}

// apply commits a change at a leader. The node named asked acknowledges it.
func (s *store) apply(leader, asked string, c change, at int) {
	s.replicas[leader] = s.withChange(leader, c, at)
	s.record(at, "%s %s%s", asked, s.Data.writeText(s.replicas[leader]), s.roleFields(asked))
}

// timeOut records a write without an answer. If it takes effect, a read at the leader shows that at once.
func (s *store) timeOut(leader string, c change) {
	changed := s.withChange(leader, c, s.at(120))
	data := s.Data
	if data == registersWithVersions { // only an answer has a version
		data = registers
	}
	s.record(s.at(100), "%s %s info", leader, data.writeText(changed))
	if chance(s.random, 50) {
		s.replicas[leader] = changed
		s.recordRead(s.at(120), leader, c.key)
	}
}

// roleFields returns what an answer of a node says about its role and its term.
func (s *store) roleFields(node string) string {
	if !s.AnswersHaveTerms {
		return ""
	}
	role := "follower"
	if s.actsAsLeader(node) {
		role = "leader"
	}
	term := 1
	if s.tick >= s.Election && (node != "a" || s.tick >= s.Heal) {
		term = 2
	}
	return fmt.Sprintf(" said-role=%s said-epoch=%d", role, term)
}

func (s *store) actsAsLeader(node string) bool {
	return node == s.leader() || (node == "a" && s.tick < s.resignation())
}

// replicate copies the leader's changes to its followers. The successor b never lags, except for the write that is to be lost.
func (s *store) replicate() {
	leader := s.leader()
	if leader == "" || (s.Defect == losesWrite && s.tick == s.Cut-1) {
		return
	}
	for _, follower := range []string{"a", "b", "c"} {
		lags := follower == "c" && s.tick%2 == 0 && chance(s.random, 50)
		if !lags && !s.isCutOff(follower) && !s.isStuck(follower) {
			s.replicas[follower] = s.replicas[leader]
		}
	}
}

func (s *store) isStuck(node string) bool {
	return s.Defect == stuckReplica && node == "c" && s.tick >= s.Cut
}

func (s *store) read() {
	for i, node := range []string{"a", "b", "c"} {
		key := oneOf(s.random, s.Keys...)
		at := s.at(200 + 20*i)
		actsAsLeader := s.actsAsLeader(node)
		switch {
		case node != "a" && chance(s.random, 30):
		case actsAsLeader || (!s.OnlyLeadersRead && !s.isCutOff(node) && s.leader() != ""):
			s.recordRead(at, node, key)
			s.noteWhatReadShows(node, key, actsAsLeader)
		default:
			s.recordRefusal(at, node, key)
		}
	}
}

func (s *store) recordRefusal(at int, node, key string) {
	if s.Data.isInTransactions() {
		s.record(at, "%s txn [[:r %s nil]] fail path=main", node, key)
	} else {
		s.record(at, "%s read %s nil fail path=main", node, key)
	}
}

func (s *store) recordRead(at int, node, key string) {
	s.record(at, "%s %s path=main%s", node, s.Data.readText(s.replicas[node], key), s.roleFields(node))
}

func (s *store) showsLeaders() bool { return s.RecordsLeaders || s.AnswersHaveTerms }

// noteWhatReadShows decides, from the true state of the store, which defect a read reveals.
func (s *store) noteWhatReadShows(node, key string, actsAsLeader bool) {
	switch {
	case node == "a" && actsAsLeader && s.lacksWriteOfSuccessor("a", key, s.at(tickLength)):
		s.noteEvidence(staleLeader)
		// After a heal that is not recorded, the leader seems to have given up by itself.
		if s.RecordsFaults || s.End < s.Heal {
			s.noteEvidence(s.maxOverlap)
		}
	case node == "b" && actsAsLeader && s.showsLeaders() && s.lacksLostWrite("b", key):
		s.noteEvidence(lostWrites)
	case s.isStuck(node) && s.tick >= max(s.Heal, s.SecondHeal)+ticksUntilStuck && s.lacksWriteOfSuccessor(node, key, s.at(-ticksUntilStuck*tickLength)):
		s.noteEvidence(divergence)
	}
}

// lacksWriteOfSuccessor reports whether a read of a key at a node reveals the lack of a write that b acknowledged before a time.
func (s *store) lacksWriteOfSuccessor(node, key string, before int) bool {
	atSuccessor := s.replicas["b"]
	for i, c := range atSuccessor {
		isOfSuccessor := c.acknowledgedAt > s.Election*tickLength
		if c.key == key && isOfSuccessor && c.acknowledgedAt < before && s.Data.showsLackOf(s.replicas[node], atSuccessor[:i+1]) {
			return true
		}
	}
	return false
}

func (s *store) lacksLostWrite(node, key string) bool {
	return slices.ContainsFunc(s.lost, func(upToLost replica) bool {
		return upToLost[len(upToLost)-1].key == key && s.Data.showsLackOf(s.replicas[node], upToLost)
	})
}

// finalReaders returns the nodes that answer final reads.
func (s *store) finalReaders() []string {
	if s.OnlyLeadersRead {
		return []string{"b"}
	}
	return slices.Sorted(maps.Keys(s.replicas))
}

func (s *store) readFinally() {
	s.record(s.at(0), "final-reads")
	for i, node := range s.finalReaders() {
		if !s.isStuck(node) {
			s.replicas[node] = s.replicas["b"]
		}
		for j, key := range s.Keys {
			s.recordRead(s.at(10+20*i+5*j), node, key)
			if s.lacksLostWrite(node, key) {
				s.noteEvidence(lostWrites)
			}
			if s.lacksWriteOfSuccessor(node, key, s.at(0)) {
				s.noteEvidence(divergence)
			}
		}
	}
}

// irrelevantSteps returns operations that are over before the first tick, and whose values are never read again.
func (s *store) irrelevantSteps() map[string][]string {
	all := map[string][]string{"a healthy key": s.stepsOfHealthyKey()}
	if s.Data != registers && s.Data != registersWithDeletes {
		return all
	}
	all["a retry"] = []string{step(100, "a write x 100 info"), step(200, "a write x 100")}
	all["a reused value"] = []string{step(100, "a write x 100"), step(200, "a write x 101"), step(300, "a write x 100")}
	all["a delete of another key"] = []string{step(100, "a write z 100"), step(200, "a delete key=z"), step(300, "a read z nil path=main")}
	// If the store deletes x itself, an early read of x is relevant: it shows that a later nil is not the initial value.
	if s.Data == registers {
		all["a retry"] = append(all["a retry"], step(300, "a read x 100 path=main"))
		all["an early delete"] = []string{step(100, "a write x 100"), step(200, "a delete key=x"), step(300, "a read x nil path=main")}
	}
	if s.HasFinalReads {
		for i, node := range s.finalReaders() {
			all["a delete of another key"] = append(all["a delete of another key"], step(s.at(100+10*i), "%s read z nil path=main", node))
		}
	}
	return all
}

func (s *store) stepsOfHealthyKey() []string {
	state := replica{{key: "z", number: 100}}
	read := s.Data.readText(state, "z")
	steps := []string{step(100, "a %s", s.Data.writeText(state)), step(200, "a %s path=main", read)}
	if s.HasFinalReads {
		for i, node := range s.finalReaders() {
			steps = append(steps, step(s.at(100+10*i), "%s %s path=main", node, read))
		}
	}
	return steps
}
