package watchcmd

import (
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
		"This watch sends no further one, but each new watch would block one more handler."
)

// addHangs adds a hazard for each hang, and returns their causes.
func (v *watchVerdict) addHangs(texts []string) (causes []kafkameta.Cause) {
	for _, text := range texts {
		v.details.Hazards = append(v.details.Hazards, reports.WatchHazard{Kind: string(kafkacompare.HungNode), Text: text, Remedy: kafkameta.NoSafeRemedy})
		causes = append(causes, kafkameta.Cause{Text: text, Explanation: hangExplanation, Remedy: kafkameta.NoSafeRemedy})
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
			causes = append(causes, kafkameta.Cause{Text: f.String(), Explanation: misroutedExplanation, Remedy: kafkameta.NoSafeRemedy})
		case position >= 0:
			causes[position].Effects = append(slices.Clone(causes[position].Effects), f.String())
		default:
			causeOfBroker[f.Broker] = len(causes)
			causes = append(causes, kafkameta.Cause{Text: f.String(), Remedy: kafkameta.NoSafeRemedy})
		}
	}
	return causes
}

func (v *watchVerdict) setCauses(causes []kafkameta.Cause) {
	v.details.Causes = causes
	for _, cause := range causes {
		v.violations = append(append(v.violations, cause.Text), cause.Effects...)
	}
}
