package prooftest

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// cycleShapes defines each kind of cycle by the letters of its steps: w for a write after a write, r for a read of a
// write, m for a missed write, p for the order of a process, t for real time, o for the order at an observer, and s for
// an order of writes that a snapshot shows. l is an m that only real time shows.
var cycleShapes = map[string]func(steps string) bool{
	"G0":             func(s string) bool { return !strings.ContainsAny(s, "rms") },
	"G1c":            func(s string) bool { return strings.Contains(s, "r") && !strings.ContainsAny(s, "ms") },
	"G-single":       func(s string) bool { return strings.Count(s, "m") == 1 },
	"G-nonadjacent":  func(s string) bool { return strings.ContainsAny(s, "ms") && !strings.Contains(s+s, "mm") },
	"G2-item":        func(s string) bool { return strings.Contains(s+s, "mm") },
	"long-fork":      func(s string) bool { return s == "rmrm" || s == "mrmr" },
	"write-skew":     func(s string) bool { return s == "mm" },
	"fractured-read": func(s string) bool { return strings.Contains(s, "s") && !strings.Contains(s, "m") },
	"fork":           func(s string) bool { return !strings.Contains(s+s, "mm") && !strings.Contains(s, "p") },
}

var ofCycles = func() (all []confirmer) {
	for name := range cycleShapes {
		all = append(all, claim(name+" "+name+"-process "+name+"-realtime", "each must come before the next", confirmCycle))
	}
	return all
}()

// linkSentence is a sentence that a step of a cycle may have. Its groups a and b name the two transactions.
type linkSentence struct {
	letter  string
	pattern *regexp.Regexp
	holds   func(p *proof, a, b *operation) bool
}

const missedWrite = `^T(?<a>\d+) read key (\S+) before T(?<b>\d+) (?:appended|wrote) (\d+)(?: and \d+)*`

var laterElement = regexp.MustCompile(` and (\d+)`)

// hasLaterElements reports whether the transaction of a missed write also wrote the further elements that the step names.
func (p *proof) hasLaterElements() bool {
	for _, said := range laterElement.FindAllStringSubmatch(p.said[0], -1) {
		if !some(p.writesBy(3, 2), func(s step) bool { return s.value.String() == said[1] }) {
			return false
		}
	}
	return true
}

var linkSentences = []linkSentence{
	{"p", regexp.MustCompile(`^T(?<a>\d+) came before T(?<b>\d+) from the same client$`),
		func(_ *proof, a, b *operation) bool { return a.precedesAtClient(b) }},
	{"t", regexp.MustCompile(`^T(?<a>\d+) was over before T(?<b>\d+) began$`),
		func(_ *proof, a, b *operation) bool { return a.precedes(b) }},
	{"o", regexp.MustCompile(`^T(?<a>\d+) was over before T(?<b>\d+) asked the same observer$`),
		func(_ *proof, a, b *operation) bool { return a.precedesAtObserver(b) }},
	{"r", regexp.MustCompile(`^T(?<a>\d+) (?:appended|wrote) (\S+) to key (\S+), which T(?<b>\d+) read$`),
		func(p *proof, _, _ *operation) bool { return somePair(p.readsOf(4, 3), p.writeOf(1, 3, 2), step.sees) }},
	{"m", regexp.MustCompile(missedWrite + "$"), func(p *proof, _, _ *operation) bool {
		return p.hasLaterElements() && somePair(p.readsOf(1, 2), p.writeOf(3, 2, 4), p.misses)
	}},
	{"l", regexp.MustCompile(missedWrite + `, since what it read is from event (\d+)`), func(p *proof, _, b *operation) bool {
		source := p.invokedAt(p.saidNumber(5))
		return p.hasLaterElements() && len(p.writeOf(3, 2, 4)) > 0 && source.precedes(b) && somePair(p.readsOf(1, 2), source.writes(), step.sees)
	}},
	{"w", regexp.MustCompile(`^T(?<a>\d+) wrote key (\S+) before T(?<b>\d+) (?:appended|wrote) (\d+)(?:, as the read of event (\d+) shows)?$`),
		confirmOrderOfWrites},
	{"s", regexp.MustCompile(`^T(?<a>\d+) wrote key (\S+) before T(?<b>\d+) did, since T(\d+) saw`),
		func(p *proof, a, _ *operation) bool {
			return len(p.writesBy(1, 2)) > 0 && p.transaction(4).readsFrom(a) && somePair(p.readsOf(4, 2), p.writesBy(3, 2), step.sees)
		}},
}

func confirmCycle(p *proof) bool {
	steps := ""
	for n, link := range p.Cycle {
		letter := p.letterOf(link)
		if letter == "" || link.To != p.Cycle[(n+1)%len(p.Cycle)].From || p.shown[link.From].failed() {
			return false
		}
		steps += letter
	}
	name, isByTime := strings.CutSuffix(string(p.Kind), "-realtime")
	name, isByProcess := strings.CutSuffix(name, "-process")
	forbidden := "ptlo"
	switch {
	case p.Kind == verdicts.KindFork:
		forbidden = ""
	case isByTime:
		forbidden = "o"
	case isByProcess:
		forbidden = "tlo"
	}
	if (isByTime && !strings.ContainsAny(steps, "tl")) || (isByProcess && !strings.Contains(steps, "p")) {
		return false
	}
	return len(steps) > 1 && !strings.ContainsAny(steps, forbidden) && cycleShapes[name](strings.ReplaceAll(steps, "l", "m"))
}

// letterOf returns the letter of a step, or "" if the step is false.
func (p *proof) letterOf(link verdicts.Link) string {
	a, b := p.shown[link.From], p.shown[link.To]
	for _, sentence := range linkSentences {
		p.said = sentence.pattern.FindStringSubmatch(link.Text)
		if p.said == nil {
			continue
		}
		isNamed := p.transaction(sentence.pattern.SubexpIndex("a")) == a && p.transaction(sentence.pattern.SubexpIndex("b")) == b
		if isNamed && (link.Key.IsNil() || strings.Contains(link.Text, "key "+link.Key.String())) && sentence.holds(p, a, b) {
			return sentence.letter
		}
	}
	return ""
}

// writeOf is like writesBy, with a third group for the value.
func (p *proof) writeOf(name, key, written int) []step {
	return filter(p.writesBy(name, key), func(s step) bool { return s.value.String() == p.said[written] })
}

func confirmOrderOfWrites(p *proof, _, _ *operation) bool {
	readers := p.shown
	if p.said[5] != "" {
		readers = []*operation{p.invokedAt(p.saidNumber(5))}
	}
	return somePair(p.writesBy(1, 2), p.writeOf(3, 2, 4), func(a, b step) bool {
		if !p.hasLists() {
			return p.isListedOrNumberedBefore(a, b)
		}
		return some(allSteps(readers), func(read step) bool { return read.listsBefore(a, b) })
	})
}

// isListedOrNumberedBefore reports whether any list or any versions in the history put one write before another.
func (p *proof) isListedOrNumberedBefore(a, b step) bool {
	if a.key != b.key {
		return false
	}
	if p.hasLists() {
		return some(allSteps(p.all), func(read step) bool { return read.listsBefore(a, b) })
	}
	versionsOf := func(write step) []step {
		return filter(allSteps(p.all), func(s step) bool { return s.key == write.key && s.value == write.value && s.version != noVersion })
	}
	return somePair(versionsOf(a), versionsOf(b), func(x, y step) bool { return x.version < y.version })
}

// misses reports whether a read returned a state from before a write.
func (p *proof) misses(read, write step) bool {
	if p.hasLists() || read.value.IsNil() {
		return !read.sees(write)
	}
	return some(p.stepsThatWrite(read.key, read.value), func(source step) bool {
		isReplaced := some(write.op.steps[:write.place], func(s step) bool { return s.key == read.key && s.value == read.value })
		isHidden := source.op != write.op && some(p.all, func(op *operation) bool {
			return op.readsFrom(source.op) && somePair(op.reads(), onKey(write.op.writes(), read.key.String()), step.sees)
		})
		return isReplaced || isHidden || p.isListedOrNumberedBefore(source, write)
	})
}

// missesInTime reports whether the value of a register that was read had been known before a write began.
func (p *proof) missesInTime(read, write step) bool {
	return !p.hasLists() && some(allSteps(p.all), func(s step) bool {
		return s.key == read.key && s.value == read.value && s.op.happened() && s.op.precedes(write.op)
	})
}

// hasSerialOrder reports whether some transactions on registers can follow a state, in an order that agrees with real
// time. It ignores the reads of values that the witness did not write.
func (p *proof) hasSerialOrder(left []*operation, state map[value]value) bool {
	return len(left) == 0 || some(left, func(next *operation) bool {
		rest := slices.DeleteFunc(slices.Clone(left), func(op *operation) bool { return op == next })
		isEarlier := func(op *operation) bool {
			return op.precedes(next) || somePair(op.writes(), next.writes(), p.isListedOrNumberedBefore)
		}
		after := maps.Clone(state)
		for _, s := range next.steps {
			if s.changes {
				after[s.key] = s.value
			} else if after[s.key] != s.value && every(p.stepsThatWrite(s.key, s.value), func(w step) bool { return p.shows(w.op) }) {
				return false
			}
		}
		return !some(rest, isEarlier) && p.hasSerialOrder(rest, after)
	})
}
