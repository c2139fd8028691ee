package checker

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/causal"
	"github.com/stalemate-io/stalemate/histories"
)

// Package causal decides the levels that ignore real time. This file asks it, if such a level is the
// promise, and puts its flaws into words.

// causalLevels are these levels, each at its number in package causal.
var causalLevels = []Level{causal.None: None, causal.Causal: Causal, causal.Convergent: CausalConvergent, causal.Sequential: Sequential}

// IsAboutSessions reports whether a level is Sequential or causal. These follow each client across all keys.
func (l Level) IsAboutSessions() bool { return l != None && slices.Contains(causalLevels, l) }

// addCausal completes the evidence about a promise that is a causal level. decide is called unless the other
// levels settle it. The reason is "" if the usual one will do.
func (c *check) addCausal(ctx context.Context, v *Verdict, decide func(causal.Level, causal.Stop) causal.Result) (reason string, limited bool) {
	asked := causal.Level(slices.Index(causalLevels, v.Promise))
	for _, l := range causalLevels[causal.Causal : asked+1] {
		v.Levels[l] = impliedAnswer(v.Levels, l)
	}
	if v.Levels[v.Promise] != Undecided {
		return "", false
	}
	var result causal.Result
	if failed := safely(func() {
		result = decide(asked, func(held int64) string { return c.searchOptions().Exceeded(ctx, held) })
	}); failed != "" {
		return failed, false
	}
	settle(v.Levels, causalLevels[result.Held], Holds)
	if result.Flaw != nil && result.Flaw.Breaks <= asked {
		broken := causalLevels[result.Flaw.Breaks]
		settle(v.Levels, broken, Violated)
		a := c.causalAnomaly(result.Flaw)
		v.Anomalies = slices.Insert(v.Anomalies, 0, a)
		v.AnomalyCounts[a.Kind]++
		v.MayHide = true
		return a.Text, false
	}
	if v.Levels[v.Promise] == Holds {
		return "", false
	}
	return result.Undecided, true
}

// impliedAnswer returns the answer for a level that follows from those for others.
func impliedAnswer(answers map[Level]Answer, l Level) Answer {
	for other, answer := range answers {
		if (answer == Holds && other.Implies(l)) || (answer == Violated && l.Implies(other)) {
			return answer
		}
	}
	return Undecided
}

// settle gives an answer to a level, and to the undecided ones for which that follows.
func settle(answers map[Level]Answer, l Level, a Answer) {
	for other, answer := range answers {
		if answer == Undecided && ((a == Holds && l.Implies(other)) || (a == Violated && other.Implies(l))) {
			answers[other] = a
		}
	}
}

// decideCausal is the argument of addCausal for objects.
func (j *judgement) decideCausal(level causal.Level, stop causal.Stop) causal.Result {
	if !j.spec.Model.Register {
		return causal.Result{Undecided: "transactions that write a value twice are checked only for linearizability; write each value once"}
	}
	return causal.CheckRegisters(j.view, &j.spec, level, stop)
}

// causalAnomaly tells what each client of a flaw did, and what follows from that.
func (c *check) causalAnomaly(f *causal.Flaw) Anomaly {
	x := &explainer{h: c.h, faults: c.faults}
	a := Anomaly{Kind: Kind(causalLevels[f.Breaks]), Witness: x.witness(slices.Clone(f.Ops)...)}
	byVersions := ""
	if c.h.Data.HasStepVersions() || slices.ContainsFunc(a.Witness, func(w Witness) bool { return w.Version != nil }) {
		byVersions = " that follows the versions"
	}
	var conclusion string
	switch f.Shape {
	case causal.UnexplainedRead:
		conclusion = "no write that may have happened explains the read of client " + fmt.Sprint(c.h.Operations[f.Read].Process)
	case causal.CircularReads:
		conclusion = "so a read comes before the write that it returned"
	case causal.MissedWrite:
		conclusion = fmt.Sprintf("so client %d missed that client %d %s", c.h.Operations[f.Read].Process, c.h.Operations[f.Missed].Process, c.didText(f.Missed))
	case causal.NoOrderOfWrites:
		conclusion = "no order of these writes" + byVersions + " makes each read return the last one in its past"
	case causal.NoOrderOfAll:
		conclusion = "no order of these operations" + byVersions + " keeps that of each client, and makes each read return the last write"
	}
	if f.IsOneOfMany {
		conclusion += "; values repeat, and it is no better if the reads saw other writes of them"
	}
	a.Text = "a search has tried every order of the operations that keeps that of each client, and in none does each read return the last write"
	if f.Ops != nil {
		a.Text = c.chainText(f.Ops) + "; " + conclusion
	}
	return a
}

// chainText lists operations by client, as in "client 1 wrote x=1, then y=2; client 2 read y=2, then x=nil".
func (c *check) chainText(ops []int32) string {
	const mostTold = 24
	var clients []int32
	told := map[int32]string{}
	lastVerb := map[int32]string{}
	for _, i := range ops[:min(len(ops), mostTold)] {
		client := c.h.Operations[i].Process
		did := c.didText(i)
		verb, rest, _ := strings.Cut(did, " ")
		switch {
		case told[client] == "":
			clients = append(clients, client)
			told[client] = fmt.Sprintf("client %d %s", client, did)
		case verb == lastVerb[client] && !c.h.Operations[i].F.HasSteps():
			told[client] += ", then " + rest
		default:
			told[client] += ", then " + did
		}
		lastVerb[client] = verb
	}
	var parts []string
	for _, client := range clients {
		parts = append(parts, told[client])
	}
	if len(ops) > mostTold {
		parts = append(parts, plural(len(ops)-mostTold, "more operation")+" follow")
	}
	return strings.Join(parts, "; ")
}

// didText says what an operation or a transaction did, as in "wrote x=1".
func (c *check) didText(i int32) string {
	h := c.h
	op := &h.Operations[i]
	assignment := func(key histories.Value, value string) string {
		if key.IsNil() {
			return value
		}
		return short(key) + "=" + value
	}
	show := func(x histories.Datum) string { return assignment(h.Keys[op.Key], short(h.Data.Unpack(x))) }
	var text string
	switch op.F {
	case histories.Read:
		text = "read " + show(op.Result)
	case histories.Write:
		text = "wrote " + show(op.Argument)
	case histories.CAS:
		text = "changed " + show(op.Argument) + " to " + short(h.Data.Unpack(op.Result))
	default:
		const mostSteps = 6
		steps, _ := (&explainer{h: h}).value(op).Elements()
		var parts []string
		for _, step := range steps[:min(len(steps), mostSteps)] {
			part, _ := step.Elements()
			name, _ := part[0].Name()
			switch {
			case name == "append":
				parts = append(parts, "appended "+short(part[2])+" to "+short(part[1]))
			case name[0] == 'w':
				parts = append(parts, "wrote "+assignment(part[1], short(part[2])))
			case op.Outcome == histories.Happened:
				parts = append(parts, "read "+assignment(part[1], short(part[2])))
			}
		}
		if len(steps) > mostSteps {
			parts = append(parts, "took "+plural(len(steps)-mostSteps, "more step"))
		}
		text = strings.Join(parts, " and ")
	}
	if op.Version != histories.UnknownVersion {
		text += fmt.Sprintf(" (version %d)", op.Version)
	}
	return text
}
