package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// A headline is one sentence that says why the result is what it is. A pass also says there what it
// is not worth. The sentences that explain it follow in a paragraph of their own.
type headline struct {
	// said follows the name of what was judged, and has no full stop.
	said statement
	more []string
}

// Headline returns the one sentence that follows the result of a verdict, with "It" as its subject,
// and the sentences that explain it.
func Headline(v *checker.Verdict) (sentence, more string) {
	v = v.Decided()
	h := newHeadline(v)
	for _, c := range Crashes(v) {
		if c.Line != "" {
			h.add(c.Node + ": " + c.Line)
		}
	}
	return "It " + h.said.String() + ".", strings.Join(h.more, " ")
}

// headline writes the result and the headline. Colours are added after the lines were broken, since
// they take no space.
func (p *printer) headline(name string, v *checker.Verdict) {
	v = v.Decided()
	result := ResultOf(v.Answer(), v)
	h := newHeadline(v)
	said := h.said
	said.lead = result + ": " + clean(name) + " " + said.lead
	if result == Crashed {
		said = statement{lead: result + ": in " + clean(name) + ", " + crashClause(v)}
	}
	// A line break takes the place of one space, so the parts keep their lengths.
	text := Wrap(said.String()+".", p.TextOptions)
	from := len(Wrap(said.lead, p.TextOptions))
	to := from + len(said.class)
	p.outcome(v.Answer(), v)
	p.WriteString(text[len(result):from])
	p.paint(wordColor(said.class), text[from:to])
	p.WriteString(text[to:])
	p.fatalLines(v)
	if len(h.more) > 0 {
		p.WriteByte('\n')
		p.wrap("", 0, strings.Join(h.more, " "))
	}
}

// newHeadline returns the headline of a verdict that Decided has returned.
func newHeadline(v *checker.Verdict) *headline {
	h := &headline{}
	switch {
	case ResultOf(v.Answer(), v) == Crashed:
		h.said = statement{lead: "had a crash: " + crashClause(v)}
		h.add("No broken promise was found")
		h.add(asSentence(outageClause(v)))
	case outageDecides(v):
		h.said = statement{lead: limitClause(v)}
		h.add("Apart from that, it " + aloneStatement(v).String())
		h.add(crashClause(v))
	case v.Answer() == checker.Holds:
		h.pass(v)
		return h
	default:
		h.failOrDoubt(v)
		return h
	}
	h.add(limits(v))
	return h
}

// add adds a sentence that begins as it should, unless it is empty.
func (h *headline) add(sentence string) {
	if sentence != "" {
		h.more = append(h.more, sentenceEnd(sentence))
	}
}

// aloneStatement says what a history is and what became of its promises, apart from any outage.
func aloneStatement(v *checker.Verdict) statement {
	alone := *v
	alone.OutageLimit = nil
	return stating(&alone, promiseClause(&alone))
}

// pass makes the headline of a verdict that holds.
func (h *headline) pass(v *checker.Verdict) {
	buts := reservations(v)
	switch {
	case PassesDivergent(v):
		h.said = statement{lead: divergenceClause(v)}
	case len(buts) == 0 && (v.Tested == nil || v.Verdict == checker.ClassLinearizable):
		h.said = stating(v, promiseClause(v))
		return
	case Excused(v):
		h.said = stating(v, ", with only anomalies that the policy allows")
	case NothingPromised(v):
		h.said = stating(v, ", and promised nothing")
	case len(v.Paths) > 0:
		h.said = stating(v, " and keeps its promises")
	default:
		h.said = stating(v, " and keeps its promise")
	}
	h.said.rest += prefixed(", but ", strings.Join(buts, ", and "))
	if v.Lost != nil && v.Lost.Writes > 0 {
		h.add(v.Lost.String())
	}
	if v.Tested != nil && v.Verdict == checker.ClassOrderedLag && !Excused(v) && !NothingPromised(v) && !breaksStrongerLevel(v) {
		h.add("Some reads were stale, which their promises allow")
	} else {
		h.add(reasonSentence(WithoutLost(v), v))
	}
}

// divergenceClause says why a divergent history passes. A read path that may contradict others, such
// as a client's cache, does not make the system divergent.
func divergenceClause(v *checker.Verdict) string {
	switch worst := worstPath(v); {
	case Excused(v):
		return "passes only because the policy allows its divergence"
	case NothingPromised(v):
		return "promised nothing, so its divergence breaks no promise"
	case len(v.Paths) > 0 && worst != nil && worst.Verdict.Promise == checker.None:
		return fmt.Sprintf("keeps its promises, since the divergent path %s promised nothing", worst.Name)
	case len(v.Paths) > 0 && worst != nil:
		return fmt.Sprintf("keeps its promises, since the divergent path %s promised only %s", worst.Name, worst.Verdict.Promise)
	}
	return fmt.Sprintf("keeps its promise (%s), which is weak enough to allow its divergence", v.Promise)
}

// reservations returns what the user must know about a pass, the gravest first.
func reservations(v *checker.Verdict) (clauses []string) {
	clauses = append(clauses, crashClause(v), outageClause(v))
	clauses = append(clauses, conditions(v)...)
	if v.Warns(checker.CodePowerLossMild) {
		clauses = append(clauses, "the loss of unsynced data was not fully tested")
	}
	clauses = append(clauses, untestedClause(v))
	return slices.DeleteFunc(clauses, func(clause string) bool { return clause == "" })
}

// failOrDoubt makes the headline of a verdict whose promise is broken or undecided.
func (h *headline) failOrDoubt(v *checker.Verdict) {
	h.said = stating(v, promiseClause(v))
	if (v.Tested != nil || len(v.Paths) > 0) && v.Kept == checker.Violated {
		what, how := brokenPromises(v)
		if v.Lost != nil && v.Lost.Writes > 0 {
			h.add(asSentence(what))
			what = v.Lost.String()
		}
		h.said = stating(v, " and breaks a promise"+prefixed(": ", what))
		h.add(how)
	}
	outage := outageClause(v)
	if v.OutageLimit != nil && v.OutageLimit.Kept != checker.Holds {
		outage = "it " + limitClause(v)
	}
	also := append([]string{crashClause(v), outage}, conditions(v)...)
	if endedEarlyIsReason(v) {
		h.add(nothingUntilThen)
	} else if v.Unfinished != nil {
		also = append(also, v.Unfinished.String())
	}
	also = slices.DeleteFunc(also, func(clause string) bool { return clause == "" })
	h.said.rest += prefixed("; also, ", strings.Join(also, ", and "))
	h.add(Untested(v))
}

// brokenPromises names the promises that were broken, and says how the worst path broke its own. The
// table has the other paths.
func brokenPromises(v *checker.Verdict) (what, how string) {
	broken := slices.DeleteFunc(Paths(v), func(p PathVerdict) bool { return p.Verdict.Kept != checker.Violated })
	if len(broken) == 0 {
		return "", reasonSentence(WithoutLost(v), v)
	}
	var levels []checker.Level
	names := map[checker.Level][]string{}
	for _, p := range broken {
		level := p.Verdict.Promise
		if p.Verdict.Levels[level] != checker.Violated { // it broke a limit on staleness
			level = checker.None
		}
		if names[level] == nil {
			levels = append(levels, level)
		}
		names[level] = append(names[level], PathName(p, ""))
	}
	var clauses []string
	for _, level := range levels {
		all := names[level]
		unnamed := all[0] == "" || (all[0] == "all" && len(v.Paths) == 0)
		switch {
		case level == checker.None && unnamed:
			clauses = append(clauses, "reads were staler than allowed")
		case level == checker.None:
			clauses = append(clauses, "reads on "+pathList(all)+" were staler than allowed")
		case unnamed:
			clauses = append(clauses, fmt.Sprintf("the promise was %s", level))
		default:
			clauses = append(clauses, fmt.Sprintf("%s promised %s", pathList(all), level))
		}
	}
	worst := broken[max(0, slices.IndexFunc(broken, func(p PathVerdict) bool { return p.Verdict.Verdict == v.Verdict }))]
	reason := WithoutLost(worst.Verdict)
	if len(broken) > 1 && reason != "" {
		reason = "on path " + worst.Name + ", " + reason
	}
	return strings.Join(clauses, ", and "), reasonSentence(reason, v)
}

// pathList returns "path a", or "paths a, b and c".
func pathList(names []string) string {
	last := len(names) - 1
	if last == 0 {
		return "path " + names[0]
	}
	return "paths " + strings.Join(names[:last], ", ") + " and " + names[last]
}
