package formats

import (
	"bufio"
	"errors"
	"regexp"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// Plume and IsoVista save each step of a transaction as a line r(key,value,client,transaction) or w(…). All keys
// begin with 0, and the steps of all aborted transactions have the number -1.

var (
	firstStep = regexp.MustCompile(`^\s*[rw]\(`)
	stepLine  = regexp.MustCompile(`^([rw])\( *0*(\d+) *, *0*(\d+) *, *0*(\d+) *, *(-1|\d+) *\)$`)
)

// A stepsOwner is a transaction.
type stepsOwner struct {
	client, number histories.Value
	abortedAt      int // the line, since it is not known which aborted steps belong together
}

type gatheredSteps struct {
	stepsOwner
	line  int
	steps []histories.Value
}

// stepLines passes on a completion for each transaction, in the order of their first steps.
func (r *reading) stepLines(s text, take func(record) error) error {
	r.noteChange("each line is a step r|w(key,value,client,transaction); 0 is the initial value, and transaction -1 is aborted")
	r.format = histories.Text.String()
	r.partial = true
	r.untimed = true
	all, damage := gatherSteps(s)
	for _, t := range all { // even then, so that a beginning is recognized
		outcome := histories.OK
		if t.abortedAt > 0 {
			outcome = histories.Fail
		}
		fields := []histories.Field{
			{Name: "process", Value: t.client}, {Name: "type", Value: histories.String(outcome.String())},
			{Name: "f", Value: histories.String("txn")}, {Name: "value", Value: histories.List(t.steps...)},
		}
		if err := take(record{t.line, fields}); err != nil {
			return err
		}
	}
	return damage
}

// gatherSteps returns the transactions up to the first error. Their steps may be interleaved.
func gatherSteps(s text) (all []*gatheredSteps, err error) {
	byOwner := map[stepsOwner]*gatheredSteps{}
	at := item{file: s.name, line: 1}
	lines := bufio.NewScanner(s.Plaintext)
	for ; lines.Scan(); at.line++ {
		line := strings.TrimSpace(lines.Text())
		if line == "" {
			continue
		}
		parts := stepLine.FindStringSubmatch(line)
		if parts == nil {
			return all, at.errorf("expected r(key,value,client,transaction) or w(…) with four numbers, found %.60q", line)
		}
		owner := stepsOwner{client: parseCell(parts[4]), number: parseCell(parts[5])}
		if owner.number == histories.Int(-1) {
			owner.abortedAt = at.line
		}
		if byOwner[owner] == nil {
			byOwner[owner] = &gatheredSteps{stepsOwner: owner, line: at.line}
			all = append(all, byOwner[owner])
		}
		value := parseCell(parts[3])
		if value == zero && parts[1] == "w" {
			return all, at.errorf("expected a write of another value than 0, with which every key begins; remove writes that only initialize keys")
		}
		if value == zero {
			value = histories.Nil
		}
		t := byOwner[owner]
		t.steps = append(t.steps, histories.List(histories.String(parts[1]), parseCell(parts[2]), value))
	}
	if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
		return all, at.errorf("expected one step, found a line of more than 64 KB")
	}
	if s.isCut() {
		return all, at.errorf("expected the rest of the compressed file, which is cut off")
	}
	return all, lines.Err()
}
