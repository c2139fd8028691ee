package kafkacompare

import (
	"maps"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// This file keeps logState.since up to date. A state that comes from a snapshot gets the snapshot's time, so its age is a lower bound.

// notePartition is called after a partition has changed. adding and removing are nil if the record leaves them as they are.
func (s *logState) notePartition(topicID string, index int32, adding, removing []int32) {
	name := kafkameta.PartitionName{Topic: s.TopicName(topicID), Index: index}
	p := s.Copy().Topics[name.Topic].Partition(index)
	if p == nil {
		return
	}
	_, wasLeaderless := s.since.leaderless[name]
	switch {
	case p.Leader >= 0:
		delete(s.since.leaderless, name)
	case !wasLeaderless:
		s.since.leaderless[name] = s.since.now
	}
	move, isOpen := s.since.reassignments[name]
	if !isOpen {
		move.began = s.since.now
	}
	if adding != nil {
		move.adding = adding
	}
	if removing != nil {
		move.removing = removing
	}
	if len(move.adding)+len(move.removing) > 0 {
		s.since.reassignments[name] = move
	} else {
		delete(s.since.reassignments, name)
	}
}

func (s *logState) removeTopic(id string) {
	topic := s.TopicName(id)
	maps.DeleteFunc(s.since.leaderless, func(name kafkameta.PartitionName, _ time.Time) bool { return name.Topic == topic })
	maps.DeleteFunc(s.since.reassignments, func(name kafkameta.PartitionName, _ reassignment) bool { return name.Topic == topic })
	s.RemoveTopic(id)
}

// noteBroker is called after a broker's registration has changed.
func (s *logState) noteBroker(id int32) {
	_, wasFenced := s.since.registrations[id]
	switch {
	case !s.Copy().Brokers[id].IsFenced:
		delete(s.since.registrations, id)
	case !wasFenced:
		s.since.registrations[id] = s.since.now
	}
}

func (s *logState) setFenced(id int32, isFenced bool) {
	s.SetFenced(id, isFenced)
	s.noteBroker(id)
}
