package kafkameta

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/text/english"
)

const (
	maxSourcesInText = 3
	// minDurationInText leaves out how long a proof was seen. "For 1s" would suggest that the divergence is new.
	minDurationInText = 3 * time.Second
)

func nameSources(sources []Source) string {
	var names []string
	for _, s := range sources {
		names = append(names, s.Name)
	}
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
	text := ""
	for _, value := range values {
		if text != "" {
			text += "; "
		}
		text += value + " in " + nameSources(holders[value])
	}
	return text
}

func (d *Difference) itemInSentence() string {
	if d.Item.Field == FieldTopic {
		return d.Item.String()
	}
	return "the " + d.Item.String()
}

// Summaries returns one sentence for all differences that have the same class and concern the same copies, the most
// serious first.
func Summaries(differences []Difference) (sentences []string) {
	var groups [][]Difference
	for _, d := range bySeriousness(differences) {
		position := slices.IndexFunc(groups, func(group []Difference) bool {
			return group[0].Class == d.Class && group[0].Reference == d.Reference && slices.Equal(group[0].Differing, d.Differing)
		})
		if position < 0 {
			groups = append(groups, []Difference{d})
		} else {
			groups[position] = append(groups[position], d)
		}
	}
	for _, group := range groups {
		sentences = append(sentences, summarizeGroup(group))
	}
	return sentences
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
	sentence := fmt.Sprintf("%s %s %s on %s", nameSources(first.Differing), verb, first.Reference.nameInSentence(), items)
	if first.For >= minDurationInText {
		sentence += ", for at least " + first.For.Round(time.Second).String()
	}
	if first.Class == Divergent {
		return "divergent: " + sentence
	}
	return sentence
}

func (s Source) nameInSentence() string {
	if s == LiveLog {
		return "the " + s.Name
	}
	return s.Name
}

// Reasons explains the classes of some differences, such as "lag: the leader epoch is an older one".
func Reasons(differences []Difference) (reasons []string) {
	for _, d := range bySeriousness(differences) {
		reason := string(d.Class) + ": " + d.Reason
		if !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
	}
	return reasons
}
