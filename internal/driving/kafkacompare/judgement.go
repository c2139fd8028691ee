package kafkacompare

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file decides what a pass may claim and what it must admit, for a watch and for the end of a run alike.

// judgement is what remains to be said besides the differences and hazards.
type judgement struct {
	// claims are the fields of which every check was made.
	claims []kafkameta.Field
	// gaps say what was not compared, and doubts what was compared without an answer. Both leave the result undecided.
	gaps, doubts []string
	// notes name the other checks that were not made, such as those that the login may not make.
	notes []string
}

// judge judges a status. It overlooks a difference that was last seen less than minAge ago.
func (s *passStatus) judge(o Options, minAge time.Duration) judgement {
	j := judgement{claims: s.claimableFields(isAnyCopy)}
	j.gaps = slices.Concat(errorTexts(s.failures), s.describeFailedChecks(0), xslices.ValuesByKey(s.unreadBrokers))
	for _, skipped := range s.describeUnknown(kafkameta.NeedsNote, 0) {
		j.notes = append(j.notes, skipped.subject+", because "+skipped.reason)
	}
	if s.needsFullPass {
		j.gaps = append(j.gaps, "the cluster changed just before the end, and was not compared in full again")
	}
	// A run tests its own topics, whereas a watch is about all of them.
	if o.isRun() && !slices.ContainsFunc(s.deniedTopics, o.OwnTopics) {
		j.notes = append(j.notes, errorTexts(s.hidden)...)
	} else {
		j.gaps = append(j.gaps, errorTexts(s.hidden)...)
	}
	for _, topic := range s.unsettledOwnTopics {
		j.gaps = append(j.gaps, "topic "+topic+" was not compared, because its deletion or creation has not ended")
	}
	j.doubts = s.findDoubts(o, minAge)
	return j
}

func (s *passStatus) findDoubts(o Options, minAge time.Duration) (doubts []string) {
	// No broker acts on a partition without a leader, so nothing shows that all would agree on one.
	leaderless := maps.Clone(s.stuck)
	maps.DeleteFunc(leaderless, func(thing stuckThing, _ time.Duration) bool {
		return thing.kind != NoLeader || !o.comparesReplicas(thing.partition.Topic)
	})
	for _, reservation := range leaderless.reservations() {
		doubts = append(doubts, reservation.Text)
	}
	var unverified []string
	for item, age := range s.unverified {
		if age >= minAge || s.openItems[item] {
			unverified = append(unverified, item.String())
		}
	}
	if unverified != nil {
		doubts = append(doubts, fmt.Sprintf("%s, such as the %s, and could not be compared again", describeCount(len(unverified)), slices.Min(unverified)))
	}
	return doubts
}

func isAnyCopy(kafkameta.Source) bool { return true }

// claimableFields returns the fields that were compared, and of which no check of the selected copies is unknown.
func (s *passStatus) claimableFields(isSelected func(kafkameta.Source) bool) []kafkameta.Field {
	isUnknown := map[kafkameta.Field]bool{}
	for group := range s.unknown {
		isUnknown[group.Field] = isUnknown[group.Field] || isSelected(group.Source)
	}
	return slices.DeleteFunc(slices.Clone(s.compared), func(field kafkameta.Field) bool { return isUnknown[field] })
}

func errorTexts(errs []error) (texts []string) {
	for _, err := range errs {
		texts = append(texts, err.Error())
	}
	return texts
}

func (s *passStatus) describeFailedChecks(minAge time.Duration) (texts []string) {
	for _, failed := range s.describeUnknown(kafkameta.LeavesUndecided, minAge) {
		texts = append(texts, failed.sentence)
	}
	return texts
}

// checksWithReason collects the unknown checks that have one reason.
type checksWithReason struct {
	fields  map[kafkameta.Field]bool
	sources map[kafkameta.Source]bool
	// topics has "" if a check is about the whole cluster.
	topics map[string]bool
}

// unmadeChecks describes the unknown checks that have one reason. sentence has both subject and reason.
type unmadeChecks struct{ subject, reason, sentence string }

// describeUnknown returns one description for each reason of a weight, among the checks that have been unknown for minAge.
func (s *passStatus) describeUnknown(weight kafkameta.Weight, minAge time.Duration) (sentences []unmadeChecks) {
	byReason := map[kafkameta.Reason]checksWithReason{}
	collect := func(reason kafkameta.Reason) checksWithReason {
		if byReason[reason].fields == nil {
			byReason[reason] = checksWithReason{map[kafkameta.Field]bool{}, map[kafkameta.Source]bool{}, map[string]bool{}}
		}
		return byReason[reason]
	}
	for group, unknown := range s.unknown {
		if unknown.Reason.Weight == weight && (s.at-unknown.since >= minAge || !unknown.Reason.IsTemporary) {
			checks := collect(unknown.Reason)
			checks.fields[group.Field] = true
			checks.sources[group.Source] = true
			checks.topics[group.Topic] = true
		}
	}
	if s.areVotersDenied && weight == lacksDescribeOnCluster.Weight {
		collect(lacksDescribeOnCluster).fields[votersOfQuorum] = true
	}
	for reason, checks := range byReason {
		subject := s.nameChecks(checks)
		text := subject + " were not checked, because " + reason.Text
		if len(checks.fields) == 1 && checks.fields[wholeCopy] {
			text = subject + " was not compared, because " + reason.Text
		}
		sentences = append(sentences, unmadeChecks{subject: subject, reason: reason.Text, sentence: text})
	}
	slices.SortFunc(sentences, func(a, b unmadeChecks) int { return cmp.Compare(a.sentence, b.sentence) })
	return sentences
}

// These stand for checks that are not about one field of the metadata.
const (
	wholeCopy      = "metadata"
	votersOfQuorum = "voters of the quorum"
)

// nameChecks returns a text such as "the topic ids on disk of 2 topics in broker 1". It names no broker if all are concerned.
func (s *passStatus) nameChecks(checks checksWithReason) string {
	var fields, sources []string
	for _, field := range slices.Concat([]kafkameta.Field{wholeCopy}, kafkameta.AllFields(), []kafkameta.Field{votersOfQuorum}) {
		if checks.fields[field] {
			fields = append(fields, cmp.Or(field.Plural(), string(field)))
		}
	}
	for source := range checks.sources {
		sources = append(sources, source.Name)
	}
	slices.Sort(sources)
	text := "the " + english.List(fields)
	preposition := " of "
	isOfCoordinators := slices.ContainsFunc(slices.Collect(maps.Keys(checks.fields)), kafkameta.Field.IsOfCoordinators)
	isOfSomeTopics := len(checks.topics) > 0 && !checks.topics[""]
	if len(fields) == 1 && isOfSomeTopics && !isOfCoordinators {
		text += " of " + english.Count(len(checks.topics), "topic")
		preposition = " in "
	}
	isOtherBroker := func(source kafkameta.Source) bool { return source.Kind == kafkameta.Broker && !checks.sources[source] }
	if sources != nil && (checks.fields[wholeCopy] || slices.ContainsFunc(s.copies, isOtherBroker)) {
		text += preposition + english.List(abbreviateNames(sources))
	}
	return text
}
