package narrate

import (
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/english"
)

const (
	lagEnds    = "A copy that only lags catches up once the faults are over."
	lagArrives = "With mere lag, every acknowledged write arrives in the end."
)

func (s *scene) neverCaughtUp() *StoryBuilder {
	for _, wrong := range slices.Backward(s.reads) {
		if !wrong.isFinal() {
			continue
		}
		missed := s.missedBy(wrong)
		if missed == nil || wrong.earlierRead(func(read *access) bool { return read.has(missed) }) != nil {
			continue
		}
		if split := splitBehind(missed, wrong); split != nil {
			return s.tellSplitBrain(split, missed, wrong, nil, nil)
		}
		t := s.begin(divergence.NeverCaughtUp, missed, wrong)
		t.cite(divergence.MissedWrite, missed, "")
		lacks := func(read *access) bool { return read.lacks(missed) }
		r := recoveryOfChange(wrong, missed)
		t.sayStuck(r, t.change(missed), t.hadWithout(wrong, missed), lacks)
		t.sayHowKnown(missed, wrong)
		t.sayPeer(peerOf(wrong, func(read *access) bool { return read.has(missed) }))
		return t
	}
	return nil
}

// mostAlsoStuck is how many further nodes a story names.
const mostAlsoStuck = 4

// sayStuck tells of a copy that lacked something in a final read, and of the others on its path that did too.
func (t *StoryBuilder) sayStuck(r recovery, missed, had string, lacks func(*access) bool) {
	wrong := r.wrong
	did := "never caught up"
	if r.isHealed || r.read == nil {
		did = "did not catch up in time"
	}
	t.blame(wrong, did)
	t.summarize("%s %s with %s", t.who(wrong), did, missed)
	t.say("%s %s.", t.subject(wrong), did)
	t.say("At %s, after the system had settled, it %s.", t.when(wrong), had)
	t.Story.WhyNotLag = lagEnds
	if r.isHealed || r.read == nil {
		t.sayRecovery(r)
		return
	}
	t.Story.Outcome = divergence.Lasted
	t.sayOthersStuck(wrong, lacks)
}

// sayOthersStuck names the other nodes on the path of a wrong read whose final reads lacked the same.
func (t *StoryBuilder) sayOthersStuck(wrong *access, lacks func(*access) bool) {
	var others []string
	for _, read := range wrong.key.finalReads() {
		if read.Path == wrong.Path && read.Node != wrong.Node && read.Node != 0 && lacks(read) && len(others) < mostAlsoStuck {
			t.cite(divergence.WrongRead, read, "lacks the change too")
			others = append(others, t.who(read))
		}
	}
	if len(others) > 0 {
		slices.Sort(others)
		t.say("%s lacked it too.", english.List(others))
	}
}

// shortSum is neverCaughtUp and lostWrite for a counter whose sum does not show which additions it lacks.
func (s *scene) shortSum() *StoryBuilder {
	for _, wrong := range slices.Backward(s.reads) {
		c, isCounter := wrong.key.object.(*counter)
		if !isCounter || !wrong.isFinal() || c.mayFallAfter(s.final) {
			continue
		}
		sum, last := c.acknowledgedBy(s.final)
		isShort := func(read *access) bool { return c.number(read.datum) < sum }
		isRight := func(read *access) bool { return !isShort(read) }
		if last == nil || isRight(wrong) {
			continue
		}
		total := strconv.FormatInt(sum, 10)
		t := s.begin(divergence.NeverCaughtUp, last, wrong)
		t.cite(divergence.OtherWrite, last, "")
		had := t.had(wrong) + ", although the additions acknowledged by " + t.when(last) + " make " + total
		if !s.Losses.Any || wrong.key.anyFinalRead(isRight) {
			t.sayStuck(recoveryAfter(wrong, isRight, isShort), "the sum "+total+" of "+wrong.key.name(), had, isShort)
			t.sayPeer(peerOf(wrong, isRight))
			return t
		}
		t.Story.Kind = divergence.Lost
		t.Story.Outcome = divergence.Lasted
		t.Story.WhyNotLag = lagArrives
		t.cite(divergence.WrongRead, wrong, "lacks additions")
		t.summarize("%s ended at %s instead of %s", wrong.key.name(), t.bare(wrong), total)
		t.say("Acknowledged additions were lost.")
		t.say("At %s, after the system had settled, %s %s.", t.when(wrong), t.who(wrong), had)
		t.say("No final read had them all.")
		return t
	}
	return nil
}

func (k *key) anyFinalRead(fits func(*access) bool) bool {
	return slices.ContainsFunc(invokedBetween(k.reads, k.final+1, histories.Open), func(p written.Entry) bool { return fits(k.read(p)) })
}
