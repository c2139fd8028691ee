package kafkacompare

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// maxKeptDifferences limits what a long watch keeps for its verdict.
const maxKeptDifferences = 10_000

// history follows a watch from one pass to the next. It tells what has changed, and keeps what a verdict about the whole time needs.
type history struct {
	maxDelay time.Duration
	previous *passStatus
	// knownAt is the last time at which nothing kept a copy from being compared.
	knownAt time.Duration
	// announced has the largest number of stuck things of each kind that a line has told of since there were none.
	announced map[ReservationKind]int
	// wasComplete is false from a gap until all copies have been compared in full again.
	wasComplete bool

	// These are all that was confirmed so far, each as it was last seen.
	differences map[kafkameta.Item]kafkameta.Difference
	hazards     map[HazardKind][]Hazard
	longGap     string
	// wasBesideRootHazard has the items among differences that differed while one of the rootHazardKinds was there.
	wasBesideRootHazard map[kafkameta.Item]bool
}

func newHistory(maxDelay time.Duration) history {
	return history{
		maxDelay: maxDelay, announced: map[ReservationKind]int{},
		differences: map[kafkameta.Item]kafkameta.Difference{}, hazards: map[HazardKind][]Hazard{}, wasBesideRootHazard: map[kafkameta.Item]bool{},
	}
}

// describeGaps returns what has kept the comparison from being complete for more than a moment, apart from brokers that the
// roster knows to be silent.
func (s *passStatus) describeGaps() []string {
	return slices.Concat(errorTexts(s.failures), errorTexts(s.hidden), s.describeFailedChecks(minNoteworthyDuration), s.unchecked.gaps)
}

func (s *passStatus) confirmedDifferences() []kafkameta.Difference {
	return slices.DeleteFunc(slices.Clone(s.differences), func(d kafkameta.Difference) bool { return !d.IsConfirmed })
}

// next records a pass, and returns a line for each change that is no alarm.
func (h *history) next(s *passStatus) (lines []string) {
	if h.previous == nil {
		h.knownAt = s.at
	}
	lines = h.describeChanges(s)
	for _, d := range s.confirmedDifferences() {
		_, isKept := h.differences[d.Item]
		if isKept || len(h.differences) < maxKeptDifferences {
			h.differences[d.Item] = d
			h.wasBesideRootHazard[d.Item] = h.wasBesideRootHazard[d.Item] || (len(s.hazards) > 0 && s.hazards[0].ExplainsDifferences)
		}
	}
	for _, hazard := range s.hazards {
		h.hazards[hazard.Kind] = xslices.Filter(s.hazards, func(other Hazard) bool { return other.Kind == hazard.Kind })
	}
	gaps := s.describeGaps()
	if gaps == nil {
		h.knownAt = s.at
	} else if s.at-h.knownAt >= h.maxDelay {
		h.longGap = fmt.Sprintf("for %s, %s", (s.at - h.knownAt).Round(time.Second), strings.Join(gaps, "; "))
	}
	h.previous = s
	return lines
}

// describeChanges returns lines for a new phase, copies that cannot be compared, and things that are stuck.
func (h *history) describeChanges(s *passStatus) (lines []string) {
	before := h.previous
	if before == nil {
		before = &passStatus{}
	}
	if s.phase != before.phase && s.phase != PhaseUnknown {
		lines = append(lines, fmt.Sprintf("phase: %s (%s)", s.phase, s.phase.Description()))
	}
	if blockers := s.migration.lastingBlockers; len(blockers) > len(before.migration.lastingBlockers) && !s.migration.isOptional {
		lines = append(lines, "the next step of the migration is blocked: "+strings.Join(blockers, "; "))
	}
	// The texts of errors change from pass to pass, so only their number is compared.
	gaps := s.describeGaps()
	if len(gaps) > len(before.describeGaps()) {
		lines = append(lines, gaps...)
	}
	isComplete := gaps == nil && !s.needsFullPass
	hasBecomeComplete := isComplete && !h.wasComplete
	if (h.previous == nil || hasBecomeComplete) && len(s.copies) > 1 {
		lines = append(lines, "comparing "+kafkameta.NameCopies(s.copies))
	}
	h.wasComplete = isComplete || (gaps == nil && h.wasComplete)
	return append(lines, h.describeStuck(s)...)
}

// describeStuck returns a line when things of one kind get stuck or more of them do, and when none is left. Most kinds occur in
// every rolling restart, so they get a line only after maxDelay.
func (h *history) describeStuck(s *passStatus) (lines []string) {
	lasting := maps.Clone(s.stuck)
	maps.DeleteFunc(lasting, func(thing stuckThing, age time.Duration) bool {
		isUrgent := thing.kind == NoLeader || thing.kind == VoterGone || thing.kind == VoterBehind
		return !isUrgent && age < h.maxDelay
	})
	counts := lasting.countByKind()
	for _, reservation := range lasting.reservations() {
		if counts[reservation.Kind] > h.announced[reservation.Kind] {
			lines = append(lines, reservation.Text)
		}
	}
	remaining := map[ReservationKind]bool{}
	for thing := range s.stuck {
		remaining[thing.kind] = true
	}
	for _, kind := range stuckKinds {
		h.announced[kind] = max(h.announced[kind], counts[kind])
		// Only a full pass that has read every node shows that nothing is left.
		isOver := !remaining[kind] && s.isFull && !s.isIncomplete()
		if h.announced[kind] > 0 && isOver {
			lines = append(lines, stuckSentences[kind].over)
			h.announced[kind] = 0
		}
	}
	return lines
}
