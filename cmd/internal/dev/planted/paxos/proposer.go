package paxos

import (
	"maps"
	"time"
)

// leadership is what a leader knows within one ballot.
type leadership struct {
	last      int // the last slot with a proposal
	recovered int // earlier ballots chose nothing after this slot
	overdue   int // what last was at the previous tick
	unsent    []string
	forwarded map[command]bool

	began, heardAt time.Time
	leaseEnd       time.Duration // since began
}

func (s *Store) campaign() {
	ballot := (s.promised/10+1)*10 + 1
	for _, peer := range s.node.Peers {
		if peer < s.node.Name {
			ballot++
		}
	}
	s.raisePromise(ballot)
	s.campaigning = true
	s.broadcast(prepare)
}

func (s *Store) resign() {
	if s.lead != nil {
		s.node.Log.Printf("no longer leading in ballot %d", s.promised)
	}
	s.lead = nil
	s.leadingBallot.Store(0)
	s.campaigning = false
	s.postponeCampaign()
}

// onPromise takes the lead. For each open slot, it proposes the vote of the highest ballot, or else a no-op.
func (s *Store) onPromise(m message) {
	if !s.campaigning || !s.countsAsPromise(m) {
		return
	}
	highest := maps.Clone(s.votes)
	for _, item := range m.items {
		if v := parseVote(item); v.ballot > highest[v.slot].ballot {
			highest[v.slot] = v
		}
	}
	recovered := s.applied
	for slot := range highest {
		recovered = max(recovered, slot)
	}
	now := time.Now()
	s.campaigning = false
	s.lead = &leadership{last: s.applied, recovered: recovered, forwarded: map[command]bool{}, began: now, heardAt: now}
	s.leadingBallot.Store(uint64(s.promised))
	s.node.Log.Printf("leading in ballot %d, with %d open slots after %d", s.promised, recovered-s.applied, s.applied)
	for s.lead.last < recovered {
		if v, ok := highest[s.lead.last+1]; ok {
			s.propose(v.command)
		} else {
			s.propose(noOp)
		}
	}
	s.sendBeat()
}

func (s *Store) leadsIn(ballot int) bool { return s.lead != nil && ballot == s.promised }

func (s *Store) canPropose() bool { return s.lead != nil && s.lead.last < s.applied+maxOpenSlots }

func (s *Store) propose(c command) {
	s.lead.last++
	v := vote{s.lead.last, s.promised, c}
	s.cast(v)
	s.lead.unsent = append(s.lead.unsent, v.text())
}

func (s *Store) repeatProposals() {
	for slot := s.applied + 1; slot <= s.lead.overdue; slot++ {
		if v := s.votes[slot]; s.needsRepeating(v) {
			s.lead.unsent = append(s.lead.unsent, v.text())
		}
	}
	s.lead.overdue = s.lead.last
}

func (s *Store) onAccepted(m message) {
	if !s.leadsIn(m.ballot) {
		return
	}
	for _, item := range m.items {
		if v, ok := s.votes[number(item)]; ok {
			s.choose(v)
		}
	}
}

func (s *Store) onForward(m message) {
	c := command(m.items[0])
	if s.leadsIn(m.ballot) && s.canPropose() && !s.hasProposed(c) {
		s.lead.forwarded[c] = true
		s.propose(c)
	}
}
