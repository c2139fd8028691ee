package kafka

import (
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
)

// turns chooses the topics to ask about in each round. A small cluster is asked about all topics
// every time. In a large one the topics take turns, so that answers stay below mostBytes, and what
// looks wrong is asked about again at once.
type turns struct {
	names []string       // in the order of their turns
	sizes map[string]int // the number of partitions of each topic
	total int
	next  int
	whole time.Time // when all topics are due
}

const (
	// All topics are asked about after wholeEvery, since new ones are found only then. If that is
	// much traffic, it is done less often: it takes at most one byte in wholeShare.
	wholeEvery = 5 * time.Minute
	wholeShare = 10
)

// part returns the topics of the next round, nil for all. room is the number of partitions that
// the answers may have.
func (t *turns) part(now time.Time, room int, urgent []string) watch.Part {
	if t.total <= room || !now.Before(t.whole) {
		return nil
	}
	part, size := watch.Part{}, 0
	add := func(name string) {
		if !part[name] {
			part[name] = true
			size += t.sizes[name]
		}
	}
	for _, name := range urgent {
		if size+t.sizes[name] <= room/2 { // the others continue
			add(name)
		}
	}
	for range t.names {
		name := t.names[t.next%len(t.names)]
		if len(part) > 0 && size+t.sizes[name] > room {
			break
		}
		add(name)
		t.next++
	}
	return part
}

// heard learns from the answers of a round. All answers together have so many bytes for each
// partition.
func (t *turns) heard(now time.Time, part watch.Part, answers []watch.Answer, bytesPerPartition int) {
	sizes := map[string]int{}
	for _, a := range answers {
		for i := range a.Topics {
			x := &a.Topics[i]
			sizes[x.Name] = max(sizes[x.Name], len(x.Partitions))
		}
	}
	if part != nil {
		if len(sizes) == 0 {
			t.whole = time.Time{} // all were deleted, or may no longer be described
		}
		return
	}
	t.sizes, t.names, t.total = sizes, slices.Sorted(maps.Keys(sizes)), 0
	for _, n := range sizes {
		t.total += n
	}
	t.whole = now.Add(max(wholeEvery, wholeShare*duration(t.total*bytesPerPartition)))
}

// duration returns how long answers of a size take at mostBytes per second.
func duration(bytes int) time.Duration {
	return time.Duration(bytes) * time.Second / mostBytes
}
