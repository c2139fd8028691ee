package watchcmd

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
)

const (
	misroutedExplanation = "Both brokers may be healthy. A DNS record, a Service, a proxy or advertised.listeners is wrong."
	hangExplanation      = "That request occupies one of the node's handlers, and a thread dump shows what it waits for. " +
		"No watch of this user on this machine sends a further one, but a watch elsewhere would block one more handler."
)

// These are the kinds of symptoms that the comparison does not find.
const (
	hungRequest        = "hung-request"
	misroutedAddress   = "misrouted-address"
	conflictingLeaders = "conflicting-leaders"
)

func symptomOf(f watch.Finding) kafkameta.Symptom {
	node := fmt.Sprint("broker ", f.Broker)
	switch {
	case f.Broker == watch.None:
		return kafkameta.Symptom{Kind: conflictingLeaders}
	case f.Kind == watch.Misrouted:
		return kafkameta.Symptom{Kind: misroutedAddress, Node: node}
	}
	return kafkameta.Symptom{Kind: kafkameta.WrongMetadata, Node: node}
}

// addHangs adds a hazard for each hang, and returns their causes with what is known of a hang in Kafka.
func (v *watchVerdict) addHangs(hangs []kafkameta.Cause) (causes []kafkameta.Cause) {
	for _, cause := range hangs {
		cause.Explanation = hangExplanation
		cause.Remedy = kafkameta.NoSafeRemedy
		causes = append(causes, cause)
		v.details.Hazards = append(v.details.Hazards, reports.WatchHazard{Kind: string(kafkacompare.HungNode), Text: cause.Text, Remedy: cause.Remedy})
	}
	return causes
}

// addFindings adds the findings of the rounds to the causes that the comparison has found. The rounds often see the same defect.
func addFindings(compared []kafkameta.Cause, findings []watch.Finding) []kafkameta.Cause {
	causes := slices.Clone(compared)
	// causeOfBroker has the position of each broker's first finding, which is its worst.
	causeOfBroker := map[int32]int{}
	for _, f := range findings {
		broker := kafkameta.Source{Kind: kafkameta.Broker, Name: fmt.Sprint("broker ", f.Broker)}
		position := slices.IndexFunc(compared, func(c kafkameta.Cause) bool { return c.Suspects(broker) })
		// The rounds only count votes, so they may name the other side of a disagreement, or no side.
		if position < 0 && (f.Broker == watch.None || f.Kind == watch.GhostTopic || f.Kind == watch.MissingTopic) {
			position = slices.IndexFunc(compared, func(c kafkameta.Cause) bool { return c.IsOfMetadata() })
		}
		if own, hasOwn := causeOfBroker[f.Broker]; hasOwn {
			position = own
		}
		switch {
		case f.Kind == watch.Misrouted:
			causes = append(causes, causeOf(f))
		case position >= 0:
			causes[position] = withEffect(causes[position], f)
		default:
			causeOfBroker[f.Broker] = len(causes)
			causes = append(causes, causeOf(f))
		}
	}
	return causes
}

var explanationOfFinding = map[watch.Kind]string{watch.Misrouted: misroutedExplanation, watch.DeposedServes: kafkameta.DeposedLeaderExplanation}

func causeOf(f watch.Finding) kafkameta.Cause {
	roots := []kafkameta.Symptom{symptomOf(f)}
	return kafkameta.Cause{Text: f.String(), Nodes: nodesOf(roots), Explanation: explanationOfFinding[f.Kind], Remedy: kafkameta.NoSafeRemedy, Roots: roots}
}

func withEffect(cause kafkameta.Cause, f watch.Finding) kafkameta.Cause {
	cause.Effects = append(slices.Clone(cause.Effects), f.String())
	cause.Consequences = append(slices.Clone(cause.Consequences), symptomOf(f))
	cause.Explanation = cmp.Or(cause.Explanation, explanationOfFinding[f.Kind])
	return cause
}

func (v *watchVerdict) setCauses(causes []kafkameta.Cause) {
	v.details.Causes = causes
	for _, cause := range causes {
		v.violations = append(append(v.violations, cause.Text), cause.Effects...)
	}
}
