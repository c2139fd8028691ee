package kafkameta

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/text/english"
)

// Finding states a lasting difference for a headline, such as "b3 still lists topic x, which was deleted". If the copies
// that differ have several values, it tells of the first.
func (d *Difference) Finding() string {
	value := d.ValueIn(d.Differing[0])
	wrong := slices.DeleteFunc(slices.Clone(d.Differing), func(s Source) bool { return d.ValueIn(s) != value })
	// say begins the sentence with the copies that are wrong, and the verb that fits their number.
	say := func(singular, plural, format string, args ...any) string {
		verb := singular
		if len(wrong) > 1 {
			verb = plural
		}
		return nameSources(wrong) + " " + verb + " " + fmt.Sprintf(format, args...)
	}
	subject := d.Item.nameSubject()
	reference := d.Reference.nameInSentence()
	expected := d.ValueIn(d.Reference)
	switch field := d.Item.Field; {
	case field == FieldTopic && value == Exists && d.Reference.Kind != Broker:
		return say("still lists", "still list", "topic %s, which was deleted", subject)
	case field == FieldTopic && value == Exists:
		return say("lists", "list", "topic %s, which %s does not know", subject, reference)
	case field == FieldTopic:
		return say("does", "do", "not know topic %s, which %s has", subject, reference)
	case field == FieldTopicID:
		return say("has", "have", "another id for topic %s than %s", subject, reference)
	case field == FieldPartitionCount:
		count, _ := strconv.Atoi(value) // Topic.valueOf has made it from a number
		return say("lists", "list", "%s of topic %s, but %s has %s", english.Count(count, "partition"), subject, reference, expected)
	case field == FieldCoordinator:
		return say("names", "name", "another coordinator of %s than %s, which is a split brain", subject, reference)
	case field.IsOfCoordinators() && value == string(CoordinatorLoads):
		return say("is", "are", "still loading %s as its coordinator", subject)
	case field == FieldGroupCoordinator:
		return say("leads", "lead", "%s, but refuses to coordinate its groups", subject)
	case field == FieldTransactionCoordinator:
		return say("leads", "lead", "%s, but refuses to coordinate its transactions", subject)
	case d.IsIgnored:
		return say("ignores", "ignore", "the stored value of %s", d.itemInSentence())
	case d.IsUnapplied:
		return say("runs", "run", "with %s as %s, but %s has %s", value, d.itemInSentence(), reference, expected)
	case field == FieldReplicaTopicID:
		return say("has", "have", "another topic id on disk for %s than %s has", subject, reference)
	case field == FieldActingLeader && value == leads:
		return say("still acts", "still act", "as the leader of %s, %s", subject, describeRightfulLeader(expected))
	case field == FieldActingLeader:
		return say("does", "do", "not act as the leader of %s, although it was elected", subject)
	case field == FieldReplicaLog && value == Exists && expected == unassigned:
		return say("still has", "still have", "a replica of %s, which was deleted", subject)
	case field == FieldReplicaLog && value == Exists:
		return say("still has", "still have", "a replica of %s, which is assigned to other brokers", subject)
	case field == FieldReplicaLog:
		return say("has", "have", "not created the assigned replica of %s", subject)
	case field == FieldShortISR:
		return say("is", "are", "up, but never joined the ISR of %s", subject)
	}
	return say("has", "have", "%s as %s, but %s has %s", value, d.itemInSentence(), reference, expected)
}

func describeRightfulLeader(expected string) string {
	switch expected {
	case unassigned:
		return "which does not exist"
	case noLeaderText:
		return "which has no leader"
	}
	return "which broker " + expected + " leads"
}
