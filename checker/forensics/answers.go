package forensics

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/histories/kafkalogs"
)

// shown compares the output of tools. It contains no epochs and no times, so answers that
// differ show neither a divergence nor lag.
func (a *analysis) shown(facts []kafkalogs.Fact) {
	answers := map[string][]*kafkalogs.Fact{}
	var partitions []string
	for i := range facts {
		if f := &facts[i]; f.Kind == kafkalogs.Shown {
			if answers[f.Partition] == nil {
				partitions = append(partitions, f.Partition)
			}
			answers[f.Partition] = append(answers[f.Partition], f)
		}
	}
	for _, p := range partitions {
		first := answers[p][0]
		differ := a.reportDifferingAnswers(p, answers[p], topicOf) || a.reportDifferingAnswers(p, answers[p], leader) || a.reportDifferingAnswers(p, answers[p], isrOf)
		for _, f := range answers[p][1:] {
			// A broker that agrees with itself says nothing about the others.
			if differ || f.Node != first.Node || f.Node == kafkalogs.Unknown {
				a.compared(Differ)
			} else {
				a.unmatched = fmt.Sprintf("the answers are all from %s; ask the other brokers too, each by its own address", nodeName(f.Node))
			}
		}
	}
}

// reportDifferingAnswers reports the first two answers that differ in a part. Answers that lack the part
// give "" for it.
func (a *analysis) reportDifferingAnswers(about string, answers []*kafkalogs.Fact, part func(*kafkalogs.Fact) string) bool {
	var first *kafkalogs.Fact
	for _, f := range answers {
		switch {
		case part(f) == "":
		case first == nil:
			first = f
		case part(f) != part(first):
			found := newFinding(Differ, about, "the answers differ on "+about, first, f)
			a.findings = append(a.findings, found.withDetails(": %s in %s, %s in %s; without leader epochs nothing tells which is newer",
				part(first), sourceOfAnswer(first, "one"), part(f), sourceOfAnswer(f, "another")))
			return true
		}
	}
	return false
}

func sourceOfAnswer(f *kafkalogs.Fact, unnamed string) string {
	if f.Node == kafkalogs.Unknown {
		return unnamed
	}
	return "the answer of " + nodeName(f.Node)
}

func topicOf(f *kafkalogs.Fact) string {
	if f.TopicID == "" {
		return ""
	}
	return "topic id " + f.TopicID
}

// isrOf describes the leader and the ISR, which is a set.
func isrOf(f *kafkalogs.Fact) string {
	if f.State.ISR == nil {
		return ""
	}
	return fmt.Sprintf("%s with ISR %v", leader(f), slices.Sorted(slices.Values(f.State.ISR)))
}

// listed compares how many partitions each topic has in kcat's answers. A list of all topics
// gives 0 for those that it lacks.
func (a *analysis) listed(facts []kafkalogs.Fact) {
	answers := map[string][]*kafkalogs.Fact{}
	var lists []*kafkalogs.Fact
	has := map[*kafkalogs.Fact]map[string]bool{}
	for i := range facts {
		switch f := &facts[i]; f.Kind {
		case kafkalogs.Listing:
			lists = append(lists, f)
			has[f] = map[string]bool{}
		case kafkalogs.Listed:
			answers[f.Topic] = append(answers[f.Topic], f)
			if n := len(lists); n > 0 && lists[n-1].File == f.File {
				has[lists[n-1]][f.Topic] = true
			}
		}
	}
	count := func(f *kafkalogs.Fact) string { return fmt.Sprintf("%d partitions", f.Partitions) }
	for _, topic := range slices.Sorted(maps.Keys(answers)) {
		lacking := slices.DeleteFunc(slices.Clone(lists), func(l *kafkalogs.Fact) bool { return has[l][topic] })
		if a.reportDifferingAnswers(topic, append(answers[topic], lacking...), count) {
			a.compared(Differ)
		}
	}
}
