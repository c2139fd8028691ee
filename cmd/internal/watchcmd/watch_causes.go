package watchcmd

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/systems/kafka/watch"
)

const remedyForMisrouted = "Correct the DNS record, Service or proxy behind that address, or the broker's advertised.listeners. Both brokers may be healthy."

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
			causes = append(causes, kafkameta.Cause{Text: f.String(), Remedy: remedyForMisrouted})
		case position >= 0:
			causes[position].Effects = append(slices.Clone(causes[position].Effects), f.String())
		default:
			causeOfBroker[f.Broker] = len(causes)
			causes = append(causes, kafkameta.Cause{Text: f.String()})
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
