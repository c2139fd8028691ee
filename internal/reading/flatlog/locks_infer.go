package flatlog

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/gaps"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file infers the mapping of a log in which instances say when they got and lost a lock, or the lead. A table
// of polled roles is such a log too.

var (
	instanceNames = slices.Concat(
		strings.Fields("instance instanceid holder owner candidate identity member participant"), vocab.Roles["process"],
		strings.Fields("node nodeid nodename pod podname container host hostname server serverid replica app service who name source pid id"),
	)
	lockNames = strings.Fields("lock lockname lockpath lockid lockkey lease leasename election resource key path znode")
)

// findLockField returns the field that says who leads. It has words such as "acquired", or else the roles that a
// poller saw, whatever its name.
func (g *flatLog) findLockField() string {
	field := g.findWordField(func(word string) bool {
		return vocab.LockEvents[word] != 0 && vocab.LockEvents[word] != vocab.WorksAsLeader
	})
	if field == "" && !g.IsRoleGiven("f") {
		return cmp.Or(vocab.FilterNames(g.names, g.holdsRoles)...)
	}
	return field
}

func (g *flatLog) holdsRoles(field string) bool {
	if !slices.ContainsFunc(g.lines, func(line *Line) bool { return cell.IsRoleWord(g.wordIn(line, field)) }) {
		return false
	}
	var values []histories.Value
	for _, line := range g.lines {
		if v := g.wordIn(line, field); cell.IsFilled(v) {
			values = append(values, v)
		}
	}
	return cell.AreRoles(values) && !mapping.HasRelation(g.Ignore, field, mapping.Same)
}

// isLockLog reports whether the lines say who leads. mayOnlyFollow is set if the leader's lines may be in another file.
func (g *flatLog) isLockLog(mayOnlyFollow bool) bool {
	word := g.findLockField()
	hasRoles := g.holdsRoles(word)
	takes := mayOnlyFollow && hasRoles && len(g.times) == 1
	if g.hasReturnTime() || g.hasTimedRequests(word) {
		return word != "" && !hasRoles && g.hasLockRequests(word)
	}
	for _, line := range g.lines {
		function := g.foldedFunction(g.wordIn(line, word))
		if line.isOwnEvent && line.Get("f") == line.Get(word) {
			return false
		}
		event := lockEventOf(function, hasRoles)
		takes = takes || event == vocab.TakesLead || event == vocab.GivesUpLead
	}
	// Operations on registers, and polls of leaders, may have a role such as "leader" on each answer.
	function := g.findField("f", slices.Concat(vocab.Roles["f"], vocab.OtherFunctionNames)...)
	isOperation := func(w string) bool { return vocab.RegisterFunction(w) != "" || functions.Named(w).Known() }
	hasOperations := function != "" && (g.findWordField(isOperation) != "" || len(g.times) > 1)
	hasOtherSubject := (vocab.IsCalled(word, "role", "state", "status") || (word != function && hasRoles)) &&
		(hasOperations || g.findField("leader", vocab.Roles["leader"]...) != "" || g.findField("value", vocab.Roles["value"]...) != "")
	isQuery := func(w string) bool { return vocab.RegisterFunction(w) == "read" || functions.Named(w).Reads() }
	return takes && !hasOtherSubject && g.findWordField(isQuery) == ""
}

// inferLocks finds the fields that say who held which lock, and for how long.
func (g *flatLog) inferLocks() error {
	g.assign("f", g.findLockField())
	hasDurations := g.hasTimedRequests(g.fieldOf("f"))
	if hasDurations {
		if err := g.replaceDurations(); err != nil {
			return err
		}
	}
	if hasDurations || g.hasReturnTime() {
		g.useMomentsOfRequests()
	}
	g.useOneTime(g.times[0])
	if err := g.sortLines(); err != nil {
		return err
	}
	if len(g.fieldsOf("process")) > 0 {
		g.assign("process")
	} else {
		g.assign("node", g.findInstanceField())
	}
	g.assign("lease", g.findUsualLease())
	g.assign("scope")
	g.assign("key", g.findFields(lockNames...)...)
	if flag := g.findField("value", vocab.Roles["value"]...); slices.ContainsFunc(g.lines, func(line *Line) bool { return line.Get(flag) == cell.No }) {
		g.assign("value", flag) // as in event=is_leader value=false
	}
	g.takeStandardField(gaps.Token.Role, vocab.Roles[gaps.Token.Role]...) // inferUsualNumber looks at its values
	g.inferRequestWords()
	g.inferFailures(g.linesWithLockWords(g.holdsRoles(g.fieldOf("f"))))
	return nil
}

func (g *flatLog) linesWithLockWords(hasRoles bool) []*Line {
	return slices.DeleteFunc(slices.Clone(g.lines), func(line *Line) bool {
		return lockEventOf(line.function, hasRoles) == 0 && !vocab.IsRenewal(line.function)
	})
}

// askAboutLocks asks about all that the trace leaves open.
func (g *flatLog) askAboutLocks(trace lockTrace) error {
	known := g.linesWithLockWords(trace.hasRoles)
	g.inferUsualNumber(gaps.Token, trace)
	g.inferUsualNumber(gaps.Term, trace)
	g.askAboutLockWords(trace)
	g.askAboutLockFields(trace.changes)
	g.askAboutLockColumns(known, trace)
	g.askAboutLockOutcomes(known, trace)
	g.askAboutTokens(trace)
	return g.askAboutLeases(trace)
}

// findInstanceField returns the best field with a name such as instance or host. A field with one value comes last,
// because a worker may have the same number on each host, and all servers may be on localhost.
func (g *flatLog) findInstanceField() string {
	// A field that only other lines have, such as the candidate of a vote, is not the instance.
	candidates := vocab.FilterNames(g.findFields(instanceNames...), func(name string) bool {
		return slices.ContainsFunc(g.lines, func(line *Line) bool { return lockEventOf(line.function, true) != 0 && !line.Get(name).IsNil() })
	})
	// In a table of polled roles, a thread or a client is the poller.
	isPolled := func(name string) bool { return !vocab.IsCalled(name, "thread", "threadid", "client", "clientid") }
	if polled := vocab.FilterNames(candidates, isPolled); len(polled) > 0 && !vocab.IsCalled(polled[0], "pid", "id") && g.holdsRoles(g.fieldOf("f")) {
		candidates = polled
	}
	addresses := g.findFields("addr", "address", "endpoint", "url", "port")
	isOneFile := !slices.ContainsFunc(g.lines, func(line *Line) bool { return line.File != g.lines[0].File })
	varying := vocab.FilterNames(slices.Concat(candidates, addresses), func(name string) bool {
		return slices.ContainsFunc(g.lines, func(line *Line) bool { return line.Get(name) != g.lines[0].Get(name) })
	})
	if len(varying) > 0 && isOneFile && varying[0] != cmp.Or(candidates...) {
		g.Guessed = g.Guessed.With(withFields("node", varying[0]))
		return varying[0]
	}
	return cmp.Or(candidates...)
}

// instanceRole returns the role of the fields that name the instance.
func (g *flatLog) instanceRole() string {
	if len(g.fieldsOf("process")) > 0 {
		return "process"
	}
	return "node"
}

// requestWords are the folded words for asking for a lock, or for getting it.
var requestWords = []string{"acquire", "lock"}

// inferRequestWords leaves out the first line of "acquire, acquired". It is only a request, which an instance may log
// while another one still holds the lock.
func (g *flatLog) inferRequestWords() {
	instance := g.fieldsOf(g.instanceRole())
	requests := mapping.Mapping{Functions: map[string]string{}}
	hasRequested := map[[2]string]bool{}
	answer := ""
	for _, line := range g.lines {
		writer := [2]string{line.File, joinKey(line, instance)}
		switch {
		case slices.Contains(requestWords, line.function):
			hasRequested[writer] = true
			requests.Functions[line.Word] = vocab.None
		case hasRequested[writer] && vocab.LockEvents[line.function] == vocab.TakesLead && !describesState(line.function):
			answer = cmp.Or(answer, line.Word)
		}
	}
	if answer != "" {
		g.addNote("lines with acquire or lock are left out as requests, since %s follows them", answer)
		g.infer(requests)
	}
}

// askAboutLockWords asks about the unknown words that may be a change of the lock, or that only a holder may log.
func (g *flatLog) askAboutLockWords(trace lockTrace) {
	lease := g.fieldOf("lease")
	leaseMatters := lease != "" && trace.unreleased > 0
	g.askAboutWords(trace.unknownLines, func(word string) (choices []mapping.Choice) {
		use := trace.unknownWords[word]
		if use.mayResign {
			choices = append(choices, withFunction("it means resigns", word, "resigns"))
		}
		if use.mayLead {
			choices = append(choices, withFunction("it means leads", word, "leads"))
		}
		if leaseMatters && use.byHolders > 0 && !vocab.SaysNotHolding(word) {
			renews := withFunction("it renews the lease", word, "renewed")
			hasLease := func(line *Line) bool { return line.Word == word && cell.IsFilled(line.Get(lease)) }
			if !vocab.MayBeHeartbeat(word) && !slices.ContainsFunc(trace.unknownLines, hasLease) {
				renews.Support = mapping.Unsupported
			}
			choices = append(choices, renews)
		}
		if trace.hasRoles && !use.mayLead && use.duringOtherHolding > 0 && !vocab.SaysNotHolding(word) {
			leads := withFunction("it is the role of a leader", word, "leader")
			if !vocab.IsCalled(word, strings.Fields("standalone single solo writer writable readwrite rw source main coordinator owner")...) {
				leads.Support = mapping.Unsupported
			}
			return append(choices, leads)
		}
		isRenewal := lexicon.MayBeRenewal(word)
		if use.duringOtherHolding == 0 || use.precedesFirstHolding || vocab.SaysNotHolding(word) || (use.byHolders == 0 && !isRenewal) {
			return choices
		}
		work := withFunction("only a holder logs it", word, "works")
		if use.byHolders < use.byOthers && !isRenewal {
			work.Support = mapping.Unsupported
		}
		return append(choices, work)
	})
}

// askAboutLockFields doubts each field of the lock's name in which no two instances share a value. It may hold the id
// of a lease, or the path of a contender's znode. Each holder would then have its own lock, and nothing could fail.
func (g *flatLog) askAboutLockFields(changes []lockChange) {
	if g.given.IsRoleGiven("key") || !hasSeveralLocks(changes) {
		return
	}
	locks := g.fieldsOf("key")
	for _, field := range locks {
		c := column{name: field, values: make([]string, 0, len(changes))}
		instances := make([]string, 0, len(changes))
		for _, change := range changes {
			c.values = append(c.values, cell.Word(change.Get(field)))
			instances = append(instances, change.instance)
		}
		if isShared, _ := c.relateTo(instances); isShared {
			continue
		}
		asID := mapping.Choice{Text: "it only identifies a holder or its lease", Mapping: mapping.Mapping{Ignore: []string{field}}}
		if vocab.IsCalled(field, "lock", "lockname", "leasename", "election", "resource") {
			asID.Support = mapping.Unsupported
		}
		g.Questions.Add(&mapping.Question{
			ID: "field " + field, Field: field, Example: changes[0].example(),
			Text:    fmt.Sprintf("no two instances share a value of the field %s, so it may not name the lock", field),
			Choices: []mapping.Choice{{Text: "it names the lock", Mapping: withFields("key", locks...)}, asID},
		})
	}
}

// askAboutLockOutcomes tries each value of a field with few values as the opposite of what it was taken for. For
// example, result=held may say that an attempt was turned down.
func (g *flatLog) askAboutLockOutcomes(lines []*Line, trace lockTrace) {
	const maxOutcomes = 8
	for _, name := range g.names {
		if trace.hasRoles || (!g.isFree(name) && g.Roles[name] != "outcome") {
			continue
		}
		first := map[histories.Value]*Line{}
		var values []histories.Value
		for _, line := range lines {
			v := line.Get(name)
			if _, isKnown := first[v]; !isKnown && !v.IsNil() && len(values) <= maxOutcomes {
				first[v] = line
				values = append(values, v)
			}
		}
		isOutcome := namesOutcome(name) || g.Roles[name] == "outcome" || slices.ContainsFunc(values, func(v histories.Value) bool {
			return vocab.UsualWords[vocab.Fold(cell.Word(v))] == vocab.Happened
		})
		c := column{name: name}
		isLabel := c.namesGroup() || c.namesThing() || c.namesCircumstance()
		for _, v := range values {
			mayBeOutcome := isOutcome || lexicon.MayBeFailure(cell.Word(v)) || (!isLabel && (cell.IsMessage(v) || cell.IsFlag(v)))
			if len(values) <= maxOutcomes && mayBeOutcome && g.given.ScopedMeaning("", name, v) == 0 && g.given.Words[cell.Word(v)] == "" {
				g.askAboutLockOutcome(name, first[v], isOutcome, trace)
			}
		}
	}
}

// askAboutLockOutcome asks about the value that a field has in a line. isOutcome is set if the name of the field, or
// another of its values, shows that it has outcomes.
func (g *flatLog) askAboutLockOutcome(name string, line *Line, isOutcome bool, trace lockTrace) {
	v := line.Get(name)
	word := name + ":" + cell.Word(v)
	means := func(m vocab.Meaning) mapping.Choice {
		return mapping.Choice{Text: vocab.DescribeMeaning(m), Mapping: mapping.Mapping{Words: map[string]string{word: vocab.MeaningNames[m]}}}
	}
	isFailure := g.Words[word] != ""
	choices := []mapping.Choice{means(vocab.Happened), means(vocab.Refused)}
	if isFailure {
		slices.Reverse(choices)
	}
	other := g.withChoice(choices[1].Mapping).traceLocks(false)
	switch {
	case !isFailure && isOutcome && isCertainSuccess(name, v), other.takes == 0, other.misfits > trace.misfits:
		return
	case other.misfits == trace.misfits && (isFailure || !isOutcome || other.takes == trace.takes):
		return
	case isFailure && vocab.IsCalled(name, slices.Concat(vocab.Roles["outcome"], vocab.Roles["error"], vocab.Roles["output"])...):
		choices[1].Support = mapping.Unsupported // a script may release in any case, even after a failed attempt
	case !isFailure && other.takes < trace.takes:
		choices[1].Support = mapping.Excuse
	}
	g.Questions.Add(&mapping.Question{
		ID: word, Field: name, Text: "it is not clear how a request ended if " + cell.DescribeValue(name, v), Example: line.example(), Choices: choices,
	})
}

// askAboutLockColumns tries each free column as a part of the lock's name, and as a part of the instance's name.
func (g *flatLog) askAboutLockColumns(lines []*Line, trace lockTrace) {
	instance := g.fieldsOf(g.instanceRole())
	columns := g.freeColumns(lines)
	if len(columns) == 0 {
		return
	}
	instances := xslices.ConvertAll(lines, func(line *Line) string { return cmp.Or(joinKey(line, instance), line.File) })
	for _, c := range columns {
		isShared, splitsInstance := c.relateTo(instances)
		var choices []mapping.Choice
		offer := func(choice mapping.Choice, support mapping.Support) {
			misfits := g.withChoice(choice.Mapping).traceLocks(trace.hasRoles).misfits
			choice.Support = support
			if misfits < trace.misfits {
				choice.Support = mapping.Supported
			}
			if misfits <= trace.misfits {
				choices = append(choices, choice)
			}
		}
		formsGroups := c.formsGroups(instances, trace.hasRoles)
		if !trace.hasRoles || c.namesGroup() || c.isPolledInTurn(instances) || formsGroups {
			support := g.supportAsLock(c, isShared, splitsInstance, trace.hasRoles)
			if support == mapping.UnlikelyExcuse && formsGroups && g.beginsWithLeaderInEach(c, lines, instances, trace.hasRoles) {
				support = mapping.Excuse
			}
			offer(g.asKey(c, "each of its values has its own lock or leader"), support)
		}
		if splitsInstance && (!trace.hasRoles || c.isPolledInTurn(instances)) {
			// A process that is restarted gets another pid, but stays the same instance.
			support := mapping.Unsupported
			if lexicon.NamesMachine(c.name) && (trace.hasRoles || vocab.IsCalled(c.name, "host", "hostname")) {
				support = mapping.Supported
			}
			offer(mapping.Choice{Text: "it is a part of the instance's name", Mapping: withFields(g.instanceRole(), append(slices.Clip(instance), c.name)...)}, support)
		}
		g.askAboutColumn(c, lines[0], choices)
	}
}

// beginsWithLeaderInEach reports whether each value of the column has a leader before any of its instances follows
// for the second time. In a cluster that spans two zones, one zone has none until the cluster splits.
func (g *flatLog) beginsWithLeaderInEach(c column, lines []*Line, instances []string, hasRoles bool) bool {
	hasLeader := map[[2]string]bool{}
	hasFollowed := map[[3]string]bool{}
	locks := g.keyFields()
	for i, line := range lines {
		group := [2]string{c.values[i], joinKey(line, locks)}
		member := [3]string{group[0], group[1], instances[i]}
		hasLeader[group] = hasLeader[group] || lockEventOf(line.function, hasRoles) == vocab.TakesLead
		if !hasLeader[group] && hasFollowed[member] {
			return false
		}
		hasFollowed[member] = true
	}
	return !slices.Contains(slices.Collect(maps.Values(hasLeader)), false)
}

// supportAsLock says how plausible a column is as the name of the lock, if it leaves as many misfits as before. In a
// log of changes, more locks can then only explain an overlap. Polled roles have no misfits, so there they may also show one.
func (g *flatLog) supportAsLock(c column, isShared, splitsInstance, hasRoles bool) mapping.Support {
	isIDOfHolding := true // as in job=1041, job=1042
	for value, count := range c.counts {
		const linesOfHolding = 2
		isIDOfHolding = isIDOfHolding && count <= linesOfHolding && strings.ContainsAny(value, "0123456789")
	}
	// If each instance has its own value, that is mostly a label. But two instances may also run the jobs billing and mail.
	mayBeOwnLock := c.namesThing() && !isIDOfHolding && (splitsInstance || (!hasRoles && g.fieldOf("key") == "" && !vocab.IsCalled(c.name, "name")))
	switch {
	case !c.namesGroup() && (c.namesCircumstance() || c.isSetting(splitsInstance) || (!isShared && !mayBeOwnLock)):
		return mapping.UnlikelyExcuse
	case hasRoles:
		return mapping.Supported
	}
	return mapping.Excuse
}
