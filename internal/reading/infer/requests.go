package infer

import (
	"cmp"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file turns the rows whose function is known into requests, and pairs each call with its return.

// emptyWord is the word with which a mapping names the lines that have none.
const emptyWord = "(blank)"

func wordOf(v histories.Value) string { return cmp.Or(cell.Word(v), emptyWord) }

// A caller is what a return has in common with its call.
type caller struct {
	file int
	name histories.Value // the id of the request, or else its client
}

type collector struct {
	*plan.Plan
	functions []*plan.Function
	// kinds numbers the pairs of a word and a process that is no client.
	kinds     table.Dictionary[[2]histories.Value]
	meaningOf func(histories.Value) vocab.Meaning
	open      map[caller]int // the index of the request
}

func collectRequests(p *plan.Plan, _ mapping.Mapping, a *plan.Account) error {
	applyRules(p, func(rule vocab.Rule) bool { return rule.Role == vocab.Process || (rule.Role == vocab.ID && p.HasCalls) })
	c := collector{Plan: p, meaningOf: typeMeanings(p), open: map[caller]int{}}
	p.Requests = make([]plan.Request, 0, p.Table.Len())
	sourceOf := c.sources()
	text := table.Field(p.Table.Find(vocab.Unmatched))
	for row := range p.Table.Len() {
		if p.Kind == vocab.Polls && isPresent(text.At(row)) { // a poll needs no function, but plain text is none
			continue
		}
		if err := c.addRow(row, sourceOf(row)); err != nil {
			return err
		}
	}
	kept := p.Requests[:0]
	for _, r := range p.Requests {
		switch r.Name {
		case "": // askAboutOtherLines looks at these
		case vocab.None:
			a.LeaveOut("lines with "+r.Word, linesOf(r))
		default:
			kept = append(kept, r)
		}
	}
	p.Requests = kept
	return nil
}

// sources returns a function that names the process of a row, if that is no client. In our own format, that is any
// process with a name which never invokes anything.
func (c *collector) sources() func(row int) histories.Value {
	field := append(findAll(c.Table, []string{"process"}), c.Fields[vocab.Process]...)
	invokes := map[histories.Value]bool{}
	isNamed := func(v histories.Value) bool { return !v.IsNil() && !isWhole(v) }
	for row := range c.Table.Len() {
		if c.HasOwnNames && isNamed(field.At(row)) && c.meaningOf(c.Fields[vocab.Type].At(row)) != vocab.Uncertain {
			invokes[field.At(row)] = true
		}
	}
	isSource := cell.Memoized(func(v histories.Value) bool {
		return cell.IsFaultProcess(v) || (c.HasOwnNames && c.HasCalls && isNamed(v) && !invokes[v])
	})
	return func(row int) histories.Value {
		if v := field.At(row); !cell.IsNumber(v) && isSource(v) {
			return v
		}
		return histories.Nil
	}
}

func (c *collector) addRow(row int, source histories.Value) error {
	number, isNew := c.kinds.Number([2]histories.Value{c.Fields[vocab.Function].At(row), source})
	if isNew {
		c.functions = append(c.functions, c.newFunction(row, source))
	}
	r := plan.Request{Function: c.functions[number], Call: int32(row), Return: int32(row), Outcome: vocab.Returned}
	if !c.HasCalls || r.IsMarker() {
		c.Requests = append(c.Requests, r)
		return nil
	}
	who := caller{c.Table.FileOf(row), cmp.Or(c.Fields[vocab.ID].At(row), c.Fields[vocab.Process].At(row))}
	at, isOpen := c.open[who]
	meaning := c.meaningOf(c.Fields[vocab.Type].At(row))
	// A return need not repeat the function, or may have its answer in that field.
	isOfOther := isOpen && r.Name != "" && r.Word != emptyWord && r.Name != c.Requests[at].Name
	switch {
	case meaning == 0:
	case meaning == vocab.Called && isOpen && c.Kind == vocab.Requests:
		return c.errStillOpen(row, at)
	case meaning == vocab.Called:
		c.open[who] = len(c.Requests)
		r.Return = plan.NoRow
		r.Outcome = vocab.Uncertain
		c.Requests = append(c.Requests, r)
	case isOpen && !isOfOther:
		delete(c.open, who)
		c.Requests[at].Return = int32(row)
		c.Requests[at].Outcome = meaning
	case c.Kind != vocab.Requests: // a delivery or a grant needs no call
		r.Outcome = meaning
		c.Requests = append(c.Requests, r)
	case meaning != vocab.Uncertain:
		return c.Table.Errorf(row, "process %s completes %q but has not invoked it", cell.Word(who.name), r.Word)
	}
	return nil
}

func (c *collector) errStillOpen(row, at int) error {
	line := c.Table.Line(int(c.Requests[at].Call))
	if c.Has(vocab.Process) {
		return c.Table.Errorf(row, "process %s invokes an operation while its operation of line %d is still open; a client does one thing at a time",
			cell.Word(c.Fields[vocab.Process].At(row)), line)
	}
	return c.Table.Errorf(row, "expected a field that pairs each call with its return, since the call of line %d is still open; "+
		"name it with --field process=NAME or --field id=NAME (candidates: %s)", line, vocab.ListFirstNames(table.Field(freeColumns(c.Plan)).Names()))
}

// newFunction returns the function for the word in a row. It has no name if the word is unknown.
func (c *collector) newFunction(row int, source histories.Value) *plan.Function {
	v := c.Fields[vocab.Function].At(row)
	f := &plan.Function{Word: wordOf(v)}
	stated := c.Functions[f.Word]
	f.Name = functionOf(c.Plan, c.Kind, f.Word)
	marker, process := vocab.MarkerOf(cmp.Or(stated, f.Word))
	switch {
	case f.Name == vocab.None:
	case !source.IsNil():
		f.Source = histories.Process{Name: cell.Word(source)}
		if cell.IsFaultProcess(source) {
			f.Source.Name = strings.ToLower(f.Source.Name)
		}
		f.Name = f.Word
		if vocab.FieldsOfEvent(stated) != nil { // an entry for clients, such as start=acquire, renames no fault
			f.Name = stated
		}
	case f.Name != "" && (marker == "" || c.Kind == vocab.Locks || c.KeepsFunctions):
	case marker != "" && !c.HasOwnNames:
		f.Name = marker
		f.Source = process
	case c.Kind == vocab.Polls && (v.IsNil() || isPresent(leaderField(c.Plan).At(row))):
		f.Name = vocab.Poll
	case c.Kind == vocab.Requests && c.HasOwnNames && v.IsNil():
		f.Name = "txn" // Elle leaves it out
	case c.Kind == vocab.Requests && (stated != "" || c.HasOwnNames):
		f.Name = cmp.Or(stated, f.Word)
	}
	return f
}
