package isolation

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// Anomaly is one violation, with the transactions that prove it.
type Anomaly struct {
	Kind verdicts.Kind
	// Ops are the transactions in order of invocation, as indexes into History.Operations.
	// Texts call the first T1, the second T2 and so on.
	Ops  []int32
	Text string
	// Cycle explains, for a cycle, why each transaction has to come before the next.
	Cycle []verdicts.Link
}

// kind returns the name of a cycle, determined by its edges.
func (c Cycle) kind() verdicts.Kind {
	reads, adjacent, forked := c.count(rw)+c.count(late), false, true
	missed := func(e edge) bool { return e == rw || e == late }
	for n, r := range c {
		before := c[(n+len(c)-1)%len(c)].edge
		adjacent = adjacent || missed(r.edge) && missed(before)
		forked = forked && (r.edge == rw && before == wr || r.edge == wr && before == rw)
	}
	kind := verdicts.KindSkew
	switch {
	case c.count(older) > 0 && c.count(older)+c.count(ww)+c.count(wr) == len(c):
		return verdicts.KindFracturedRead
	case reads == 0 && c.count(older) > 0:
		kind = verdicts.KindManySnapshots
	case reads == 0 && c.count(wr) == 0:
		kind = verdicts.KindWriteCycle
	case reads == 0:
		kind = verdicts.KindReadCycle
	case reads == 1:
		kind = verdicts.KindReadSkew
	case !adjacent && forked && len(c) == 4:
		return verdicts.KindLongFork
	case !adjacent:
		kind = verdicts.KindManySnapshots
	case len(c) == 2 && c.count(late) == 0:
		return verdicts.KindWriteSkew
	}
	if c.count(realtime)+c.count(late) > 0 {
		return kind + verdicts.SuffixOfRealTime
	}
	if c.count(process) > 0 {
		return kind + verdicts.SuffixOfProcess
	}
	return kind
}

// explain adds the anomalies: those of single transactions and keys, and a few short
// cycles for each of the weakest levels that are broken.
func (j *judgement) explain() {
	t := teller{history: j.history}
	t.look(j.found.some)
	maps.Copy(j.Counts, j.found.counts)
	for _, f := range j.found.some {
		j.Anomalies = append(j.Anomalies, t.finding(f))
	}
	for _, l := range j.weakest() {
		j.tellCircles(j.circles[l], &t, "")
	}
	if j.Lag == verdicts.Violated {
		j.tellCircles(j.circles[ofLag], &t, verdicts.KindFork)
	}
}

// tellCircles adds cycles, under the given name or else one determined by their edges.
func (j *judgement) tellCircles(all []Cycle, t *teller, name verdicts.Kind) {
	for _, cycle := range all {
		if j.Counts[verdicts.KindVersionConflict] > 0 && j.registers.hasTie && cycle.count(ww)+cycle.count(rw) > 0 {
			continue // it may rest on the tie, which already breaks every level
		}
		kind := cmp.Or(name, cycle.kind())
		a := t.cycle(kind, cycle)
		known := func(b Anomaly) bool { return b.Cycle != nil && slices.Equal(a.Ops, b.Ops) }
		if !slices.ContainsFunc(j.Anomalies, known) {
			j.Anomalies = append(j.Anomalies, a)
			j.Counts[kind]++
		}
	}
}

// teller describes anomalies in words.
type teller struct {
	*history
	steps map[int32][]place // of the keys in the findings
}

func (t *teller) look(found []finding) {
	if len(found) == 0 {
		return
	}
	t.steps = make(map[int32][]place)
	for _, f := range found {
		t.steps[f.key] = nil
	}
	for i := range t.Operations {
		from, to, _ := t.history.steps(int32(i))
		for s := from; s < to; s++ {
			key := t.Data.Step(s).Key
			if of, wanted := t.steps[key]; wanted {
				t.steps[key] = append(of, place{int32(i), s})
			}
		}
	}
}

// reader returns a transaction that read a key at a state or a later one.
func (t *teller) reader(key int32, state uint32) int32 {
	for _, p := range t.steps[key] {
		_, _, told := t.history.steps(p.op)
		if at := t.at[p.step]; told && t.Data.Step(p.step).Kind == histories.StepList && at != nowhere && at >= state {
			return p.op
		}
	}
	return nobody
}

// aborted returns a failed transaction from which another one read something.
func (t *teller) aborted(reader, key int32) int32 {
	read := make(map[histories.Datum]bool)
	for _, p := range t.steps[key] {
		if step := t.Data.Step(p.step); p.op == reader && step.Kind == histories.StepList {
			t.Data.EachOfList(step.List, func(x histories.Datum, known bool, length uint32) {
				if known && length <= step.Length {
					read[x] = true
				}
			})
		}
	}
	for _, p := range t.steps[key] {
		if step := t.Data.Step(p.step); step.Changes() && read[step.Value] && t.Operations[p.op].Outcome == histories.Failed {
			return p.op
		}
	}
	return nobody
}

func (t *teller) finding(f finding) Anomaly {
	key := strings.ReplaceAll(t.key(f.key), "%", "%%") // it becomes part of a format
	switch f.kind {
	case verdicts.KindGarbage:
		if f.op == nobody {
			f.op = t.reader(f.key, f.state)
		}
		return t.tell(f.kind, "%s read a value of "+key+" that was never written", f.op, nobody)
	case verdicts.KindDuplicateElements:
		return t.tell(f.kind, "%s read a list of "+key+" that contains one element twice", t.reader(f.key, f.state), nobody)
	case verdicts.KindIncompatibleOrder:
		return t.incompatibleOrder(f, key)
	case verdicts.KindMisorderedAppends:
		return t.tell(f.kind, "%s appended two elements to "+key+", and %s read a list that has the second without the first before it", f.op, t.reader(f.key, f.state))
	case verdicts.KindAbortedRead:
		if f.other == nobody {
			f.other = t.aborted(f.op, f.key)
		}
		return t.tell(f.kind, "%s read of "+key+" what %s had written, which failed", f.op, f.other)
	case verdicts.KindDirtyUpdate:
		return t.dirtyUpdate(f, key)
	case verdicts.KindIntermediateRead:
		return t.tell(f.kind, "%s read "+key+" as an intermediate write of %s had left it", f.op, f.other)
	case verdicts.KindFutureRead:
		return t.tell(f.kind, "%s read a value of "+key+" before it had written it", f.op, nobody)
	case verdicts.KindInternal:
		return t.tell(f.kind, "what %s read of "+key+" contradicts what it had read or written there before", f.op, nobody)
	case verdicts.KindFracturedRead:
		return t.tell(f.kind, "%s read something that %s had written, yet missed its write to "+key, f.op, f.other)
	case verdicts.KindVersionConflict:
		return t.versionConflict(f, key)
	case verdicts.KindOverlap:
		return t.tell(f.kind, "%s and %s both appended to "+key+", and in no order of commits has each such transaction committed before the next began", f.op, f.other)
	}
	return t.tell(f.kind, "%s and %s read the same state of "+key+" and both wrote on top of it, so one of them did not see the other", f.op, f.other)
}

// tell builds an anomaly of some transactions, whose names are inserted into the text.
func (t *teller) tell(kind verdicts.Kind, text string, named ...int32) Anomaly {
	named = slices.DeleteFunc(named, func(i int32) bool { return i == nobody })
	ops := slices.Compact(slices.Sorted(slices.Values(named)))
	names := xslices.ConvertAll(named, func(i int32) any { return fmt.Sprintf("T%d", slices.Index(ops, i)+1) })
	return Anomaly{Kind: kind, Ops: ops, Text: fmt.Sprintf(text, names...)}
}

func (t *teller) key(key int32) string {
	return "key " + t.KeyLabel(t.Data.Unpack(t.Data.StepKeys()[key]))
}

// mostTold is how many transactions of a cycle are reported. A longer one is truncated.
const mostTold = 64

func (t *teller) cycle(kind verdicts.Kind, c Cycle) Anomaly {
	a := Anomaly{Kind: kind}
	told := c[:min(len(c), mostTold)]
	a.Ops = xslices.ConvertAll(told, func(r Reason) int32 { return r.Op })
	shownBy := make([]olderWrite, len(told))
	for n, r := range told {
		if r.edge == older {
			shownBy[n] = t.registers.findOlder(r.Op, c[(n+1)%len(c)].Op)
			a.Ops = append(a.Ops, shownBy[n].reader)
		}
	}
	slices.Sort(a.Ops)
	a.Ops = slices.Compact(a.Ops)
	var all []string
	const most = 8 // in a text; Cycle has them all
	for n, r := range told {
		next := told[(n+1)%len(told)].Op
		from, to := slices.Index(a.Ops, r.Op), slices.Index(a.Ops, next)
		var l verdicts.Link
		if n == len(told)-1 && len(told) < len(c) {
			more := fmt.Sprintf("%d more transactions", len(c)-len(told))
			l = verdicts.Link{From: from, To: to, Label: "then, after " + more, Text: fmt.Sprintf("T%d comes before %s in the same way, and the last of these before T%d", from+1, more, to+1)}
		} else if r.edge == older {
			l = verdicts.Link{From: from, To: to, Label: "is followed by", Text: fmt.Sprintf("T%d wrote %s before T%d did, since T%d saw T%d and read the value of T%d",
				from+1, t.key(shownBy[n].key), to+1, slices.Index(a.Ops, shownBy[n].reader)+1, from+1, to+1)}
		} else {
			l = t.link(r.Op, next, r.edge, from, to)
		}
		a.Cycle = append(a.Cycle, l)
		if n < most {
			all = append(all, l.Text)
		}
	}
	if len(c) > most {
		all = append(all, fmt.Sprintf("and %d more", len(c)-most))
	}
	a.Text = strings.Join(all, "; ") + ": each must come before the next, and the last before the first, which is impossible"
	if kind == verdicts.KindReadSkew && t.lostUpdate(c) >= 0 {
		a.Text += "; this is a lost update"
	}
	return a
}

// link explains why transaction a comes before b, given their positions in a proof.
func (t *teller) link(a, b int32, e edge, from, to int) verdicts.Link {
	l := verdicts.Link{From: from, To: to}
	first, second := fmt.Sprintf("T%d", from+1), fmt.Sprintf("T%d", to+1)
	switch e {
	case process:
		l.Label, l.Text = "then, by the same client", fmt.Sprintf("%s came before %s from the same client", first, second)
		return l
	case realtime, timeRead:
		l.Label, l.Text = "was over before", fmt.Sprintf("%s was over before %s began", first, second)
		return l
	case observed:
		l.Label, l.Text = "then, at the same node", fmt.Sprintf("%s was over before %s asked the same observer", first, second)
		return l
	}
	key, element := t.fact(a, b, e)
	l.Key = t.Data.Unpack(t.Data.StepKeys()[key])
	of, what := t.key(key), t.Label(t.Data.Unpack(element))
	wrote := "appended"
	if t.registers != nil {
		wrote = "wrote"
	}
	switch e {
	case ww:
		l.Label, l.Text = "is followed by", fmt.Sprintf("%s wrote %s before %s %s %s", first, of, second, wrote, what)
		if t.registers == nil {
			l.Text += t.whoShowsOrder(a, b, key, element)
		}
	case wr:
		l.Label, l.Text = "was read by", fmt.Sprintf("%s %s %s to %s, which %s read", first, wrote, what, of, second)
	default:
		l.Label, l.Text = "had not seen", fmt.Sprintf("%s read %s before %s %s %s", first, of, second, wrote, what)
		l.Text += t.laterAppends(b, key, element)
	}
	if e == late {
		l.Text += fmt.Sprintf(", since what it read is from %s, which was over before %s began", words.Event(t.History, t.sourceBefore(a, b, key)), second)
	}
	l.Label += " (" + of + ")"
	return l
}

// laterAppends names what a transaction appended to a list after an element, since another link may name only the last.
func (t *teller) laterAppends(writer, key int32, element histories.Datum) (text string) {
	from, to, _ := t.history.steps(writer)
	isLater := false
	for s := from; s < to && t.registers == nil; s++ {
		step := t.Data.Step(s)
		if !step.Changes() || step.Key != key {
			continue
		}
		if isLater {
			text += " and " + t.Label(t.Data.Unpack(step.Value))
		}
		isLater = isLater || step.Value == element
	}
	return text
}

// fact finds a key for which an edge holds, and the element that shows it: one appended
// by b or, for wr, by a.
func (t *teller) fact(a, b int32, e edge) (key int32, element histories.Datum) {
	if step, found := t.laterByVersion(a, b, e); found {
		return step.Key, step.Value
	}
	writer, other := b, a
	if e == wr {
		writer, other = a, b
	}
	from, to, _ := t.history.steps(writer)
	others, end, _ := t.history.steps(other)
	for s := from; s < to; s++ {
		step := t.Data.Step(s)
		if !step.Changes() {
			continue
		}
		for o := others; o < end; o++ {
			with := t.Data.Step(o)
			if with.Key == step.Key && (with.Changes()) == (e == ww) && t.holds(e, step.Key, t.at[s], other, t.at[o]) {
				return step.Key, step.Value
			}
		}
	}
	return 0, nilDatum
}

// holds reports whether an edge follows from a state that was appended and one that
// another transaction made or read.
func (t *teller) holds(e edge, key int32, appended uint32, other int32, state uint32) bool {
	if state >= silent {
		return false
	}
	switch e {
	case ww:
		if t.isPartial() {
			return slices.Contains(t.registers.replaced[t.number(key, state)], t.writer(key, appended))
		}
		before := t.before(key, appended)
		for before > 0 && t.writer(key, before) == nobody { // the graph passes over elements that nobody appended
			before--
		}
		return state == before
	case wr:
		return appended == t.base(other, key, state)
	}
	state = t.base(other, key, state)
	if e == late {
		return state > 0 && t.Operations[t.writer(key, state)].Completed < t.Operations[t.writer(key, appended)].Invoked
	}
	if state > t.keys[key].read { // of a register without an order
		return slices.Contains(t.registers.after(t.number(key, state)), t.writer(key, appended))
	}
	return t.before(key, appended) == state
}
