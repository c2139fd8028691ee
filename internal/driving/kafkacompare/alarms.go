package kafkacompare

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

const (
	// unknownKey is the key of the alarm that a copy could not be compared for too long.
	unknownKey = "metadata-state"
	// maxNotifiedDifferences limits the details of a notice, and maxKeptDifferences what a long watch keeps for its verdict.
	maxNotifiedDifferences = 20
	maxKeptDifferences     = 10_000
)

// Changes are the lines to print and the notices to send.
type Changes struct {
	Lines   []string
	Notices []Notice
}

// Notice says that an alarm has begun or ended.
type Notice struct {
	Event Event
	// Key is the same for an alarm and its end.
	Key         string
	Text, Proof string
	// An alarm is about either some differences or a hazard.
	Differences []kafkameta.Difference
	Hazards     []Hazard
}

// Event is the kind of a Notice. Its text is what a user's command gets.
type Event string

// The events.
const (
	Alarm    Event = "alarm"
	Unknown  Event = "unknown"
	Resolved Event = "resolved"
)

// alarmTracker follows a watch from one pass to the next. There is one alarm for all differences of a
// field, and one for each kind of hazard.
type alarmTracker struct {
	maxDelay time.Duration
	previous *passStatus
	// open has the text with which each open alarm ends, by its key.
	open map[string]string
	// knownAt is the last time at which nothing kept a copy from being compared.
	knownAt time.Duration
	// announced has the largest number of stuck things of each kind that a line has told of since there were none.
	announced map[ReservationKind]int
	// wasComplete is false from a gap until all copies have been compared in full again.
	wasComplete bool

	// These are all that has raised an alarm so far, each as it was last seen.
	differences map[kafkameta.Item]kafkameta.Difference
	hazards     map[HazardKind]Hazard
	longGap     string
	// wasBesideRootHazard has the items among differences that differed while one of the rootHazardKinds was there.
	wasBesideRootHazard map[kafkameta.Item]bool
}

func newAlarms(maxDelay time.Duration) alarmTracker {
	return alarmTracker{
		maxDelay: maxDelay, open: map[string]string{}, announced: map[ReservationKind]int{},
		differences: map[kafkameta.Item]kafkameta.Difference{}, hazards: map[HazardKind]Hazard{}, wasBesideRootHazard: map[kafkameta.Item]bool{},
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

func (a *alarmTracker) next(s *passStatus, changes *Changes) {
	if a.previous == nil {
		a.knownAt = s.at
	}
	a.describeChanges(s, changes)
	stillOpen := map[string]bool{}
	raise := func(n Notice, ending string) {
		stillOpen[n.Key] = true
		if a.open[n.Key] == "" {
			a.open[n.Key] = ending
			changes.add(n)
		}
	}
	byField := map[kafkameta.Field][]kafkameta.Difference{}
	for _, d := range s.confirmedDifferences() {
		byField[d.Item.Field] = append(byField[d.Item.Field], d)
		_, isKept := a.differences[d.Item]
		if isKept || len(a.differences) < maxKeptDifferences {
			a.differences[d.Item] = d
			a.wasBesideRootHazard[d.Item] = a.wasBesideRootHazard[d.Item] || (len(s.hazards) > 0 && s.hazards[0].ExplainsDifferences)
		}
	}
	for _, field := range kafkameta.AllFields() {
		if byField[field] != nil {
			raise(noticeOfDifferences(field, byField[field]), "the copies agree again on "+field.Plural())
		}
	}
	// A copy that does not answer may be as wrong as before, and one that is wrong on another item does not agree again.
	for item := range s.openItems {
		stillOpen[alarmKey(item.Field)] = true
	}
	for _, h := range s.hazards {
		a.hazards[h.Kind] = h
		raise(Notice{Event: Alarm, Key: string(h.Kind), Text: h.Text, Hazards: []Hazard{h}}, hazardEndings[h.Kind])
	}
	gaps := s.describeGaps()
	if gaps == nil {
		a.knownAt = s.at
	} else if s.at-a.knownAt >= a.maxDelay {
		a.longGap = fmt.Sprintf("for %s, %s", (s.at - a.knownAt).Round(time.Second), strings.Join(gaps, "; "))
		raise(Notice{Event: Unknown, Key: unknownKey, Text: a.longGap}, "all copies are compared again")
	}
	for _, key := range slices.Sorted(maps.Keys(a.open)) {
		if !stillOpen[key] {
			changes.add(Notice{Event: Resolved, Key: key, Text: a.open[key]})
			delete(a.open, key)
		}
	}
	a.previous = s
}

var hazardEndings = map[HazardKind]string{
	MigrationStalled:         "the migration is no longer stalled",
	MigrationLeftover:        "/migration is no longer left over",
	ControllerEpochAhead:     "the controller epochs are safe again",
	NoActiveController:       "there is an active controller again",
	SeveralActiveControllers: "there is only one active controller again",
	DuplicateBroker:          "each broker has only one process again",
	StoreWentBack:            "the brokers no longer know more than ZooKeeper or the metadata log",
	LogNotFollowed:           "the brokers follow the metadata log again",
}

func alarmKey(field kafkameta.Field) string { return "metadata-" + string(field) }

func noticeOfDifferences(field kafkameta.Field, differences []kafkameta.Difference) Notice {
	return Notice{
		Event: Alarm, Key: alarmKey(field), Text: strings.Join(kafkameta.Summaries(differences), "; "),
		Proof:       fmt.Sprintf("%s: %s", differences[0].Item, differences[0].Values()),
		Differences: differences[:min(len(differences), maxNotifiedDifferences)],
	}
}

// add adds a notice with its line. The cause of an unknown state has had a line since it began.
func (c *Changes) add(n Notice) {
	c.Notices = append(c.Notices, n)
	switch {
	case n.Event == Resolved:
		c.Lines = append(c.Lines, n.Text)
	case n.Event == Alarm && n.Proof != "":
		c.Lines = append(c.Lines, fmt.Sprintf("ALARM: %s (%s)", n.Text, n.Proof))
	case n.Event == Alarm:
		c.Lines = append(c.Lines, "ALARM: "+n.Text)
	}
}

// describeChanges adds lines for what raises no alarm: a new phase, copies that cannot be compared, and reservations.
func (a *alarmTracker) describeChanges(s *passStatus, changes *Changes) {
	before := a.previous
	if before == nil {
		before = &passStatus{}
	}
	if s.phase != before.phase && s.phase != PhaseUnknown {
		changes.Lines = append(changes.Lines, fmt.Sprintf("phase: %s (%s)", s.phase, s.phase.Description()))
	}
	// The texts of errors change from pass to pass, so only their number is compared.
	gaps := s.describeGaps()
	if len(gaps) > len(before.describeGaps()) {
		changes.Lines = append(changes.Lines, gaps...)
	}
	isComplete := gaps == nil && !s.needsFullPass
	if (a.previous == nil || (isComplete && !a.wasComplete)) && len(s.copies) > 1 {
		changes.Lines = append(changes.Lines, "comparing "+kafkameta.NameCopies(s.copies))
	}
	a.wasComplete = isComplete || (gaps == nil && a.wasComplete)
	changes.Lines = append(changes.Lines, a.describeStuck(s)...)
}

// describeStuck returns a line when things of one kind get stuck or more of them do, and when none is left. Most kinds occur in
// every rolling restart, so they get a line only after maxDelay.
func (a *alarmTracker) describeStuck(s *passStatus) (lines []string) {
	lasting := maps.Clone(s.stuck)
	maps.DeleteFunc(lasting, func(thing stuckThing, age time.Duration) bool {
		isUrgent := thing.kind == NoLeader || thing.kind == VoterGone || thing.kind == VoterBehind
		return !isUrgent && age < a.maxDelay
	})
	counts := lasting.countByKind()
	for _, reservation := range lasting.reservations() {
		if counts[reservation.Kind] > a.announced[reservation.Kind] {
			lines = append(lines, reservation.Text)
		}
	}
	remaining := map[ReservationKind]bool{}
	for thing := range s.stuck {
		remaining[thing.kind] = true
	}
	for _, kind := range stuckKinds {
		a.announced[kind] = max(a.announced[kind], counts[kind])
		// Only a full pass that has read every node shows that nothing is left.
		if a.announced[kind] > 0 && !remaining[kind] && s.isFull && !s.isIncomplete() {
			lines = append(lines, stuckSentences[kind].over)
			a.announced[kind] = 0
		}
	}
	return lines
}
