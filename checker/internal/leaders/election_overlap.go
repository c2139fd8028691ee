package leaders

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// Fencing says whether a resource could have refused the old leader's work by its tokens.
type Fencing string

// Package checker explains these.
const (
	Fenced      Fencing = "fenced"
	Unfenced    Fencing = "unfenced"
	MaybeFenced Fencing = "unknown"
)

// tenurePair is two tenures of different instances, and the faults that may have ended the older one.
type tenurePair struct {
	old, next *instanceTenure
	faults    []*recorded.Fault
}

// compare measures the pair. Unless it has overlapped, only the Takeover of the result means anything.
func (p tenurePair) compare(hasTokens bool) Overlap {
	old, next := p.old, p.next
	o := Overlap{
		Takeover:   Takeover{Old: old.name, New: next.name, AtMS: words.MS(next.began.Latest)},
		FirstEvent: next.began.Position, LastEvent: max(old.lastPosition, next.began.Position), Faults: p.faults,
	}
	if len(p.faults) == 1 {
		o.Fault = p.faults[0].Name
		o.FailoverMS = new(words.MS(next.began.Latest - p.faults[0].From))
	}
	if margin := next.began.Earliest - old.reach(); margin >= 0 {
		o.MarginMS = new(words.MS(margin))
		return o
	}
	oldUntil, oldActed := actedUntil(old, next)
	nextUntil, nextActed := actedUntil(next, old)
	o.To = max(next.began.Latest, min(oldUntil.from, nextUntil.from))
	sure := between(next.began.Latest, o.To).without(old.maybePaused).without(next.maybePaused)
	possible := between(max(old.began.Earliest, next.began.Earliest), min(oldUntil.to, nextUntil.to))
	o.Overlapped = len(sure) > 0 || oldActed || nextActed
	o.OverlapMS = words.MS(sure.length())
	o.MostOverlapMS = max(o.OverlapMS, words.MS(possible.without(old.surelyPaused).without(next.surelyPaused).length()))
	if hasTokens && (o.Overlapped || o.MostOverlapMS > 0) {
		p.compareTokens(&o.Takeover)
	}
	if !o.Overlapped {
		return o
	}
	o.From = o.To
	if len(sure) > 0 {
		o.From = sure[0].from
		o.To = sure[len(sure)-1].to
	}
	for _, w := range p.oldWork() {
		if w.at.Earliest > next.began.Latest && w.at.Latest < next.heldUntil {
			o.Work++
		}
	}
	o.CutShort = (old.isOpen && next.isOpen) || p.healedAtEnd(o.To) != nil
	o.Text = p.tell(&o)
	return o
}

// actedUntil returns bounds on when an instance stopped acting as leader beside another, and whether any of its acts
// surely met the other's tenure. Work after a resignation counts only if it did.
func actedUntil(t, other *instanceTenure) (until span, acted bool) {
	act, acted := t.lastActBeside(other)
	return span{max(t.heldUntil, act.from), max(t.endedBy, act.to)}, acted
}

// healedAtEnd returns the fault, if any, whose end may be why an overlap ended. A pause only lets one begin.
func (p tenurePair) healedAtEnd(overlapEnd int64) *recorded.Fault {
	for _, f := range p.faults {
		if !f.Kills() && !f.Traits.Any(histories.Pauses) && f.To != histories.OpenTime && overlapEnd >= healingFrom(f)-recorded.Reaction {
			return f
		}
	}
	return nil
}

// oldWork returns what the old leader may have done during the tenure of the next.
func (p tenurePair) oldWork() []sign {
	work := p.old.work
	work = work[sort.Search(len(work), func(i int) bool { return work[i].at.Latest >= p.next.began.Earliest }):]
	return work[:sort.Search(len(work), func(i int) bool { return work[i].at.Earliest > p.next.reach() })]
}

// compareTokens sets the tokens of a takeover. A resource refuses a token that is lower than one that it has seen.
func (p tenurePair) compareTokens(t *Takeover) {
	beside := p.oldWork()
	oldTokens := tokensOf(beside)
	lacksToken := len(oldTokens) < len(beside)
	if len(beside) == 0 { // it was only by luck that it did no work, so its last token counts
		oldTokens = tokensOf(p.old.work)
		oldTokens = oldTokens[max(0, len(oldTokens)-1):]
	}
	if len(oldTokens) > 0 {
		t.OldToken = new(slices.Max(oldTokens))
	}
	if tokens := tokensOf(p.next.work); len(tokens) > 0 {
		t.NewToken = new(slices.Min(tokens))
	}
	switch {
	case p.hasLowerTokensLater() && p.next.reach() < p.old.heldUntil:
		t.Fencing = Fenced
	case p.hasLowerTokensLater() && p.old.wasKilled:
		t.Fencing = MaybeFenced
	case lacksToken, t.OldToken != nil && t.NewToken != nil && *t.OldToken >= *t.NewToken:
		t.Fencing = Unfenced
	case t.NewToken == nil && len(beside) > 0:
		t.Fencing = MaybeFenced
	default:
		t.Fencing = Fenced
	}
}

// hasLowerTokensLater reports whether all work of the later tenure has lower tokens than any of the earlier one.
// Either the tokens do not grow, or an instance learned of its election only when it had been replaced. In the second
// case it is the one that gives up.
func (p tenurePair) hasLowerTokensLater() bool {
	late, early := tokensOf(p.next.work), tokensOf(p.old.work)
	return len(late) > 0 && len(late) == len(p.next.work) && len(early) > 0 && slices.Max(late) < slices.Min(early)
}

func tokensOf(work []sign) (tokens []int64) {
	for _, w := range work {
		if token, known := w.token.Get(); known {
			tokens = append(tokens, token)
		}
	}
	return tokens
}

// isUnsafe reports whether two leaders surely acted at once, and no token excuses that.
func (t Takeover) isUnsafe() bool { return t.Overlapped && (t.Fencing == "" || t.Fencing == Unfenced) }

func worseFirst(a, b Takeover) int {
	return cmp.Or(recorded.TrueFirst(a.isUnsafe(), b.isUnsafe()), longerFirst(a, b))
}

func longerFirst(a, b Takeover) int {
	return cmp.Or(cmp.Compare(b.OverlapMS, a.OverlapMS), recorded.TrueFirst(a.Overlapped, b.Overlapped), cmp.Compare(b.MostOverlapMS, a.MostOverlapMS))
}
