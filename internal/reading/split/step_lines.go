package split

import (
	"bufio"
	"errors"
	"regexp"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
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

// splitSteps passes on a completion for each transaction, in the order of their first steps.
func (s Splitter) splitSteps(source Text) error {
	s.Begin(Syntax{IsForeign: true, IsUntimed: true, Note: "each line is a step r|w(key,value,client,transaction); 0 is the initial value, and transaction -1 is aborted"})
	all, damage := gatherSteps(source)
	for _, t := range all { // even then, so that a beginning is recognized
		outcome := histories.OK
		if t.abortedAt > 0 {
			outcome = histories.Fail
		}
		fields := []histories.Field{
			{Name: "process", Value: t.client}, {Name: "type", Value: histories.String(outcome.String())},
			{Name: "f", Value: histories.String("txn")}, {Name: "value", Value: histories.List(t.steps...)},
		}
		if err := s.Take(Record{Line: t.line, Fields: fields}); err != nil {
			return err
		}
	}
	return damage
}

// gatherSteps returns the transactions up to the first error. Their steps may be interleaved.
func gatherSteps(s Text) (all []*gatheredSteps, err error) {
	byOwner := map[stepsOwner]*gatheredSteps{}
	number := 1
	lines := bufio.NewScanner(s.Plaintext)
	for ; lines.Scan(); number++ {
		line := strings.TrimSpace(lines.Text())
		if line == "" {
			continue
		}
		parts := stepLine.FindStringSubmatch(line)
		if parts == nil {
			return all, s.errorAt(number, "expected r(key,value,client,transaction) or w(…) with four numbers")
		}
		owner := stepsOwner{client: cell.Parse(parts[4]), number: cell.Parse(parts[5])}
		if owner.number == histories.Int(-1) {
			owner.abortedAt = number
		}
		if byOwner[owner] == nil {
			byOwner[owner] = &gatheredSteps{stepsOwner: owner, line: number}
			all = append(all, byOwner[owner])
		}
		value := cell.Parse(parts[3])
		if value == cell.Zero && parts[1] == "w" {
			return all, s.errorAt(number, "expected a write of another value than 0, with which every key begins; remove writes that only initialize keys")
		}
		if value == cell.Zero {
			value = histories.Nil
		}
		t := byOwner[owner]
		t.steps = append(t.steps, histories.List(histories.String(parts[1]), cell.Parse(parts[2]), value))
	}
	if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
		return all, s.errorAt(number, "expected one step, found a line of more than 64 KB")
	}
	if s.IsCut() {
		return all, s.errorAt(number, "expected the rest of the compressed file, which is cut off")
	}
	return all, lines.Err()
}
