package watch

import (
	"cmp"
	"slices"
	"time"
)

// Kind is a way in which brokers can be wrong. The worst come first.
type Kind int

// The kinds.
const (
	// TwoLeaders: brokers name different leaders for one leader epoch.
	TwoLeaders Kind = iota
	// WentBack: a broker reports something older than what it reported before.
	WentBack
	// DeposedServes: a broker serves a partition as its leader after another one was elected.
	DeposedServes
	// Behind: a broker names a leader epoch that was over before the request was sent.
	Behind
	// BehindInLog: a broker has not applied records of the metadata log that others had before
	// the request was sent.
	BehindInLog
	// GhostTopic: a broker has a topic that the others do not have, or have in a
	// different form.
	GhostTopic
	// MissingTopic: a broker lacks a topic that others have.
	MissingTopic
	// Differ: brokers that report no topic ids, or no epochs, name different leaders. Either may
	// be right.
	Differ

	kinds
)

// Misrouted means that the address of a broker leads to another broker. It is about no partition or topic, so State has no count of it.
const Misrouted = kinds

// patience is how many times in a row and for how long an answer must be wrong before it is
// shown, and before it causes an alarm.
type patience struct {
	name        string // in metrics
	rounds      int
	shown, page time.Duration
}

const (
	usualPageAfter = 45 * time.Second
	topicsShown    = 10 * time.Second
	topicsPage     = 10 * time.Minute
	// longSilence is how long a broker may give no answer until its wrong answers count anew.
	longSilence = 30 * time.Second
	backPage    = 10 * time.Second
	// minLasting is how long an answer must have been wrong at the end of a watch to leave it undecided.
	minLasting = 3 * time.Second
)

func (j *Judge) patience(k Kind) patience {
	late := cmp.Or(j.PageAfter, usualPageAfter)
	return [...]patience{
		TwoLeaders:    {"two_leaders", 2, 0, 0},
		WentBack:      {"went_back", 3, 0, min(backPage, late)},
		DeposedServes: {"deposed_leader_serves", 3, 0, late},
		Behind:        {"behind", 3, 0, late},
		BehindInLog:   {"behind_in_log", 3, 0, late},
		GhostTopic:    {"ghost", 3, topicsShown, topicsPage},
		MissingTopic:  {"missing", 3, topicsShown, topicsPage},
		Differ:        {"differ", 3, late, late},
		Misrouted:     {"misrouted", 3, 0, late},
	}[k]
}

// String returns the name of the kind in metrics.
func (k Kind) String() string { return new(Judge).patience(k).name }

// State is the result of a round.
type State struct {
	At      time.Duration // when the brokers were asked
	Brokers []Broker      // by their id
	// Findings are what is wrong and has been for long enough to be shown, the worst
	// first.
	Findings []Finding
	// Topics and Partitions are the numbers that the broker with the most of them lists.
	Topics, Partitions int
	// Blind is why it is unknown whether the brokers agree; empty if it is known.
	Blind string
	// Pending reports that something was wrong that has to be confirmed before it counts.
	Pending bool
	// LastingPending reports that some of that has lasted longer than the differences that any busy cluster has.
	LastingPending bool
	// ChoosesLeadersPerClient reports a product whose brokers name leaders that depend on who asks.
	ChoosesLeadersPerClient bool
	// Restored counts the partitions so far whose epochs went down on all brokers at
	// once.
	Restored int
	// Found counts the partitions and topics so far that were found wrong, by kind.
	Found [kinds]int

	// unverified are the brokers that were wrong, and whose answers no longer show whether they still are.
	unverified []int32
}

// Broker is the state of a broker.
type Broker struct {
	ID      int32
	Silence string
	// NotAsked is Answer.NotAsked.
	NotAsked bool
	// Wrong is for how long it has given wrong answers without interruption.
	Wrong time.Duration
	// Lag is how old its answer was, at least, and LagRecords the number of records of the
	// metadata log that it lacked.
	Lag        time.Duration
	LagRecords int64
	// Partitions counts the partitions that are shown as wrong, by kind.
	Partitions [kinds]int
}

// Finding is one way in which a broker is wrong. If brokers contradict each other, it is about
// no particular broker: Broker is None then.
type Finding struct {
	Kind   Kind
	Broker int32
	// Count is the number of affected partitions, or topics. For Astray of them the broker names
	// another leader than the present one, so that it misleads clients.
	Count, Astray int
	// For is how long this has lasted without interruption, at least.
	For time.Duration
	// Page reports that it has lasted long enough for an alarm.
	Page bool
	// One example: what broker By reported, and what was known before it was asked.
	By          int32
	Topic       string
	Partition   int32
	Said, Known Partition
	// AnsweredBy is the broker to which the address leads, if Kind is Misrouted. It is None for another cluster.
	AnsweredBy int32
}

// The number of first rounds, and of partitions with two leaders in them, that distinguish a
// product whose leaders depend on who asks from a broken cluster.
const (
	firstRounds = 4
	byDesign    = 3
)

func (j *Judge) state(answers []Answer, heard []*Answer) *State {
	s := &State{At: j.now, Restored: j.restored}
	at := map[int32]int{}
	for i := range answers {
		s.Brokers = append(s.Brokers, Broker{ID: answers[i].Broker, Silence: answers[i].Silence, NotAsked: answers[i].NotAsked})
	}
	slices.SortFunc(s.Brokers, func(a, b Broker) int { return cmp.Compare(a.ID, b.ID) })
	for i, b := range s.Brokers {
		at[b.ID] = i
	}
	for _, a := range heard {
		partitions := 0
		for i := range a.Topics {
			partitions += len(a.Topics[i].Partitions)
		}
		s.Topics, s.Partitions = max(s.Topics, len(a.Topics)), max(s.Partitions, partitions)
		if a.Offset >= 0 {
			s.Brokers[at[a.Broker]].LagRecords = max(0, j.log.known-a.Offset)
		}
	}
	asked := s.Partitions
	if j.part == nil {
		j.allTopics, j.allPartitions = s.Topics, s.Partitions
	}
	s.Topics, s.Partitions = j.allTopics, j.allPartitions
	j.findMisrouted(s, answers)
	j.gather(s, at, asked)
	switch {
	case len(heard) == 0:
		s.Blind = "no broker answers"
	case len(heard) == 1:
		s.Blind = "only one broker answers, and there is nothing to compare it with"
	case s.Topics == 0:
		s.Blind = "no topic is visible; is there one, and may this user describe topics?"
	case j.guesses:
		s.Blind = "leaders depend on who asks, so brokers of this product cannot contradict each other"
	}
	s.Found = j.found
	s.ChoosesLeadersPerClient = j.guesses
	return s
}

// gather turns what is wrong into findings. This round was about as many partitions as asked says.
func (j *Judge) gather(s *State, at map[int32]int, asked int) {
	type about struct {
		kind   Kind
		broker int32
	}
	findings := map[about]*Finding{}
	disputed := map[spot]bool{} // partitions, whichever broker is wrong
	for x, w := range j.wrong {
		if x.kind == TwoLeaders && w.last == j.round {
			x.broker = None
			disputed[x] = true
		}
	}
	if j.round <= firstRounds && len(disputed) >= byDesign && 2*len(disputed) >= asked {
		j.guesses = true
	}
	clear(disputed)
	for x, w := range j.wrong {
		if w.isUnverified && !slices.Contains(s.unverified, x.broker) {
			s.unverified = append(s.unverified, x.broker)
		}
		if w.silent {
			continue
		}
		p, lasts := j.patience(x.kind), j.now-w.since
		b := &s.Brokers[at[x.broker]]
		if x.kind == WentBack || x.kind == DeposedServes || x.kind == Behind || x.kind == BehindInLog {
			b.Wrong, b.Lag = max(b.Wrong, lasts, 1), max(b.Lag, w.lag)
		}
		if x.kind == TwoLeaders && j.guesses {
			continue
		}
		if w.times < p.rounds || lasts < p.shown {
			s.Pending = true
			s.LastingPending = s.LastingPending || lasts >= minLasting || w.times == j.round
			continue
		}
		if !w.shown {
			w.shown = true
			j.found[x.kind]++
		}
		b.Partitions[x.kind]++
		of, by := about{x.kind, x.broker}, x.broker
		if x.kind == TwoLeaders || x.kind == Differ {
			of.broker, x.broker = None, None
		}
		f := findings[of]
		if f == nil {
			f = &Finding{Kind: x.kind, Broker: of.broker, For: -1}
			findings[of] = f
		}
		astray := w.known.Leader != w.said.Leader
		if !disputed[x] {
			f.Count++
			if astray {
				f.Astray++
			}
		}
		if x.broker == None {
			disputed[x] = true
		}
		// Of the possible examples, one that misleads clients is the most useful.
		take := cmp.Or(cmp.Compare(f.Topic, w.topic), cmp.Compare(f.Partition, x.partition), cmp.Compare(f.By, by)) > 0
		if plain := f.Said.Leader == f.Known.Leader; astray == plain {
			take = astray
		}
		if take || f.For < 0 {
			f.By, f.Topic, f.Partition, f.Said, f.Known = by, w.topic, x.partition, w.said, w.known
		}
		f.For, f.Page = max(f.For, lasts), f.Page || lasts >= p.page
	}
	for _, f := range findings {
		s.Findings = append(s.Findings, *f)
	}
	slices.SortFunc(s.Findings, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Broker, b.Broker))
	})
}
