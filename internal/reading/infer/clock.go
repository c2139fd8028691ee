package infer

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// decideClock reads the times of all requests.
func decideClock(p *plan.Plan, given mapping.Mapping, a *plan.Account) error {
	p.Clock = plan.Clock{Unit: time.Nanosecond, Description: "none"}
	if len(p.Requests) == 0 {
		return nil
	}
	if len(timeFields(p)) == 0 {
		decideWithoutTimes(p, a)
		return nil
	}
	completeSpanRoles(p)
	written, err := readStamps(p)
	if err != nil {
		return err
	}
	if err := written.checkNotation(p); err != nil {
		return err
	}
	clock, err := written.toClock(p, chooseTiming(p, written, a))
	if err != nil {
		return err
	}
	p.Clock = clock
	length, err := lengthOfLog(p)
	if err != nil {
		return err
	}
	describeUnit(p, written, a)
	askAboutUnit(p, written, a)
	hasOneTime := p.Kind == vocab.Requests && p.Order != mapping.ByFile && slices.ContainsFunc(written.files, fileLayout.hasOneTime)
	if hasOneTime && p.AllowsUntimed && !p.Timed && p.ClockError == 0 && !hasTransactions(p) {
		p.IsUntimed = true
		return checkClientOrder(p)
	}
	isElle := p.HasOwnNames && hasTransactions(p)
	askAboutOneSidedTimes(p, given, hasOneTime && !isElle, length, a)
	return nil
}

func timeFields(p *plan.Plan) table.Field {
	return slices.Concat(p.Fields[vocab.Time], p.Fields[vocab.Call], p.Fields[vocab.Return])
}

func hasTransactions(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Requests, func(r plan.Request) bool { return r.Name == "txn" })
}

// completeSpanRoles takes the time of a line as the side of a request that no other field has.
func completeSpanRoles(p *plan.Plan) {
	switch {
	case p.HasSpans():
	case p.Has(vocab.Call):
		p.Fields[vocab.Return] = p.Fields[vocab.Time]
	case p.Has(vocab.Return) && !isStampedByLogger(p):
		p.Fields[vocab.Call] = p.Fields[vocab.Time]
	}
}

// isStampedByLogger reports whether a logger or a collector has added the times, which it does after the response.
func isStampedByLogger(p *plan.Plan) bool {
	names := p.Table.Names()
	return (slices.Contains(names, "level") && slices.Contains(names, "msg")) || slices.Contains(p.Fields[vocab.Time].Names(), vocab.CollectorTime)
}

// decideWithoutTimes is for a log in which no field has the role of a time. Events are then in the order of their lines.
func decideWithoutTimes(p *plan.Plan, a *plan.Account) {
	if p.HasCalls {
		return
	}
	choices := offerTimeFields(p)
	needsTimes := p.Kind != vocab.Requests
	p.IsUntimed = !needsTimes && !hasTransactions(p)
	if !needsTimes && (p.Order == mapping.ByFile || len(choices) == 0) {
		return
	}
	if len(choices) == 0 {
		choices = []mapping.Choice{asTimeOfLines("NAME")}
	}
	a.Ask(&mapping.Question{ID: "role time", Text: "no field is known to have the times", Row: int(p.Requests[0].Call), Choices: choices, NeedsUser: true})
}

// offerTimeFields returns the choices for unused fields that hold times: two of which the first is never later, or one
// with dates or with a unit.
func offerTimeFields(p *plan.Plan) []mapping.Choice {
	const maxChoices = 4
	var pairs, singles []mapping.Choice
	var names []string
	candidates := slices.DeleteFunc(freeColumns(p), func(c *table.Column) bool { return !c.Varies || !cell.IsTime(c.At(c.First)) })
	for i, c := range candidates {
		first, _ := cell.ParseStamp(c.At(c.First), vocab.UnitOfField(c.Name))
		if first.Unit != 0 || vocab.UnixUnit([]int64{first.Whole}) != 0 {
			singles = append(singles, asTimeOfLines(c.Name))
			names = xslices.AppendNew(names, c.Name)
		}
		if i+1 < len(candidates) && isNeverLater(p, c, candidates[i+1]) && vocab.UnitOfField(c.Name) == vocab.UnitOfField(candidates[i+1].Name) {
			end := candidates[i+1].Name
			pairs = append(pairs, mapping.Choice{Text: c.Name + " is the start and " + end + " the end", Mapping: withSpanRoles(c.Name, end)})
			names = append(xslices.AppendNew(names, c.Name), end)
		}
	}
	for _, c := range p.Fields[vocab.Duration] {
		if c.Varies && neverFalls(c, p.Table.Len()) { // such as the time that has elapsed since the start
			singles = slices.Insert(singles, 0, asTimeOfLines(c.Name))
		}
	}
	all := append(pairs, singles...)
	all = all[:min(len(all), maxChoices)]
	if len(names) > 0 && p.Kind == vocab.Requests {
		all = append(all, mapping.Choice{Text: "the requests have no times", Mapping: mapping.Ignoring(names...)})
	}
	return all
}

func asTimeOfLines(field string) mapping.Choice {
	return mapping.Choice{Text: field + " has the time of each line", Mapping: mapping.WithRole(vocab.Time.String(), field)}
}

func neverFalls(c *table.Column, rows int) bool {
	var latest cell.Stamp
	for row := range rows {
		at, _ := cell.ParseStamp(c.At(row), 0)
		if at.Known && isLater(latest, at) {
			return false
		}
		latest = at
	}
	return true
}

func isLater(x, y cell.Stamp) bool {
	return cmp.Or(cmp.Compare(x.Whole, y.Whole), cmp.Compare(x.Part, y.Part)) > 0
}

func withSpanRoles(start, end string) mapping.Mapping {
	return mapping.Mapping{Fields: map[string]string{vocab.Call.String(): start, vocab.Return.String(): end}}
}

func isNeverLater(p *plan.Plan, first, second *table.Column) bool {
	return !slices.ContainsFunc(p.Requests, func(r plan.Request) bool {
		x, _ := cell.ParseStamp(first.At(r.Last()), 0)
		y, _ := cell.ParseStamp(second.At(r.Last()), 0)
		return y.Whole > 0 && isLater(x, y)
	})
}

// lengthOfLog returns the time from the first request to the last. It refuses times that cannot all be true, such as a 0
// among dates, since such a request would overlap all others.
func lengthOfLog(p *plan.Plan) (time.Duration, error) {
	const maxLength = 10 * 365 * 24 * time.Hour
	earliest, latest := int64(math.MaxInt64), int64(math.MinInt64)
	firstRow := -1
	for _, times := range [][]int64{p.Clock.Starts, p.Clock.Ends} {
		for row, at := range times {
			if !plan.IsTime(at) {
				continue
			}
			if firstRow < 0 {
				firstRow = row
			}
			earliest = min(earliest, at)
			latest = max(latest, at)
			if time.Duration(latest-earliest) > maxLength {
				return 0, p.Table.Errorf(row, "expected the times of one run, but this one and that in line %d of %s are more than 10 years apart; "+
					"correct the wrong one, or check --time-unit", p.Table.Line(firstRow), p.Table.Files[p.Table.FileOf(firstRow)])
			}
		}
	}
	return time.Duration(max(latest, earliest) - earliest), nil
}

// checkClientOrder returns an error if the times of a client contradict the order of its lines.
func checkClientOrder(p *plan.Plan) error {
	latest := map[caller]int64{}
	for _, r := range p.Requests {
		if r.IsMarker() || !p.HasTime(r) {
			continue
		}
		client := clientOfRequest(p, r)
		if before, isKnown := latest[client]; isKnown && p.Clock.Starts[r.Call] < before {
			return p.Table.Errorf(r.Last(), "expected the operations of client %s in their order, but %s goes back; sort the file by it", cell.Word(client.name), timeFields(p))
		}
		latest[client] = p.Clock.Starts[r.Call]
	}
	return nil
}

func clientOfRequest(p *plan.Plan, r plan.Request) caller {
	return caller{file: p.Table.FileOf(r.Last()), name: p.Get(r, vocab.Process)}
}

// askAboutOneSidedTimes doubts times that do not show when a request ran. A collector stamps a line when it arrives,
// which may be long after the response, and a line with one time does not say how long its request took. Such times are
// first taken as exact. A failure stands only if it remains when they order no two clients.
func askAboutOneSidedTimes(p *plan.Plan, given mapping.Mapping, hasOneTime bool, length time.Duration, a *plan.Account) {
	field := timeFields(p)[0].Name
	q := &mapping.Question{ID: "one-sided times", Field: field, Row: int(p.Requests[0].Call)}
	exact := withSpanRoles(field, field)
	hasOwnTime := p.Has(vocab.Call) || (p.Has(vocab.Return) && p.HasSpans())
	isCollected := field == vocab.CollectorTime && !hasOwnTime && !given.AssignsRoleTo(field)
	switch {
	case p.ClockError > 0:
		return
	case isCollected && !linesGiveOrder(p):
		q.Text = field + " is when a collector got each line, which may be long after the program wrote it; log the time in the program"
		if !hasOneTime {
			exact = mapping.WithRole(vocab.Time.String(), field)
		}
	case hasOneTime:
		q.Text = "each line has only one time, so requests may have overlapped; log their durations too"
		for _, c := range freeColumns(p) {
			if part, flags := partOfSpan(p, c); part != "" {
				q.Text += fmt.Sprintf(", or if %s is the %s, set %s", c.Name, part, flags.FormatFlags())
			}
		}
	default:
		return
	}
	unordered := mapping.Mapping{ChosenClockError: length.Truncate(time.Second) + time.Second}
	q.Choices = []mapping.Choice{
		{Text: "the times are exact", Mapping: exact},
		{Text: "the times order no two clients", Mapping: unordered, Support: mapping.Doubt},
	}
	a.Ask(q)
}

// linesGiveOrder reports whether the lines are the events of one program, which arrive in their order, however late.
// Only a lease also needs their times.
func linesGiveOrder(p *plan.Plan) bool {
	areEvents := p.HasCalls || (p.Kind == vocab.Locks && !p.Has(vocab.Lease))
	programs := findAll(p.Table, []string{"pod", "container", "host", "unit"})
	return areEvents && len(p.Table.Files) == 1 && !slices.ContainsFunc(programs, func(c *table.Column) bool { return c.Varies })
}
