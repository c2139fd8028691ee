package toys

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
)

// This file follows one push from the controller's queue to the broker. No node can trace that a message was lost, so
// that is concluded from the notes of both ends.

// journey is what the traces show of one push, up to the end of the run.
type journey struct {
	queued *sim.Entry
	// attempts has when the controller sent the push, and arrivals when the broker got a copy.
	attempts, arrivals []time.Duration
	// These are the first notes of their kinds, or nil. After ended, the push is no longer in the queue.
	unanswered, refused, ended *sim.Entry
	// killed is set if the controller died with the push in its queue.
	killed *kill
}

// follow returns the journey of the push that a note has queued.
func (x *explainer) follow(queued *sim.Entry) journey {
	j := journey{queued: queued}
	keepFirst := func(first **sim.Entry, e *sim.Entry) {
		if *first == nil {
			*first = e
		}
	}
	for i := range x.notes {
		e := &x.notes[i]
		if e.Trace.ID != queued.Trace.ID {
			continue
		}
		switch e.Trace.What {
		case push.TracePushSent:
			j.attempts = append(j.attempts, e.At)
		case push.TracePushReceived:
			j.arrivals = append(j.arrivals, e.At)
		case push.TracePushUnanswered:
			keepFirst(&j.unanswered, e)
		case push.TracePushRefused:
			keepFirst(&j.refused, e)
		case push.TracePushAnswered, push.TracePushDropped:
			keepFirst(&j.ended, e)
		}
	}
	if j.ended == nil {
		j.killed = firstKillSince(queued, x.kills)
	}
	return j
}

// lostAttemptBefore reports whether the controller had made more attempts before a time than ever arrived. An attempt
// that the controller still waited for when the run ended does not count.
func (j *journey) lostAttemptBefore(at time.Duration) bool {
	attempts, _ := slices.BinarySearch(j.attempts, at)
	gaveUp := j.unanswered != nil || j.ended != nil || j.killed != nil
	return attempts > len(j.arrivals) && gaveUp
}

func (j *journey) wasKilledBefore(at time.Duration) bool {
	return j.killed != nil && j.killed.from < at
}

// explainJourney returns why a broker had not applied a push when a read began.
func (x *explainer) explainJourney(j journey, began time.Duration) explanation {
	controller, broker := j.queued.Node, j.queued.Trace.Peer
	hadArrived := j.arrivals != nil && j.arrivals[0] < began
	switch {
	case j.refused != nil && j.refused.At < began:
		details := fmt.Sprintf("%s refused the push from %s for its %s", broker, controller, reasonIn(j.refused))
		return explanation{name: CauseRejected, details: details, since: j.refused.At}
	case hadArrived:
		return explanation{}
	case j.attempts == nil || j.attempts[0] >= began:
		return x.explainUnsent(j, began)
	case j.lostAttemptBefore(began):
		e := explanation{name: CauseLost, details: fmt.Sprintf("the push from %s did not reach %s", controller, broker), since: j.attempts[0]}
		if j.wasKilledBefore(began) {
			e.details += fmt.Sprintf(" before %s was killed", controller)
			e.since = max(e.since, j.killed.from)
		}
		return e
	case j.arrivals != nil:
		return x.lag(fmt.Sprintf("the push from %s had not reached %s yet", controller, broker), j.attempts[0])
	}
	return explanation{}
}

// explainUnsent explains a push that had been queued, but not sent, when a read began.
func (x *explainer) explainUnsent(j journey, began time.Duration) explanation {
	ending, until := "had not sent it yet", began
	switch {
	case j.ended != nil && j.ended.At < began:
		ending, until = "dropped it unsent: "+reasonIn(j.ended), j.ended.At
	case j.wasKilledBefore(began):
		ending, until = "was killed before it sent it", max(j.queued.At, j.killed.from)
	}
	obstacle := ""
	if x.isBehindLostPush(j.queued, until) {
		obstacle = " behind one that was lost"
	}
	details := fmt.Sprintf("%s queued the push for %s%s, and %s", j.queued.Node, j.queued.Trace.Peer, obstacle, ending)
	if j.attempts != nil {
		return x.lag(details, until)
	}
	return explanation{name: CauseNeverSent, details: details, since: until}
}

// isBehindLostPush reports whether the push at the head of a queue had lost an attempt by a time. A controller sends one
// push at a time to each broker, so all others wait for that one.
func (x *explainer) isBehindLostPush(queued *sim.Entry, at time.Duration) bool {
	var head uint64
	for i := 0; i < len(x.notes) && x.notes[i].At <= at; i++ {
		t := &x.notes[i].Trace
		isSameQueue := t.Peer == queued.Trace.Peer && push.ControllerEpochOf(t.ID) == push.ControllerEpochOf(queued.Trace.ID)
		if t.What == push.TracePushSent && isSameQueue && t.ID < queued.Trace.ID {
			head = t.ID
		}
	}
	headQueued := x.firstNote(func(e *sim.Entry) bool { return e.Trace.What == push.TracePushQueued && e.Trace.ID == head })
	if headQueued == nil {
		return false
	}
	j := x.follow(headQueued)
	// Without a failed attempt, the push may not even have left a controller that was paused.
	hadFailed := j.unanswered != nil && j.unanswered.At < at
	return hadFailed && j.lostAttemptBefore(at)
}

// reasonIn returns the reason in a note about a push, without the kind of the push.
func reasonIn(e *sim.Entry) string { return strings.TrimPrefix(e.Trace.Why, updateMetadata+": ") }
