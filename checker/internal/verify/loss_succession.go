package verify

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// succession says which node led a key when. A term that is an int is an index into terms.
type succession struct {
	// h has the operations, and recorded has what their answers said.
	h, recorded *histories.History
	terms       []Term
	// namesLeaders is false if the terms, if any, only follow from where the writes went.
	namesLeaders        bool
	areWritesLeaderOnly bool
	termsOfNode         map[string][]int
	termOfEpoch         map[histories.Version]int
	// acks has the acknowledged writes of each node, in order of invocation.
	acks map[string][]*histories.Operation
}

// noTerm is the term of all that precedes the first one.
const noTerm = -1

// successionsOfKeys returns the succession of each key of a replay. Keys with the same leaders share one.
func successionsOfKeys(r *Replay, recorded *histories.History) []*succession {
	h := r.h
	leaderships := LeadershipsOf(recorded)
	areWritesLeaderOnly := recorded.LeaderOnly().Writes
	all := map[*Leadership]*succession{}
	ofKey := make([]*succession, len(h.Keys))
	for key, name := range h.Keys {
		led := cmp.Or(leaderships.byKey[name], leaderships.All[0])
		if all[led] == nil {
			all[led] = &succession{
				h: h, recorded: recorded, namesLeaders: len(led.Terms) > 0, areWritesLeaderOnly: areWritesLeaderOnly,
				termsOfNode: map[string][]int{}, termOfEpoch: map[histories.Version]int{}, acks: map[string][]*histories.Operation{},
			}
		}
		ofKey[key] = all[led]
	}
	for i := range h.Operations {
		if op := &h.Operations[i]; r.isAcknowledgedWrite(op) {
			acks := ofKey[op.Key].acks
			acks[h.Nodes[op.Node]] = append(acks[h.Nodes[op.Node]], op)
		}
	}
	for led, s := range all {
		if s.namesLeaders {
			s.addElectedTerms(led.Terms)
		} else {
			s.addTermsOfWriters()
		}
	}
	return ofKey
}

func (s *succession) add(t Term) {
	s.termsOfNode[t.Node] = append(s.termsOfNode[t.Node], len(s.terms))
	if _, hasEpoch := t.Epoch.Get(); hasEpoch {
		s.termOfEpoch[t.Epoch] = len(s.terms)
	}
	s.terms = append(s.terms, t)
}

// addElectedTerms leaves out the terms that are only a deposed leader's further answers. Without epochs, an old leader
// counts as elected again if it acknowledges a write, and the node that had replaced it does not answer as leader next.
func (s *succession) addElectedTerms(terms []Term) {
	for n, t := range terms {
		if !t.MayBeOld {
			s.add(t)
			continue
		}
		latest := s.terms[len(s.terms)-1].Node
		end := histories.Open
		successorGoesOn := false
		if n+1 < len(terms) {
			end = terms[n+1].Began.Position
			successorGoesOn = terms[n+1].MayBeOld && terms[n+1].Node == latest
		}
		takesWrites := slices.ContainsFunc(s.acksBetween(t.Node, terms[n-1].Began.Position, end), func(write *histories.Operation) bool {
			return write.Completed >= t.Began.Position && s.recorded.RoleAnswerOf(write).Role == histories.LeaderRole
		})
		if t.Node != latest && takesWrites && !successorGoesOn {
			s.add(t)
			continue
		}
		own := s.termsOfNode[t.Node]
		s.terms[own[len(own)-1]].Resigned = t.Resigned
	}
}

// addTermsOfWriters is for a history that names no leader. Each node's time of acknowledging writes is then a term, unless
// nodes take turns with writes. Those forward them, so that a change of the node means nothing.
func (s *succession) addTermsOfWriters() {
	if len(s.acks[""]) > 0 { // the node of some write is not known
		return
	}
	var periods [][]*histories.Operation
	for _, acks := range s.acks {
		periods = append(periods, acks)
	}
	slices.SortFunc(periods, func(a, b []*histories.Operation) int { return cmp.Compare(a[0].Invoked, b[0].Invoked) })
	for n := 1; n < len(periods); n++ {
		if previous := periods[n-1]; previous[len(previous)-1].Invoked > periods[n][0].Invoked {
			return
		}
	}
	for _, acks := range periods {
		first := acks[0]
		began := histories.Moment{Earliest: first.Call, Latest: first.Call, Position: first.Invoked}
		s.add(Term{Term: histories.Term{Node: s.h.Nodes[first.Node], Began: began}})
	}
}

// acksBetween returns the acknowledged writes that were sent to a node from one position on, and before another.
func (s *succession) acksBetween(node string, from, to int32) []*histories.Operation {
	acks := s.acks[node]
	acks = acks[:sort.Search(len(acks), func(i int) bool { return acks[i].Invoked >= to })]
	return acks[sort.Search(len(acks), func(i int) bool { return acks[i].Invoked >= from }):]
}

// termAt returns the latest term that had been shown at a position.
func (s *succession) termAt(position int32) int {
	return sort.Search(len(s.terms), func(n int) bool { return s.terms[n].Began.Position > position }) - 1
}

// leaderOf returns the node that led in a term, or "" if that is not known or there is no such term.
func (s *succession) leaderOf(term int) string {
	if term < 0 || term >= len(s.terms) {
		return ""
	}
	return s.terms[term].Node
}

// lastTermOf returns the last term that a node led, among those up to a given one.
func (s *succession) lastTermOf(node string, upTo int) int {
	own := s.termsOfNode[node]
	n := sort.SearchInts(own, upTo+1)
	if n == 0 || node == "" {
		return noTerm
	}
	return own[n-1]
}

// termOf returns the term in which an operation was answered. The answer's epoch decides, or else its role. Otherwise it is
// the latest term, or the next one if the operation's node may have begun that before the event "leads" was recorded.
func (s *succession) termOf(op *histories.Operation) int {
	node := s.h.Nodes[op.Node]
	answer := s.recorded.RoleAnswerOf(op)
	if _, hasEpoch := answer.Epoch.Get(); hasEpoch {
		if term, isKnown := s.termOfEpoch[answer.Epoch]; isKnown {
			return term
		}
		return noTerm // only an epoch below one that was shown earlier has no term
	}
	if answer.Role == histories.LeaderRole {
		return s.lastTermOf(node, s.termAt(op.Completed))
	}
	term := s.termAt(op.Invoked)
	if node == "" || answer.Role == histories.FollowerRole || s.leaderOf(term+1) != node {
		return term
	}
	if earliest := s.terms[term+1].Began.Earliest; earliest > 0 && earliest < op.Call {
		return term + 1
	}
	return term
}

// isAtLeader reports whether an operation went to the leader of the latest term.
func (s *succession) isAtLeader(op *histories.Operation) bool {
	term := s.termOf(op)
	return op.Node != 0 && s.leaderOf(term) == s.h.Nodes[op.Node] && term >= s.termAt(op.Invoked)
}

// holder is the node on which a write depends until it is replicated.
type holder struct {
	// node is empty if the history does not say.
	node string
	// term is the one in which it took the write. rival is the first later term of another node, or the number of terms.
	term, rival int
}

// holderOf returns the holder of an acknowledged write.
func (s *succession) holderOf(write *histories.Operation, faults faultList) holder {
	node, term := s.committerOf(write, faults)
	rival := term + 1
	for node != "" && s.leaderOf(rival) == node {
		rival++
	}
	return holder{node: node, term: term, rival: rival}
}

// committerOf returns the node that committed a write, and the term in which it did. The writer is the node that
// acknowledged it. The examples continue "n1 leads".
func (s *succession) committerOf(write *histories.Operation, faults faultList) (node string, term int) {
	writer := s.h.Nodes[write.Node]
	answer := s.recorded.RoleAnswerOf(write)
	_, hasEpoch := answer.Epoch.Get()
	term = s.termOf(write)
	own := s.lastTermOf(writer, term)
	switch {
	case answer.Role == histories.LeaderRole, term == noTerm:
		return writer, term
	case hasEpoch, answer.Role == histories.FollowerRole, own == term:
		return s.leaderOf(term), term
	case own != noTerm && s.keptOldRole(own, write, faults): // "n2 leads; write at n1; n1 resigns"
		return writer, own
	case s.mayHaveTakenOver(term+1, write): // "write at n2; n2 leads"
		return writer, term + 1
	case s.areWritesLeaderOnly && writer != "": // "write at n2", so a term of n2 is missing
		return writer, term
	}
	return s.leaderOf(term), term // "write at n2", which forwarded it
}

// keptOldRole reports whether the leader of an earlier term cannot have forwarded a write. It resigned only afterwards, or
// had not resigned and was alone behind a partition.
func (s *succession) keptOldRole(term int, write *histories.Operation, faults faultList) bool {
	t := &s.terms[term]
	if t.Resigned != nil && t.Resigned.Position < write.Completed {
		return false
	}
	if t.Resigned != nil && t.Resigned.Earliest > write.Return {
		return true
	}
	return faults.mayHaveHit(t.Node, write.Invoked, write.Completed, func(f *histories.FaultSpan) bool {
		// A partition whose end is not recorded may have been over.
		spansWrite := f.Start < write.Invoked && f.Stop > write.Completed && f.Stop != histories.Open
		return cuts(f) && len(f.Targets) == 1 && spansWrite
	})
}

// mayHaveTakenOver reports whether the node of a write may have begun a term before that was recorded. It had not if the
// previous leader acknowledged a later write.
func (s *succession) mayHaveTakenOver(term int, write *histories.Operation) bool {
	if write.Node == 0 || s.leaderOf(term) != s.h.Nodes[write.Node] {
		return false
	}
	return len(s.acksBetween(s.leaderOf(term-1), write.Completed, s.terms[term].Began.Position)) == 0
}

// isReplacedBy reports whether another node had taken over from a holder by the time of an operation.
func (s *succession) isReplacedBy(h holder, op *histories.Operation) bool {
	return h.rival <= max(s.termAt(op.Invoked), s.termOf(op))
}

// readerHasLed reports whether later writes build on the state that the read shows. The reader has led since the holder's
// term, or it still leads in that term.
func (m *miss) readerHasLed() bool {
	own := m.leaders.lastTermOf(m.reader, m.leaders.termOf(m.read))
	if own == noTerm || own < m.holder.term {
		return false
	}
	if own == m.holder.term {
		return m.leaders.isAtLeader(m.read)
	}
	// A node may know the epoch of its own term before it has won the election.
	resigned := m.leaders.terms[own].Resigned
	hadResigned := resigned != nil && resigned.Position <= m.read.Completed
	isNotYetElected := m.recorded.RoleAnswerOf(m.read).Role == histories.FollowerRole && !hadResigned
	return !isNotYetElected
}
