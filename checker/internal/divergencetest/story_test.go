package divergencetest

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// story is a story whose facts were looked up in the history.
type story struct {
	*history
	divergence.Story
	byRole map[divergence.Role][]*access
	// changes are the writes among the facts, and rivals are the writes that conflict.
	facts, changes, rivals []*access
	// wrong is the first wrong read or rival, earlier the last earlier read, and missed the missed write. Each may be nil.
	wrong, earlier, missed *access
	// culprit is the one of two rivals that a sentence calls wrong, or nil.
	culprit    *access
	falsehoods []string
}

func (s *story) require(isTrue bool, format string, arguments ...any) {
	if !isTrue {
		s.falsehoods = append(s.falsehoods, fmt.Sprintf(format, arguments...))
	}
}

func first(of []*access) *access {
	if len(of) == 0 {
		return nil
	}
	return of[0]
}

func (s *story) lookUpFacts() {
	s.byRole = map[divergence.Role][]*access{}
	for _, f := range s.Facts {
		isOfWrite := f.Role == divergence.MissedWrite || f.Role == divergence.OtherWrite
		key, hasKey := f.Key.Name()
		a := first(those(s.events[f.Index].op.steps, func(a *access) bool {
			fitsRole := a.isWrite == isOfWrite || f.Role == divergence.Conflicting
			fitsValue := f.Value.String() == a.value || (f.Value.IsNil() && s.data.hasElements() && !a.isWrite)
			return !hasKey || (a.key == key && fitsRole && fitsValue)
		}))
		if a == nil {
			s.require(false, "the fact %v is not in the history", f)
			continue
		}
		if !hasKey {
			a = cmp.Or(first(those(a.steps, func(a *access) bool { return !a.isWrite })), a)
		}
		s.require(f.Node == a.node && (a.isWrite || a.outcome == "ok"), "the fact %s was not observed there", f.Role)
		isAt := func(position int) bool { return f.AtMS == nil || int(*f.AtMS) == position*s.tickMS }
		s.require(isAt(a.completed) || (a.isWrite && isAt(a.invoked)), "the fact %s has another time", f.Role)
		s.byRole[f.Role] = append(s.byRole[f.Role], a)
		s.facts = append(s.facts, a)
		if f.Role == divergence.EarlierRead {
			s.earlier = a
		}
	}
	s.changes = those(s.facts, func(a *access) bool { return a.isWrite })
	s.rivals = s.byRole[divergence.Conflicting]
	s.wrong = first(s.candidates("r"))
	s.missed = first(s.candidates("w"))
}

// candidates returns the facts that a letter in the form of a sentence can stand for.
func (s *story) candidates(letter string) []*access {
	switch letter {
	case "r":
		return slices.Concat(s.byRole[divergence.WrongRead], s.rivals)
	case "p":
		return slices.Concat(s.byRole[divergence.PeerRead], s.candidates("r"))
	case "w":
		return s.byRole[divergence.MissedWrite]
	case "e":
		return s.byRole[divergence.EarlierRead]
	case "h":
		return s.byRole[divergence.HealedRead]
	case "l":
		return s.byRole[divergence.LastRead]
	}
	return s.facts
}

// timeOfStep returns the label of a step. If that names both events of an operation, it confirms them and returns the last.
func (s *story) timeOfStep(step verdicts.Step) string {
	if !strings.HasPrefix(step.When, "events ") {
		return step.When
	}
	s.require(step.When == fmt.Sprintf("events %d-%d", s.events[step.Event].op.invoked, step.Event), "no operation has the %s", step.When)
	return fmt.Sprintf("event %d", step.Event)
}

// confirmSteps confirms what holds for the steps of every episode.
func (s *story) confirmSteps(steps []verdicts.Step) {
	s.require(1 <= len(steps) && len(steps) <= 5, "there are %d steps", len(steps))
	for i, step := range steps {
		when, _, _ := strings.Cut(s.timeOfStep(step), " to ")
		s.require(s.isTime(when, step.Event), "the step at event %d is labelled %s", step.Event, step.When)
		s.require(step.AtMS == nil || int(*step.AtMS) == step.Event*s.tickMS, "the step at %s has another time", step.When)
		s.require(i == 0 || steps[i-1].Event <= step.Event, "the step at %s is out of order", step.When)
	}
}

// confirmProof confirms that a proof has the lost write of its story, or else an operation that the story calls wrong.
func (s *story) confirmProof(proof *checker.Anomaly) {
	isInProof := func(a *access) bool {
		return slices.ContainsFunc(proof.Witness, func(w checker.Witness) bool { return w.Index == a.invoked })
	}
	switch {
	case s.Kind == divergence.Lost && s.missed != nil:
		s.require(isInProof(s.missed), "the proof of %s is about another write", proof.Kind)
	case s.Kind == divergence.WentBack:
		s.require(isInProof(s.earlier) && isInProof(s.wrong), "the proof of %s is about other reads", proof.Kind)
	default:
		s.require(some(s.candidates("r"), isInProof), "the proof of %s is about other operations", proof.Kind)
	}
}

var brokerName = regexp.MustCompile(`[Bb]roker (n\d)`)

// withoutNouns confirms and removes the word with which a text introduces brokers.
func (s *story) withoutNouns(text string) string {
	for _, m := range brokerName.FindAllStringSubmatch(text, -1) {
		isOfBroker := func(r *access) bool { return r.node == m[1] && (r.path == "broker" || r.path == "role") }
		leadsPartition := func(w *access) bool { return strings.HasPrefix(w.value, m[1]+"/") }
		s.require(some(s.reads, isOfBroker) || some(s.writes, leadsPartition), "%s is not known to be a broker", m[1])
	}
	return brokerName.ReplaceAllString(text, "$1")
}

func (s *story) confirmWords(steps []verdicts.Step) {
	s.require(s.showsKind(), "the facts do not show the kind")
	s.require(s.isBlameProven(), "the facts do not show that %q is to blame", s.Blamed)
	isAmong := func(text string, forms []sentence) bool {
		return slices.ContainsFunc(forms, func(f sentence) bool { return f.confirms(s, s.withoutNouns(text)) })
	}
	for _, text := range []string{s.Summary, s.LostChange} {
		s.require(text == "" || isAmong(text, sentences[s.Kind]), "false or unknown: %s", text)
	}
	if !s.IsTold() {
		return
	}
	for _, step := range steps {
		clause, saysSettled := strings.CutSuffix(step.Text, ", after the system had settled.")
		event := s.events[step.Event]
		s.require(!saysSettled || s.isSettledBy(event.op.invoked), "the system had not settled at %s", step.When)
		text := "At " + s.timeOfStep(step) + " " + clause
		node, _, isKill := strings.Cut(s.withoutNouns(clause), " was killed")
		switch {
		case isKill:
			s.require(event.fault == "start-kill "+node, "false: %s", text)
		case isAmong(text, healings):
			s.require(s.Outcome == divergence.Healed, "the outcome is %s after: %s", s.Outcome, text)
		case isAmong(text, lastWrongReads):
			s.require(saysSettled == (s.Outcome == divergence.Lasted), "the outcome is %s after: %s", s.Outcome, text)
		default:
			s.require(isAmong(text, sentences[s.Kind]) || isAmong(text, commonSentences), "false or unknown: %s", text)
		}
	}
	s.require(s.showsOutcome(), "nothing shows the outcome %s", s.Outcome)
}

// showsOutcome judges by the facts, since the ending may have given way to more important steps.
func (s *story) showsOutcome() bool {
	switch s.Outcome {
	case divergence.Healed:
		isRightAgain := func(h *access) bool { return s.rivals != nil || (follows(s.wrong, h) && s.isRight(h)) }
		return some(s.candidates("h"), isRightAgain) && !some(s.reads, s.showsOtherKeyWrongInTheEnd)
	case divergence.Lasted:
		cannotBeUndone := s.Kind == divergence.Lost || s.Kind == divergence.ConflictingWrites || s.data == logs
		return cannotBeUndone || some(s.candidates("r"), s.isFinal) || some(s.candidates("l"), s.isFinal)
	default:
		return true
	}
}

// showsOtherKeyWrongInTheEnd reports whether the last read of another key in a healed copy lacks an acknowledged write. It
// is certain only for sets, whose elements are added once.
func (s *story) showsOtherKeyWrongInTheEnd(r *access) bool {
	isHealedCopy := some(s.candidates("h"), func(h *access) bool { return sameCopy(h, r) })
	isOwnKey := some(s.candidates("r"), func(wrong *access) bool { return wrong.key == r.key })
	isLast := !some(s.readsOf(r.key), func(later *access) bool { return sameCopy(later, r) && later.invoked > r.invoked })
	return s.data == sets && isHealedCopy && !isOwnKey && isLast && s.isFinal(r) && follows(s.wrong, r) && s.isStale(r)
}

func (s *story) showsKind() bool {
	switch s.Kind {
	case divergence.Skipped:
		return s.isAgainstOrder(s.wrong, s.missed)
	case divergence.WentBack:
		return follows(s.earlier, s.wrong) && (s.isOlder(s.wrong, s.earlier) || s.cameBack())
	case divergence.NeverCaughtUp:
		return s.neverHad(s.wrong)
	case divergence.OppositeOrders:
		a, b := s.changes[0], s.changes[1]
		return s.gotBefore(s.rivals[0], a, b) && s.gotBefore(s.rivals[1], b, a)
	case divergence.TwoValues:
		a, b := s.rivals[0], s.rivals[1]
		isOnePlace := s.data == lists || a.version == b.version || every(s.rivals, s.isFinal)
		return a.key == b.key && a.value != b.value && isOnePlace
	case divergence.Lost:
		return s.isLost()
	case divergence.NeverWritten:
		return s.isInvented(s.wrong)
	case divergence.ConflictingWrites:
		return some(s.changes, s.replacesExpected)
	}
	return len(s.Sentences) == 0
}

func (s *story) isBlameProven() bool {
	switch {
	case s.Kind == divergence.Lost, s.Kind == divergence.Other:
		return s.Blamed == ""
	case s.Kind == divergence.Skipped && s.earlier != nil && s.earlier.operation == s.wrong.operation:
		return s.Blamed == "" // the node may have applied both changes between two steps
	case s.Kind == divergence.NeverCaughtUp && s.Blamed == "" && s.wrong.node != "":
		return s.noBrokerHadIt()
	case s.Kind == divergence.Skipped && s.Blamed == "" && s.wrong.node != "":
		return some(except(s.changes, s.missed), s.noBrokerHadItBy)
	case s.rivals == nil:
		return s.Blamed == s.wrong.node
	}
	isBlamed := func(r *access) bool { return r.node == s.Blamed }
	return s.Blamed == "" || every(s.rivals, isBlamed) || some(those(s.rivals, isBlamed), func(r *access) bool {
		return some(s.changes, func(w *access) bool { return s.isAgainstOrder(r, w) })
	})
}

// gotBefore reports whether the copy that gave the answer r got the write a without b.
func (s *story) gotBefore(r, a, b *access) bool {
	if s.data == lists && s.shows(r, a) && s.shows(r, b) {
		return slices.Index(r.elements, a.value) < slices.Index(r.elements, b.value)
	}
	return some(s.facts, func(e *access) bool {
		if e.isWrite || !s.includes(e, a) || (e.operation != r.operation && !follows(e, r)) {
			return false
		}
		return s.lacks(r, b) || (a.key == b.key && s.shows(r, b) && !s.shows(r, a))
	})
}

// isAgainstOrder reports whether the copy that gave the answer r got a later change before the write w.
func (s *story) isAgainstOrder(r, w *access) bool {
	return some(s.changes, func(later *access) bool { return s.precedes(w, later) && s.gotBefore(r, later, w) })
}

// cameBack reports whether the copy returned to a value that was written once.
func (s *story) cameBack() bool {
	start := first(s.candidates("e"))
	isOnce := len(s.sources(s.wrong)) == 1 && s.wrong.value != s.initial
	return isOnce && follows(start, s.earlier) && start.value == s.wrong.value && start.value != s.earlier.value
}

// finals returns the final reads of the story's key.
func (s *story) finals() []*access { return those(s.readsOf(s.facts[0].key), s.isFinal) }

func (s *story) isLost() bool {
	if s.missed == nil {
		return s.isShort(s.wrong)
	}
	return s.missed.outcome == "ok" && (s.isUnlogged(s.missed) || s.isInNoFinalRead())
}

func (s *story) isInNoFinalRead() bool {
	return !some(s.finals(), func(r *access) bool { return s.shows(r, s.missed) })
}

// neverHad reports whether a final read lacks the change, and its copy did not show it at another time.
func (s *story) neverHad(r *access) bool {
	if s.missed == nil {
		return s.isFinal(r) && s.isShort(r)
	}
	shown := those(s.reads, func(e *access) bool { return s.shows(e, s.missed) })
	didHappen := s.missed.outcome == "ok" || len(shown) > 0
	hadIt := some(shown, func(e *access) bool { return sameCopy(e, r) && e.operation != s.missed.operation })
	return s.isFinal(r) && s.lacks(r, s.missed) && didHappen && !hadIt
}

// brokerReads returns the answers of brokers about the key of the missed change. Reads on other paths ask controllers.
func (s *story) brokerReads() []*access {
	return those(s.readsOf(s.missed.key), func(r *access) bool { return slices.Contains([]string{"", "broker", "role"}, r.path) })
}

// noBrokerHadIt reports whether every answer of a broker lacks the change.
func (s *story) noBrokerHadIt() bool {
	return s.missed != nil && every(s.brokerReads(), func(r *access) bool { return s.lacks(r, s.missed) })
}

// noBrokerHadItBy reports whether each broker lacked the change until after a write had ended.
func (s *story) noBrokerHadItBy(later *access) bool {
	reads := s.brokerReads()
	return later.isWrite && every(reads, func(r *access) bool {
		lacksAfterwards := func(next *access) bool {
			return sameCopy(r, next) && next.invoked > later.completed && s.lacks(next, s.missed)
		}
		return some(reads, lacksAfterwards) && (r.invoked > later.completed || s.lacks(r, s.missed))
	})
}

// isOfOtherKey reports whether the story cites a read only to say whether its copy was right about other keys too.
func (s *story) isOfOtherKey(r *access) bool {
	isOfSameKey := func(wrong *access) bool { return wrong.key == r.key && sameCopy(wrong, r) }
	return slices.Contains(slices.Concat(s.candidates("l"), s.candidates("h")), r) && !some(s.candidates("r"), isOfSameKey)
}

// isWrong reports whether a read has the defect that the story is about.
func (s *story) isWrong(r *access) bool {
	switch {
	case s.Kind == "": // a table of lag has no story
		return some(s.writes, func(w *access) bool { return s.lacks(r, w) })
	case s.isOfOtherKey(r):
		return s.isStale(r)
	case s.Kind == divergence.NeverWritten:
		return s.isInvented(r)
	case s.missed != nil && s.lacks(r, s.missed):
		return true
	case s.Kind == divergence.WentBack:
		return s.isOlder(r, s.earlier) || (s.cameBack() && r.value == s.wrong.value)
	}
	return s.missed == nil && s.isShort(r)
}

// isRight reports whether a read is without that defect. A set or a list may have others.
func (s *story) isRight(r *access) bool {
	switch {
	case s.isOfOtherKey(r):
		return !some(s.writes, func(w *access) bool {
			return s.data != counters && w.outcome == "ok" && w.completed < s.wrong.invoked && s.lacks(r, w)
		})
	case s.missed != nil:
		return s.has(r, s.missed)
	case s.data.hasElements():
		return s.isOlder(s.wrong, r) || s.isOlder(r, s.wrong)
	}
	return !s.isWrong(r)
}

// staysWrong reports whether a read is wrong, and the last one of the wrong copy.
func (s *story) staysWrong(last *access) bool {
	isLater := func(r *access) bool { return sameCopy(r, last) && follows(last, r) }
	isOfWrongCopy := some(s.candidates("r"), func(r *access) bool { return r.owner() == last.owner() })
	return isOfWrongCopy && s.isWrong(last) && !some(s.readsOf(last.key), isLater)
}
