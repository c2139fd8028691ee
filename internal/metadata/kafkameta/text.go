package kafkameta

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

const (
	maxSourcesInText = 3
	// minDurationInText leaves out how long a proof was seen. "For 1s" would suggest that the divergence is new.
	minDurationInText = 3 * time.Second
)

func nameSources(sources []Source) string {
	names := xslices.ConvertAll(sources, func(s Source) string { return s.Name })
	if len(names) > maxSourcesInText {
		names = []string{names[0], english.Count(len(names)-1, "other")}
	}
	return english.List(names)
}

// NameCopies lists some copies, and only counts the brokers among them: "ZooKeeper and 3 brokers".
func NameCopies(copies []Source) string {
	var names []string
	brokers := 0
	for _, source := range copies {
		if source.Kind == Broker {
			brokers++
		} else {
			names = append(names, source.nameInSentence())
		}
	}
	if brokers > 0 {
		names = append(names, english.Count(brokers, "broker"))
	}
	return english.List(names)
}

// Sentence states a difference with the value of each copy, such as
// "the copies differ on the leader of orders-0: 2 (epoch 1) in ZooKeeper; 1 in broker 1 and broker 2".
func (d *Difference) Sentence() string {
	return fmt.Sprintf("the copies differ on %s: %s", d.itemInSentence(), d.Values())
}

// Values lists each value with the copies that hold it.
func (d *Difference) Values() string {
	var values []string
	holders := map[string][]Source{}
	for _, cell := range d.Cells {
		if holders[cell.Value] == nil {
			values = append(values, cell.Value)
		}
		holders[cell.Value] = append(holders[cell.Value], cell.Source)
	}
	for i, value := range values {
		values[i] = value + " in " + nameSources(holders[value])
	}
	return strings.Join(values, "; ")
}

func (d *Difference) itemInSentence() string {
	if d.Item.Field == FieldTopic {
		return d.Item.String()
	}
	return "the " + d.Item.String()
}

// Summaries returns one sentence for all differences that have the same class and concern the same copies, the most
// serious first. Each way in which brokers act against the metadata has a sentence of its own, before the others.
func Summaries(differences []Difference) (sentences []string) {
	var ofBehaviour, ofMetadata [][]Difference
	for _, d := range bySeriousness(differences) {
		if d.isOfBehaviour() {
			ofBehaviour = addToGroup(ofBehaviour, d)
		} else {
			ofMetadata = addToGroup(ofMetadata, d)
		}
	}
	for _, group := range ofBehaviour {
		finding := group[0].Finding()
		if len(group) > 1 {
			finding += " (and " + english.Count(len(group)-1, choose(group[0].Item.Field.isOfReplica(), "more partition", "more item")) + ")"
		}
		sentences = append(sentences, group[0].withDurationAndClass(finding))
	}
	for _, group := range ofMetadata {
		sentences = append(sentences, summarizeGroup(group))
	}
	return sentences
}

// isOfBehaviour reports whether a difference is about what a broker does, and not about what it knows.
func (d *Difference) isOfBehaviour() bool {
	return d.Item.Field.isOfReplica() || d.Item.Field == FieldCoordinator || d.isOfUnusedValue()
}

func (d *Difference) isOfUnusedValue() bool {
	return d.IsUnapplied || d.IsIgnored
}

func addToGroup(groups [][]Difference, d Difference) [][]Difference {
	position := slices.IndexFunc(groups, func(group []Difference) bool {
		first := &group[0]
		isSameWay := !d.Item.Field.isOfReplica() || first.ValueIn(first.Differing[0]) == d.ValueIn(d.Differing[0])
		isSameBehaviour := first.Item.Field == d.Item.Field && first.IsIgnored == d.IsIgnored && isSameWay
		isSameKind := !d.isOfBehaviour() || isSameBehaviour
		return isSameKind && first.Class == d.Class && first.Reference == d.Reference && slices.Equal(first.Differing, d.Differing)
	})
	if position < 0 {
		return append(groups, []Difference{d})
	}
	groups[position] = append(groups[position], d)
	return groups
}

func summarizeGroup(group []Difference) string {
	first := &group[0]
	items := first.itemInSentence()
	if len(group) > 1 {
		items += " and " + english.Count(len(group)-1, "more item")
	}
	verb := "differs from"
	switch {
	case first.Class == Lag && len(first.Differing) > 1:
		verb = "are behind"
	case first.Class == Lag:
		verb = "is behind"
	case len(first.Differing) > 1:
		verb = "differ from"
	}
	return first.withDurationAndClass(fmt.Sprintf("%s %s %s on %s", nameSources(first.Differing), verb, first.Reference.nameInSentence(), items))
}

func (d *Difference) withDurationAndClass(sentence string) string {
	if d.For >= minDurationInText {
		sentence += ", for at least " + d.For.Round(time.Second).String()
	}
	// The headlines of these say what is wrong, and no copy of the metadata has gone its own way.
	isOfOneBroker := d.IsIgnored || (d.Item.Field.IsOfCoordinators() && d.Item.Field.isOfReplica())
	if d.Class == Divergent && !isOfOneBroker {
		return "divergent: " + sentence
	}
	return sentence
}

func (s Source) nameInSentence() string {
	if s == LiveLog || s == brokersMetadata {
		return "the " + s.Name
	}
	return s.Name
}

// Reasons explains the classes of some differences, such as "lag: the leader epoch is an older one".
func Reasons(differences []Difference) (reasons []string) {
	for _, d := range bySeriousness(differences) {
		reason := string(d.Class) + ": " + d.Reason
		reasons = xslices.AppendNew(reasons, reason)
	}
	return reasons
}
