package flatlog

import (
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/gaps"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file finds the field with the fencing token of a lock, or the term of an election.

// A sequence is the numbers that a field has in one holding after another.
type sequence struct {
	field   string
	numbers []int64
	// steps counts the holdings that follow another one of their lock, and setbacks those whose number is not higher.
	steps, setbacks int
	// changes counts the releases that have another number than their grant.
	changes int
	// first has the first number of each instance. isPersonal is set if none ever has another.
	first      map[string]int64
	isPersonal bool
}

var groupedNumber = regexp.MustCompile(`^\d{1,3}([, ]\d{3})+$`)

// parseToken is like parseCount, but also reads what spreadsheets make of a number: 4.1E+01 or 1,041.
func parseToken(v histories.Value) (n int64, ok bool) {
	if n, ok = parseCount(v); ok || v.IsNil() {
		return n, ok
	}
	text := cell.Word(v)
	if groupedNumber.MatchString(text) {
		text = strings.NewReplacer(",", "", " ", "").Replace(text)
	}
	s, err := cell.ParseStamp(histories.String(text), 0)
	isWhole := err == nil && s.Part == 0 && s.Unit == 0
	return s.Whole, isWhole && s.Whole >= 0
}

// sequenceOf returns the sequence of a field. ok is false unless most of its values are whole numbers.
func sequenceOf(field string, changes []lockChange) (s sequence, ok bool) {
	s = sequence{field: field, first: map[string]int64{}, isPersonal: true}
	held := map[holder]int64{}
	previous := map[string]int64{} // by lock
	others := 0
	for i := range changes {
		c := &changes[i]
		v := c.Get(field)
		n, isNumber := parseToken(v)
		own, isHeld := held[c.holder]
		switch {
		case c.event != vocab.TakesLead && c.event != vocab.WorksAsLeader:
			if isNumber && isHeld && n != own && c.event == vocab.GivesUpLead {
				s.changes++
			}
			if c.event != vocab.Renews {
				delete(held, c.holder)
			}
		case !isNumber && !v.IsNil() && v != histories.String(""):
			others++
		case isNumber && (!isHeld || n != own) && (c.event == vocab.TakesLead || (c.wasHolder && !isHeld)):
			s.add(c, n, previous)
			held[c.holder] = n
		}
	}
	return s, len(s.numbers) > others
}

func (s *sequence) add(c *lockChange, n int64, previous map[string]int64) {
	if before, follows := previous[c.lock]; follows {
		s.steps++
		if n <= before {
			s.setbacks++
		}
	}
	previous[c.lock] = n
	s.numbers = append(s.numbers, n)
	if _, isKnown := s.first[c.instance]; !isKnown {
		s.first[c.instance] = n
	}
	s.isPersonal = s.isPersonal && s.first[c.instance] == n
}

// isErratic reports whether the numbers go up and down all the time. One setback never shows that.
func (s sequence) isErratic() bool { return s.setbacks > 1 && 4*(s.setbacks-1) >= s.steps }

// isSparse reports whether neighbouring numbers are usually further apart than gap, also compared with their size.
// Random numbers are, but neither a counter nor a clock is.
func (s sequence) isSparse(gap int64) bool {
	sorted := slices.Compact(slices.Sorted(slices.Values(s.numbers)))
	var distances []int64
	for i := 1; i < len(sorted); i++ {
		distances = append(distances, sorted[i]-sorted[i-1])
	}
	highest := sorted[len(sorted)-1]
	return median.Of(distances) > gap && highest-sorted[0] > highest/100
}

// isRandom reports whether the numbers are plainly random. The fewer setbacks they have, the further apart they must be.
func (s sequence) isRandom() bool {
	return (s.isErratic() && s.isSparse(20)) || (8*s.setbacks > s.steps && s.isSparse(10_000))
}

// namesInstances reports whether each instance keeps its number, as with a pid. Tokens look like that only by accident, as
// 41, 42, 41 do.
func (s sequence) namesInstances() bool {
	return s.isPersonal && (len(s.numbers) > len(s.first)+1 || s.isSparse(3))
}

// mayBeOwnCounts reports whether all instances begin with the same low number, as if each counted for itself.
func (s sequence) mayBeOwnCounts() bool {
	const maxStart = 2
	for _, n := range s.first {
		if n != s.numbers[0] || n > maxStart {
			return false
		}
	}
	return len(s.first) > 1
}

// mayBeTokens reports whether the values allow that a field without a usual name has tokens or terms.
func (s sequence) mayBeTokens() bool {
	isConstant := s.steps > 0 && slices.Min(s.numbers) == slices.Max(s.numbers)
	isOfOtherKind := s.isRandom() || s.namesInstances() || 2*s.changes > len(s.numbers)
	return !isConstant && !s.isErratic() && !isOfOtherKind
}

// askAboutTokens asks about each field that would show a setback, if the log has neither a token nor a term.
func (g *flatLog) askAboutTokens(trace lockTrace) {
	if g.IsRoleGiven(gaps.Token.Role) || g.IsRoleGiven(gaps.Term.Role) {
		return
	}
	fact := gaps.Term
	if trace.isOfLocks() {
		fact = gaps.Token
	}
	for _, field := range vocab.FilterNames(g.names, g.isFree) {
		if s, ok := sequenceOf(field, trace.changes); ok && s.setbacks > 0 && s.mayBeTokens() {
			g.askAboutFact(fact, field, trace, mapping.Supported)
		}
	}
}

// inferUsualNumber takes a usual name at its word, unless the values speak against that. Many lock services call the
// random id of a holder a token too.
func (g *flatLog) inferUsualNumber(fact gaps.Fact, trace lockTrace) {
	hasRole := func(name string) bool { return g.Roles[name] == fact.Role }
	for _, field := range slices.Concat(g.fieldsOf(fact.Role), vocab.FilterNames(g.names, hasRole), g.findFields(vocab.Roles[fact.Role]...)) {
		s, isNumeric := sequenceOf(field, trace.changes)
		const firstUnixTime = 1e9 // which shell scripts call "epoch" too
		switch {
		case !isNumeric:
			g.addNote("the grants have no whole numbers in %s, so it is not checked as %s", field, fact.Name)
		case g.IsRoleGiven(fact.Role) || s.setbacks == 0:
			g.assign(fact.Role, field)
		case s.isRandom() || (vocab.IsCalled(field, "epoch") && s.numbers[0] >= firstUnixTime):
			g.askAboutFact(fact, field, trace, mapping.Unsupported)
		case s.isDoubtful() || (fact.Role == gaps.Term.Role && s.mayBeOwnCounts()):
			g.askAboutFact(fact, field, trace, mapping.Supported)
		default:
			g.assign(fact.Role, field)
		}
	}
}

// isDoubtful reports whether setbacks may just as well show that a field with a usual name means something else.
func (s sequence) isDoubtful() bool {
	const minStepsOfTrend = 6
	mayBeRandom := (s.isErratic() && s.steps >= minStepsOfTrend) || (8*s.setbacks > s.steps && s.isSparse(100))
	return mayBeRandom || (s.namesInstances() && s.setbacks > 1)
}

// askAboutFact asks whether a field has a fact. The field may already have a question about its other roles.
func (g *flatLog) askAboutFact(fact gaps.Fact, field string, trace lockTrace, support mapping.Support) {
	choice := fact.Choice(field)
	choice.Support = support
	if vocab.IsCalled(field, vocab.LockCircumstances...) {
		choice.Support = mapping.Unsupported
	}
	id := "field " + field
	if i := slices.IndexFunc(g.Questions, func(q *mapping.Question) bool { return q.ID == id }); i >= 0 {
		g.Questions[i].Choices = append(g.Questions[i].Choices, choice)
		return
	}
	example := slices.IndexFunc(trace.changes, func(c lockChange) bool { return !c.Get(field).IsNil() })
	g.askAboutColumn(column{name: field}, trace.changes[example].Line, []mapping.Choice{choice})
}
