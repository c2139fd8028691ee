package kafkacompare

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// minNoteworthyDuration is how long a difference must have lasted at the end of a watch to leave the verdict undecided. A
// busy cluster always has younger ones.
const minNoteworthyDuration = 3 * time.Second

// Verdict is how a watch ended. If Wrong and Open are empty, Holds says which copies agree, and Compared on what.
type Verdict struct {
	Holds                             string
	Compared, Wrong, Open, NotChecked []string
	// Causes has the sentences of Wrong, grouped by the defect that explains them.
	Causes []kafkameta.Cause
	// Gaps are the part of Open that says which copies could not be read.
	Gaps []string
	// NamesListener means that Compared says through which listener the brokers were asked.
	NamesListener bool
	Phase         Phase
	Differences   []kafkameta.Difference
	Hazards       []Hazard
	Reservations  []Reservation
	// LostTopics has the brokers' copy of each topic that ZooKeeper has lost, or has in an older state.
	LostTopics []kafkameta.SavedTopic
	// Rollback completes the sentence "a rollback now …", once for each effect.
	Rollback []string
	// HasNoCommonStore means that the brokers follow different stores or the wrong one, so that they were not compared.
	HasNoCommonStore bool
	// Migration is zero until Gated has judged it.
	Migration Migration
	migration migrationStatus
}

// Verdict judges the present state. With sinceStart, it also counts alarms that have ended.
func (w *Watch) Verdict(sinceStart bool) Verdict {
	w.mu.Lock()
	defer w.mu.Unlock()
	minAge := time.Duration(0)
	if sinceStart && w.passes > idlePasses {
		minAge = minNoteworthyDuration
	}
	v := w.judgeConfirmed(sinceStart, minAge)
	if w.last != nil {
		w.last.addPending(&v, minAge)
	}
	if len(v.Open) == 0 {
		v.Open = nil
	}
	return v
}

// judgeConfirmed returns a verdict that leaves out what is still waiting for the time limit. The caller must hold w.mu.
func (w *Watch) judgeConfirmed(sinceStart bool, minAge time.Duration) Verdict {
	s := w.last
	if s == nil {
		gaps := []string{"the first comparison of all metadata has not ended yet"}
		return Verdict{Open: gaps, Gaps: gaps}
	}
	j := s.judge(w.options, minAge)
	v := Verdict{Phase: s.phase, Rollback: describeRollback(s), Compared: describeAgreement(s, j.claims), NamesListener: s.listener != ""}
	v.Holds = fmt.Sprintf("%s agree on the metadata of %s", kafkameta.NameCopies(s.copies), english.Count(s.partitions, "partition"))
	v.Gaps = slices.Concat(j.gaps, s.unchecked.gaps)
	v.NotChecked = slices.Concat(j.notes, s.unchecked.notes, describeUnchecked(s, w.options))
	v.migration = s.migration
	v.HasNoCommonStore = s.migration.stopsComparison()
	w.addFindings(&v, sinceStart)
	if v.Gaps == nil && len(s.copies) < 2 {
		v.Gaps = []string{"only one copy of the metadata was read, so there was nothing to compare"}
	}
	// Whoever has made the roster reports the brokers that have not answered there.
	v.Open = slices.DeleteFunc(slices.Concat(v.Gaps, j.doubts), func(text string) bool {
		for id, address := range w.roster.Addresses {
			if address == "" && s.unreadBrokers[id] == text {
				return true
			}
		}
		return false
	})
	v.Reservations = s.stuck.reservations()
	for _, stuck := range v.Reservations {
		if !stuck.Kind.isNormal() && !slices.Contains(v.Open, stuck.Text) {
			v.Open = append(v.Open, stuck.Text)
		}
	}
	if sinceStart && w.history.longGap != "" && s.describeGaps() == nil {
		v.Open = append(v.Open, w.history.longGap)
	}
	return v
}

// addPending adds what was still waiting for the time limit when a watch ended, and had lasted for minAge.
func (s *passStatus) addPending(v *Verdict, minAge time.Duration) {
	for _, suspected := range s.suspicions {
		if suspected.lasted >= minAge {
			v.Open = slices.Insert(v.Open, 0, suspected.Text) // it is the cause of any gap
		}
	}
	pending := slices.DeleteFunc(s.pendingDifferences(), func(d kafkameta.Difference) bool { return d.For < minAge })
	if len(pending) > 0 && v.Wrong == nil {
		v.Open = append(v.Open, fmt.Sprintf("%s when the watch ended, but not for long enough to count", describeCount(len(pending))))
		v.Differences = pending
	}
	if s.stall == offsetMayStand {
		v.Open = append(v.Open, "the offset in /migration had not moved when the watch ended")
	}
}

// addFindings adds what is wrong now, or with sinceStart all that was confirmed. The caller must hold w.mu.
func (w *Watch) addFindings(v *Verdict, sinceStart bool) {
	s := w.last
	v.Differences = s.confirmedDifferences()
	v.Hazards = s.hazards
	v.LostTopics = s.lostTopics
	v.Causes = kafkameta.Causes(v.Hazards, v.Differences)
	if sinceStart {
		v.Differences = slices.SortedFunc(maps.Values(w.history.differences), kafkameta.CompareDifferences)
		v.Hazards = slices.Concat(xslices.ValuesByKey(w.history.hazards)...)
		sortByDepth(v.Hazards)
		// A hazard explains only the differences of its own time.
		selectDifferences := func(wasBesideHazard bool) []kafkameta.Difference {
			return slices.DeleteFunc(slices.Clone(v.Differences), func(d kafkameta.Difference) bool { return w.history.wasBesideRootHazard[d.Item] != wasBesideHazard })
		}
		v.Causes = append(kafkameta.Causes(v.Hazards, selectDifferences(true)), kafkameta.Causes(nil, selectDifferences(false))...)
	}
	// The remedy is for the present differences, so no cause may be one that is over.
	if remedy := s.remedyForDifferences(w.options); remedy != "" && len(v.Causes) == len(kafkameta.Causes(nil, s.differences)) {
		for i := range v.Causes {
			v.Causes[i].Remedy = remedy
		}
	}
	isOver := s.hazards == nil && !slices.Contains(slices.Collect(maps.Values(s.openItems)), true)
	for i := range v.Causes {
		if isOver {
			v.Causes[i].Text += " (this was over when the watch ended)"
		}
		v.Wrong = append(append(v.Wrong, v.Causes[i].Text), v.Causes[i].Effects...)
	}
}

func describeCount(differences int) string { return english.Count(differences, "item") + " differed" }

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
	case w.last.migration.isPending():
		return w.last.migration.unconfirmed[0].Text + "; waiting to see whether that lasts"
	case len(pending) > 0:
		finding = describeCount(len(pending))
	}
	return fmt.Sprintf("%s; waiting to see whether that lasts for %s (--page-after)", finding, w.options.MaxDelay)
}

// describeAgreement lists what was compared, in a few lines. It names only the fields of which every check was made, with the copies that had them.
func describeAgreement(s *passStatus, claims []kafkameta.Field) (sentences []string) {
	var common, settings, behaviour []string
	for _, field := range claims {
		switch {
		case field.IsSetting():
			settings = append(settings, field.Plural())
		case s.stuck.contradicts(field): // a reservation says how
		case slices.Contains(kafkameta.ReplicaFields(), field):
			behaviour = append(behaviour, field.Plural())
		case field != kafkameta.FieldBroker || !s.hasRead(zooKeeperSource) || !s.phase.writesToBoth():
			common = append(common, field.Plural())
		}
	}
	sentences = []string{strings.Join(common, ", ")}
	if settings != nil {
		sentences = append(sentences, strings.Join(settings, ", "))
	}
	if behaviour != nil {
		sentences = append(sentences, "what the brokers do: "+strings.Join(behaviour, ", "))
	}
	var onlyInStores []string
	for _, field := range s.claimableFields(func(source kafkameta.Source) bool { return source.Kind != kafkameta.Broker }) {
		if s.hasRead(zooKeeperSource) && s.hasRead(logSource) && slices.Contains(kafkameta.SettingFields(), field) && !slices.Contains(claims, field) {
			onlyInStores = append(onlyInStores, field.Plural())
		}
	}
	if onlyInStores != nil {
		sentences = append(sentences, "in ZooKeeper and the log: "+strings.Join(onlyInStores, ", "))
	}
	if s.controller != "" {
		sentences = append(sentences, s.controller)
	}
	if s.listener != "" {
		sentences = append(sentences, "the brokers were asked through the listener "+s.listener)
	}
	return sentences
}

func describeUnchecked(s *passStatus, o Options) (texts []string) {
	usesZooKeeper := s.phase != PhaseFinalized && s.phase != PhaseKRaft
	switch {
	case s.phase.writesToBoth() && o.ConnectZooKeeper == nil:
		texts = append(texts, "ZooKeeper (--zookeeper)")
	case s.phase.writesToBoth() && o.Controllers == nil:
		texts = append(texts, "the metadata log (--controllers)")
	case s.phase.writesToBoth():
		texts = append(texts, "the values of passwords, SCRAM credentials, delegation tokens and producer ids")
	}
	if s.otherListeners != nil {
		texts = append(texts, "where the addresses of the other listeners lead: "+english.List(s.otherListeners))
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
	if s.usesKRaft && !s.unlisted.areKnown {
		texts = append(texts, "fenced brokers that are not in --addr; finding them needs Kafka 4.0, or --controllers and no proxy")
	}
	hasFoundDefect := s.hasHazard(NoActiveController) || s.hasHazard(SeveralActiveControllers)
	if s.controller == "" && !hasFoundDefect {
		texts = append(texts, "whether there is exactly one active controller")
	}
	for _, address := range s.unreadControllers {
		texts = append(texts, "whether the controller at "+address+" claims to lead too; it gave no usable answer")
	}
	return texts
}
