package main

import (
	"cmp"
	"fmt"
	"github.com/stalemate-io/stalemate/internal/histories"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

// This file compares the figures on the screen with those that a plainHistory gives.

var (
	countsOfHistory = regexp.MustCompile(`^(\d+) operations?(?:, (\d+) of them (?:with )?reads?)?(?:, (\d+) of unknown outcome)?`)
	countsOfRun     = regexp.MustCompile(`^(\d+) (?:writes?|writing transactions?)(?: \(([^)]*)\))?(?:, (\d+) accepted moves?)? and (\d+) (?:read-only transactions?|reads?)(?: \(([^)]*)\))?`)
	countsOfFaults  = regexp.MustCompile(`^(\d+) of (\d+) took effect`)
	countsOfLoss    = regexp.MustCompile(`(?i)(at least )?(\d+) of (\d+) acknowledged writes? (?:is|are) lost`)
	countOfChanges  = regexp.MustCompile(`(\d+) (?:changes?|failovers?)\b`)
	countsOfStale   = regexp.MustCompile(`(?:(\d+) of the )?(\d+) stale reads?(?: on path ([\w-]+))?(?:, (up to |at least |the oldest at least )?(` + timePattern + `) old)?`)
	ageInText       = regexp.MustCompile(`(` + timePattern + `) old`)
	outageInText    = regexp.MustCompile(`From (` + timePattern + `) to (` + timePattern + `) no (read|write) succeeded for (` + timePattern + `)( \(not counting)?`)
)

func (o *oracle) checkFigures() {
	o.checkCountsOfOperations()
	o.checkFaults()
	o.checkLeaderChanges()
	o.checkStaleness()
	o.checkLosses()
	o.checkOutages()
	for _, step := range o.steps {
		o.checkTimeOfStep(step)
	}
}

func (o *oracle) expectCount(rule string, shown, computed int) {
	o.expect(rule, shown == computed, fmt.Sprint("the result says ", shown, ", and the history has ", computed))
}

// hasPlainReads reports whether it is obvious which operations are reads. A dequeue, for example, also writes.
func (h *plainHistory) hasPlainReads() bool {
	return h.hasOnly("read", "write", "cas", "add", "append", "delete", "txn") && h.count(func(op *plainOp) bool {
		return slices.Contains(op.functions, "poll") || slices.Contains(op.functions, "send")
	}) == 0
}

func (o *oracle) checkCountsOfOperations() {
	h := o.history
	if !h.hasPlainReads() {
		return
	}
	tested := o.line("tested")
	if o.verdict.Election == nil { // an election has no operations
		o.expect("counts are shown", countsOfHistory.MatchString(tested) || countsOfRun.MatchString(tested), tested)
	}
	// A result that its model cannot use is left out, which this oracle does not follow.
	hasUnusable := strings.Contains(o.outputs["json"], string(histories.CodeUnusableRecord))
	if counts := countsOfHistory.FindStringSubmatch(tested); counts != nil && !hasUnusable {
		// A failed operation and a read without a result say nothing, so they are not checked. A transaction always is.
		unknown := h.count(func(op *plainOp) bool { return op.end.Type == "info" && op.call.F != "read" })
		o.expectCount("operations", numberIn(counts[1]), h.count((*plainOp).isOK)+unknown)
		o.expectCount("reads", numberIn(counts[2]), len(o.readsOn("all")))
		o.expectCount("unknown outcomes", numberIn(counts[3]), unknown)
	}
	if counts := countsOfRun.FindStringSubmatch(tested); counts != nil {
		// Runs of earlier releases did not count accepted moves, which then are among the failed writes.
		isMove := func(op *plainOp) bool { return counts[3] != "" && op.isAcceptedMove() }
		writes := h.opsWhere(func(op *plainOp) bool { return !op.isRead() && !isMove(op) })
		reads := h.opsWhere((*plainOp).isRead)
		o.expectCount("writes of a run", numberIn(counts[1]), len(writes))
		o.expectCount("accepted moves", numberIn(counts[3]), h.count(isMove))
		o.expectCount("reads of a run", numberIn(counts[4]), len(reads))
		o.expect("outcomes", counts[2] == badOutcomes(writes), "writes: "+badOutcomes(writes))
		o.expect("outcomes", counts[5] == badOutcomes(reads), "reads: "+badOutcomes(reads))
		// The table also counts transactions that both read and write, so the others must not be called reads.
		successful := h.count(func(op *plainOp) bool { return op.isRead() && op.isOK() })
		for _, path := range o.paths {
			o.expect("reads in the table and of the run", path.reads <= successful || strings.Contains(counts[0], "read-only"), fmt.Sprint(path, " against ", successful))
		}
	}
}

func badOutcomes(ops []*plainOp) string {
	counts := map[string]int{}
	for _, op := range ops {
		counts[op.end.Type]++
	}
	parts := []string{fmt.Sprint(counts["fail"], " failed"), fmt.Sprint(counts["info"], " of unknown outcome")}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part[0] == '0' }), ", ")
}

func (o *oracle) checkFaults() {
	faults := o.history.faults()
	if o.line("faults") == "none" {
		o.expectCount("faults", 0, len(faults))
	}
	if counts := countsOfFaults.FindStringSubmatch(o.line("faults")); counts != nil {
		o.expectCount("faults", numberIn(counts[2]), len(faults))
		o.expect("faults", numberIn(counts[1]) <= len(faults), counts[0])
	}
}

func (o *oracle) checkLeaderChanges() {
	text := strings.Join([]string{o.headline, o.story(), o.line("tested"), o.line("leader")}, " ")
	for _, count := range countOfChanges.FindAllStringSubmatch(text, -1) {
		o.expectCount("changes of leader", numberIn(count[1]), o.history.leaderChanges())
	}
}

// readsOn returns the successful reads of a row in the table of paths.
func (o *oracle) readsOn(path string) []*plainOp {
	return o.history.opsWhere(func(op *plainOp) bool {
		return op.hasRead() && op.isOK() && (path == "all" || path == "together" || slices.Contains(strings.Split(path, "+"), op.path))
	})
}

// verdictOn returns what the JSON says about a row in the table of paths. It has no figures for a row such as "a+b".
func (o *oracle) verdictOn(path string) (v storedVerdict, isStored bool) {
	if v, isStored = o.verdict.Paths[path]; isStored {
		return v, true
	}
	return o.verdict, !strings.Contains(path, "+")
}

func (o *oracle) checkStaleness() {
	order := o.history.writeOrder()
	for _, path := range o.paths {
		o.checkRowOfPath(path, order)
	}
	for _, step := range o.steps {
		if counts := countsOfStale.FindStringSubmatch(step.text); counts != nil {
			o.checkStaleReadsOfStep(step, counts, order)
		}
	}
	oldest := o.verdict.Staleness.Max
	for _, v := range o.verdict.Paths {
		oldest = max(oldest, v.Staleness.Max)
	}
	if !o.verdict.Measured {
		return
	}
	for _, age := range ageInText.FindAllStringSubmatch(o.headline+" "+o.story()+" "+o.line("also"), -1) {
		o.expect("age within the maximum", spanOf(age[1]).from <= time.Duration(oldest*1e6), fmt.Sprint(age[0], " against ", oldest, " ms"))
	}
}

func (o *oracle) checkRowOfPath(path shownPath, order map[*plainOp]int64) {
	reads := o.readsOn(path.name)
	if o.history.hasPlainReads() {
		o.expectCount("reads of a path", path.reads, len(reads))
	}
	if path.stale == "?" {
		return
	}
	oldest := path.cells["max"]
	hasAge := strings.ContainsAny(oldest, "0123456789")
	if v, isStored := o.verdictOn(path.name); isStored {
		o.expect("table in json", numberIn(path.stale) == v.StaleReads && path.reads == v.Reads, fmt.Sprint(path, " against ", v.StaleReads, "/", v.Reads))
		o.expect("table in json", !hasAge || spanOf(oldest+" ms").has(time.Duration(v.Staleness.Max*1e6)), fmt.Sprint(path, " against ", v.Staleness.Max))
	}
	if order == nil {
		return
	}
	ages := o.history.staleReads(order, reads)
	o.expectCount("stale reads of a path", numberIn(path.stale), len(ages))
	if hasAge && len(ages) > 0 {
		o.expect("maximum age of a path", spanOf(oldest+" ms").has(maxAge(ages)), fmt.Sprint(path, " against ", maxAge(ages)))
		median := spanOf(path.cells["p50"] + " ms")
		sorted := slices.Sorted(maps.Values(ages))
		o.expect("median age of a path", median.overlaps(span{sorted[(len(sorted)-1)/2], sorted[len(sorted)/2]}), fmt.Sprint(path))
	}
}

// checkStaleReadsOfStep checks a step such as "n2 was behind: 3 of the 5 stale reads on path get, up to 80 ms old".
func (o *oracle) checkStaleReadsOfStep(step shownStep, counts []string, order map[*plainOp]int64) {
	path := cmp.Or(counts[3], "all")
	if strings.Contains(step.text, "if all paths are judged together") {
		path = "together"
	}
	total := numberIn(counts[2])
	if v, isStored := o.verdictOn(path); isStored && v.Measured {
		o.expectCount("stale reads in the story and the table", total, v.StaleReads)
	}
	if order == nil {
		return
	}
	ages := o.history.staleReads(order, o.readsOn(path))
	o.expectCount("stale reads in the story", total, len(ages))
	if strings.HasPrefix(step.when, "line") { // the converted history does not have the lines of the log
		return
	}
	nodes := namesIn(step.text, o.history.nodes, "node")
	keys := namesIn(step.text, o.history.keys, "key")
	maps.DeleteFunc(ages, func(op *plainOp, _ time.Duration) bool {
		isElsewhere := (len(nodes) > 0 && !slices.Contains(nodes, op.node)) || (len(keys) > 0 && !slices.Contains(keys, op.key))
		return isElsewhere || !spanOfOp(op, step.hasTime()).overlaps(span{step.first.from, step.last.to})
	})
	// The times of the step are rounded, so a read at either end may or may not belong to it.
	certain := maps.Clone(ages)
	maps.DeleteFunc(certain, func(op *plainOp, _ time.Duration) bool {
		ran := spanOfOp(op, step.hasTime())
		return ran.from <= step.first.to || ran.to >= step.last.from
	})
	shown := numberIn(cmp.Or(counts[1], counts[2]))
	if strings.Contains(step.text, "at least "+counts[0]) { // other reads of that time have another cause
		certain = nil
	}
	o.expect("stale reads of a step", len(certain) <= shown && shown <= len(ages), fmt.Sprint(counts[0], " against ", len(certain), " to ", len(ages)))
	if counts[5] != "" {
		o.expect("age of a step", spanOf(counts[5]).overlaps(span{maxAge(certain), maxAge(ages)}), fmt.Sprint(counts[0], " against ", maxAge(ages)))
	}
}

var (
	lostExample       = regexp.MustCompile(`lost(?:, such as|, namely|; for example,|:) (?:the change of \S+ to|the addition of|message) (\d+)`)
	countOfLossProofs = regexp.MustCompile(`\((?:log-)?lost, one of (\d+)\)`)
)

func (o *oracle) checkLosses() {
	text := o.headline + " " + o.line("also")
	counts := countsOfLoss.FindStringSubmatch(text)
	lost, isDecided := o.history.lostWrites()
	if counts == nil {
		if isDecided && o.verdict.Lost != nil {
			o.expectCount("lost writes", 0, len(lost))
		}
		return
	}
	if o.history.hasPlainReads() {
		o.expectCount("acknowledged writes", numberIn(counts[3]), len(o.history.acknowledgedWrites()))
	}
	shown := numberIn(counts[2])
	if proofs := countOfLossProofs.FindStringSubmatch(oneLine(o.proof)); proofs != nil {
		o.expect("lost writes in the proof", numberIn(proofs[1]) <= shown, counts[0]+" against "+proofs[0])
	}
	if !isDecided {
		return
	}
	o.expect("lost writes", shown == len(lost) || (counts[1] != "" && shown < len(lost)), fmt.Sprint(counts[0], " against ", len(lost)))
	if example := lostExample.FindStringSubmatch(text); example != nil {
		o.expect("example of a lost write", slices.ContainsFunc(lost, func(op *plainOp) bool { return hasWord(op.value, example[1]) }), example[0])
	}
}

func (o *oracle) checkOutages() {
	for _, outage := range outageInText.FindAllStringSubmatch(o.line("outage"), -1) {
		from := spanOf(outage[1])
		to := spanOf(outage[2])
		o.expect("length of an outage", spanOf(outage[4]).overlaps(span{to.from - from.to, to.to - from.from}), outage[0])
		if outage[5] == "" && o.history.hasPlainReads() {
			o.expectCount("successes in an outage", 0, o.history.count(func(op *plainOp) bool {
				return op.isOK() && op.isRead() == (outage[3] == "read") && op.call.Time > from.to && op.end.Time < to.from
			}))
		}
	}
}

var (
	acknowledgedStep = regexp.MustCompile(`acknowledged the (?:change of (\S+) to|addition of|append of|move of partition \S+ to(?: broker)?) (\w+)[ .,]`)
	readStep         = regexp.MustCompile(`(?:had|said that) (?:(\S+) = (\d+)\b|.*\(epoch (\d+)\))`)
	faultStep        = regexp.MustCompile(`^(?:\S+ ){1,2}(?:was cut off|was paused|was killed|lost power)|^The fault \S+ hit`)
	takeoverStep     = regexp.MustCompile(`took over as leader`)
)

// checkTimeOfStep looks in the history for the event that a step tells, at the step's node and time.
func (o *oracle) checkTimeOfStep(step shownStep) {
	if strings.HasPrefix(step.when, "line") {
		return
	}
	node := cmp.Or(namesIn(strings.Replace(step.text, "Node", "node", 1), o.history.nodes, "node")...)
	isThen := func(e plainEvent) bool {
		if step.hasTime() {
			return step.first.has(e.Time)
		}
		return step.first.has(time.Duration(e.Index))
	}
	hasOp := func(isRead bool, key, value string) bool {
		return o.history.count(func(op *plainOp) bool {
			isThere := (node == "" || op.node == node) && (key == "" || slices.Contains(op.keys, key))
			return op.isOK() && isThen(op.end) && isThere && (op.isRead() == isRead || op.call.F == "txn") && hasWord(valuesOfOps([]*plainOp{op}), value)
		}) > 0
	}
	detail := step.when + " " + step.text
	if write := acknowledgedStep.FindStringSubmatch(step.text); write != nil {
		o.expect("time of a write", hasOp(false, write[1], write[2]), detail)
	} else if read := readStep.FindStringSubmatch(step.text); read != nil {
		o.expect("time of a read", hasOp(true, read[1], read[2]+read[3]), detail)
	} else if faultStep.MatchString(step.text) {
		o.expect("time of a fault", slices.ContainsFunc(o.history.events, func(e plainEvent) bool { return e.Process == "nemesis" && isThen(e) }), detail)
	} else if takeoverStep.MatchString(step.text) {
		// A takeover shows when the node says that it leads, or earlier if a write succeeds.
		o.expect("time of a takeover", slices.ContainsFunc(o.history.events, func(e plainEvent) bool {
			mayHaveLed := e.F == "leads" && e.Earliest != nil && step.first.overlaps(span{*e.Earliest, e.Time})
			return (node == "" || string(e.Node) == node) && (isThen(e) || mayHaveLed)
		}), detail)
	}
}
