package watch

import "slices"

// An error or an empty answer shows neither that a broker is right nor that it is wrong. This file has what a Judge needs
// to keep such answers from ending a finding.

// answerIndex finds the topics and roles of an answer. It is built on first use, since most rounds have nothing wrong.
type answerIndex struct {
	*Answer
	topics       map[string]*Topic
	unknownRoles map[Place]bool
}

func (a *answerIndex) build() {
	if a.topics != nil {
		return
	}
	a.topics = map[string]*Topic{}
	for i := range a.Topics {
		a.topics[a.Topics[i].Name] = &a.Topics[i]
	}
	a.unknownRoles = map[Place]bool{}
	for _, role := range a.UnknownRoles {
		a.unknownRoles[Place{role.Topic, role.ID, role.Partition}] = true
	}
}

// isDisproved reports whether an answer that has not repeated a mistake shows that the mistake is over, or that its topic is gone.
func (j *Judge) isDisproved(s spot, w *wrong, a *answerIndex) bool {
	if s.kind == BehindInLog {
		return a.Offset >= 0
	}
	if slices.Contains(a.FailedTopics, w.topic) {
		return false
	}
	known := j.topics[s.key]
	if s.kind == GhostTopic || s.kind == MissingTopic || known == nil || known.seen != j.now {
		return true
	}
	a.build()
	if s.kind == DeposedServes && a.unknownRoles[Place{w.topic, s.id, s.partition}] {
		return false
	}
	described := a.topics[w.topic]
	return described != nil && int(s.partition) < len(described.Partitions)
}

// findMisrouted adds a finding for each broker whose address has led to another broker for some rounds.
func (j *Judge) findMisrouted(s *State, answers []Answer) {
	misrouted := map[int32]wrong{}
	patience := j.patience(Misrouted)
	for i := range answers {
		a := &answers[i]
		if !a.IsMisrouted {
			continue
		}
		w, isOld := j.misrouted[a.Broker]
		if !isOld {
			w.since = j.now
		}
		w.times++
		misrouted[a.Broker] = w
		if w.times < patience.rounds {
			s.Pending = true
			continue
		}
		lasted := j.now - w.since
		s.Findings = append(s.Findings, Finding{Kind: Misrouted, Broker: a.Broker, By: a.Broker, AnsweredBy: a.AnsweredBy, Count: 1, For: lasted, Page: lasted >= patience.page})
	}
	j.misrouted = misrouted
}
