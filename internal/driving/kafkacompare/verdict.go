package kafkacompare

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// minNoteworthyDuration is how long a difference must have lasted at the end of a watch to leave the verdict undecided. A
// busy cluster always has younger ones.
const minNoteworthyDuration = 3 * time.Second

// Verdict is how a watch ended. If Wrong and Open are empty, Holds says what agrees.
type Verdict struct {
	Holds, Wrong, Open, NotChecked []string
	// Gaps are the part of Open that says which copies could not be read.
	Gaps         []string
	Phase        Phase
	Differences  []kafkameta.Difference
	Hazards      []Hazard
	Reservations []Reservation
	// Rollback completes the sentence "a rollback now …", once for each effect.
	Rollback []string
}

// Verdict judges the present state. With sinceStart, it also counts alarms that have ended.
func (w *Watch) Verdict(sinceStart bool) Verdict {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.last
	if s == nil {
		gaps := []string{"the first comparison of all metadata has not ended yet"}
		return Verdict{Open: gaps, Gaps: gaps}
	}
	v := Verdict{Phase: s.phase, Rollback: describeRollback(s), Holds: describeAgreement(s), NotChecked: describeUnchecked(s, w.options)}
	v.Differences = s.confirmedDifferences()
	v.Hazards = s.hazards
	if sinceStart {
		v.Differences = slices.SortedFunc(maps.Values(w.alarms.differences), kafkameta.CompareDifferences)
		v.Hazards = slices.SortedFunc(maps.Values(w.alarms.hazards), func(a, b Hazard) int { return cmp.Compare(a.Kind, b.Kind) })
	}
	for _, h := range v.Hazards {
		v.Wrong = append(v.Wrong, h.Text)
	}
	v.Wrong = append(v.Wrong, kafkameta.Summaries(v.Differences)...)
	if s.hazards == nil && !slices.Contains(slices.Collect(maps.Values(s.openItems)), true) {
		for i := range v.Wrong {
			v.Wrong[i] += " (this was over when the watch ended)"
		}
	}
	v.Gaps = describeGaps(s, s.unreadBrokers)
	// Whoever has made the roster reports the brokers that have not answered there.
	unreported := maps.Clone(s.unreadBrokers)
	maps.DeleteFunc(unreported, func(id int32, _ string) bool {
		address, isListed := w.roster.Addresses[id]
		return isListed && address == ""
	})
	v.Open = describeGaps(s, unreported)
	v.Reservations = slices.Concat(s.stuck.reservations(), s.unchecked)
	for _, reservation := range v.Reservations {
		// No broker acts on a partition without a leader, so nothing shows that all would agree on one.
		if reservation.Kind == NoLeader {
			v.Open = append(v.Open, reservation.Text)
		}
	}
	isTooYoung := func(age time.Duration) bool {
		return sinceStart && age < minNoteworthyDuration && w.passes > idlePasses
	}
	for _, suspected := range s.suspicions {
		if !isTooYoung(suspected.lasted) {
			v.Open = slices.Insert(v.Open, 0, suspected.Text) // it is the cause of any gap
		}
	}
	if sinceStart && w.alarms.longGap != "" && s.describeGaps() == nil {
		v.Open = append(v.Open, w.alarms.longGap)
	}
	pending := slices.DeleteFunc(s.pendingDifferences(), func(d kafkameta.Difference) bool { return isTooYoung(d.For) })
	if len(pending) > 0 && v.Wrong == nil {
		v.Open = append(v.Open, fmt.Sprintf("%s when the watch ended, but not for long enough to count", describeCount(len(pending))))
		v.Differences = pending
	}
	if s.stall == offsetMayStand {
		v.Open = append(v.Open, "the offset in /migration had not moved when the watch ended")
	}
	return v
}

func describeCount(differences int) string { return english.Count(differences, "item") + " differed" }

// Screen returns the present state in a few lines, for a terminal.
func (w *Watch) Screen() string {
	v := w.Verdict(false)
	lines := v.Wrong
	if lines == nil {
		lines = v.Gaps
	}
	for _, reservation := range v.Reservations {
		lines = append(lines, reservation.Text)
	}
	if lines == nil {
		return "metadata: no lasting difference"
	}
	return "metadata:\n  " + strings.Join(lines, "\n  ")
}

// Progress says what the watch is waiting for, or returns "".
func (w *Watch) Progress() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.last == nil || !w.last.isPending() || w.last.at-w.first.at < minNoteworthyDuration {
		return ""
	}
	finding := "the offset in /migration stands still"
	pending := w.last.pendingDifferences()
	switch {
	case w.last.suspicions != nil:
		finding = w.last.suspicions[0].Text
	case len(pending) > 0:
		finding = describeCount(len(pending))
	}
	return fmt.Sprintf("%s; waiting to see whether that lasts for %s (--page-after)", finding, w.options.MaxDelay)
}

func sortedValues(texts map[int32]string) (sorted []string) {
	for _, id := range slices.Sorted(maps.Keys(texts)) {
		sorted = append(sorted, texts[id])
	}
	return sorted
}

func describeGaps(s *passStatus, unreadBrokers map[int32]string) []string {
	gaps := append(s.describeGaps(), sortedValues(unreadBrokers)...)
	switch {
	case gaps != nil:
	case s.needsFullPass:
		gaps = append(gaps, "the cluster changed just before the watch ended, and was not compared in full again")
	case len(s.copies) < 2:
		gaps = append(gaps, "only one copy of the metadata was read, so there was nothing to compare")
	}
	return gaps
}

// describeAgreement names only the fields that were compared, with the copies that had them.
func describeAgreement(s *passStatus) (sentences []string) {
	var common, settings, behaviour []string
	for _, field := range s.fields {
		switch {
		case slices.Contains(kafkameta.SettingFields(), field):
			settings = append(settings, field.Plural())
		case field == kafkameta.FieldReplicaLog && s.strayLogs != nil, field == kafkameta.FieldShortISR && s.stuck.countByKind()[CatchingUp] > 0:
			// A reservation says how these do not match.
		case slices.Contains(kafkameta.ReplicaFields(), field):
			behaviour = append(behaviour, field.Plural())
		case field != kafkameta.FieldBroker || !s.hasRead(zooKeeperSource) || !s.phase.writesToBoth():
			common = append(common, field.Plural())
		}
	}
	sentences = append(sentences, fmt.Sprintf("%s agree on %s (%s)", kafkameta.NameCopies(s.copies), english.List(common), english.Count(s.partitions, "partition")))
	if settings != nil {
		sentences = append(sentences, "ZooKeeper and the log also agree on "+english.List(settings))
	}
	if behaviour != nil {
		sentences = append(sentences, "the "+english.List(behaviour)+" match that")
	}
	if s.controller != "" {
		sentences = append(sentences, s.controller)
	}
	return sentences
}

func describeUnchecked(s *passStatus, o Options) (texts []string) {
	usesZooKeeper := s.phase != PhaseFinalized && s.phase != PhaseKRaft
	switch {
	case s.phase.writesToBoth() && o.ConnectZooKeeper == nil:
		texts = append(texts, "ZooKeeper, and so configs, ACLs and quotas (--zookeeper)")
	case s.phase.writesToBoth() && o.Controllers == nil:
		texts = append(texts, "the metadata log, and so configs, ACLs and quotas (--controllers)")
	case s.phase.writesToBoth() && (!s.hasRead(zooKeeperSource) || !s.hasRead(logSource)):
		texts = append(texts, "configs, ACLs and quotas")
	case s.phase.writesToBoth():
		texts = append(texts, "the values of passwords, SCRAM credentials, delegation tokens, producer ids, and the brokers' own configs, ACLs and quotas")
	default:
		texts = append(texts, "configs, ACLs and quotas, which are compared only during a migration")
	}
	if !usesZooKeeper && o.ConnectZooKeeper != nil {
		texts = append(texts, "ZooKeeper, which this cluster does not use")
	}
	if (s.phase == PhaseZooKeeper || s.phase == PhaseWaiting) && o.Controllers != nil {
		texts = append(texts, "the metadata log, which does not hold this cluster's metadata")
	}
	if s.skippedAddresses {
		texts = append(texts, "whether the brokers name the addresses that they have registered; they name none of them, as behind a proxy")
	}
	if len(s.unsettledTopics) > 0 {
		texts = append(texts, fmt.Sprintf("%s, such as %s, whose deletion or creation has not ended", english.Count(len(s.unsettledTopics), "topic"), s.unsettledTopics[0]))
	}
	return append(texts, describeUncheckedBehaviour(s)...)
}

// describeUncheckedBehaviour names what the nodes were not asked, or did not tell, about what they do.
func describeUncheckedBehaviour(s *passStatus) (texts []string) {
	if s.unreadableTopics > 0 {
		texts = append(texts, fmt.Sprintf("the topic ids on disk of %s, for which this user lacks the ACL Read", english.Count(s.unreadableTopics, "topic")))
	}
	var untold []string
	for _, field := range s.untold {
		untold = append(untold, field.Plural())
	}
	if untold != nil {
		texts = append(texts, "the "+english.List(untold)+", which not all brokers can tell")
	}
	if s.usesKRaft && !s.unlisted.areKnown {
		texts = append(texts, "fenced brokers that are not in --addr; finding them needs Kafka 4.0, or --controllers and no proxy")
	}
	if s.controller == "" {
		texts = append(texts, "whether there is exactly one active controller")
	}
	for _, address := range s.unreadControllers {
		texts = append(texts, "whether the controller at "+address+" claims to lead too; it gave no usable answer")
	}
	return texts
}
