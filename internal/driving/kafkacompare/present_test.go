package kafkacompare

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// describeSymptoms returns the keys of the symptoms that would raise an alarm, and of those that would keep one open.
func (c *fakeCluster) describeSymptoms() string {
	keysOf := func(symptoms []kafkameta.Symptom) []string {
		return slices.Sorted(slices.Values(xslices.ConvertAll(symptoms, kafkameta.Symptom.Key)))
	}
	return fmt.Sprintf("causes: %v, unresolved: %v", keysOf(c.rootSymptoms()), keysOf(c.watch.Present().Unresolved))
}

func (c *fakeCluster) rootSymptoms() (roots []kafkameta.Symptom) {
	for _, cause := range c.watch.Present().Causes {
		roots = append(roots, cause.Roots...)
	}
	return roots
}

// remainingSymptoms returns all that keep an alarm open.
func (c *fakeCluster) remainingSymptoms() []kafkameta.Symptom {
	remaining := slices.Clone(c.watch.Present().Unresolved)
	for _, cause := range c.watch.Present().Causes {
		remaining = slices.Concat(remaining, cause.Roots, cause.Consequences)
	}
	return remaining
}
