package reports

import (
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// cycleSteps draws the cycle of an anomaly, if it has one, one step to a line.
func cycleSteps(a *verdicts.Anomaly, o TextOptions, indent string) string {
	p := newPrinter(o)
	for n, l := range a.Cycle {
		if n == mostLinks && n < len(a.Cycle)-1 {
			p.wrapAfter(indent+"│  ", indent+"│  ", fmt.Sprintf("and %d more", len(a.Cycle)-1-n))
		}
		if n >= mostLinks && n < len(a.Cycle)-1 {
			continue
		}
		mark, next := indent+"│  ", indent+"│  "
		switch n {
		case 0:
			mark = indent + "┌▶ "
		case len(a.Cycle) - 1:
			mark, next = indent+"└─ ", indent+"   "
		}
		p.wrapAfter(mark, next, l.Text)
	}
	return p.String()
}

// transactions lists the transactions of an anomaly with the names that texts use for them.
func transactions(a *verdicts.Anomaly, o TextOptions, indent string) string {
	p := newPrinter(o)
	for n := range a.Witness {
		if n == 2*mostLinks {
			p.wrap(indent, len(indent), fmt.Sprintf("and %d more transactions", len(a.Witness)-n))
			break
		}
		w := &a.Witness[n]
		by := histories.DescribeClient(w.ClientName())
		if w.Node != "" {
			by += " through " + w.Node
		}
		by += ", " + PlaceHeading(w) + " " + PlaceCell(w)
		if w.CallMS != nil {
			by += ", " + secondsCell(w.CallMS) + " to " + secondsCell(w.ReturnMS) + " s"
		}
		if w.Version != nil {
			by += fmt.Sprintf(", version %d", *w.Version)
		}
		name := fmt.Sprintf("%sT%d  ", indent, n+1)
		var keys map[histories.Value]bool
		if all, _ := w.Value.Elements(); len(all) > fewSteps {
			keys = CycleKeys(a, n)
		}
		p.wrap(name, len(name), fmt.Sprintf("%s (%s)", steps(w, " -> ", histories.Value.Display, keys), by))
	}
	return p.String()
}

// CycleKeys returns the keys because of which an operation of a witness comes before or after
// others.
func CycleKeys(a *verdicts.Anomaly, operation int) map[histories.Value]bool {
	keys := map[histories.Value]bool{}
	for _, l := range a.Cycle {
		if (l.From == operation || l.To == operation) && !l.Key.IsNil() {
			keys[l.Key] = true
		}
	}
	return keys
}

// mostLinks is the maximum number of links of a cycle that are drawn.
const mostLinks = 12

// fewSteps is the number of steps of a transaction up to which all are shown.
const fewSteps = 4

// steps returns what a transaction did: read 5 -> [1 2], append 3 to 5. If keys is not empty, it
// only counts the steps for other keys.
func steps(txn *verdicts.Witness, arrow string, show func(histories.Value) string, keys map[histories.Value]bool) string {
	var all []string
	list, _ := txn.Value.Elements()
	left := 0
	for _, step := range list {
		parts, _ := step.Elements()
		if len(parts) < 3 {
			return show(txn.Value)
		}
		if len(keys) > 0 && !keys[parts[1]] {
			left++
			continue
		}
		version := ""
		if len(parts) > 3 && !parts[3].IsNil() {
			version = " (version " + show(parts[3]) + ")"
		}
		switch name, _ := parts[0].Name(); name {
		case "r", "read":
			read := "read " + show(parts[1])
			if txn.Outcome == "ok" {
				read += arrow + lastOf(parts[2], show) + version
			}
			all = append(all, read)
		case "append":
			all = append(all, "append "+show(parts[2])+" to "+show(parts[1]))
		default:
			all = append(all, "write "+show(parts[2])+" to "+show(parts[1])+version)
		}
	}
	if left > 0 {
		all = append(all, counted(left, "more step"))
	}
	return strings.Join(all, ", ")
}

// lastOf formats a value; of a long list only the end, which is what is new.
func lastOf(v histories.Value, show func(histories.Value) string) string {
	const most = 8
	all, ok := v.Elements()
	if !ok || len(all) <= most {
		return show(v)
	}
	return fmt.Sprintf("%d elements up to %s", len(all), show(histories.List(all[len(all)-3:]...)))
}
