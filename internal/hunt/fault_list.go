package hunt

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/nemesis"
)

// A hunt's list of faults has the syntax of nemesis.Parse, but its items may have signs. "-pause" leaves out all
// pauses, and "+clock-slow 1.05x" adds a fault.

// KeepsUsualFaults reports whether a list starts from the faults that a hunt has by default. It does if it
// is empty, or begins with a sign.
func KeepsUsualFaults(list string) bool {
	list = strings.TrimSpace(list)
	return list == "" || list[0] == '+' || list[0] == '-'
}

// FaultsAskedFor returns a list for nemesis.Parse with all that a hunt's list adds. A kill stands for the usual faults.
func FaultsAskedFor(list string) string {
	var asked []string
	if KeepsUsualFaults(list) {
		asked = []string{"kill"}
	}
	for item := range strings.SplitSeq(list, ",") {
		if item = strings.TrimSpace(item); item != "" && item[0] != '-' {
			asked = append(asked, strings.TrimPrefix(item, "+"))
		}
	}
	return strings.Join(asked, ",")
}

// applyList changes the possible faults, which are the usual ones so far.
func (d *scheduleGenerator) applyList(list string) error {
	if !KeepsUsualFaults(list) {
		d.possible = nil
	}
	d.amounts = map[string]string{}
	for item := range strings.SplitSeq(list, ",") {
		item, unwanted := strings.CutPrefix(strings.TrimSpace(item), "-")
		item = strings.TrimSpace(strings.TrimPrefix(item, "+"))
		meant, err := nemesis.Parse(item, d.settings)
		switch {
		case err != nil:
			return fmt.Errorf("--faults: %w", err)
		case item == "":
			return fmt.Errorf("--faults: expected a fault on both sides of each comma, found %.80q", list)
		case unwanted:
			d.leaveOut(meant)
		case len(meant) > 0:
			_, amount, _ := strings.Cut(item, " ")
			if err := d.add(meant, strings.TrimSpace(amount)); err != nil {
				return err
			}
		}
	}
	return nil
}

const plainPowerLoss = "power-loss"

// leaveOut takes away the faults that one word stands for. A word without a target, such as kill, stands
// for its kind at every target. The plain power loss also stands for the other kinds, which do all that it does.
func (d *scheduleGenerator) leaveOut(meant []nemesis.Fault) {
	hasNoTarget := len(filterFaults(meant, func(f nemesis.Fault) bool { return f.Target() != nemesis.AtKeyLeader })) > 1
	d.possible = slices.DeleteFunc(d.possible, func(f nemesis.Fault) bool {
		return slices.ContainsFunc(meant, func(m nemesis.Fault) bool {
			isPowerLoss := m.Action() == plainPowerLoss && f.Traits().Any(histories.CutsPower)
			return m.Name() == f.Name() || (isPowerLoss && m.Target() == f.Target()) || (hasNoTarget && (isPowerLoss || kindOf(m) == kindOf(f)))
		})
	})
}

// add adds the faults that one word stands for. amount may be empty.
func (d *scheduleGenerator) add(meant []nemesis.Fault, amount string) error {
	shape := *d.settings.Shape
	isPossible := slices.ContainsFunc(meant, func(f nemesis.Fault) bool { return f.Available(shape) == nil })
	if !isPossible && d.traits.OneShape { // otherwise, a trial may draw a cluster that can have it
		last := meant[len(meant)-1] // which needs no leader
		return fmt.Errorf("the fault %s: %w", last.Name(), last.Available(shape))
	}
	d.possible = append(d.possible, meant...)
	if meant[0].Target() == nemesis.AtKeyLeader { // which is followed by a key
		return nil
	}
	for _, f := range meant {
		d.amounts[f.Name()] = amount
	}
	return nil
}

// withDelay returns the name of a fault with the amount that a move wants, unless the user has given one.
func (d *scheduleGenerator) withDelay(name string, delay time.Duration) string {
	if d.amounts[name] != "" {
		return name
	}
	return fmt.Sprint(name, " ", delay)
}

// withAmounts writes the user's amounts into the lines of a move.
func (d *scheduleGenerator) withAmounts(move []Fault) []Fault {
	for i, line := range move {
		if name, rest, _ := strings.Cut(line.What, " "); d.amounts[name] != "" {
			move[i].What = strings.TrimSpace(name + " " + d.amounts[name] + " " + rest)
		}
	}
	return move
}
