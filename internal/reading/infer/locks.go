package infer

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// decideLocks finds who held which lock, and how to read the tokens, terms and leases.
func decideLocks(p *plan.Plan, given mapping.Mapping, a *plan.Account) error {
	if p.Kind != vocab.Locks {
		return nil
	}
	if !p.Clock.IsSet {
		return p.Table.Errorf(0, "a log of locks or an election cannot be checked without times; name their field with --field time=NAME")
	}
	if p.Order == mapping.ByFile {
		return errors.New("--order file does not apply to a log of locks or an election, whose lines are always ordered by their times")
	}
	instance := vocab.Node
	if _, isGiven := given.Fields[vocab.Process.String()]; isGiven && p.Has(vocab.Process) {
		instance = vocab.Process
	}
	log, err := readLockLines(p, instance, given, a)
	if err != nil {
		return err
	}
	p.Locks = traceLocks(log, a)
	isOfSeveral := len(p.Locks.Instances) > 1 || len(p.Table.Files) > 1 ||
		slices.ContainsFunc(p.Fields[instance], func(c *table.Column) bool { return c.Varies })
	if !isOfSeveral || len(p.Locks.Changes) == 0 {
		return p.Table.Errorf(0, "expected lines of several instances in this log of a lock or an election, found %d; "+
			"if each instance has its own log, give them all with --merge; if a field names them, set --field node=NAME (candidates: %s)",
			len(p.Locks.Instances), vocab.ListFirstNames(p.Table.Names()))
	}
	a.Describe("a log of locks or an election: %s names the instance, and %s says when it took and gave up a lock or the lead",
		cmp.Or(strings.Join(p.Fields[instance].Names(), " with "), "each file"), p.Fields[vocab.Function])
	askAboutLockNames(p, given, a)
	var tokenErr, termErr error
	p.Locks.Tokens, tokenErr = decideCounter(p, vocab.Token, given, a)
	p.Locks.Terms, termErr = decideCounter(p, vocab.Epoch, given, a)
	return cmp.Or(tokenErr, termErr, decideLease(p, given, a))
}

// askAboutLockNames doubts the names of the locks if no two instances share one. A field may then have the id of a
// lease, or the path of a contender's znode. Each holder would have its own lock, and nothing could fail.
func askAboutLockNames(p *plan.Plan, given mapping.Mapping, a *plan.Account) {
	keys := p.Fields[vocab.Key]
	isGiven := given.IsRoleGiven(vocab.Key.String()) || given.IsRoleGiven(vocab.Scope.String())
	if isGiven || len(p.Locks.Names) < 2 {
		return
	}
	userOf := map[int32]int32{}
	for _, c := range p.Locks.Changes {
		if user, isUsed := userOf[c.Lock]; isUsed && user != c.Instance {
			return
		}
		userOf[c.Lock] = c.Instance
	}
	choices := []mapping.Choice{{Text: "it names the lock", Mapping: mapping.WithRole(vocab.Key.String(), keys.Names()...)}}
	for _, name := range keys.Names() {
		choices = append(choices, mapping.Choice{Text: name + " only identifies a holder or its lease", Mapping: mapping.Ignoring(name)})
	}
	a.Ask(&mapping.Question{
		ID: "lock names", Field: keys.String(), Row: p.Locks.Changes[0].Last(), Choices: choices,
		Text: fmt.Sprintf("no two instances share a value of the field %s, so it may not name the lock", keys),
	})
}

// decideCounter returns how to read the tokens or the terms. Many lock services call the random id of a holder a token
// too, so it asks about values that are no numbers, or that go up and down.
func decideCounter(p *plan.Plan, role vocab.Role, given mapping.Mapping, a *plan.Account) (plan.Counter, error) {
	counter := plan.Counter{Field: p.Fields[role]}
	if !p.Has(role) {
		return counter, nil
	}
	counter.IsHexadecimal = slices.ContainsFunc(p.Locks.Changes, func(c plan.LockChange) bool {
		v := c.In(counter.Field)
		_, isCount := plan.ParseCount(v)
		_, isToken := plan.ParseToken(v)
		return isToken && !isCount
	})
	s := summarizeCounter(counter, p.Locks.Changes)
	isGiven := given.IsRoleGiven(role.String())
	asID := mapping.Choice{Text: "it has ids, which need not rise", Mapping: mapping.Ignoring(counter.Field.Names()...), Support: mapping.Excuse}
	q := &mapping.Question{ID: "counter " + role.String(), Field: counter.Field.String(), Row: counter.Field[0].First}
	switch {
	case s.texts > len(s.numbers) && isGiven:
		return counter, p.Table.Errorf(q.Row, "expected a whole number such as 41 or 0x29 in the field %s, since it is given as the %s", counter.Field, role)
	case s.texts > len(s.numbers):
		q.Text = fmt.Sprintf("the field %s has no whole numbers, so it cannot be checked as the %s", counter.Field, role)
		q.Choices = []mapping.Choice{asID}
		q.NeedsUser = true
		a.Ask(q)
	case s.isErratic() && !isGiven:
		q.Text = fmt.Sprintf("the numbers in the field %s go up and down", counter.Field)
		q.Choices = []mapping.Choice{{Text: "they must rise from one holder to the next", Mapping: mapping.WithRole(role.String(), q.Field)}, asID}
		a.Ask(q)
	}
	if len(s.numbers) > 0 && s.firstWithout != nil {
		a.Damage("the grant in line %d has no number in %s, although others have one; the log cannot show that it was higher than the one before",
			p.Table.Line(s.firstWithout.Last()), counter.Field)
	}
	return counter, nil
}

// A counterSummary describes the values that a counter has in one grant after another.
type counterSummary struct {
	// texts counts the values that are no numbers.
	texts   int
	numbers []int64
	// steps counts the numbers that follow another one of their lock, and setbacks those among them that are not higher.
	steps, setbacks int
	firstWithout    *plan.Request
}

func summarizeCounter(counter plan.Counter, changes []plan.LockChange) (s counterSummary) {
	previous := map[int32]int64{}
	for i := range changes {
		c := &changes[i]
		n, isNumber := counter.Of(c.Request)
		isNewGrant := c.Does == vocab.Leads && isNumber && n != previous[c.Lock] // as after a lease has run out
		if !c.Takes() && !isNewGrant {
			continue
		}
		if !isNumber {
			s.firstWithout = cmp.Or(s.firstWithout, c.Request)
			if cell.IsFilled(c.In(counter.Field)) {
				s.texts++
			}
			continue
		}
		s.numbers = append(s.numbers, n)
		before, follows := previous[c.Lock]
		previous[c.Lock] = n
		if follows {
			s.steps++
		}
		if follows && n <= before {
			s.setbacks++
		}
	}
	return s
}

// isErratic reports whether the numbers may be random. A few setbacks suggest that only if no two numbers are close.
func (s counterSummary) isErratic() bool {
	return s.setbacks > 1+s.steps/5 || (s.setbacks > s.steps/8 && areFarApart(s.numbers))
}

func areFarApart(numbers []int64) bool {
	const maxStepOfCounter = 100
	sorted := slices.Compact(slices.Sorted(slices.Values(numbers)))
	for i := 1; i < len(sorted); i++ {
		if sorted[i]-sorted[i-1] <= maxStepOfCounter {
			return false
		}
	}
	return len(sorted) > 1
}
