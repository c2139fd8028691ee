package prooftest

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// service is a coordination service with one folder. It sometimes does what it should refuse, or lists the wrong nodes.
type service struct {
	dice
	owners      map[string]int // by node: its session, or 0 if it is not ephemeral
	listings    [][]string     // by zxid
	sessions    [2]int
	epoch       int
	wrong, late float64
}

func (d dice) coordination() input {
	s := service{dice: d, owners: map[string]int{}, listings: [][]string{nil}, sessions: [2]int{1, 2}}
	s.wrong, s.late = oneOf(d, 0.05, 0.2), d.rarely()
	calls, events := d.schedule(5 + d.IntN(12))
	for n, c := range calls {
		slot := d.IntN(len(s.sessions))
		switch draw := d.IntN(10); {
		case c.isFinal || draw < 4:
			s.read(c, s.sessions[slot])
		case draw == 4:
			c.set("close", histories.String("k"), d.edn("{:session :s%d}", s.sessions[slot]), histories.Nil)
			s.endSession(slot)
		case draw < 7:
			s.elect(c, slot)
		default:
			s.change(c, fmt.Sprint("a", n), s.sessions[slot])
		}
	}
	return input{history: d.build(events), options: checker.Options{Model: checker.Coordination}}
}

// commit returns the zxid that the client hears.
func (s *service) commit() int {
	s.listings = append(s.listings, slices.Sorted(maps.Keys(s.owners)))
	if s.chance(s.wrong / 4) {
		return s.IntN(len(s.listings))
	}
	return len(s.listings) - 1
}

func (s *service) endSession(slot int) {
	for _, name := range slices.Sorted(maps.Keys(s.owners)) {
		if s.owners[name] == s.sessions[slot] && !s.chance(2*s.wrong) {
			delete(s.owners, name)
		}
	}
	s.sessions[slot] += len(s.sessions)
	s.commit()
}

func (s *service) elect(c call, slot int) {
	if leader := slices.Index(s.sessions[:], s.owners["l"]); leader >= 0 && !s.chance(s.wrong) {
		s.endSession(leader)
	}
	if s.takesEffect(c, s.wrong) {
		s.owners["l"] = s.sessions[slot]
		s.epoch++
	}
	request := s.edn("{:name :l :session :s%d}", s.sessions[slot])
	c.set("elect", histories.String("k"), request, s.edn("{:zxid %d :epoch %d}", s.commit(), max(s.epoch, 1)))
}

// change creates a node with the given name, or deletes the first one.
func (s *service) change(c call, name string, session int) {
	epoch := oneOf(s.dice, 0, s.epoch)
	if s.chance(s.wrong) {
		epoch = s.IntN(s.epoch + 2)
	}
	function := "create"
	fields := fmt.Sprintf(":session :s%d :epoch %d", session, epoch)
	takesEffect := s.takesEffect(c, s.wrong)
	if listed := s.listings[len(s.listings)-1]; len(listed) > 0 && listed[0] != "l" && s.chance(0.4) {
		function = "delete"
		name = listed[0]
		if takesEffect {
			delete(s.owners, name)
		}
	} else {
		owner := oneOf(s.dice, 0, session, session)
		fields += fmt.Sprint(" :ephemeral ", owner != 0)
		if takesEffect {
			s.owners[name] = owner
		}
	}
	c.set(function, histories.String("k"), s.edn("{:name :%s %s}", name, fields), s.edn("{:zxid %d}", s.commit()))
}

func (s *service) read(c call, session int) {
	zxid := len(s.listings) - 1
	if s.chance(s.late) {
		zxid = s.IntN(len(s.listings))
	}
	listed := s.listings[zxid]
	if s.chance(s.wrong) {
		listed = oneOf(s.dice, s.listings...)
	}
	if s.chance(s.wrong / 4) {
		listed = append(slices.Clone(listed), fmt.Sprint("a", s.IntN(8)))
	}
	watch := oneOf(s.dice, "", fmt.Sprintf(":session :s%d :notified %v", session, !s.chance(s.wrong)))
	c.set("read", histories.String("k"), histories.Nil, s.edn("{:zxid %d :children %q %s}", zxid, listed, watch))
}
