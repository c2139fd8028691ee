package flatlog

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file follows who holds which lock, as a mapping says.

var downWords = strings.Fields("down dead offline unreachable unavailable notrunning refused connectionrefused")

func saysDown(f histories.Field) bool {
	return slices.Contains(downWords, vocab.Fold(cell.Word(f.Value)))
}

// lockEventOf returns what a folded word says, or 0. hasRoles is set if its field has the roles that a poller saw.
func lockEventOf(word string, hasRoles bool) vocab.LockEvent {
	switch {
	case vocab.LockEvents[word] != 0 || !hasRoles:
		return vocab.LockEvents[word]
	case slices.Contains(downWords, word):
		return vocab.IsDown
	case cell.StateOfWord(histories.String(word)) == histories.LeaderRole:
		return vocab.TakesLead
	case cell.StateOfWord(histories.String(word)) == histories.FollowerRole:
		return vocab.EndsOrFollows
	}
	return 0
}

// describesState reports whether a folded word for leading is one that a holder may log again and again.
func describesState(word string) bool {
	return vocab.LockEvents[word] != vocab.TakesLead || slices.Contains([]string{"leader", "isleader", "leading"}, word)
}

type holder struct{ instance, lock string }

// A lockChange is a line that says who has a lock.
type lockChange struct {
	*Line
	holder
	event     vocab.LockEvent
	wasHolder bool
}

func hasSeveralLocks(changes []lockChange) bool {
	return slices.ContainsFunc(changes, func(c lockChange) bool { return c.lock != changes[0].lock })
}

// A lockTrace is what the lines of a log say under one mapping.
type lockTrace struct {
	hasRoles  bool
	changes   []lockChange
	instances []string
	// takes counts how often an instance got a lock, and failedTakes how often a line reports a failed attempt.
	takes, failedTakes int
	// unreleased counts the takes of a lock that another instance had not released, and overtakenReleases the releases that
	// only followed then.
	unreleased, overtakenReleases int
	// workWithoutName counts the work that names no lock. firstLock is the first lock that a line names.
	workWithoutName int
	firstLock       string
	// skipped counts the lines that have no word, or whose word the user's mapping leaves out.
	skipped int
	// failedReleases counts the releases that report a failure, and after which the instance did not release again.
	failedReleases int
	// misfits counts the takes and releases that lack their partner. Polled roles have none.
	misfits      int
	unknownLines []*Line
	unknownWords map[string]*wordUse
}

// isOfLocks reports whether the first holder logs that it has a lock or a lease, and not that it leads.
func (t lockTrace) isOfLocks() bool {
	i := slices.IndexFunc(t.changes, func(c lockChange) bool { return c.event == vocab.TakesLead })
	return i >= 0 && !t.hasRoles && vocab.SaysLocked(t.changes[i].function, t.changes[i].Word)
}

// wordUse is where an unknown word occurs.
type wordUse struct {
	// byHolders counts the lines with the word whose instance held the lock, and byOthers counts the remaining lines.
	byHolders, byOthers int
	// duringOtherHolding counts the lines whose instance did not hold the lock while another instance did.
	duringOtherHolding int
	// precedesFirstHolding is set if an instance logged it before it ever had a lock.
	precedesFirstHolding bool
	// mayResign and mayLead are set if such a change is missing where the word stands, as in "acquired, evicted, acquired".
	mayResign, mayLead bool
}

type lockTracer struct {
	lockTrace
	// locksOf has the locks that each instance holds. An instance gets its entry when it first takes a lock.
	locksOf map[string]map[string]bool
	holders map[string]int // how many hold each lock
	// latest has the instance that took each lock last.
	latest map[string]string
	// unexplained has the unknown words of each instance since its last change, if they could be a change.
	unexplained map[string][]*wordUse
	// failedRelease has the index in changes of a holder's last change, if that was a release that reported a failure.
	failedRelease map[holder]int
}

func (g *flatLog) traceLocks(hasRoles bool) lockTrace {
	t := lockTracer{
		lockTrace: lockTrace{hasRoles: hasRoles, changes: make([]lockChange, 0, len(g.lines)), unknownWords: map[string]*wordUse{}},
		holders:   map[string]int{}, latest: map[string]string{},
		locksOf: map[string]map[string]bool{}, unexplained: map[string][]*wordUse{}, failedRelease: map[holder]int{},
	}
	instance := g.fieldsOf(g.instanceRole())
	locks := g.keyFields()
	flag := g.fieldOf("value")
	reportsFailure := g.failureTest()
	hasLeases := g.fieldOf("lease") != ""
	lastLock := map[string]string{}
	for _, line := range g.lines {
		c := lockChange{Line: line, event: lockEventOf(line.function, hasRoles)}
		if line.Word == "" && len(instance) > 0 && joinKey(line, instance) == "" { // a remark of the program
			t.skipped++
			continue
		}
		if hasRoles && line.Word == "" && line.hasField(saysDown) { // as in role="" state=unreachable
			c.event = vocab.IsDown
		}
		c.instance = cmp.Or(joinKey(line, instance), line.File)
		namedLock := joinKey(line, locks)
		c.lock = cmp.Or(namedLock, lastLock[c.instance])
		lastLock[c.instance] = c.lock
		c.wasHolder = t.locksOf[c.instance][c.lock]
		t.firstLock = cmp.Or(t.firstLock, namedLock)
		if c.event == vocab.WorksAsLeader && namedLock == "" {
			t.workWithoutName++
		}
		if c.event == 0 && hasLeases && c.wasHolder && vocab.IsRenewal(line.function) {
			c.event = vocab.Renews
		}
		if c.event == vocab.TakesLead && line.Get(flag) == cell.No {
			c.event = vocab.EndsOrFollows
		}
		isLeftOutRequest := slices.Contains(requestWords, line.function) && g.Functions[line.Word] == vocab.None
		isRenamedWork := c.event == vocab.WorksAsLeader && g.Functions[line.Word] != ""
		switch {
		case line.function == vocab.None || isLeftOutRequest || (isRenamedWork && reportsFailure(line)):
			t.skipped++
		case g.Functions[line.Word] == vocab.None: // askAboutWords has counted it
		case c.event == 0:
			t.addUnknownWord(c, hasLeases)
		case (c.event == vocab.TakesLead || c.event == vocab.Renews) && reportsFailure(line):
			t.failedTakes++
		case c.event == vocab.EndsOrFollows && len(locks) > 0 && namedLock == "":
			for _, lock := range slices.Sorted(maps.Keys(t.locksOf[c.instance])) { // an instance that crashes loses all of its locks
				c.lock = lock
				c.wasHolder = true
				t.addChange(c, false)
			}
		default:
			t.addChange(c, c.event == vocab.GivesUpLead && reportsFailure(line))
		}
	}
	for name, locks := range t.locksOf {
		for range locks {
			t.countMisfit(name, true)
		}
	}
	t.instances = slices.Sorted(maps.Keys(lastLock))
	t.changes = slices.DeleteFunc(t.changes, func(c lockChange) bool { return c.event == 0 })
	return t.lockTrace
}

func (t *lockTracer) addUnknownWord(c lockChange, hasLeases bool) {
	use := t.unknownWords[c.Word]
	if use == nil {
		use = new(wordUse)
		t.unknownWords[c.Word] = use
	}
	t.unknownLines = append(t.unknownLines, c.Line)
	hasRival := t.holders[c.lock] > 1 || (t.holders[c.lock] == 1 && !c.wasHolder)
	if c.wasHolder {
		use.byHolders++
	} else {
		use.byOthers++
	}
	mayHaveExpired := hasLeases && t.latest[c.lock] != c.instance
	if hasRival && (!c.wasHolder || mayHaveExpired) {
		use.duringOtherHolding++
	}
	use.precedesFirstHolding = use.precedesFirstHolding || t.locksOf[c.instance] == nil
	// In "a acquired, b acquired, a acquire_failed", the last line shows that a had stopped, but not when.
	isLateSign := hasRival && c.wasHolder && vocab.SaysNotHolding(c.Word)
	if !isLateSign && !slices.Contains(t.unexplained[c.instance], use) {
		t.unexplained[c.instance] = append(t.unexplained[c.instance], use)
	}
}

// countMisfit notes that an instance lacks a release, or else a take. One of its unknown words may be that change.
func (t *lockTracer) countMisfit(instance string, lacksRelease bool) {
	for _, use := range t.unexplained[instance] {
		use.mayResign = use.mayResign || lacksRelease
		use.mayLead = use.mayLead || !lacksRelease
	}
	if !t.hasRoles {
		t.misfits++
	}
}

// addChange adds a line with a known word. A release that has failed still ends the holding, since the instance
// may have found that its lease had expired. But if a second release succeeds, the instance held the lock until then.
func (t *lockTracer) addChange(c lockChange, isFailedRelease bool) {
	if at, ok := t.failedRelease[c.holder]; ok && c.event == vocab.GivesUpLead && !isFailedRelease {
		t.changes[at].event = 0
		t.failedReleases--
		c.wasHolder = true
	}
	t.countTakeover(c)
	switch {
	case (c.event == vocab.EndsOrFollows || c.event == vocab.IsDown || isFailedRelease) && !c.wasHolder:
		return
	case c.event == vocab.WorksAsLeader || c.event == vocab.IsDown || c.event == vocab.Renews:
		t.changes = append(t.changes, c)
		return
	case c.event == vocab.TakesLead && c.wasHolder:
		t.countMisfit(c.instance, true)
	case c.event == vocab.TakesLead:
		t.takes++
		t.holders[c.lock]++
		if t.locksOf[c.instance] == nil {
			t.locksOf[c.instance] = map[string]bool{}
		}
		t.locksOf[c.instance][c.lock] = true
	case !c.wasHolder:
		t.countMisfit(c.instance, false)
	case t.locksOf[c.instance][c.lock]:
		t.holders[c.lock]--
		delete(t.locksOf[c.instance], c.lock)
	}
	delete(t.unexplained, c.instance)
	delete(t.failedRelease, c.holder)
	if isFailedRelease {
		t.failedReleases++
		t.failedRelease[c.holder] = len(t.changes)
	}
	t.changes = append(t.changes, c)
}

func (t *lockTracer) countTakeover(c lockChange) {
	isLatest := t.latest[c.lock] == c.instance
	switch {
	case c.event == vocab.TakesLead:
		if t.holders[c.lock] > 0 && !isLatest {
			t.unreleased++
		}
		t.latest[c.lock] = c.instance
	case c.wasHolder && !isLatest && (c.event == vocab.GivesUpLead || c.event == vocab.EndsOrFollows):
		t.overtakenReleases++
	}
}
