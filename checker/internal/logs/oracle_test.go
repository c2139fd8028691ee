package logs

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// deed is an operation as the oracle knows it.
type deed struct {
	client, invoked, completed int
	f, outcome                 string
	seen                       []seen
	keeps                      []int // of an assign or subscribe: the logs
	moved                      []int // the logs that were given to somebody else meanwhile
}

// seen is a message that a deed sent or polled. Its offset is -1 where nobody told it.
type seen struct {
	polled             bool
	log, value, offset int
}

// acknowledged reports whether whoever sent a message was told that it is stored. Of a batch
// each message counts for itself.
func (d *deed) acknowledged(s seen) bool {
	return d.outcome == "ok" || d.outcome == "info" && d.f == "batch" && s.offset >= 0
}

// oracle counts anomalies by their definitions, looking at every pair.
func oracle(deeds []deed) map[verdicts.Kind]int {
	type pair struct{ log, n int }
	counts := map[verdicts.Kind]int{}
	each := func(visit func(i int, d *deed, s seen)) {
		for i := range deeds {
			for _, s := range deeds[i].seen {
				visit(i, &deeds[i], s)
			}
		}
	}
	sender, read := map[pair]int{}, map[pair]bool{}
	each(func(i int, d *deed, s seen) {
		if !s.polled {
			sender[pair{s.log, s.value}] = i
		} else if d.outcome == "ok" {
			read[pair{s.log, s.value}] = true
		}
	})
	committed := func(i int) bool {
		return deeds[i].outcome == "ok" || deeds[i].outcome == "info" && slices.ContainsFunc(deeds[i].seen, func(s seen) bool {
			return !s.polled && (read[pair{s.log, s.value}] || deeds[i].acknowledged(s))
		})
	}
	polledAt, sentAt, offsets := map[pair]map[int]bool{}, map[pair]map[int]bool{}, map[pair]map[int]bool{}
	put := func(m map[pair]map[int]bool, k pair, n int) {
		if m[k] == nil {
			m[k] = map[int]bool{}
		}
		m[k][n] = true
	}
	highest, polled, newest := map[int]int{}, map[pair]bool{}, map[int]int{}
	acknowledged := map[pair]bool{}
	sure := map[pair]map[int]bool{} // the messages at an offset that were polled or acknowledged
	each(func(_ int, d *deed, s seen) {
		if s.polled {
			polled[pair{s.log, s.value}] = true
		} else if d.acknowledged(s) {
			acknowledged[pair{s.log, s.value}] = true
		}
	})
	each(func(i int, d *deed, s seen) {
		if s.offset >= 0 && (s.polled || d.acknowledged(s) || committed(i) && polled[pair{s.log, s.value}]) {
			put(sure, pair{s.log, s.offset}, s.value)
		}
		if s.offset < 0 || !s.polled && !committed(i) {
			return
		}
		put(offsets, pair{s.log, s.value}, s.offset)
		if !s.polled {
			put(sentAt, pair{s.log, s.offset}, s.value)
			return
		}
		put(polledAt, pair{s.log, s.offset}, s.value)
		if d.outcome == "ok" {
			highest[s.log] = max(highest[s.log], s.offset+1)
			if by, known := sender[pair{s.log, s.value}]; known {
				newest[s.log] = max(newest[s.log], deeds[by].invoked)
			}
		}
	})
	for log := range logsInTest {
		for offset := range 100 {
			at := pair{log, offset}
			all := maps.Clone(sentAt[at])
			if all == nil {
				all = map[int]bool{}
			}
			maps.Copy(all, polledAt[at])
			if len(polledAt[at]) > 1 {
				counts[verdicts.KindInconsistentOffsets]++
			} else if len(sure[at]) > 1 {
				counts[verdicts.KindOffsetReused]++
			} else if len(all) > 1 {
				counts[verdicts.KindPartialWrite]++
			}
		}
	}
	for _, of := range offsets {
		if len(of) > 1 {
			counts[verdicts.KindDuplicate]++
		}
	}
	// Of the messages that were polled at one offset, the first counts.
	senderAt, taken := map[pair]*deed{}, map[pair]bool{}
	each(func(_ int, _ *deed, s seen) {
		if at, m := (pair{s.log, s.offset}), (pair{s.log, s.value}); s.polled && s.offset >= 0 && !taken[at] {
			taken[at] = true
			if by, known := sender[m]; known && committed(by) && len(offsets[m]) == 1 {
				senderAt[at] = &deeds[by]
			}
		}
	})
	for a, early := range senderAt {
		for b, late := range senderAt {
			if a.log == b.log && b.n < a.n && early.outcome == "ok" && early.completed < late.invoked && early.client != late.client {
				counts[verdicts.KindReorderedSend]++
				break
			}
		}
	}
	// stored is when all messages of a transaction were certainly there.
	stored := func(i int) int {
		d := &deeds[i]
		if d.outcome == "ok" || d.f == "batch" {
			return d.completed
		}
		first := 1 << 20
		each(func(_ int, reader *deed, s seen) {
			if sender[pair{s.log, s.value}] == i && s.polled && reader.outcome == "ok" && slices.ContainsFunc(d.seen, func(own seen) bool { return !own.polled && own.log == s.log && own.value == s.value }) {
				first = min(first, reader.completed)
			}
		})
		return first
	}
	for m, i := range sender {
		last := -1
		for offset := range offsets[m] {
			last = max(last, offset)
		}
		if committed(i) && !polled[m] && (last >= 0 && last < highest[m.log] || stored(i) < newest[m.log]) {
			counts[map[bool]verdicts.Kind{true: verdicts.KindLostWrite, false: verdicts.KindPartialWrite}[acknowledged[m]]]++
		} else if acknowledged[m] && !read[m] {
			counts[verdicts.KindUnseen]++
		}
	}
	each(func(i int, d *deed, s seen) {
		if !s.polled {
			return
		}
		switch by, known := sender[pair{s.log, s.value}]; {
		case !known, d.completed < deeds[by].invoked:
			counts[verdicts.KindUnsent]++
		case by == i:
			counts[verdicts.KindPrecommittedRead]++
		case deeds[by].outcome == "fail":
			counts[verdicts.KindAbortedMessage]++
		}
	})
	// due reports whether a committed message stands between two offsets.
	due := func(log, from, to int) bool {
		for offset := from + 1; offset < to; offset++ {
			for value := range sure[pair{log, offset}] {
				if by, known := sender[pair{log, value}]; !known || committed(by) {
					return true
				}
			}
		}
		return false
	}
	for i := range deeds {
		d := &deeds[i]
		for n, s := range d.seen {
			before, inside := previous(deeds, i, n, committed)
			if before == nil || s.polled && slices.Contains(d.moved, s.log) {
				continue
			}
			if !s.polled {
				place := func(s seen) int {
					if of := offsets[pair{s.log, s.value}]; s.offset < 0 && len(of) == 1 {
						return slices.Collect(maps.Keys(of))[0]
					}
					return s.offset
				}
				if a, b := place(*before), place(s); committed(i) && a >= 0 && b >= 0 && b <= a {
					counts[map[bool]verdicts.Kind{true: verdicts.KindIntNonmonotonicSend, false: verdicts.KindNonmonotonicSend}[inside]]++
				}
				continue
			}
			known := before.offset >= 0 && s.offset >= 0
			if known && s.offset <= before.offset || !known && s.value == before.value {
				counts[map[bool]verdicts.Kind{true: verdicts.KindIntNonmonotonicPoll, false: verdicts.KindNonmonotonicPoll}[inside]]++
			} else if known && due(s.log, before.offset, s.offset) {
				counts[map[bool]verdicts.Kind{true: verdicts.KindIntPollSkip, false: verdicts.KindPollSkip}[inside]]++
			}
		}
	}
	// Who polled from whom, and from whom these did.
	from := make([][]bool, len(deeds))
	for i := range from {
		from[i] = make([]bool, len(deeds))
	}
	each(func(i int, _ *deed, s seen) {
		if by, known := sender[pair{s.log, s.value}]; s.polled && known && by != i && committed(by) && committed(i) {
			from[i][by] = true
		}
	})
	for k := range from {
		for i := range from {
			for j := range from {
				from[i][j] = from[i][j] || from[i][k] && from[k][j]
			}
		}
	}
	for i := range from {
		if from[i][i] {
			counts[verdicts.KindPollCycle] = 1
		}
	}
	return counts
}

// previous gives the message of the same log that a client polled, or sent, before one.
func previous(deeds []deed, i, n int, committed func(int) bool) (before *seen, inside bool) {
	s := deeds[i].seen[n]
	last := func(all []seen) *seen {
		for k := len(all) - 1; k >= 0; k-- {
			if all[k].log == s.log && all[k].polled == s.polled {
				return &all[k]
			}
		}
		return nil
	}
	if before = last(deeds[i].seen[:n]); before != nil {
		return before, true
	}
	chosen := "" // how the client came by its logs
	for k := range i {
		if d := &deeds[k]; d.client == deeds[i].client && d.keeps != nil && d.outcome != "fail" {
			chosen = d.f
		}
	}
	for k := i - 1; k >= 0; k-- {
		d := &deeds[k]
		if d.client != deeds[i].client {
			continue
		}
		if s.polled && (chosen == "subscribe" || d.keeps != nil && d.outcome != "fail" && !slices.Contains(d.keeps, s.log)) {
			return nil, false
		}
		if before = last(d.seen); before != nil && committed(k) {
			return before, false
		}
	}
	return nil, false
}

const logsInTest = 2

// randomDeeds records clients of two logs that lose, repeat and reorder messages now and then.
// Offsets, answers and outcomes are missing in every mixture.
func randomDeeds(r *rand.Rand) []deed {
	type stored struct{ offset, value int }
	var store [logsInTest][]stored
	var next [logsInTest]int
	at := map[[2]int]int{} // by client and log
	honest := r.IntN(3) == 0
	odd := func(n int) bool { return !honest && r.IntN(n) == 0 }
	value, client := 0, [3]int{0, 1, 2}
	told := []int{2, 5, 50}[r.IntN(3)] // how rarely an offset is missing
	tell := func(offset int) int {
		if r.IntN(told) == 0 {
			return -1
		}
		return offset
	}
	var deeds []deed
	position := 0
	busy := [3]int{} // until when
	for range 3 + r.IntN(9) {
		c := r.IntN(3)
		position = max(position, busy[c]) + 1
		d := deed{client: client[c], invoked: position, completed: position + 1 + r.IntN(6), outcome: []string{"ok", "ok", "ok", "ok", "fail", "info"}[r.IntN(6)]}
		busy[c] = d.completed
		if r.IntN(8) == 0 {
			d.f, d.keeps = []string{"assign", "subscribe"}[r.IntN(2)], []int{r.IntN(logsInTest)}
			deeds = append(deeds, d)
			if d.outcome == "info" {
				client[c] += 3
			}
			continue
		}
		d.f = []string{"send", "batch", "poll", "txn"}[r.IntN(4)]
		if r.IntN(8) == 0 {
			d.moved = []int{r.IntN(logsInTest)}
		}
		for range 1 + r.IntN(2) {
			log := r.IntN(logsInTest)
			if d.f == "send" || d.f == "batch" || d.f == "txn" && r.IntN(2) == 0 {
				value++
				next[log] += 1 + r.IntN(2)
				offset := next[log]
				if odd(5) {
					offset = max(0, offset-r.IntN(4))
				}
				if d.outcome != "fail" && !odd(6) || odd(4) {
					store[log] = append(store[log], stored{offset, value})
				}
				if odd(8) {
					next[log]++
					store[log] = append(store[log], stored{next[log], value})
				}
				d.seen = append(d.seen, seen{false, log, value, tell(offset)})
				continue
			}
			from := at[[2]int{client[c], log}]
			if odd(4) {
				from = r.IntN(len(store[log]) + 1)
			}
			for from < len(store[log]) && r.IntN(4) > 0 {
				m := store[log][from]
				if odd(20) {
					m.value = 90 + r.IntN(2)
				}
				d.seen = append(d.seen, seen{true, log, m.value, tell(m.offset)})
				from++
			}
			if odd(6) { // what somebody else is about to send
				d.seen = append(d.seen, seen{true, log, value + 1 + r.IntN(2), tell(next[log] + 1)})
			}
			if d.outcome == "ok" {
				at[[2]int{client[c], log}] = from
			}
		}
		if d.outcome == "info" {
			client[c] += 3
		}
		deeds = append(deeds, d)
	}
	return deeds
}

// record makes a history of the deeds. silent tells which gave no answer at all.
func record(t *testing.T, deeds []deed, r *rand.Rand) *histories.History {
	type event struct {
		position int
		e        histories.Event
	}
	var events []event
	for i := range deeds {
		d := &deeds[i]
		asked, answered := []string{}, []string{}
		for _, s := range d.seen {
			offset := fmt.Sprint(s.offset)
			if s.offset < 0 {
				offset = "nil"
			}
			if s.polled {
				asked = append(asked, "[:poll]")
				answered = append(answered, fmt.Sprintf("[:poll {%d [[%s %d]]}]", s.log, offset, s.value))
				continue
			}
			asked = append(asked, fmt.Sprintf("[:send %d %d]", s.log, s.value))
			answer := fmt.Sprintf("[:send %d [%s %d]]", s.log, offset, s.value)
			if s.offset < 0 && r.IntN(2) == 0 {
				answer = asked[len(asked)-1]
			}
			answered = append(answered, answer)
		}
		invoke := parse(t, asked)
		answer := parse(t, answered)
		if d.keeps != nil {
			invoke = histories.List(histories.Int(int64(d.keeps[0])))
			answer = invoke
		} else if d.outcome != "ok" && r.IntN(3) == 0 {
			// Nothing came back: what was polled is not known, nor any offset.
			answer = histories.Nil
			d.seen = slices.DeleteFunc(d.seen, func(s seen) bool { return s.polled })
			for n := range d.seen {
				d.seen[n].offset = -1
			}
		}
		p := histories.Process{Client: d.client}
		events = append(events, event{2 * d.invoked, histories.Event{Process: p, Type: histories.Invoke, F: d.f, Value: invoke, Time: histories.UnknownTime}})
		outcome := map[string]histories.Type{"ok": histories.OK, "fail": histories.Fail, "info": histories.Info}[d.outcome]
		completion := histories.Event{Process: p, Type: outcome, F: d.f, Value: answer, Time: histories.UnknownTime}
		for _, log := range d.moved {
			keys := histories.Map(histories.Pair{Key: histories.Keyword("keys"), Value: histories.List(histories.Int(int64(log)))})
			completion.Extra = []histories.Field{{Name: "rebalance-log", Value: histories.List(keys)}}
		}
		events = append(events, event{2*d.completed + 1, completion})
		if d.outcome == "info" {
			d.completed = 1 << 20 // it may go on
		}
	}
	slices.SortStableFunc(events, func(a, b event) int { return a.position - b.position })
	var b histories.Builder
	for i := range events {
		if err := b.Add(&events[i].e); err != nil {
			t.Fatal(err)
		}
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func parse(t *testing.T, steps []string) histories.Value {
	v, err := histories.ParseEDN("[" + strings.Join(steps, " ") + "]")
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestAnomaliesAreThoseOfTheirDefinitions(t *testing.T) {
	r := rand.New(rand.NewPCG(20, 6))
	total := map[verdicts.Kind]int{}
	for range scale.Count(t, 15000) {
		deeds := randomDeeds(r)
		h := record(t, deeds, r)
		found, err := Check(h)
		if err != nil {
			t.Fatal(err)
		}
		want := oracle(deeds)
		if !maps.Equal(found.Counts, want) {
			t.Fatalf("found %v, want %v in\n%s", found.Counts, want, show(deeds))
		}
		for kind := range want {
			total[kind]++
		}
		for _, a := range found.Anomalies {
			if !proves(h, a) {
				t.Fatalf("%v is no proof of %s in\n%s", a.Messages, a.Kind, show(deeds))
			}
		}
		sent, polled, unplaced := numbersOf(deeds)
		if found.Sent != sent || found.Polled != polled || found.Unplaced != unplaced {
			t.Fatalf("%d sent, %d polled, %d without offset; want %d, %d, %d in\n%s", found.Sent, found.Polled, found.Unplaced, sent, polled, unplaced, show(deeds))
		}
	}
	if len(total) != 17 && scale.HasFloors(t) {
		t.Errorf("some kinds never came: %v", total)
	}
	t.Log(total)
}

// numbersOf counts messages: those acknowledged, those polled, and polls without an offset.
func numbersOf(deeds []deed) (sent, polled, unplaced int) {
	came := map[[2]int]bool{}
	for _, d := range deeds {
		for _, s := range d.seen {
			if s.polled {
				came[[2]int{s.log, s.value}] = true
				if s.offset < 0 {
					unplaced++
				}
			} else if d.acknowledged(s) {
				sent++
			}
		}
	}
	return sent, len(came), unplaced
}

// proves reports whether the messages of an anomaly show what its kind says.
func proves(h *histories.History, a Anomaly) bool {
	type known struct {
		step   histories.Step
		offset int64
		op     *histories.Operation
	}
	var m []known
	for _, one := range a.Messages {
		if one.Op == nobody {
			return false
		}
		offset, told := h.Data.StepVersion(one.Step).Get()
		if !told {
			offset = -1
		}
		m = append(m, known{h.Data.Step(one.Step), offset, &h.Operations[one.Op]})
	}
	isPoll := func(n int) bool { return m[n].step.Kind == histories.StepPoll }
	acknowledged := func(n int) bool {
		return m[n].op.Outcome == histories.Happened || m[n].op.F == histories.Batch && m[n].op.Outcome == histories.Unknown && m[n].offset >= 0
	}
	// isPast reports whether the second message is behind the first, by offset or by time.
	isPast := func() bool {
		return m[1].offset >= m[0].offset || slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
			from, to, _ := h.Data.Steps(op.Argument)
			for s := from; s < to; s++ {
				if step := h.Data.Step(s); step.Kind == histories.StepSend && step.Key == m[1].step.Key && step.Value == m[1].step.Value {
					return op.Invoked > m[0].op.Completed || m[0].op.Outcome == histories.Unknown
				}
			}
			return false
		})
	}
	same := func() bool { return m[0].step.Value == m[1].step.Value }
	inside := strings.HasPrefix(string(a.Kind), "int-")
	for n := range m {
		if m[n].step.Key != m[0].step.Key && a.Kind != verdicts.KindPollCycle {
			return false
		}
	}
	switch a.Kind {
	case verdicts.KindReorderedSend:
		return m[0].op.Precedes(m[1].op) && m[2].step.Value == m[0].step.Value && m[3].step.Value == m[1].step.Value && m[3].offset < m[2].offset
	case verdicts.KindInconsistentOffsets:
		return isPoll(0) && isPoll(1) && !same() && m[0].offset == m[1].offset
	case verdicts.KindOffsetReused:
		return !(isPoll(0) && isPoll(1)) && !same() && m[0].offset == m[1].offset
	case verdicts.KindLostWrite:
		return !isPoll(0) && acknowledged(0) && isPoll(1) && !same() && isPast()
	case verdicts.KindPartialWrite:
		return !isPoll(0) && m[0].op.Outcome == histories.Unknown && !same() && isPast()
	case verdicts.KindDuplicate:
		// It is told by polls where it was polled, and with its sender where there is one.
		for i := range h.Operations {
			from, to := (&history{History: h}).steps(int32(i))
			for s := from; s < to; s++ {
				step, at := h.Data.Step(s), h.Data.StepVersion(s)
				if step.Key != m[0].step.Key || step.Value != m[0].step.Value {
					continue
				}
				for n := range 2 {
					if step.Kind == histories.StepPoll && at == histories.At(m[n].offset) && !isPoll(n) {
						return false
					}
				}
				if step.Kind == histories.StepSend && !slices.ContainsFunc(a.Messages, func(m Message) bool { return h.Data.Step(m.Step).Kind == histories.StepSend }) {
					return false
				}
			}
		}
		return same() && m[0].offset != m[1].offset && m[0].offset >= 0 && m[1].offset >= 0
	case verdicts.KindUnseen:
		return !isPoll(0) && acknowledged(0)
	case verdicts.KindUnsent:
		return isPoll(0) && (len(m) == 1 || same() && m[0].op.Completed < m[1].op.Invoked)
	case verdicts.KindAbortedMessage:
		return !isPoll(0) && isPoll(1) && same() && m[0].op.Outcome == histories.Failed
	case verdicts.KindPrecommittedRead:
		return isPoll(0)
	case verdicts.KindPollSkip, verdicts.KindIntPollSkip:
		return isPoll(0) && isPoll(1) && m[0].offset < m[2].offset && m[2].offset < m[1].offset && (m[0].op == m[1].op) == inside
	case verdicts.KindNonmonotonicPoll, verdicts.KindIntNonmonotonicPoll:
		return isPoll(0) && isPoll(1) && (same() || m[0].offset >= m[1].offset) && (m[0].op == m[1].op) == inside
	case verdicts.KindNonmonotonicSend, verdicts.KindIntNonmonotonicSend:
		return !isPoll(0) && !isPoll(1) && (m[0].op == m[1].op) == inside
	case verdicts.KindPollCycle:
		return len(m) > 1 && !slices.ContainsFunc(m, func(k known) bool { return k.step.Kind != histories.StepPoll })
	}
	return false
}

func show(deeds []deed) string {
	var b strings.Builder
	for _, d := range deeds {
		fmt.Fprintf(&b, "%+v\n", d)
	}
	return b.String()
}
