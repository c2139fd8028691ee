package forensics

import (
	"fmt"
	"hash/maphash"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// addMissingDetails builds answers and dumps from the exported fields of facts. Callers of Judge may have made
// their facts themselves, or have stored them, and then the facts lack the details that package kafkalogs adds.
func addMissingDetails(facts []kafkalogs.Fact) {
	var answer, dump *logfact.Detail
	answers := map[*logfact.SavedCopy]bool{}
	seed := maphash.MakeSeed()
	for i := range facts {
		switch f := &facts[i]; {
		case f.Detail != nil:
		case f.Kind == kafkalogs.Shown || f.Kind == kafkalogs.Listed || f.Kind == kafkalogs.Listing:
			answer = addToAnswer(answer, f)
			answers[answer.Copy] = true
			f.Detail = answer
		case f.Kind == kafkalogs.Decided && f.Offset >= 0:
			if dump == nil || dump.Dump.File != f.File || f.Offset < dump.Dump.NextOffset() {
				dump = &logfact.Detail{Dump: &logfact.Dump{File: f.File, FirstLine: f.Line, HasGaps: true}, Place: f.File}
			}
			content := fmt.Sprint(f.Partition, f.State.Leader, f.State.LeaderEpoch)
			dump.Dump.Records = append(dump.Dump.Records, logfact.Record{
				Offset: f.Offset, Line: f.Line, Epoch: f.ControllerEpoch, Type: logfact.PartitionRecord, Digest: maphash.String(seed, content),
			})
			f.Detail = dump
		}
	}
	for saved := range answers {
		saved.SortPartitions()
	}
}

// addToAnswer adds a fact to the last answer, which may be nil, or begins a new one. It returns the fact's answer.
func addToAnswer(answer *logfact.Detail, f *kafkalogs.Fact) *logfact.Detail {
	subject := logfact.AllTopics
	switch f.Kind {
	case kafkalogs.Shown:
		subject = splitPartition(f.Partition)
	case kafkalogs.Listed:
		subject = logfact.TopicSubject(f.Topic)
	}
	if answer == nil || answer.Copy.File != f.File || answer.Copy.Broker != f.Node || f.Kind == kafkalogs.Listing || answer.Copy.Lines[subject] != (logfact.Line{}) {
		answer = &logfact.Detail{Copy: logfact.NewSavedCopy(kafkameta.Broker, f.File, f.Line)}
		answer.Copy.Broker = f.Node
	}
	saved := answer.Copy
	saved.Lines[subject] = logfact.Line{Number: f.Line, Text: f.Text}
	switch {
	case f.Kind == kafkalogs.Listing:
		saved.HasAllTopics = true
	case f.Kind == kafkalogs.Listed && f.Partitions == 0:
		saved.Topics[f.Topic] = nil
	case f.Kind == kafkalogs.Listed:
		saved.AddTopic(f.Topic).PartitionCount = f.Partitions
	default:
		p := kafkameta.NewPartition(subject.Number)
		p.Leader = f.State.Leader
		p.ISR = f.State.ISR
		saved.AddTopic(subject.Topic).ID = f.TopicID
		saved.PutPartition(subject.Topic, p)
	}
	return answer
}
