package flatlog

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file has what the inference of all kinds of logs shares.

// findField returns the field to which the mapping gives a role, or else the first free one that has one of some
// folded names. It returns "" if there is none.
func (g *flatLog) findField(role string, usual ...string) string {
	if g.IsRoleGiven(role) {
		return g.fieldOf(role)
	}
	return cmp.Or(g.findFields(usual...)...)
}

// findFields returns the free fields that have one of some folded names.
func (g *flatLog) findFields(usual ...string) (found []string) {
	for _, folded := range usual {
		for _, name := range g.names {
			if vocab.IsCalled(name, folded) && g.isFree(name) && !slices.Contains(found, name) {
				found = append(found, name)
			}
		}
	}
	return found
}

// isFree reports whether a field has no role yet, and is not ignored.
func (g *flatLog) isFree(name string) bool {
	return g.Roles[name] == "" && !slices.Contains(g.times, name) && !g.AssignsRoleTo(name) && !mapping.HasRelation(g.Ignore, name, mapping.Same)
}

// findWordField is like findFieldOfWords for folded words.
func (g *flatLog) findWordField(isKnown func(folded string) bool) string {
	return g.findFieldOfWords(func(word string) bool { return isKnown(vocab.FoldLockWord(word)) })
}

// findFieldOfWords returns the field that says what happened: the one in which most lines have a word that isKnown accepts.
func (g *flatLog) findFieldOfWords(isKnown func(word string) bool) (best string) {
	candidates := g.findFields(slices.Concat(vocab.Roles["f"], vocab.OtherFunctionNames, []string{"state", "status", "role", "transition", "direction", "name"})...)
	if g.IsRoleGiven("f") {
		candidates = g.fieldsOf("f")
	}
	bestCount := 0
	for _, name := range candidates {
		count := 0
		for v, lines := range g.countValues(name) {
			if isKnown(g.renamedWord(v)) {
				count += lines
			}
		}
		if count > bestCount {
			best = name
			bestCount = count
		}
	}
	return best
}

// countValues returns how many lines have each value in a field. Inference tries many lists of words on the same fields.
func (g *flatLog) countValues(name string) map[histories.Value]int {
	if g.valueCounts[name] == nil {
		counts := map[histories.Value]int{}
		for _, line := range g.lines {
			counts[line.Get(name)]++
		}
		g.valueCounts[name] = counts
	}
	return g.valueCounts[name]
}

// setLines replaces the lines.
func (g *flatLog) setLines(lines []*Line) {
	g.lines = lines
	g.valueCounts = map[string]map[histories.Value]int{}
}

// infer adds to the mapping.
func (g *flatLog) infer(m mapping.Mapping) {
	g.Inferred = g.Inferred.With(m)
	consulted := g.Consulted
	g.Mapping = g.With(m)
	g.Consulted = consulted
}

// assign gives a role to some fields, unless the user has done that. Empty names do not count.
func (g *flatLog) assign(role string, names ...string) {
	names = vocab.FilterNames(names, func(name string) bool { return name != "" })
	if !g.IsRoleGiven(role) && len(names) > 0 {
		g.infer(withFields(role, names...))
	}
	for _, name := range g.fieldsOf(role) {
		g.Roles[name] = role
	}
}

// takeStandardField gives a role to the first field that has one of some folded names. No mapping names such a field.
func (g *flatLog) takeStandardField(role string, usual ...string) {
	if name := g.findField("", usual...); name != "" {
		g.Roles[name] = role
	}
}

// fieldWithRole returns the field that takeStandardField has taken for a role, or "".
func (g *flatLog) fieldWithRole(role string) string {
	return cmp.Or(vocab.FilterNames(g.names, func(name string) bool { return g.Roles[name] == role })...)
}

func withFields(role string, names ...string) mapping.Mapping {
	return mapping.Mapping{Fields: map[string]string{role: strings.Join(names, "|")}}
}

// withChoice returns the log as it would be read with a further choice.
func (g *flatLog) withChoice(m mapping.Mapping) *flatLog {
	other := *g
	other.Mapping = g.With(m)
	return &other
}

// A column is a free field, and how it divides the lines.
type column struct {
	name   string
	values []string // of each line
	counts map[string]int
}

// freeColumns returns the free fields that could be a part of a name: nearly all lines have them, and they vary.
func (g *flatLog) freeColumns(lines []*Line) (columns []column) {
	for _, name := range g.names {
		if !g.isFree(name) || vocab.IsMeasurement(name) || name == vocab.CollectorTime {
			continue
		}
		c := column{name: name, values: make([]string, 0, len(lines)), counts: map[string]int{}}
		filled := 0
		for _, line := range lines {
			value := cell.Word(line.Get(name))
			c.values = append(c.values, value)
			if value != "" {
				c.counts[value]++
				filled++
			}
		}
		if len(c.counts) > 1 && 4*filled >= 3*len(lines) {
			columns = append(columns, c)
		}
	}
	return columns
}

// relateTo reports whether two different owners share a value of the column, and whether some owner has two values.
// owners has the instance or the node of each line.
func (c column) relateTo(owners []string) (isShared, splitsOwner bool) {
	ownerOf := map[string]string{}
	valueOf := map[string]string{}
	for i, value := range c.values {
		if value == "" {
			continue
		}
		owner, hasOwner := ownerOf[value]
		earlier, hasValue := valueOf[owners[i]]
		isShared = isShared || (hasOwner && owner != owners[i])
		splitsOwner = splitsOwner || (hasValue && earlier != value)
		ownerOf[value] = owners[i]
		valueOf[owners[i]] = value
	}
	return isShared, splitsOwner
}

// isPolledInTurn reports whether a poller seems to ask each node about each of its values once in every round. That
// tells the name of a shard from a state such as the number of connections. owners has the node of each line.
func (c column) isPolledInTurn(owners []string) bool {
	valuesOf := map[string][]string{}
	for i, value := range c.values {
		valuesOf[owners[i]] = append(valuesOf[owners[i]], value)
	}
	repeated := 0
	all := 0
	for _, values := range valuesOf {
		perRound := len(slices.Compact(slices.Sorted(slices.Values(values))))
		for i := perRound; i < len(values); i++ {
			all++
			if values[i] == values[i-perRound] && (perRound == 1 || values[i] != values[i-1]) {
				repeated++
			}
		}
	}
	return 2*all >= len(c.values) && 4*repeated >= 3*all
}

// formsGroups reports whether the values show that the column may name separate systems, whatever it is called: each
// value has several owners. A poller asks a node about all of its systems in each round, whereas a state such as the ISR
// has one value after another. owners has the instance or the node of each line.
func (c column) formsGroups(owners []string, arePolls bool) bool {
	ownerOf := map[string]string{}
	isShared := map[string]bool{}
	for i, value := range c.values {
		ownerOf[value] = cmp.Or(ownerOf[value], owners[i])
		if value != "" && ownerOf[value] != owners[i] {
			isShared[value] = true
		}
	}
	_, splitsOwner := c.relateTo(owners)
	return len(isShared) == len(c.counts) && (!arePolls || !splitsOwner || c.isPolledInTurn(owners))
}

// groupWords are the words in the names of things that each have their own leader, lock or log.
var groupWords = strings.Fields("shard partition cluster group replicaset rs set ensemble ring range part tablet tenant env environment namespace db database table queue topic channel")

func (c column) namesGroup() bool { return slices.Contains(groupWords, lexicon.SubjectOf(c.name)) }

// isSetting reports whether the column has a number for each owner, as ttl or timeline may, and no name of a group.
func (c column) isSetting(splitsOwner bool) bool {
	return !splitsOwner && !c.namesThing() && !slices.ContainsFunc(c.values, func(value string) bool { return value != "" && !vocab.IsDigits(value) })
}

// namesThing reports whether the column has a name such as job, which may be the name of a lock or the id of one run.
func (c column) namesThing() bool {
	return lexicon.HintOf(c.name) == lexicon.Key || slices.Contains([]string{"job", "task"}, lexicon.SubjectOf(c.name))
}

// namesCircumstance reports whether the name of the column describes a line or its machine, as region and pid do.
func (c column) namesCircumstance() bool {
	isDescriptive := slices.Contains(strings.Fields("pid dc datacenter level severity msg message rest source isr replicas controller"), lexicon.SubjectOf(c.name))
	hint := lexicon.HintOf(c.name)
	return isDescriptive || (hint != lexicon.Key && !c.namesGroup() && (hint != lexicon.NoHint || lexicon.NamesCircumstance(c.name)))
}

// asKey returns the choice that adds the column to the key.
func (g *flatLog) asKey(c column, text string) mapping.Choice {
	if len(g.fieldsOf("key")) == 0 {
		return mapping.Choice{Text: text, Mapping: withFields("key", c.name)}
	}
	return mapping.Choice{Text: text, Mapping: withFields("scope", append(g.fieldsOf("scope"), c.name)...)}
}

// askAboutColumn asks whether a column matters, unless there is no choice in which it does.
func (g *flatLog) askAboutColumn(c column, example *Line, choices []mapping.Choice) {
	if len(choices) == 0 {
		return
	}
	ignore := mapping.Choice{Text: "it does not matter", Mapping: mapping.Mapping{Ignore: []string{c.name}}}
	g.Questions.Add(&mapping.Question{
		ID: "field " + c.name, Field: c.name, Text: "it is not clear what the field " + c.name + " means", IsAboutRole: true,
		Example: example.example(), Choices: append([]mapping.Choice{ignore}, choices...),
	})
}

// askAboutWords leaves out the lines with some words, and asks about each word for which possible returns choices.
// Words such as "starting" are plainly no requests, so only the other words count as guesses.
func (g *flatLog) askAboutWords(unknown []*Line, possible func(word string) []mapping.Choice) {
	field := g.fieldOf("f")
	first := map[string]*Line{}
	for _, line := range slices.Backward(unknown) {
		first[line.Word] = line
	}
	words := slices.Sorted(maps.Keys(first))
	if len(words) > 0 {
		g.LeftOut[fmt.Sprintf("lines in which %s is %s", field, listWords(words))] += len(unknown)
	}
	leftOut := mapping.Mapping{Functions: map[string]string{}}
	guessed := mapping.Mapping{Functions: map[string]string{}}
	for _, word := range words {
		if word == "" {
			continue
		}
		leftOut.Functions[word] = vocab.None
		choices := possible(word)
		if len(choices) > 0 || !vocab.IsAboutLifecycle(word) {
			guessed.Functions[word] = vocab.None
		}
		if len(choices) > 0 {
			g.Questions.Add(&mapping.Question{
				ID: "word " + word, Text: fmt.Sprintf("it is not clear what %.60q means in the field %s", word, field), Example: first[word].example(),
				Choices: append([]mapping.Choice{withFunction("it does not matter", word, vocab.None)}, choices...),
			})
		}
	}
	g.infer(leftOut)
	g.Guessed = g.Guessed.With(guessed)
}

// listWords quotes the words that are empty or are sentences, which may have commas.
func listWords(words []string) string {
	words = slices.Clone(words)
	for i, word := range words {
		if word == "" || strings.Contains(word, " ") {
			words[i] = strconv.Quote(word)
		}
	}
	return vocab.ListFirstNames(words)
}

func withFunction(text, word, function string) mapping.Choice {
	return mapping.Choice{Text: text, MayNotFit: function != vocab.None, Mapping: mapping.Mapping{Functions: map[string]string{word: function}}}
}

// inferFailures gives the meaning fail to each value in some lines that reports a failure, such as ok=false.
func (g *flatLog) inferFailures(lines []*Line) {
	for _, name := range g.names {
		isGiven := slices.ContainsFunc([]string{"outcome", "failed", "error"}, func(role string) bool { return slices.Contains(g.fieldsOf(role), name) })
		if !g.isFree(name) && !isGiven {
			continue
		}
		words := map[string]string{}
		seen := map[histories.Value]bool{}
		isExplained := true // all values plainly say success or failure
		for _, line := range lines {
			v := line.Get(name)
			if v.IsNil() || seen[v] {
				continue
			}
			seen[v] = true
			switch {
			case g.ScopedMeaning("", name, v) != 0:
			case g.saysFailure(name, v):
				words[name+":"+cell.Word(v)] = vocab.MeaningNames[vocab.Refused]
			default:
				isExplained = isExplained && (isCertainSuccess(name, v) || cell.Word(v) == "")
			}
		}
		g.infer(mapping.Mapping{Words: words})
		if isGiven || (isExplained && (g.HasWordsFor(name) || namesOutcome(name))) {
			g.Roles[name] = "outcome"
		}
	}
}

// isCertainSuccess reports whether a value says that a request succeeded. In a field such as rc that is 0, in a flag
// such as ok it is 1, and in a status it may be either.
func isCertainSuccess(name string, v histories.Value) bool {
	hint := lexicon.HintOf(name)
	switch {
	case !cell.IsFlag(v):
		return cell.LooksLikeSuccess(v)
	case hint == lexicon.Code && cell.IsNumber(v):
		return v == cell.Zero && !vocab.IsCalled(name, "status", "state", "outcome")
	}
	return cell.IsTrue(v) == (hint != lexicon.Failure)
}

func namesOutcome(name string) bool {
	return slices.Contains([]lexicon.Hint{lexicon.Success, lexicon.Failure, lexicon.Code, lexicon.Result}, lexicon.HintOf(name))
}

func (g *flatLog) saysFailure(name string, v histories.Value) bool {
	text := cell.Word(v)
	switch {
	case g.Words[text] != "":
		return g.MeaningOf(v) >= vocab.Refused
	case slices.Contains(g.fieldsOf("failed"), name) || slices.Contains(g.fieldsOf("error"), name):
		return !cell.IsSuccess(v)
	case slices.Contains(g.fieldsOf("outcome"), name):
		return lexicon.SaysFailure("ok", text)
	}
	return lexicon.SaysFailure(name, text) || (v == cell.No && lexicon.HintOf(name) == lexicon.Result)
}

// failureTest returns a function that reports whether the mapping says that the request of a line failed.
func (g *flatLog) failureTest() func(*Line) bool {
	fields := vocab.FilterNames(g.names, g.HasWordsFor)
	return func(line *Line) bool {
		return slices.ContainsFunc(fields, func(name string) bool {
			v := line.Get(name)
			return !v.IsNil() && g.ScopedMeaning("", name, v) >= vocab.Refused
		})
	}
}
