package watchcmd

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/notify"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A running watch of Kafka makes the verdict of --once after each round. This file turns these verdicts into one status, from
// which the log, the notices, the screen and the metrics are all written.

// observation is what one round adds to the status.
type observation struct {
	at      time.Time
	cluster string // "" until a broker has answered
	verdict watchVerdict
	diagnosis
	// obstacles say in a few words what leaves the verdict undecided. Unlike its sentences, they stay the same while that lasts.
	obstacles []string
	// pending has what becomes a cause if it lasts for the time limit.
	pending []string
	// isSettled means that nothing at all is pending, not even for a moment.
	isSettled bool
}

// status is what a watch shows after a round. It does not change, since another goroutine writes the metrics.
type status struct {
	observation
	answer verdicts.Answer
	alarms []alarm
	// awaitsAlarm means that something will raise an alarm if it lasts.
	awaitsAlarm bool
	isUnknown   bool
	// resolved has the labels of each alarm that this watch has ended and not raised again.
	resolved []alarmLabels
	// hasSeenEverything is set once there was a round without any obstacle and with nothing pending.
	hasSeenEverything bool
}

// statusTracker follows a watch of Kafka from one observation to the next.
type statusTracker struct {
	alarms  alarmTracker
	unknown unknownTracker
	last    status
	// resolved has the labels of the alarms that have ended, by their keys.
	resolved map[string]alarmLabels
	// heldAt is the last time at which the answer was "holds".
	heldAt time.Time
}

func newStatusTracker(pageAfter time.Duration) *statusTracker {
	return &statusTracker{
		alarms: alarmTracker{pageAfter: pageAfter}, unknown: unknownTracker{pageAfter: pageAfter}, resolved: map[string]alarmLabels{},
	}
}

// statusChanges is what has to be announced after a round.
type statusChanges struct {
	alarmChanges
	// lines and notices are about the answer.
	lines   []string
	notices []notify.Notice
}

// minAnnouncedDoubt is how long the answer must have been in doubt before a line says that it holds again.
const minAnnouncedDoubt = 3 * time.Second

func (t *statusTracker) next(o observation) (s *status, changes statusChanges) {
	changes.alarmChanges = t.alarms.next(o.at, o.diagnosis)
	s = &status{observation: o, alarms: t.alarms.snapshot()}
	s.awaitsAlarm = len(o.pending) > 0 || len(t.alarms.waitingSince) > 0
	isClear := len(o.obstacles) == 0 && len(o.pending) == 0
	seesEverything := isClear && o.isSettled && !s.awaitsAlarm
	s.hasSeenEverything = t.last.hasSeenEverything || seesEverything
	switch {
	case len(o.causes) > 0 || len(s.alarms) > 0:
		s.answer = verdicts.Violated
	// A busy cluster always has young differences. They do not end a pass, but a pass begins only in a moment without any.
	case isClear && (o.isSettled || t.last.answer == verdicts.Holds):
		s.answer = verdicts.Holds
	default:
		s.answer = verdicts.Undecided
	}
	t.followUnknown(s, &changes)
	if s.answer == verdicts.Holds {
		if t.last.answer != verdicts.Holds && s.at.Sub(t.heldAt) > minAnnouncedDoubt {
			changes.lines = append(changes.lines, strings.Join(o.verdict.holds, "; "))
		}
		t.heldAt = s.at
	}
	for _, a := range changes.resolved {
		t.resolved[a.key] = a.labels()
	}
	maps.DeleteFunc(t.resolved, func(key string, _ alarmLabels) bool {
		return t.alarms.isOpen(key) || (key == unknownKey && s.isUnknown)
	})
	s.resolved = xslices.ValuesByKey(t.resolved)
	t.last = *s
	return s, changes
}

// followUnknown sets s.isUnknown, and adds what has to be said if that changes.
func (t *statusTracker) followUnknown(s *status, changes *statusChanges) {
	beganAt := t.unknown.beganAt
	t.unknown.next(s)
	s.isUnknown = t.unknown.isOpen()
	notice := notify.Notice{Key: unknownKey, System: "kafka", Cluster: s.cluster, Time: s.at}
	switch {
	case s.isUnknown == t.last.isUnknown:
		return
	case s.isUnknown:
		notice.Event = notify.Unknown
		notice.Text = fmt.Sprintf("cannot tell for %s whether the cluster is healthy: %s", timetext.Elapsed(s.at.Sub(t.unknown.beganAt)), strings.Join(s.doubts(), "; "))
		notice.Explanation, notice.Remedy = s.adviceForUnknown()
		changes.lines = append(changes.lines, "UNKNOWN: "+describeInOneLine(notice))
	default:
		notice.Event = notify.Resolved
		notice.Text = fmt.Sprintf("resolved after %s: the state is known again", timetext.Elapsed(s.at.Sub(beganAt)))
		changes.lines = append(changes.lines, notice.Text)
		t.resolved[unknownKey] = unknownLabels
	}
	changes.notices = append(changes.notices, notice)
}

const notSeenToAgree = "the copies have not been seen to agree on everything"

// doubts returns the sentences that say why the watch cannot give a pass, apart from the causes.
func (s *status) doubts() []string {
	doubts := slices.Concat(s.verdict.undecided, s.pending)
	if len(doubts) == 0 && s.answer == verdicts.Undecided {
		return []string{notSeenToAgree}
	}
	return doubts
}

// adviceForUnknown returns the explanation and the remedy of the first stuck thing that leaves the result undecided.
func (s *status) adviceForUnknown() (explanation, remedy string) {
	for _, stuck := range s.verdict.details.Reservations {
		if slices.Contains(s.verdict.undecided, stuck.Text) {
			return stuck.Explanation, stuck.Remedy
		}
	}
	return "", ""
}

// screen returns the headlines of the present verdict, for a terminal.
func (s *status) screen() string {
	v := s.verdict
	v.undecided = s.doubts()
	if len(s.causes) == 0 { // an alarm may be open although its defect cannot be checked now
		v.setCauses(xslices.ConvertAll(s.alarms, func(a alarm) kafkameta.Cause { return a.cause }))
	}
	var lines []string
	for _, headline := range v.result().Headlines() {
		lines = append(lines, headline.String())
	}
	return strings.Join(lines, "\n")
}
