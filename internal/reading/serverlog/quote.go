package serverlog

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const (
	// maxRareLineDistance is how far from a finding a rare line may be.
	maxRareLineDistance = 2 * time.Second
	// maxQuoteBytes is the length at which a quoted line is cut.
	maxQuoteBytes = 400
)

// A Focus is a finding whose lines are wanted.
type Focus struct {
	// Node answered wrongly from From to To. If it is empty, any node may have to do with it.
	Node     string
	From, To time.Duration
	// Successor, if not empty, took over from Node, and was seen to lead at TookOver. The fault that
	// brought this about began at Since.
	Successor       string
	Since, TookOver time.Duration
	// Key is the partition that Node had led; empty if it led the cluster.
	Key string
}

// FocusOn returns the focus of an episode. It has none without times.
func FocusOn(e verdicts.Episode) (f Focus, ok bool) {
	if e.FromMS == nil || e.ToMS == nil {
		return f, false
	}
	f = Focus{Node: e.Node, Key: e.Key, From: durationFromMS(*e.FromMS), To: durationFromMS(*e.ToMS)}
	if next := e.Successor; next != nil && next.FromMS != nil {
		f.Successor = next.Node
		f.TookOver = durationFromMS(*next.FromMS)
		f.Since = f.TookOver - maxRareLineDistance
		if next.EarliestMS != nil {
			f.Since = durationFromMS(*next.EarliestMS) - maxRareLineDistance
		}
		if faults := e.Faults(); len(faults) > 0 && faults[0].FromMS != nil {
			f.Since = min(durationFromMS(*faults[0].FromMS), f.TookOver)
		}
	}
	return f, true
}

// FocusOnProof returns the time that the operations of an anomaly span. There is none without times.
func FocusOnProof(a verdicts.Anomaly) (f Focus, ok bool) {
	for _, w := range a.Witness {
		if w.CallMS == nil {
			continue
		}
		if !ok || durationFromMS(*w.CallMS) < f.From {
			f.From = durationFromMS(*w.CallMS)
		}
		f.To = max(f.To, durationFromMS(*cmp.Or(w.ReturnMS, w.CallMS)))
		ok = true
	}
	return f, ok
}

// A quoteSlot keeps the best lines for one purpose, no two of one shape.
type quoteSlot struct {
	kind verdicts.QuoteKind
	room int
	// cost says how well a line fits: the lower, the better.
	cost func(Line, frequency) (cost float64, fits bool)
	// unless is a slot that makes this one needless if it finds a line.
	unless *quoteSlot
	kept   []candidate
}

type candidate struct {
	Line
	cost float64
}

func (s *quoteSlot) considerLine(l Line, f frequency) {
	cost, fits := s.cost(l, f)
	if !fits || (len(s.kept) == s.room && cost >= s.kept[s.room-1].cost) {
		return
	}
	shape := shapeOf(l.Text)
	if i := slices.IndexFunc(s.kept, func(c candidate) bool { return shapeOf(c.Text) == shape }); i >= 0 {
		if s.kept[i].cost <= cost {
			return
		}
		s.kept = slices.Delete(s.kept, i, i+1)
	}
	s.kept = append(s.kept, candidate{l, cost})
	slices.SortStableFunc(s.kept, func(a, b candidate) int { return cmp.Compare(a.cost, b.cost) })
	s.kept = s.kept[:min(len(s.kept), s.room)]
}

// secondsOutside returns how far a time is from a period, in seconds.
func secondsOutside(at, from, to time.Duration) float64 { return max(0, from-at, at-to).Seconds() }

// rareNear returns a slot for rare lines of a node near a period, or of any node if that is "".
func (c *shapeCounts) rareNear(node string, from, to time.Duration, room int) *quoteSlot {
	return &quoteSlot{kind: verdicts.QuoteRare, room: room, cost: func(l Line, f frequency) (float64, bool) {
		distance := secondsOutside(l.At, from, to)
		fits := (node == "" || l.Node == node) && distance <= maxRareLineDistance.Seconds() && c.isRare(f)
		return float64(f.lines) * (distance + 0.05), fits
	}}
}

// maxStepDownDelay is how long after its last stale answer a leader may give up. Its clients may have left it long before.
const maxStepDownDelay = time.Minute

// quoteSlots returns one slot for each kind of line that should be quoted for a focus.
func (c *shapeCounts) quoteSlots(x Focus) []*quoteSlot {
	fatal := &quoteSlot{kind: verdicts.QuoteFatal, room: 1, cost: func(l Line, f frequency) (float64, bool) {
		since := x.From
		if x.Successor != "" {
			since = min(since, x.Since)
		}
		distance := secondsOutside(l.At, since, x.To)
		return distance, f.fatal && distance <= maxRareLineDistance.Seconds()
	}}
	switch {
	case x.Node == "":
		return []*quoteSlot{fatal, c.rareNear("", x.From, x.To, 5)}
	case x.Successor == "":
		return []*quoteSlot{fatal, c.rareNear(x.Node, x.From, x.From, 2), c.rareNear(x.Node, x.To, x.To, 2), c.rareNear("", x.From, x.From, 1)}
	}
	stepDown := &quoteSlot{kind: verdicts.QuoteStepDown, room: 1, cost: func(l Line, _ frequency) (float64, bool) {
		fits := l.Mark == verdicts.QuoteStepDown && l.Node == x.Node && l.Key == x.Key
		return l.At.Seconds(), fits && max(x.To-maxRareLineDistance, x.Since) <= l.At && l.At <= x.To+maxStepDownDelay
	}}
	takeOver := &quoteSlot{kind: verdicts.QuoteTakeOver, room: 1, cost: func(l Line, _ frequency) (float64, bool) {
		fits := l.Mark == verdicts.QuoteTakeOver && l.Node == x.Successor && l.Key == x.Key
		return secondsOutside(l.At, x.TookOver, x.TookOver), fits && x.Since <= l.At && l.At <= x.TookOver+maxRareLineDistance
	}}
	// A leader may also give up as soon as it misses its followers, and go on answering all the same.
	afterFault := &quoteSlot{kind: verdicts.QuoteRare, room: 2, unless: stepDown, cost: func(l Line, f frequency) (float64, bool) {
		fits := l.Node == x.Node && x.Since <= l.At && l.At < x.To && c.isRare(f)
		return float64(f.lines) * (1 + (l.At - x.Since).Seconds()), fits
	}}
	nearEnd := c.rareNear(x.Node, x.To, x.To, 3)
	nearEnd.unless = stepDown
	nearElection := c.rareNear(x.Successor, x.TookOver, x.TookOver, 2)
	nearElection.unless = takeOver
	return []*quoteSlot{fatal, stepDown, takeOver, afterFault, nearEnd, nearElection}
}

// Quotes returns the few lines that matter for each focus, in the order of time.
func (g Log) Quotes(all []Focus) ([][]verdicts.Quote, error) {
	c, err := g.countShapes()
	if err != nil {
		return nil, err
	}
	return g.selectQuotes(c, all)
}

func (g Log) selectQuotes(c *shapeCounts, all []Focus) ([][]verdicts.Quote, error) {
	slots := xslices.ConvertAll(all, c.quoteSlots)
	err := g.Each(func(l Line) bool {
		if !l.mayBeQuoted() {
			return true
		}
		f := c.frequencyOf(l)
		if l.Mark == "" && !f.fatal && !c.isRare(f) {
			return true
		}
		for _, of := range slots {
			for _, s := range of {
				s.considerLine(l, f)
			}
		}
		return true
	})
	quotes := make([][]verdicts.Quote, len(all))
	for i := range all {
		quotes[i] = quotesIn(slots[i])
	}
	return quotes, err
}

func quotesIn(slots []*quoteSlot) (quotes []verdicts.Quote) {
	var taken []Line
	for _, s := range slots {
		if s.unless != nil && len(s.unless.kept) > 0 {
			continue
		}
		for _, c := range s.kept {
			if !slices.Contains(taken, c.Line) {
				taken = append(taken, c.Line)
				quotes = append(quotes, verdicts.Quote{Kind: s.kind, Node: c.Node, AtMS: toMilliseconds(c.At), Text: shorten.ToBytes(c.Text, maxQuoteBytes)})
			}
		}
	}
	slices.SortStableFunc(quotes, func(a, b verdicts.Quote) int { return cmp.Compare(a.AtMS, b.AtMS) })
	return quotes
}
