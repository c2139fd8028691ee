package messages

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/logs"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// Package logs checks the messages of logs. This file turns its results into findings.

// account records what became of the messages of a history.
type account struct {
	sent, polled int // how many different ones were acknowledged, and came to anybody
	anomalies    []verdicts.Anomaly
	counts       map[verdicts.Kind]int
	// unplaced is how many messages were delivered without an offset, in a system that
	// has offsets.
	unplaced int
	// half is how many messages were delivered to nobody, although their transactions, whose
	// outcomes are unknown, took effect.
	half int
	// advice says what to do about the acknowledged messages that were neither delivered nor lost.
	advice string
}

// Judge checks the messages that are sent to and taken from logs or queues.
func Judge(c *prepare.Input, promise verdicts.Level) (*findings.Path, error) {
	follow := followQueues
	if c.Model == catalog.Log {
		follow = followLogs
	}
	v := findings.New(promise, verdicts.EngineFast)
	found, err := follow(c, v)
	if err != nil {
		return nil, err
	}
	if sends := slices.ContainsFunc(c.History.Operations, func(op histories.Operation) bool { return sendsMessages(c, op) }); !sends || v.Reads == 0 || found.sent+found.polled == 0 {
		return nil, fmt.Errorf("%w: %d messages were acknowledged and %d delivered, so there is nothing to compare", prepare.ErrNothingChecked, found.sent, found.polled)
	}
	v.Anomalies, v.AnomalyCounts = append([]verdicts.Anomaly{}, found.anomalies...), found.counts
	slices.SortStableFunc(v.Anomalies, func(a, b verdicts.Anomaly) int { return a.Kind.Graver(b.Kind) })
	if found.polled == 0 && !slices.ContainsFunc(v.Anomalies, func(a verdicts.Anomaly) bool { return a.Kind.Breaks(verdicts.ExactlyOnce) }) {
		return nil, fmt.Errorf("%w: no message was delivered, so there is nothing to compare; %s", prepare.ErrNothingChecked, found.advice)
	}
	v.Anomalies = slices.DeleteFunc(v.Anomalies, func(a verdicts.Anomaly) bool { return c.Allows(a.Kind) })
	open := ""
	switch unseen := found.counts[verdicts.KindUnseen]; {
	case found.polled == 0:
		open = "no message was delivered"
	case found.unplaced > 0:
		open = words.Were(found.unplaced, "message") + " polled without an offset"
	case unseen > 0:
		open = words.Were(unseen, "message") + " acknowledged, and not seen to be delivered before the history ended; " + found.advice
	case found.half > 0:
		open = words.Were(found.half, "message") + " delivered to nobody before the history ended, unlike others of the same transaction; " + adviceToReadOn
	}
	for _, l := range verdicts.OfMessages.Levels() {
		breaks := func(a verdicts.Anomaly) bool { return a.Kind.Breaks(l) }
		switch {
		case l == verdicts.None:
		case slices.ContainsFunc(v.Anomalies, breaks):
			v.Levels[l] = verdicts.Violated
		case found.polled == 0, found.unplaced > 0, found.counts[verdicts.KindUnseen] > 0 && l.Implies(verdicts.AtLeastOnce), found.half > 0 && l.Implies(verdicts.ExactlyOnce): // undelivered: may be lost
			v.Levels[l] = verdicts.Undecided
		default:
			v.Levels[l] = verdicts.Holds
		}
	}
	v.MayHide = open != "" && v.BreaksAnyLevel()
	v.WhyUndecided = open
	v.Summary = "nothing is wrong with any of " + english.Count(found.sent, "acknowledged message")
	if found.sent == 0 {
		v.Summary = "nothing is wrong with " + english.Count(found.polled, "delivered message") + ", but no send was acknowledged, so no loss could show"
	}
	return v, nil
}

// sendsMessages reports whether an operation sends messages, or tried to.
func sendsMessages(c *prepare.Input, op histories.Operation) bool {
	return op.F == histories.Send || op.F == histories.Batch || model.FunctionName(c.History, op.F) == "enqueue" || op.F == histories.Txn && !recorded.OnlyReads(c.History, &op)
}

// followLogs checks messages in logs.
func followLogs(c *prepare.Input, v *findings.Path) (*account, error) {
	if err := countMessages(c, v); err != nil {
		return nil, err
	}
	found, err := logs.Check(c.History)
	if err != nil {
		return nil, err
	}
	a := &account{sent: found.Sent, polled: found.Polled, unplaced: found.Unplaced, half: found.Half, counts: map[verdicts.Kind]int{}}
	a.advice = adviceForLogs(c.History, found.Anomalies)
	for kind, n := range found.Counts {
		a.counts[kind] = n
	}
	x := &messenger{explain.Explainer{History: c.History, Faults: c.Faults}}
	for i := range found.Anomalies {
		a.anomalies = append(a.anomalies, x.anomaly(&found.Anomalies[i]))
	}
	return a, nil
}

// countMessages fills in how much was checked.
func countMessages(c *prepare.Input, v *findings.Path) error {
	for i := range c.History.Operations {
		op := &c.History.Operations[i]
		x := cmp.Or(op.Result, op.Argument)
		if _, _, ok := c.History.Data.Steps(x); !ok {
			if op.F.HasSteps() && x != model.NilDatum {
				return fmt.Errorf("event %d: expected a list of steps [:send log [offset message]] and [:poll {log [[offset message] …]}], found %s",
					op.Invoked, c.History.Label(c.History.Data.Unpack(x)))
			}
			continue
		}
		switch {
		case op.Outcome == histories.Failed:
			continue
		case op.Outcome == histories.Unknown:
			v.Unknown++
		case op.F != histories.Send && op.F != histories.Batch:
			v.Reads++
		}
		v.Operations++
	}
	return nil
}

// messenger describes in words what happened to messages.
type messenger struct{ explain.Explainer }

func (x *messenger) anomaly(found *logs.Anomaly) verdicts.Anomaly {
	m := found.Messages
	all := slices.Concat(m, found.Support)
	a := verdicts.Anomaly{Kind: found.Kind, Witness: x.rows(all)}
	log := x.History.Data.StepKeys()[x.History.Data.Step(m[0].Step).Key]
	a.Key = x.History.KeyLabel(x.History.Data.Unpack(log))
	a.Node = x.History.Nodes[x.History.Operations[m[len(m)-1].Op].Node]
	first := x.sight(m[0])
	second := ""
	if len(m) > 1 {
		second = x.sight(m[1])
	}
	switch found.Kind {
	case verdicts.KindLostWrite:
		a.Text = fmt.Sprintf("%s, and it was never polled, though %s read past it: it polled %s%s", first, x.client(m[1].Op), x.what(m[1]), x.meanwhile(m[0], m[1]))
	case verdicts.KindPartialWrite:
		a.Text = fmt.Sprintf("%s; another message of that transaction was polled, so this one should exist too, but it does not: %s", first, second)
	case verdicts.KindUnseen:
		a.Text = first + ", and the history ends before any operation polled it and succeeded"
	case verdicts.KindDuplicate:
		a.Text = fmt.Sprintf("one message is in log %s twice: %s, and %s", a.Key, first, second)
		if x.History.Data.Step(m[0].Step).Key != x.History.Data.Step(m[1].Step).Key {
			a.Text = fmt.Sprintf("one message is in two partitions of its topic: %s, and %s", first, second)
		}
		if x.isOnePlace(m[0], m[1]) {
			group := x.History.ConsumerGroupOf(&x.History.Operations[m[1].Op])
			a.Text = fmt.Sprintf("consumer group %s got one message twice: %s, and %s", x.History.KeyLabel(group), first, second)
		}
		if len(m) > 2 {
			a.Text += "; it was sent once: " + x.sight(m[2]) + x.meanwhile(m[2], m[1])
		}
	case verdicts.KindInconsistentOffsets, verdicts.KindOffsetReused:
		a.Text = fmt.Sprintf("one offset of log %s has two messages: %s, and %s%s", a.Key, first, second, x.meanwhile(m[0], m[1]))
	case verdicts.KindUnsent:
		a.Text = first + ", which no client had sent"
		if second != "" {
			a.Text = first + ", and only later " + second
		}
	case verdicts.KindPollSkip, verdicts.KindIntPollSkip:
		a.Text = fmt.Sprintf("%s polled %s and next %s, without what stands between: %s", x.client(m[0].Op), x.what(m[0]), x.what(m[1]), x.sight(m[2]))
		if m[0] == m[1] {
			a.Text = fmt.Sprintf("%s went to the beginning of the log and polled %s, without what stands before it: %s", x.client(m[0].Op), x.what(m[0]), x.sight(m[2]))
		}
	case verdicts.KindReorderedSend:
		a.Text = fmt.Sprintf("%s, and only after that %s, yet %s stands before %s", first, second, x.what(m[3]), x.what(m[2]))
	case verdicts.KindNonmonotonicPoll, verdicts.KindIntNonmonotonicPoll:
		a.Text = fmt.Sprintf("%s polled %s and after it %s", x.client(m[0].Op), x.what(m[0]), x.what(m[1]))
		if x.wasPolledBefore(m[1]) {
			a.Text += " again"
		}
	case verdicts.KindAbortedMessage:
		a.Text = fmt.Sprintf("%s, and yet %s", first, second)
	case verdicts.KindPrecommittedRead:
		a.Text = first + ", which the same transaction had sent and not yet committed"
	case verdicts.KindPollCycle:
		a.Text = "these transactions polled messages of each other in a circle, so some of them were not committed yet"
		a.Cycle = x.pollLinks(m, found.Support)
	case verdicts.KindNonmonotonicSend, verdicts.KindIntNonmonotonicSend:
		a.Text = fmt.Sprintf("%s sent %s and after it %s, which %s", x.client(m[0].Op), x.what(m[0]), x.what(m[1]), x.placeOfSecond(all))
	}
	return a
}

// isOnePlace reports whether two steps are about one log, and do not show different offsets.
func (x *messenger) isOnePlace(a, b logs.Message) bool {
	data := &x.History.Data
	offsetA, hasA := data.StepVersion(a.Step).Get()
	offsetB, hasB := data.StepVersion(b.Step).Get()
	offsetsDiffer := hasA && hasB && offsetA != offsetB
	return data.Step(a.Step).Key == data.Step(b.Step).Key && !offsetsDiffer
}

// wasPolledBefore reports whether the client of a poll had got that message already.
func (x *messenger) wasPolledBefore(m logs.Message) bool {
	polled := x.History.Data.Step(m.Step)
	for i := m.Op; i >= 0; i-- {
		op := &x.History.Operations[i]
		if op.Process != x.History.Operations[m.Op].Process {
			continue
		}
		for n, to := recorded.StepsOf(x.History, op); n < to && (i < m.Op || n < m.Step); n++ {
			if s := x.History.Data.Step(n); s.Kind == histories.StepPoll && s.Key == polled.Key && s.Value == polled.Value {
				return true
			}
		}
	}
	return false
}

// placeOfSecond says where the second of two sends stands. Two of the messages have the offsets.
func (x *messenger) placeOfSecond(messages []logs.Message) string {
	offsets := map[int64]bool{}
	for _, m := range messages {
		if offset, told := x.History.Data.StepVersion(m.Step).Get(); told {
			offsets[offset] = true
		}
	}
	if len(offsets) == 1 {
		return "has the same offset"
	}
	return "stands before it"
}

// pollLinks returns the steps of a cycle of transactions, given its polls and the sends of their messages.
func (x *messenger) pollLinks(polls, sends []logs.Message) (links []verdicts.Link) {
	rows := inOrderOfRows(slices.Concat(polls, sends))
	for n, poll := range slices.Backward(polls) {
		step := x.History.Data.Step(poll.Step)
		log := x.History.Data.Unpack(x.History.Data.StepKeys()[step.Key])
		links = append(links, verdicts.Link{
			From: slices.Index(rows, sends[n]), To: slices.Index(rows, poll), Key: log, Label: "was polled by",
			Text: fmt.Sprintf("the transaction of %s sent %s to log %s, which that of %s polled",
				words.Number(x.History, &x.History.Operations[sends[n].Op]), x.History.Label(x.History.Data.Unpack(step.Value)), x.History.KeyLabel(log),
				words.Number(x.History, &x.History.Operations[poll.Op])),
		})
	}
	return links
}

// meanwhile reports who led a log between the times when two of its messages were sent or
// polled, and which faults may be the cause, if the history records it.
func (x *messenger) meanwhile(a, b logs.Message) string {
	from := min(x.History.Operations[a.Op].Invoked, x.History.Operations[b.Op].Invoked)
	to := max(x.History.Operations[a.Op].Invoked, x.History.Operations[b.Op].Invoked)
	text := ""
	var leaders []string
	log := x.History.Data.Unpack(x.History.Data.StepKeys()[x.History.Data.Step(a.Step).Key])
	for _, t := range x.History.Terms() {
		switch at := t.Began.Position; {
		case t.Key.IsNil() || histories.LogKey(t.Key) != log || at > to:
		case at < from:
			text = fmt.Sprintf("; %s led log %s", t.Node, x.History.KeyLabel(log))
			leaders = []string{t.Node}
		default:
			leaders = append(leaders, t.Node)
			text += fmt.Sprintf(", %s from %s on", t.Node, words.Seconds(t.Began.Latest))
		}
	}
	o := incident.OnsetOfProof(x.History, []int32{a.Op, b.Op})
	if len(leaders) > 0 {
		o.Sources = leaders
	}
	switch candidates := o.Candidates(x.Faults); len(candidates) {
	case 0:
		return text
	case 1:
		return text + "; fault meanwhile: " + candidates[0].String()
	default:
		return text + "; faults meanwhile: " + incident.FaultList(candidates)
	}
}

// client describes who did an operation.
func (x *messenger) client(op int32) string {
	return x.History.DescribeClient(x.History.Operations[op].Process)
}

// what describes a message by its value and its offset.
func (x *messenger) what(m logs.Message) string {
	step := x.History.Data.Step(m.Step)
	text := x.History.Label(x.History.Data.Unpack(step.Value))
	if offset, told := x.History.Data.StepVersion(m.Step).Get(); told {
		text += fmt.Sprintf(" at offset %d", offset)
	}
	return text
}

// sight describes what one operation knew of a message: "client 4 sent 57 to log 3
// through b1, acknowledged at 11.520 s at offset 17".
func (x *messenger) sight(m logs.Message) string {
	op, step := &x.History.Operations[m.Op], x.History.Data.Step(m.Step)
	through := ""
	if op.Node > 0 {
		through = " through " + x.History.Nodes[op.Node]
	}
	log := x.History.KeyLabel(x.History.Data.Unpack(x.History.Data.StepKeys()[step.Key]))
	if step.Kind == histories.StepPoll {
		text := fmt.Sprintf("%s polled %s of log %s%s", x.client(m.Op), x.what(m), log, through)
		if op.Outcome == histories.Unknown {
			return text + x.At(" after ", op.Call, op.Invoked)
		}
		return text + x.At(" at ", op.Return, op.Completed)
	}
	text := fmt.Sprintf("%s sent %s to log %s%s", x.client(m.Op), x.History.Label(x.History.Data.Unpack(step.Value)), log, through)
	if op.Outcome == histories.Failed {
		return text + ", which failed"
	}
	offset, told := x.History.Data.StepVersion(m.Step).Get()
	switch {
	case op.Outcome == histories.Happened:
		text += ", acknowledged" + x.At(" at ", op.Return, op.Completed)
	case op.F == histories.Batch && told:
		text += ", acknowledged" + x.At(" after ", op.Call, op.Invoked)
	default:
		text += ", outcome unknown" + x.At(" since ", op.Call, op.Invoked)
	}
	if told {
		text += fmt.Sprintf(" at offset %d", offset)
	}
	return text
}

// inOrderOfRows returns each message of a proof once, in the order of the history.
func inOrderOfRows(messages []logs.Message) []logs.Message {
	messages = slices.Clone(messages)
	slices.SortFunc(messages, func(a, b logs.Message) int { return cmp.Or(cmp.Compare(a.Op, b.Op), cmp.Compare(a.Step, b.Step)) })
	return slices.Compact(messages)
}

// rows returns the messages of a proof, one row for each that an operation sent or
// polled.
func (x *messenger) rows(messages []logs.Message) []verdicts.Witness {
	var rows []verdicts.Witness
	for _, m := range inOrderOfRows(messages) {
		step := x.History.Data.Step(m.Step)
		w := x.Frame(&x.History.Operations[m.Op])
		w.F, w.Value, w.Text = "send", x.History.Data.Unpack(step.Value), x.sight(m)
		if step.Kind == histories.StepPoll {
			w.F = "poll"
		}
		w.Key = x.History.KeyLabel(x.History.Data.Unpack(x.History.Data.StepKeys()[step.Key]))
		if offset, told := x.History.Data.StepVersion(m.Step).Get(); told {
			w.Version = &offset
		}
		rows = append(rows, w)
	}
	return rows
}
