package requirementtest

import (
	"fmt"
	"math/rand/v2"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// electionDefect is what is wrong with a simulated application. Only the heal of its fault ends the misbehaviour.
type electionDefect string

const (
	healthyElection electionDefect = "no defect"
	// The leader a is cut off, and keeps its role.
	leaderKeepsRole electionDefect = "a leader that never gives up"
	// The leader a is cut off and resigns, but forgets to stop the timer of its job.
	timerGoesOn electionDefect = "a job that outlives the role"
	// The standby b is cut off, and takes the lead because it cannot reach the store.
	standbyLeadsAlone electionDefect = "a standby that leads while it is cut off"
)

// electionSettings say what happens to an election. Times are in milliseconds.
type electionSettings struct {
	Defect electionDefect
	// A leader does a batch of BatchSize jobs when it is elected, and another after each JobInterval.
	JobInterval, BatchSize int
	// An instance is cut off from Cut to Heal, and b takes the lead at Takeover.
	Cut, Takeover, Heal int
	// NamesTargets is false if the fault is recorded without its nodes.
	NamesTargets bool
	// The standby c is cut off from BystanderCut to BystanderHeal, if these are not 0.
	BystanderCut, BystanderHeal int
	End                         int
}

func drawElectionSettings(random *rand.Rand) electionSettings {
	s := electionSettings{
		Defect:       oneOf(random, healthyElection, leaderKeepsRole, timerGoesOn, standbyLeadsAlone),
		JobInterval:  oneOf(random, 500, 2000, 30_000, 60_000),
		BatchSize:    oneOf(random, 1, 1, 4),
		NamesTargets: chance(random, 85),
	}
	// Some leaders are cut off before their second batch. A timer that goes on shows its interval only after two.
	s.Cut = 1003 + random.IntN(3*s.JobInterval/10)*10
	if s.Defect == timerGoesOn {
		s.Cut += s.JobInterval
	}
	s.Takeover = s.Cut + 2002 + 10*random.IntN(200)
	s.Heal = s.Takeover + 302 + 10*random.IntN(max(600, s.JobInterval/5))
	s.End = s.Takeover + 301 + 10*random.IntN(2*(s.Heal-s.Takeover)/10)
	if chance(random, 30) {
		s.BystanderCut = s.Cut + 1 + 10*random.IntN(300)
		s.BystanderHeal = s.BystanderCut + 500 + 10*random.IntN(300)
	}
	return s
}

// election simulates three instances of an application, of which a leads first.
type election struct {
	recording
	electionSettings
}

func simulateElection(seed uint64) *recording {
	random := rand.New(rand.NewPCG(seed, 2))
	e := &election{electionSettings: drawElectionSettings(random)}
	e.about = fmt.Sprintf("election %d: %+v", seed, e.electionSettings)
	e.isHealthy = e.Defect == healthyElection
	limit := drawOverlapLimit(random)
	byRole := []checker.Requirement{staleLeader, {About: verdicts.AboutOverlap, Limit: limit}}
	byWork := []checker.Requirement{{About: verdicts.AboutStaleLeader, ByWork: true}, {About: verdicts.AboutOverlap, Limit: limit, ByWork: true}}
	e.requirements = append(append(e.requirements, byRole...), byWork...)

	e.record(0, "members a b c role=instance")
	e.recordFaults()
	afterHeal := e.Heal + 50
	beforeTakeover := e.Takeover - 1000
	showsDefect := true
	switch e.Defect {
	case healthyElection:
		e.lead("a", 0, beforeTakeover, beforeTakeover)
		e.lead("b", e.Takeover, forever, forever)
		showsDefect = false
	case leaderKeepsRole:
		e.lead("a", 0, afterHeal, afterHeal)
		e.lead("b", e.Takeover, forever, forever)
	case timerGoesOn:
		lastJob := e.lead("a", 0, beforeTakeover, afterHeal)
		e.lead("b", e.Takeover, forever, forever)
		showsDefect = lastJob > e.Takeover+200
	case standbyLeadsAlone:
		e.lead("a", 0, forever, forever)
		e.lead("b", e.Takeover, afterHeal, afterHeal)
	}
	if showsDefect {
		e.mustNotHold = e.requirements
	}
	e.recordEnd()
	e.irrelevant = map[string][]string{
		"a standby that says so": {step(500, "c resigns")},
		"a repeated claim":       {step(500, "a claims")},
	}
	return &e.recording
}

const forever = 1 << 30

// recordIfInTime records a step, unless the recording has ended.
func (e *election) recordIfInTime(at int, format string, arguments ...any) {
	if at < e.End {
		e.record(at, format, arguments...)
	}
}

func (e *election) recordFaults() {
	target := "a"
	if e.Defect == standbyLeadsAlone {
		target = "b"
	}
	if !e.NamesTargets {
		target = ""
	}
	e.recordIfInTime(e.Cut, "start-partition %s", target)
	e.recordIfInTime(e.Heal, "stop-partition %s", target)
	if e.BystanderCut != 0 {
		e.recordIfInTime(e.BystanderCut, "start-isolate c")
		e.recordIfInTime(e.BystanderHeal, "stop-isolate c")
	}
}

// lead records a term of an instance, and returns the time of its last recorded job.
func (e *election) lead(instance string, elected, resigns, stopsWorking int) (lastJob int) {
	e.recordIfInTime(elected, "%s leads", instance)
	e.recordIfInTime(resigns, "%s resigns", instance)
	for batch := elected + 100; batch < min(stopsWorking, e.End); batch += e.JobInterval {
		for job := batch; job < min(batch+10*e.BatchSize, stopsWorking, e.End); job += 10 {
			e.record(job, "%s works", instance)
			lastJob = job
		}
	}
	return lastJob
}

// recordEnd dates the end of the recording by a claim of the rightful leader.
func (e *election) recordEnd() {
	if e.Defect == standbyLeadsAlone {
		e.record(e.End, "a claims")
	} else {
		e.record(e.End, "b claims")
	}
}
