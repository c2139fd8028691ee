package reports

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/former"
)

// Text writes a verdict as text: first the result in one sentence and the worst episode,
// then the numbers of each read path, then the anomalies with the operations that prove them, then
// everything else. name is what was judged.
func Text(w io.Writer, name string, v *checker.Verdict, o TextOptions) error {
	p := newPrinter(o)
	p.headline(name, v)
	p.input(v.Input)
	for _, text := range leadingEpisodes(v) {
		p.WriteByte('\n')
		p.wrap("", 0, text)
	}
	if o.Brief {
		p.brief(v)
	} else {
		p.details(v)
	}
	p.advice(v.Advice)
	return p.flush(w)
}

// advice writes what to do. A brief text has room for only the first piece.
func (p *printer) advice(all []string) {
	if p.Brief && len(all) > 1 {
		all = []string{fmt.Sprintf("%s --verbose shows %s.", sentenceEnd(all[0]), counted(len(all)-1, "more suggestion"))}
	}
	for _, text := range all {
		p.WriteByte('\n')
		p.wrap("what to do: ", len("what to do: "), text)
	}
}

// details writes all that follows the worst episode, unless the text is brief.
func (p *printer) details(v *checker.Verdict) {
	p.summary(v)
	p.withLog(v)
	p.numbers(v)
	p.episodes(v)
	p.quotes(v)
	p.leaderChanges(v)
	p.faults(v)
	p.outages(v)
	p.within(v)
	p.convergence(v)
	p.elements(v)
	p.logAnomalies(v)
	p.anomalies(v)
	p.warn(warnings(v))
}

// Wrap breaks a text into lines.
func Wrap(text string, o TextOptions) string {
	p := newPrinter(o)
	p.wrap("", 0, text)
	return p.String()
}

// Line writes a verdict in one line, for a list of several, with the answer that
// counts.
func Line(w io.Writer, name string, v *checker.Verdict, answer checker.Answer, o TextOptions) error {
	p := newPrinter(o)
	v = v.Decided()
	p.outcome(answer, v)
	p.WriteString("  " + clean(name) + ": ")
	p.word(listedWord(v))
	p.WriteString(": " + clean(listedReason(v)) + "\n")
	for _, note := range v.Input {
		p.wrap("      input: ", len("      input: "), note)
	}
	return p.flush(w)
}

// listedWord is VerdictWord for a list, where it follows the result and must agree with it.
func listedWord(v *checker.Verdict) string {
	switch {
	case outageDecides(v):
		return "outage"
	case PassesDivergent(v):
		return "divergent, which is allowed"
	}
	return VerdictWord(v)
}

// listedReason returns the reason that follows listedWord, and what was not tested.
func listedReason(v *checker.Verdict) string {
	if outageDecides(v) {
		return "it " + limitClause(v) + prefixed(". ", strings.TrimSpace(crashText(v)+" "+limits(v)))
	}
	return Reason(v) + prefixed(". ", Caveats(v))
}

// Result returns the result of a check: PASS, FAIL or UNDECIDED.
func Result(a checker.Answer) string {
	switch a {
	case checker.Holds:
		return "PASS"
	case checker.Violated:
		return "FAIL"
	}
	return "UNDECIDED"
}

func answerWord(a checker.Answer) string {
	switch a {
	case checker.Holds:
		return "held"
	case checker.Violated:
		return "BROKEN"
	}
	return "undecided"
}

// ClassWord returns the name of a class in a readable form.
func ClassWord(c checker.Class) string {
	if c == checker.ClassOrderedLag {
		return "ordered lag"
	}
	return string(c)
}

// VerdictWord is ClassWord for a verdict. A history whose promise is decided is not called
// undecided only because its class is open.
func VerdictWord(v *checker.Verdict) string {
	switch {
	case v.Verdict != checker.ClassUndecided || v.Kept == checker.Undecided:
		return ClassWord(v.Verdict)
	case v.Levels[checker.Linearizable] == checker.Violated:
		return notLinearizable
	}
	return notClassified
}

const (
	notLinearizable = "not linearizable"
	notClassified   = "not classified"
)

// Reason returns the reason of a verdict as it follows VerdictWord. For a violation it says what
// was broken, and not what else is open.
func Reason(v *checker.Verdict) string {
	lost, found := reasonParts(v)
	if lost == "" {
		return found
	}
	return lost + prefixed("; ", found)
}

// WithoutLost is Reason without the count of lost writes that may begin it.
func WithoutLost(v *checker.Verdict) string {
	_, found := reasonParts(v)
	return found
}

func reasonParts(v *checker.Verdict) (lost, found string) {
	lost, found = v.ReasonParts()
	all := Paths(v)
	i := slices.IndexFunc(all, func(p PathVerdict) bool { return p.Name != "" && p.Verdict.Kept == checker.Violated })
	if i >= 0 && v.Kept == checker.Violated && v.Verdict == checker.ClassUndecided {
		_, found = all[i].Verdict.ReasonParts()
		if found = "path " + all[i].Name + ": " + found; v.Lost != nil && v.Lost.Writes > 0 {
			lost = v.Lost.String()
		}
	}
	return lost, found
}

// breaksStrongerLevel reports whether the reason of a verdict is about a level that is broken, and not
// about stale reads or the order of single objects.
func breaksStrongerLevel(v *checker.Verdict) bool {
	model, err := checker.ParseModel(v.Model)
	switch {
	case err != nil || len(v.WeakestBroken) == 0:
		return false
	case model.Subject() == checker.OfTransactions:
		return v.Verdict == checker.ClassDivergent || v.Levels[checker.Serializable] == checker.Violated
	}
	return model.Subject() == checker.OfMessages
}

// outcome writes the result. A pass with a divergence is not green.
func (p *printer) outcome(a checker.Answer, v *checker.Verdict) {
	if a == checker.Holds && v.Verdict == checker.ClassDivergent {
		p.paint(yellow, Result(a))
	} else {
		p.word(ResultOf(a, v))
	}
}

// word writes an answer or a class in its colour.
func (p *printer) word(word string) { p.paint(wordColor(word), word) }

// wordColor returns the colour of an answer or a class.
func wordColor(word string) string {
	switch word {
	case "PASS", "held", ClassWord(checker.ClassLinearizable):
		return green
	case "FAIL", Crashed, "BROKEN", ClassWord(checker.ClassDivergent):
		return red
	case "UNDECIDED", "undecided", notLinearizable, notClassified, ClassWord(checker.ClassOrderedLag):
		return yellow
	}
	return ""
}

// verdictSentence says what a history is and what became of its promise, beginning with the class.
func verdictSentence(v *checker.Verdict) string { return VerdictWord(v) + promiseClause(v) }

// promiseClause returns what follows the class of a history: what became of its promise, and why.
func promiseClause(v *checker.Verdict) string {
	reason := Reason(v)
	if Excused(v) {
		return ", with only anomalies that the policy allows: " + reason
	}
	if len(v.Paths) > 0 {
		return pathsSentence(v, reason)
	}
	switch {
	case v.Kept == checker.Holds && v.Promise == checker.None:
		return ", and promised nothing: " + reason
	case v.Kept == checker.Holds && breaksStrongerLevel(v):
		return fmt.Sprintf(" and keeps its promise (%s), but %s", v.Promise, reason)
	case v.Kept == checker.Holds:
		return " and keeps its promise: " + reason
	case v.Kept == checker.Violated && v.Levels[v.Promise] == checker.Violated:
		return fmt.Sprintf(" and breaks its promise (%s): %s", v.Promise, reason)
	case v.Kept == checker.Violated:
		return " and is staler than allowed: " + reason
	case v.Verdict == checker.ClassUndecided:
		return ": " + reason
	}
	return fmt.Sprintf(", while its promise (%s) is undecided: %s", v.Promise, reason)
}

// Ending returns the result and the promises that it is based on, for the end of a
// long text.
func Ending(v *checker.Verdict, o TextOptions) string {
	v = v.Decided()
	answer := v.Answer()
	reason := "every promise was kept"
	if Excused(v) {
		reason += ", apart from what the policy allows"
	}
	if NothingPromised(v) {
		reason = "nothing was promised"
	}
	if PassesDivergent(v) {
		reason += ", but the history is DIVERGENT"
	}
	if Untested(v) != "" {
		reason += "; stale-leader reads were not tested"
	}
	if v.Kept != checker.Holds {
		var names []string
		for _, path := range Paths(v) {
			if path.Verdict.Kept == v.Kept {
				names = append(names, Promised(path))
			}
		}
		reason = map[checker.Answer]string{checker.Violated: "a promise was broken", checker.Undecided: "a promise is undecided"}[v.Kept]
		if len(names) > 0 {
			reason += ": " + strings.Join(names, ", ")
		}
	}
	if outageDecides(v) {
		reason = "it " + limitClause(v)
	} else {
		reason += prefixed("; ", outageClause(v))
	}
	for _, c := range Crashes(v) {
		reason += "; " + c.String()
	}
	if v.Unfinished != nil {
		reason += "; " + v.Unfinished.String()
	}
	p, line := newPrinter(o), newPrinter(o)
	result := ResultOf(answer, v)
	line.wrap(result+strings.Repeat(" ", max(2, len("report  ")-len(result))), len("report  "), reason)
	p.outcome(answer, v)
	p.WriteString(line.String()[len(result):])
	return strings.TrimSuffix(p.String(), "\n")
}

// Excused reports whether a verdict to which a policy was applied passes only because the
// policy allows its anomalies.
func Excused(v *checker.Verdict) bool {
	broken := func(x PathVerdict) bool { return x.Verdict.Levels[x.Verdict.Promise] == checker.Violated }
	return v.Answer() == checker.Holds && (slices.ContainsFunc(Paths(v), broken) || v.WithLog != nil && len(v.WithLog.Anomalies) > 0)
}

// NothingPromised reports whether no read path promises anything.
func NothingPromised(v *checker.Verdict) bool {
	return !slices.ContainsFunc(Paths(v), func(x PathVerdict) bool { return x.Verdict.Promise != checker.None })
}

// pathsSentence is the same for a history of several read paths, each with its own
// promise.
func pathsSentence(v *checker.Verdict, reason string) string {
	var broken []string
	lost := v.Lost != nil && v.Lost.Writes > 0
	if lost {
		broken = append(broken, v.Lost.String())
	}
	switch {
	case v.Kept == checker.Undecided && v.Verdict == checker.ClassUndecided:
		return ": " + reason
	case v.Kept == checker.Holds && !lost:
		if NothingPromised(v) {
			return ", and promised nothing: " + reason
		}
		return " and keeps its promises: " + reason
	case v.Kept == checker.Violated || lost && v.Kept == checker.Holds:
		paths := slices.DeleteFunc(Paths(v), func(p PathVerdict) bool { return p.Verdict.Kept != checker.Violated })
		var findings []string
		promised := map[string][]string{}
		for _, p := range paths {
			// What a single path shows, all paths together show as well.
			repeats := p.Name == checker.Together && slices.ContainsFunc(paths, func(single PathVerdict) bool {
				return single.Name != p.Name && single.Verdict.Reason == p.Verdict.Reason
			})
			if !repeats {
				findings = append(findings, finding(p.Verdict))
				promised[finding(p.Verdict)] = append(promised[finding(p.Verdict)], Promised(p))
			}
		}
		for _, found := range unique(findings) {
			but := " but "
			if len(promised[found]) > 1 {
				but = ", but each "
			}
			broken = append(broken, strings.Join(promised[found], ", ")+but+found)
		}
		return " and breaks a promise: " + strings.Join(broken, "; ")
	}
	return ", while a promise is undecided: " + reason
}

// PromisedPath returns what a path promised, and what it is.
func PromisedPath(p PathVerdict) string {
	if p.Verdict.Kept == checker.Violated {
		return Promised(p) + " but " + finding(p.Verdict)
	}
	return Promised(p) + " and " + finding(p.Verdict)
}

// finding returns what a path is and why, beginning with the verb.
func finding(v *checker.Verdict) string { return findingStatement(v).String() }

func findingStatement(v *checker.Verdict) statement {
	if v.Kept == checker.Violated && v.Levels[v.Promise] != checker.Violated {
		return statement{lead: "is", rest: "staler than allowed: " + Reason(v)}
	}
	return stating(v, ": "+Reason(v))
}

// Promised returns what a path promised: path get promised linearizable.
func Promised(p PathVerdict) string {
	promise := string(p.Verdict.Promise)
	if p.Verdict.Promise == checker.None {
		promise = "nothing"
	}
	if p.Name == "" {
		return promise + " was promised"
	}
	return "path " + p.Name + " promised " + promise
}

// worstPath returns the path that determined the whole verdict.
func worstPath(v *checker.Verdict) *PathVerdict {
	paths := Paths(v)
	if i := slices.IndexFunc(paths, func(p PathVerdict) bool { return p.Verdict.Verdict == v.Verdict }); i >= 0 {
		return &paths[i]
	}
	return nil
}

// summary writes what the sentence leaves out.
func (p *printer) summary(v *checker.Verdict) {
	p.WriteByte('\n')
	decided := v.Decided()
	p.item("strongest held", levelNames(decided.StrongestHeld))
	p.item("weakest broken", levelNames(decided.WeakestBroken))
	p.item("checked", fmt.Sprintf("%s, %d of them reads, %d of unknown outcome", counted(v.Operations, "operation"), v.Reads, v.Unknown))
	if v.Tested != nil {
		p.item("tested", Tested(v.Tested))
	}
	if len(v.Leaders) > 0 {
		p.item("leaders", Leaders(v))
	}
	if v.Lost != nil {
		p.item("lost writes", fmt.Sprintf("%d of %d acknowledged", v.Lost.Writes, v.Lost.Acknowledged))
	}
	p.item("model", v.Model)
	if v.Engine != "" {
		p.item("engine", string(v.Engine)+prefixed(", ", Confirmed(v)))
	}
}

// item writes one named fact.
func (p *printer) item(name, text string) {
	const width = len("strongest held  ")
	p.wrap(name+strings.Repeat(" ", width-len(name)), width, text)
}

func levelNames(levels []checker.Level) string {
	if len(levels) == 0 {
		return "-"
	}
	names := make([]string, len(levels))
	for n, l := range levels {
		names[n] = string(l)
	}
	return strings.Join(names, ", ")
}

// PathVerdict is the verdict on one read path; the name is empty if the history has
// only one.
type PathVerdict struct {
	Name    string
	Verdict *checker.Verdict
}

// PathName returns the name of a path, also if it is the only one. If its reads have no name in
// common, it returns unnamed.
func PathName(p PathVerdict, unnamed string) string {
	if p.Name == "" && len(p.Verdict.ReadPaths) == 1 {
		return p.Verdict.ReadPaths[0]
	}
	return cmp.Or(p.Name, unnamed)
}

// Paths returns the verdicts of the paths by name, or the whole verdict alone.
func Paths(v *checker.Verdict) []PathVerdict {
	if len(v.Paths) == 0 {
		return []PathVerdict{{"", v}}
	}
	var out []PathVerdict
	for _, name := range slices.Sorted(maps.Keys(v.Paths)) {
		out = append(out, PathVerdict{name, v.Paths[name]})
	}
	return out
}

// warnings returns the warnings of a verdict and of its paths, each once. Paths share their writes,
// so they often give the same warning with another example. One example is enough.
func warnings(v *checker.Verdict) []string {
	all := slices.Clone(former.Notes(v.Warnings, v.Notes))
	topics := map[checker.Code]bool{}
	for _, path := range Paths(v) {
		for _, n := range former.Notes(path.Verdict.Warnings, path.Verdict.Notes) {
			if !topics[n.Code] || n.Code == checker.CodeOther {
				all = append(all, n)
				topics[n.Code] = true
			}
		}
	}
	return histories.Texts(distinct(all))
}

func (p *printer) warn(all []string) {
	if len(all) > 0 {
		p.WriteByte('\n')
	}
	for _, w := range all {
		p.wrap("warning: ", len("warning: "), w)
	}
}
