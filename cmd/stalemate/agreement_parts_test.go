package main

import (
	"fmt"
	"html"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"
)

// oracle compares the parts of one result with each other, and with its history.
type oracle struct {
	*screen
	outputs outputs
	history *plainHistory
	// applied counts the comparisons by their rules, and disagreements has those that failed.
	applied       map[string]int
	disagreements []failedComparison
}

type failedComparison struct{ rule, detail string }

// expect records one comparison.
func (o *oracle) expect(rule string, agrees bool, detail string) {
	o.applied[rule]++
	if !agrees {
		o.disagreements = append(o.disagreements, failedComparison{rule, detail})
	}
}

func (o *oracle) checkParts() {
	o.checkOrderOfStory()
	o.checkNames()
	o.checkNamedWrites()
	o.checkPath()
	o.checkTrouble()
	o.checkPeriod()
	o.checkProof()
	o.checkOtherFindings()
}

func (o *oracle) checkOrderOfStory() {
	const maxSteps = 5
	for n, step := range o.steps {
		o.expect("length of the story", n < maxSteps, step.when)
		o.expect("order of the story", step.first.from <= step.last.to && (n == 0 || o.steps[n-1].first.from <= step.first.to), step.when)
	}
}

// verbAfterNode tells a node with the name "a" from the article.
var verbAfterNode = regexp.MustCompile(`^(served|went|never|skipped|still|had|was|and|saw|up)$`)

// namesIn returns the words of a text that are among some names. A number counts only after a word such as "node".
func namesIn(text string, names map[string]bool, introduction string) (found []string) {
	words := append(wordInText.FindAllString(text, -1), "")
	for n, word := range words {
		isIntroduced := n > 0 && words[n-1] == introduction
		isNumber := strings.Trim(word, "0123456789") == ""
		if names[word] && (isIntroduced || (!isNumber && (word != "a" || n == 0 || verbAfterNode.MatchString(words[n+1])))) {
			found = append(found, word)
		}
	}
	return found
}

func (o *oracle) proofOps() []*plainOp {
	return o.history.opsWhere(func(op *plainOp) bool { return o.proofRows[op.call.Index] != "" })
}

// evidence returns the parts that the result has besides its headline and its advice.
func (o *oracle) evidence() map[string]string {
	parts := map[string]string{"story": o.story(), "picture": strings.Join(o.picture, " "), "proof": o.proof}
	maps.DeleteFunc(parts, func(_, text string) bool { return text == "" })
	return parts
}

// checkNames requires that the headline and the advice name the same nodes and keys as the other parts.
func (o *oracle) checkNames() {
	nodes := namesIn(o.headline, o.history.nodes, "node")
	keys := namesIn(o.headline, o.history.keys, "key")
	for part, text := range o.evidence() {
		for _, node := range nodes {
			o.expect("node in the "+part, hasWord(text, node), "the headline names "+node)
		}
		for _, key := range keys {
			isSilent := part == "story" && len(namesIn(text, o.history.keys, "key")) == 0 // a story of lag is about a node
			o.expect("key in the "+part, hasWord(text, key) || isSilent, "the headline names "+key)
		}
	}
	if node := o.verdict.Incident.Node; isShortWord(node) && len(o.steps) > 0 {
		o.expect("node in the JSON", hasWord(o.story(), node), "the incident is at "+node)
	}
	for _, node := range namesIn(o.advice, o.history.nodes, "node") {
		o.expect("node of the advice", hasWord(o.headline+" "+o.story()+" "+o.proof, node), node)
	}
	var proofKeys []string
	for _, op := range o.proofOps() {
		proofKeys = append(proofKeys, op.keys...)
	}
	for part, text := range o.evidence() {
		if named := namesIn(text, o.history.keys, "key"); part != "proof" && len(named) > 0 && len(proofKeys) > 0 {
			isShared := slices.ContainsFunc(named, func(key string) bool { return slices.Contains(proofKeys, key) })
			o.expect("key of the proof in the "+part, isShared, fmt.Sprint(named, " against ", proofKeys))
		}
	}
}

// namedValues matches the values by which a headline names a write, or a step back.
var namedValues = regexp.MustCompile(`(?:change of (?:\S+|the register) to|addition of|append of) (\d+)|from (?:\S+ = )?(\d+) to (\d+)|\bepoch (\d+)`)

func (o *oracle) checkNamedWrites() {
	for _, match := range namedValues.FindAllStringSubmatch(o.headline, -1) {
		for _, value := range slices.DeleteFunc(match[1:], func(group string) bool { return group == "" }) {
			for part, text := range o.evidence() {
				if part == "proof" && len(o.proofRows) > 0 { // its table has other numbers too
					text = valuesOfOps(o.proofOps())
				}
				o.expect("operation in the "+part, hasWord(text, value), "the headline names the value "+value)
			}
		}
	}
}

func valuesOfOps(ops []*plainOp) string {
	var values []string
	for _, op := range ops {
		values = append(values, string(op.call.Value), string(op.end.Value))
		if op.end.Version != nil {
			values = append(values, fmt.Sprint(*op.end.Version))
		}
	}
	return strings.Join(values, " ")
}

var namedPath = regexp.MustCompile(`on path ([\w-]+)`)

// checkPath requires that the proof has a read of the path that the story is about.
func (o *oracle) checkPath() {
	path := namedPath.FindStringSubmatch(o.story())
	reads := slices.DeleteFunc(o.proofOps(), func(op *plainOp) bool { return !op.isRead() })
	if path != nil && len(reads) > 0 {
		o.expect("path of the proof", slices.ContainsFunc(reads, func(op *plainOp) bool { return op.path == path[1] }), path[0])
	}
}

// checkTrouble requires that a run which diverged describes its trouble where that happened.
func (o *oracle) checkTrouble() {
	if !strings.HasPrefix(o.line("verdict"), "divergent") || len(o.steps) == 0 {
		return
	}
	for kind, names := range map[string]map[string]bool{"node": o.history.nodes, "key": o.history.keys} {
		if named := namesIn(o.line("trouble"), names, kind); len(named) > 0 {
			isInStory := func(name string) bool { return hasWord(o.story(), name) }
			o.expect(kind+" of the trouble", slices.ContainsFunc(named, isInStory), o.line("trouble"))
		}
	}
}

// spanOfOp returns from when to when an operation ran, in times or in positions.
func spanOfOp(op *plainOp, inTime bool) span {
	if inTime {
		return span{op.call.Time, op.end.Time}
	}
	return span{time.Duration(op.call.Index), time.Duration(op.end.Index)}
}

var (
	timeInHeadline = regexp.MustCompile(`\bat (` + timePattern + `)`)
	timeInAdvice   = regexp.MustCompile(`\b(?:at|up to|around) (` + timePattern + `)`)
	timeInPicture  = regexp.MustCompile(`(?:^| at | to )(` + timePattern + `)$`)
)

func (o *oracle) checkPeriod() {
	ops := o.proofOps()
	for _, at := range timeInHeadline.FindAllStringSubmatch(o.headline, -1) {
		if len(ops) > 0 {
			isDuring := func(op *plainOp) bool { return spanOf(at[1]).overlaps(spanOfOp(op, true)) }
			o.expect("time of the headline", slices.ContainsFunc(ops, isDuring), at[0])
		}
	}
	if len(o.steps) == 0 || strings.HasPrefix(o.steps[0].when, "line") {
		return
	}
	period := o.period()
	for _, at := range timeInAdvice.FindAllStringSubmatch(o.advice, -1) {
		o.expect("time of the advice", period.overlaps(spanOf(at[1])), at[0])
	}
	if len(ops) > 0 {
		// A proof may begin with old writes, but the operation that completes it belongs to the story.
		last := slices.MaxFunc(ops, func(a, b *plainOp) int { return a.end.Index - b.end.Index })
		o.expect("period of the proof", period.overlaps(spanOfOp(last, o.steps[0].hasTime())), o.proofRows[last.call.Index])
		if isShortWord(last.node) {
			o.expect("node of the proof in the story", hasWord(o.story(), last.node), o.proofRows[last.call.Index])
		}
		period.from = min(period.from, last.call.Time) // a picture gives its call, and the story its return
	}
	axis := span{math.MaxInt64, 0}
	for _, label := range o.picture {
		if at := timeInPicture.FindStringSubmatch(label); at != nil {
			axis = span{min(axis.from, spanOf(at[1]).from), max(axis.to, spanOf(at[1]).to)}
		}
	}
	if axis.to > 0 && o.steps[0].hasTime() {
		o.expect("period of the picture", period.overlaps(axis), fmt.Sprint("it runs from ", axis.from, " to ", axis.to))
	}
}

var timesInRow = regexp.MustCompile(`^ *\d+ +(\d+\.\d+) +(\d+\.\d+) `)

// checkProof requires a proof where operations are to blame, and that its rows are operations of the history.
func (o *oracle) checkProof() {
	for _, r := range o.verdict.Final.Requirements {
		isOfOperations := slices.Contains([]string{"level", "max-staleness", "stale-leader", "divergence", "lost-writes", "log"}, r.About)
		// A verdict lists only so many episodes, and has no operations of the others.
		mayBeUnlisted := r.About == "stale-leader" && o.verdict.MoreEpisodes > 0
		if r.Answer == "violated" && isOfOperations && !mayBeUnlisted && o.verdict.Election == nil {
			o.expect("a failure has a proof", o.proof != "", r.About+" is broken")
			break
		}
	}
	ops := o.proofOps()
	if len(o.proofRows) > 0 {
		o.expect("rows of the proof", len(ops) == len(o.proofRows), "a row is no call of the history")
	}
	for _, op := range ops {
		row := o.proofRows[op.call.Index]
		o.expect("rows of the proof", !isShortWord(op.node) || hasWord(row, op.node), row+" was at "+op.node)
		if times := timesInRow.FindStringSubmatch(row); times != nil {
			o.expect("times of the proof", spanOf(times[1]+" s").has(op.call.Time) && spanOf(times[2]+" s").has(op.end.Time), row)
		}
		if op.call.F != "txn" && o.history.hasPlainReads() && isShortWord(op.key) {
			o.expect("rows of the proof", hasWord(row, op.key), row+" was of "+op.key)
		}
	}
}

// isShortWord reports whether a name is printed as it is.
func isShortWord(name string) bool { return name != "" && len(name) < 12 && hasWord(name, name) }

// whereAndWhenSuffix matches what a line "also" adds to the clause of a finding.
var whereAndWhenSuffix = regexp.MustCompile(`, (on path|at \d|one of \d|which fits).*`)

func (o *oracle) checkOtherFindings() {
	const loss = "acknowledged write"
	told := o.headline
	for _, line := range o.labelled["also"] {
		clause := whereAndWhenSuffix.ReplaceAllString(line, "")
		isSecondLoss := strings.Contains(clause, loss) && strings.Contains(told, loss)
		o.expect("also is new", !strings.Contains(told, clause) && !isSecondLoss, line)
		told += " " + line
	}
}

// checkFormats requires that the other formats say what the terminal says.
func (o *oracle) checkFormats() {
	texts := map[string]string{
		"text":     oneLine(o.outputs["text"]),
		"markdown": oneLine(html.UnescapeString(o.outputs["markdown"])),
		"html":     withoutMarkup(summaryOf(o.outputs["html"])),
		"junit":    oneLine(html.UnescapeString(o.outputs["junit"])),
		"sarif":    textsInJSON(o.outputs["sarif"]),
		"json":     textsInJSON(o.outputs["json"]),
	}
	for format, text := range texts {
		texts[format] = strings.ToLower(text) // a step begins with a capital only if it stands alone
	}
	has := func(text string, formats ...string) {
		for _, format := range formats {
			o.expect("same in "+format, strings.Contains(texts[format], strings.ToLower(text)), text)
		}
	}
	label, finding, _ := strings.Cut(o.headline, ": ")
	has(o.headline, "text")
	has("## "+label, "markdown")
	has(": "+finding, "markdown")
	for _, step := range o.steps {
		has(step.when+":** "+step.text, "markdown")
		has(step.when+" "+step.text, "html", "json", "junit", "sarif")
	}
	for _, line := range o.labelled["also"] {
		has(line, "markdown", "html")
	}
	for _, figures := range []string{countsOfRun.FindString(o.line("tested")), countsOfHistory.FindString(o.line("tested")), countsOfFaults.FindString(o.line("faults"))} {
		if figures != "" {
			has(figures, "markdown", "html")
		}
	}
	for _, row := range o.proofRows {
		has(oneLine(row), "markdown")
	}
	for _, path := range o.paths {
		row := regexp.MustCompile(`(?m)^\| ` + regexp.QuoteMeta(path.name) + ` \|.* (\S+/\d+) \|(?: (\S+) \| \S+ \| (\S+) \|)?`)
		cells := row.FindStringSubmatch(html.UnescapeString(o.outputs["markdown"]))
		isSame := cells != nil && cells[1] == fmt.Sprint(path.stale, "/", path.reads)
		if oldest := path.cells["max"]; isSame && oldest != "" {
			isSame = cells[2] == path.cells["p50"] && cells[3] == oldest
		}
		o.expect("table in markdown", isSame, fmt.Sprint(path, " against ", cells))
	}
	for name, figure := range map[string]int{"operations": o.verdict.Operations, "reads": o.verdict.Reads, "stale_reads": o.verdict.StaleReads} {
		if property := `<property name="` + name + `" value="`; strings.Contains(texts["junit"], property) {
			has(fmt.Sprint(property, figure, `"`), "junit")
		}
	}
	for format, text := range texts {
		if !strings.Contains(text, " lost") {
			continue
		}
		for _, counts := range countsOfLoss.FindAllStringSubmatch(text, -1) {
			lost := o.verdict.Lost
			o.expect("lost writes in "+format, lost != nil && numberIn(counts[2]) == lost.Writes && numberIn(counts[3]) == lost.Acknowledged, counts[0])
		}
	}
}
