package prooftest

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// input is all that a check gets.
type input struct {
	history *histories.History
	log     *histories.Log
	options checker.Options
}

// proof is all that a confirmer sees.
type proof struct {
	input
	checker.Anomaly
	all   []*operation
	shown []*operation // the witness
	// story is set if the proof was made from a story. Package divergencetest confirms what that says.
	story *divergence.Story
	// said has the groups that the pattern of the current confirmer found in the text, from 1.
	said []string
}

// confirmer confirms the anomalies of some kinds whose text matches a pattern. Every anomaly needs one, and must
// satisfy all that match.
type confirmer struct {
	kinds   []string
	pattern *regexp.Regexp
	holds   func(*proof) bool
}

// claim returns a confirmer. Spaces separate the kinds.
func claim(kinds, pattern string, holds func(*proof) bool) confirmer {
	return confirmer{strings.Fields(kinds), regexp.MustCompile(pattern), holds}
}

func (c confirmer) isFor(kind checker.Kind) bool { return slices.Contains(c.kinds, string(kind)) }

// confirmersOf returns the confirmers of a model. One kind may mean different things: a lost element is not a lost znode.
func confirmersOf(model checker.Model) []confirmer {
	switch model {
	case checker.Register, checker.CASRegister, checker.VersionedRegister, checker.Leadership:
		return slices.Concat(ofRegisters, ofFailovers, ofSystemLogs, ofCausality)
	case checker.ListAppend, checker.RWRegister:
		return slices.Concat(ofTransactions, ofCycles, ofCausality)
	case checker.Log:
		return ofMessageLogs
	case checker.MessageQueue:
		return ofMessageQueues
	case checker.Coordination:
		return ofCoordination
	}
	return ofObjects
}

// confirm returns the patterns of the confirmers that accepted a proof, or what is wrong with it.
func (p *proof) confirm() (patterns []string, err error) {
	for _, row := range p.Witness {
		op := p.invokedAt(row.Index)
		if op == nil || !p.isTrueRow(row, op) {
			return nil, errors.New("a row of the witness is not in the history")
		}
		p.shown = append(p.shown, op)
	}
	if p.Node != "" && !some(p.shown, func(op *operation) bool { return op.node == p.Node }) {
		return nil, errors.New("its node is not in the witness")
	}
	if p.Key != "" && len(p.shown) > 0 && !some(p.shown, p.touchesKey) {
		return nil, errors.New("its key is not in the witness")
	}
	if p.story != nil {
		return []string{"a story"}, p.confirmFacts()
	}
	for _, c := range confirmersOf(p.options.Model) {
		if !c.isFor(p.Kind) {
			continue
		}
		p.said = c.pattern.FindStringSubmatch(p.Text)
		if p.said == nil {
			continue
		}
		if !c.holds(p) {
			return nil, fmt.Errorf("the witness does not show %q", cmp.Or(c.pattern.String(), string(p.Kind)))
		}
		patterns = append(patterns, c.pattern.String())
	}
	if patterns == nil {
		return nil, errors.New("no confirmer knows its sentence")
	}
	return patterns, nil
}

// confirmFacts checks that a witness has every fact of its story, except those that say how the story ended.
func (p *proof) confirmFacts() error {
	for _, fact := range p.story.Facts {
		isEnding := fact.Role == divergence.HealedRead || fact.Role == divergence.LastRead
		if !isEnding && !some(p.Witness, func(row checker.Witness) bool { return row.Index == fact.Index }) {
			return fmt.Errorf("the witness lacks the %s of its story", fact.Role)
		}
	}
	return nil
}

func (p *proof) isTrueRow(row checker.Witness, op *operation) bool {
	if row.Process != int(op.Process) || row.Node != op.node || row.Outcome != []string{"info", "ok", "fail"}[op.Outcome] {
		return false
	}
	if strings.Contains(row.Text, "which failed") && op.recorded != histories.Failed {
		return false
	}
	if !strings.Contains(row.Text, fmt.Sprint("client ", op.Process)) || !strings.Contains(row.Text, op.node) {
		return false
	}
	if p.options.Model == checker.Log {
		return len(messagesOfRow(row, op)) > 0
	}
	values := []value{op.argument, op.result, histories.List(op.argument, op.result)}
	hasValue := slices.Contains(values, row.Value) && (!op.isRead() || row.Value == op.result)
	return row.F == op.function && row.Key == keyName(op.key) && hasValue && versionOf(row) == op.Version
}

func versionOf(row checker.Witness) int64 {
	if row.Version == nil {
		return noVersion
	}
	return *row.Version
}

func keyName(key value) string {
	if key.IsNil() {
		return ""
	}
	return key.String()
}

func (p *proof) touchesKey(op *operation) bool {
	return keyName(op.key) == p.Key || len(onKey(op.steps, p.Key)) > 0
}

func onKey(steps []step, key string) []step {
	return filter(steps, func(s step) bool { return s.key.String() == key })
}

func (p *proof) invokedAt(position int) *operation {
	for _, op := range p.all {
		if int(op.Invoked) == position {
			return op
		}
	}
	return nil
}

// named returns the operations of the witness that the text describes in full, in the order of the text.
func (p *proof) named() []*operation {
	place := func(op *operation) int { return strings.Index(p.Text, p.Witness[slices.Index(p.shown, op)].Text) }
	named := filter(p.shown, func(op *operation) bool { return place(op) >= 0 })
	slices.SortStableFunc(named, func(a, b *operation) int { return place(a) - place(b) })
	return named
}

func (p *proof) shows(op *operation) bool { return slices.Contains(p.shown, op) }

func (p *proof) showsPair(holds func(a, b *operation) bool) bool {
	return somePair(p.shown, p.shown, func(a, b *operation) bool { return a != b && holds(a, b) })
}

func (p *proof) says(format string, arguments ...any) bool {
	return strings.Contains(p.Text, fmt.Sprintf(format, arguments...))
}

func (p *proof) saidNumber(group int) int {
	n, _ := strconv.Atoi(p.said[group])
	return n
}

// settledAt returns the position after which reads are final.
func (in input) settledAt() int32 {
	for _, e := range in.history.Faults {
		if e.F == "final-reads" {
			return int32(e.Index)
		}
	}
	return histories.Open
}

func (in input) isFinal(op *operation) bool { return op.Invoked > in.settledAt() }

func (p *proof) String() string {
	var text strings.Builder
	fmt.Fprintf(&text, "%s (key %q, node %q): %s\n", p.Kind, p.Key, p.Node, p.Text)
	for _, link := range p.Cycle {
		fmt.Fprintln(&text, "  step:", link.Text)
	}
	for _, op := range p.all {
		mark := " "
		if p.shows(op) {
			mark = "*"
		}
		fmt.Fprintln(&text, mark, op)
	}
	fmt.Fprintf(&text, "%v, at first %v, settled at %d", p.options.Model, p.options.Default, p.settledAt())
	return text.String()
}
