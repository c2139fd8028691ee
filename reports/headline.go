package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/stored/former"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/policy"
	"github.com/stalemate-io/stalemate/reports/internal/naming"
)

// Opening is what every report for people begins with, in this order.
type Opening struct {
	// Label is the result with what a pass must not hide, such as "FAIL" or "PASS, but divergent".
	Label string
	// Finding follows the label and a colon. It says what happened, and has no full stop.
	Finding string
	// NextStep says what to do about the finding, such as which flag would fail on it. It may be empty.
	NextStep string
	// Advice takes the place of an empty NextStep, except in a list of several results. It may be empty too.
	Advice string
	// Judgement follows the name of what was judged: "has ordered lag and breaks its promise (linearizable)."
	Judgement string

	// Result is PASS, FAIL, CRASHED or UNDECIDED. Reports write UNDECIDED for CRASHED, as the exit code has it.
	Result string
	// Sentence has the judgement and the finding in one sentence, with "It" as its subject. More explains it.
	Sentence, More string
	// Incident may be nil. Why says why it happened, if that is known.
	Incident *checker.Incident
	Why      string
	// Proof is the anomaly that the headline is about. It may be nil.
	Proof *checker.Anomaly
	// Besides has the worst episode of a deposed leader and the worst divergence, unless they are the incident.
	// It also counts the deposed leaders, if there were several.
	Besides string
	// Allowed says why a finding is no failure, and how to make it one.
	Allowed string
	// Untested says that stale-leader reads were not tested, unless a reservation does.
	Untested string
	// Assumed names the assumptions about leaders that the result rests on, and what would replace them.
	Assumed string
	// Afterword is the last paragraph. It has what [Opening.Closing] adds to NextStep and Judgement.
	Afterword string

	// These have one sentence on each line. A slice would break programs that compare Openings.
	reservations, moreAdvice string
}

// MoreAdvice returns the system's advice on further failures.
func (o Opening) MoreAdvice() []string { return withoutEmpty(strings.Split(o.moreAdvice, "\n")...) }

func oneOnEachLine(sentences []string) (lines string) {
	for _, sentence := range sentences {
		lines += strings.ReplaceAll(sentence, "\n", " ") + "\n"
	}
	return lines
}

// Reservations returns sentences about what else the reader must know. Each gets a line of its own, after Sentence.
func (o Opening) Reservations() []string { return withoutEmpty(strings.Split(o.reservations, "\n")...) }

// FirstLine returns the label and the finding as a sentence.
func (o Opening) FirstLine() string { return o.Label + ": " + sentenceEnd(o.Finding) }

// lines returns the sentences of the headline in their order, for a history with a name.
func (o Opening) lines(name string) []string {
	return withoutEmpty(o.FirstLine(), o.NextStep, o.Advice, name+" "+o.Judgement)
}

// Opening returns what the reports begin with. There has to be a verdict.
func (j *Judged) Opening() Opening { return newHeadline(j, false).openingWithCrashes() }

// BriefOpening is like Opening, for a report that goes on with the proof. It leaves out the sentences that would repeat it.
func (j *Judged) BriefOpening() Opening { return newHeadline(j, true).openingWithCrashes() }

func (h *headline) openingWithCrashes() Opening {
	for _, c := range Crashes(h.Verdict) {
		if c.Line != "" {
			h.addSentence(c.Node + ": " + c.Line)
		}
	}
	return h.opening()
}

// A headline gives the finding, what to do about it, and then how the history was judged:
//
//	PASS, but divergent: b2 skipped the move of t-10 to b1.
//	Add --fail-on divergence to fail on this.
//	store/latest is divergent on path broker, and passes because no consistency level was required.
//
// Reservations follow on lines of their own, and then the sentences that explain it.
type headline struct {
	*Judged
	final checker.Final
	said  resultStatement
	// nextSteps, reservations and more hold whole sentences.
	nextSteps, reservations, more, moreAdvice []string
	// advice, allowed and untested are as in Opening. laterAdvice is too long or too minor for nextSteps, and follows the story.
	advice, allowed, untested, laterAdvice string
	// brief leaves out the reason if the incident tells it.
	brief bool
}

func (h *headline) opening() Opening {
	o := Opening{
		Label:     h.label(),
		Finding:   strings.TrimSuffix(h.said.finding, "."),
		NextStep:  strings.Join(h.nextSteps, " "),
		Judgement: sentenceEnd(h.said.judgement()),
		Result:    ResultOf(h.answer(), h.Verdict),
		Sentence:  "It " + sentenceEnd(h.said.String()),
		More:      strings.Join(h.more, " "),
		Incident:  h.Incident(),
		Allowed:   joinSentences(h.allowed, h.laterAdvice),
		Untested:  h.untested,
		Assumed:   assumedText(h.final),
		Afterword: joinSentences(h.laterAdvice, h.untested),
		Advice:    h.advice,
		Proof:     h.proofOfHeadline(),

		reservations: oneOnEachLine(h.reservations),
		moreAdvice:   oneOnEachLine(h.moreAdvice),
	}
	if o.Incident == nil {
		return o
	}
	o.Incident = new(*o.Incident)
	o.Why = o.Incident.Why
	if proof := o.Incident.Proof; proof != nil && proof.Cause != "" && o.Why == "" {
		o.Why = "Cause: " + sentenceEnd(proof.Cause)
	}
	episodes := h.Episodes()
	deposed := slices.IndexFunc(episodes, func(e checker.Episode) bool { return e.DeposedLeader })
	var besides []string
	for _, i := range slices.Compact([]int{deposed, worstDivergence(episodes)}) {
		if i > 0 {
			besides = append(besides, withoutCommonBeginning(episodes[i].Text, o.Incident.Text))
		}
	}
	o.Besides = strings.Join(withoutEmpty(append(besides, deposedLeadersSentence(h.Verdict))...), " ")
	return o
}

// paragraphs returns what follows the sentences of the headline.
func (o Opening) paragraphs() []string {
	if o.Incident == nil {
		return withoutEmpty(o.Assumed, o.Afterword)
	}
	return withoutEmpty(o.Incident.Text, o.Why, o.Besides, o.Assumed, o.Afterword)
}

// Closing returns Allowed and Untested as one paragraph.
func (o Opening) Closing() string { return joinSentences(o.Allowed, o.Untested) }

func joinSentences(sentences ...string) string { return strings.Join(withoutEmpty(sentences...), " ") }

func withoutEmpty(texts ...string) []string {
	return slices.DeleteFunc(texts, func(text string) bool { return text == "" })
}

// writeOpening writes the result and all that explains it. It returns the advice that it has left out.
func (p *printer) writeOpening(j *Judged) (moreAdvice []string) {
	h := newHeadline(j, p.Brief)
	o := h.opening()
	if p.Brief && j.isMereLagBesideProof() { // the table has it
		o.Incident = nil
	}
	if e := o.Incident; e != nil && e.IsOnlyStory() && !e.Divergence.IsTold() && o.Besides == "" { // it has only a picture to add
		o.Incident = nil
	}
	if o.Incident != nil {
		o.Incident.Text = joinSentences(o.Incident.Text, o.Assumed)
		o.Assumed = ""
	}
	p.firstLine(o.Label, o.Finding)
	if advice := cmp.Or(o.NextStep, o.Advice); advice != "" {
		p.wrap("", 0, advice)
	}
	p.writeJudgement(j.nameWithTrouble(), h.said)
	p.writeReservations(o.Reservations())
	p.fatalLines(j.Verdict)
	p.printParagraphs(withoutEmpty(o.More))
	p.metadataDifferences(j.Verdict)
	p.printParagraphs(o.paragraphs())
	return o.MoreAdvice()
}

// firstLine writes the result and the finding about a history, a run or logs. Colours are added after the lines were
// broken, since they take no space. A line break takes the place of one space, so the parts keep their lengths.
func (p *printer) firstLine(label, finding string) {
	text := Wrap(label+": "+sentenceEnd(finding), p.TextOptions)
	p.paint(labelColor(label), text[:len(label)])
	p.WriteString(text[len(label):])
}

// writeJudgement writes the name of a history and how it was judged, with the class in its colour.
func (p *printer) writeJudgement(name string, said resultStatement) {
	said.lead = clean(name) + " " + said.lead
	text := Wrap(sentenceEnd(said.judgement()), p.TextOptions)
	from := len(Wrap(said.lead, p.TextOptions))
	to := from + len(said.class)
	p.WriteString(text[:from])
	p.paint(wordColor(said.class), text[from:to])
	p.WriteString(text[to:])
}

func (p *printer) writeReservations(sentences []string) {
	for _, text := range sentences {
		p.wrap("  - ", 4, text)
	}
}

func (p *printer) printParagraphs(texts []string) {
	for _, text := range texts {
		p.WriteByte('\n')
		p.wrap("", 0, text)
	}
}

func newHeadline(j *Judged, brief bool) *headline {
	h := &headline{Judged: j, final: j.Final(), brief: brief, moreAdvice: j.Verdict.Advice}
	v := j.Verdict
	switch {
	case j.isUndecidedAfterCrash():
		h.said = resultStatement{finding: crashClause(v), lead: "had a crash"}
		h.addSentence("No broken promise was found")
		h.addReservations(outageClause(v), j.coverageCaveats())
	case v.Election != nil:
		h.forElection()
	case j.decidingAdded() != nil:
		h.forAddedRequirement(j.decidingAdded())
	case h.final.Answer == checker.Holds:
		h.forPass()
	default:
		h.failOrDoubt()
	}
	if h.said.finding == "" {
		h.said.finding = cmp.Or(h.final.Reason, "no reason was recorded")
	}
	h.explainMissedTrouble()
	h.explainKnownBehaviour()
	h.suggestLowerPromise()
	h.chooseAdvice()
	h.reserveMetadata()
	for _, n := range former.Notes(v.Warnings, v.Notes) {
		if IsInOpening(n) && n.Code != checker.CodeAssumed {
			h.addSentence(asSentence(n.Text))
		}
	}
	h.reservations = append(assumptionSentences(v), h.reservations...)
	return h
}

// IsInOpening reports whether the opening of every report has a warning.
func IsInOpening(n checker.Note) bool {
	return n.Code == checker.CodeMaybeLost || n.Code == checker.CodeDeposedController || n.Code == checker.CodeAssumed
}

// assumptionSentences returns a sentence for each thing that a pass assumes about its files.
func assumptionSentences(v *checker.Verdict) (sentences []string) {
	for _, n := range v.Notes {
		if n.Code == checker.CodeAssumed {
			sentences = append(sentences, asSentence(n.Text))
		}
	}
	return sentences
}

// forAddedRequirement makes the headline of a history whose answer follows from a requirement besides the promises.
func (h *headline) forAddedRequirement(f *policy.Finding) {
	v := h.Verdict
	h.said = h.addedStatement(f)
	if h.incidentIsReason() {
		h.said.finding = h.incidentClause()
	}
	switch rest := h.withoutAdded(); {
	case f.About == checker.AboutInvariant && rest.answer() != checker.Violated:
		h.addSentence("No broken promise was found in what clients saw until then")
	case rest.answer() != checker.Holds || rest.Excused() || f.Outage != nil:
		h.addSentence("Apart from that, it " + rest.statement().String())
	case !rest.NothingPromised():
		h.addSentence("Apart from that, no promise was broken")
	}
	h.reserveCrashes()
	if f.Outage == nil {
		h.addSentence(h.outageSentence())
	}
	h.addReservations(misleadingConditions(v)...)
	if v.Unfinished != nil {
		h.addReservations(v.Unfinished.String())
	}
	if f.About != checker.AboutUntested {
		h.untested = Untested(v)
	}
}

// addNextStep adds a sentence on what to do about the finding.
func (h *headline) addNextStep(sentence string) { h.nextSteps = append(h.nextSteps, sentence) }

// addSentence adds a sentence that begins as it should, unless it is empty.
func (h *headline) addSentence(sentence string) {
	if sentence != "" {
		h.more = append(h.more, sentenceEnd(sentence))
	}
}

// addReservations adds a reservation for each clause that is not empty.
func (h *headline) addReservations(clauses ...string) {
	for _, clause := range withoutEmpty(clauses...) {
		h.reservations = append(h.reservations, asSentence(clause))
	}
}

func (h *headline) reserveCrashes() {
	for _, c := range Crashes(h.Verdict) {
		h.reservations = append(h.reservations, sentenceEnd(c.String())) // it begins with a name
	}
}

// failOrDoubt makes the headline of a history that breaks a requirement, or leaves one undecided.
func (h *headline) failOrDoubt() {
	v := h.Verdict
	h.said = h.statement()
	isViolated := h.final.Answer == checker.Violated
	switch {
	case h.incidentIsReason():
		h.forIncident()
	case isViolated && (h.decidedBy(checker.AboutStaleness) || h.decidedBy(checker.AboutP99Staleness)):
		h.forStalenessLimit()
	case isViolated && (v.Tested != nil || h.breaksOneOfSeveralPaths()):
		h.forBrokenPaths()
	case isViolated && h.breaksItsOnlyLevel():
		h.forProof()
	case isViolated && h.decidedBy(checker.AboutLog) && h.lossClause() != "" && len(h.Paths()) == 1:
		h.said = h.brokenPromiseStatement(h.lossClause())
	}
	if limit := h.Ruling.OutageLimit(); !h.brief || (limit != nil && limit.Kept != checker.Holds) { // a brief text has a line on outages
		h.addSentence(h.outageSentence())
	}
	h.reserveCrashes()
	h.addReservations(brokenInvariant(v))
	h.addReservations(misleadingConditions(v)...)
	if h.endedEarlyIsReason() {
		h.addSentence(nothingUntilThen)
	} else if v.Unfinished != nil {
		h.addReservations(v.Unfinished.String())
	}
	h.untested = Untested(v)
}

// forStalenessLimit makes the headline of a history whose reads were staler than a limit allows.
func (h *headline) forStalenessLimit() {
	f := h.Ruling.Deciding(h.Verdict)
	limit := ""
	if f.Limit > 0 {
		limit = " (" + f.Asked + ", from " + f.From + ")"
	}
	h.said = h.finalStatement(" and breaks a limit"+limit, "reads"+prefixed(" on path ", f.Path)+" were staler than allowed")
	h.addSentence(reasonSentence(h.final.Reason, h.Verdict))
}

// forBrokenPaths makes the headline of a run or of several paths, if no incident shows why a promise is broken.
func (h *headline) forBrokenPaths() {
	v := h.Verdict
	what, how := h.brokenPromises()
	found := cmp.Or(h.lossClause(), h.toldProofClause())
	if f := h.Ruling.Deciding(v); found == "" && breaksStrongerLevel(v) && f != nil && f.Level != "" {
		found = h.proofClause(f.Level)
	}
	h.said = h.finalStatement(" and breaks a promise"+prefixed(": ", what), cmp.Or(found, how))
	storySaysHow := h.brief && h.worstDivergenceStory() != nil && !breaksStrongerLevel(v)
	if found != "" && !storySaysHow {
		h.addSentence(reasonSentence(how, v))
	}
}

// forIncident makes the headline of a history whose incident breaks a promise.
func (h *headline) forIncident() {
	what, how := h.brokenPromises()
	if h.hasPaths() {
		h.said = h.finalStatement(", although "+what, h.incidentClause())
	} else {
		h.said = h.brokenPromiseStatement(h.incidentClause())
	}
	if !h.brief {
		h.addSentence(reasonSentence(how, h.Verdict))
	}
}

// forProof makes the headline of a history without paths, if no incident shows why it breaks its promise.
func (h *headline) forProof() {
	v := h.Verdict
	required := h.Paths()[0].Required
	found := cmp.Or(h.lossClause(), h.proofClause(required))
	if found == "" && required.Implies(checker.OrderedLag) {
		found = h.storyClause()
	}
	if proof := h.proofOfHeadline(); found == "" && proof != nil && proof.DeadEnd != nil {
		found = naming.Anomaly(v, proof).DeadEnd.Summary
	}
	h.said = h.brokenPromiseStatement(found)
	switch {
	case found == "": // the reason becomes the finding
	case h.brief && h.final.Class != checker.ClassUndecided: // the proof tells the rest, but not why the class is open
	case v.LostText() != "":
		h.addSentence(reasonSentence(v.ReasonBesidesLoss, v))
	default:
		h.addSentence(reasonSentence(h.final.Reason, v))
	}
}

// breaksItsOnlyLevel reports whether a history has at most one path, and its answer follows from the level that it breaks.
func (j *Judged) breaksItsOnlyLevel() bool {
	f := j.Ruling.Deciding(j.Verdict)
	return f != nil && f.Level != "" && len(j.Paths()) == 1 && j.Paths()[0].breaksLevel()
}

func (j *Judged) breaksOneOfSeveralPaths() bool {
	return j.hasPaths() && len(j.pathsWith(checker.Violated)) > 0
}

// brokenPromises names the promises that were broken, and says how the deciding path broke its own. The
// table has the other paths. how leaves out the count of lost writes.
func (h *headline) brokenPromises() (what, how string) {
	v := h.Verdict
	broken := h.pathsWith(checker.Violated)
	if len(broken) == 0 {
		if v.LostText() != "" {
			return "", v.ReasonBesidesLoss
		}
		return "", h.final.Reason
	}
	var levels []checker.Level
	var expected []string
	names := map[checker.Level][]string{}
	for _, p := range broken {
		level := p.Required
		if !p.breaksLevel() { // it broke a limit on staleness
			level = checker.None
		}
		if level == p.Verdict.OnlyExpected {
			expected = append(expected, p.Promised())
			continue
		}
		if names[level] == nil {
			levels = append(levels, level)
		}
		names[level] = append(names[level], PathName(p.PathVerdict, ""))
	}
	var clauses []string
	for _, level := range levels {
		all := names[level]
		unnamed := all[0] == "" || (all[0] == "all" && len(v.Paths) == 0)
		switch {
		case level == checker.None && unnamed:
			clauses = append(clauses, "reads were staler than allowed")
		case level == checker.None:
			clauses = append(clauses, "reads on "+pathList(all)+" were staler than allowed")
		case unnamed:
			clauses = append(clauses, fmt.Sprintf("the promise was %s", level))
		default:
			clauses = append(clauses, fmt.Sprintf("%s promised %s", pathList(all), level))
		}
	}
	deciding := cmp.Or(h.Ruling.Deciding(v), &policy.Finding{})
	worst := broken[max(0, slices.IndexFunc(broken, func(p PathAnswer) bool { return p.Name == deciding.Path }))]
	how = WithoutLost(worst.Verdict)
	if len(broken) > 1 && how != "" {
		how = "on path " + worst.Name + ", " + how
	}
	return strings.Join(append(clauses, expected...), ", and "), how
}

// pathList returns "path a", or "paths a, b and c".
func pathList(names []string) string {
	if len(names) == 1 {
		return "path " + names[0]
	}
	return "paths " + english.List(names)
}

// statement says what a history is, what became of its promises, and why.
func (j *Judged) statement() resultStatement {
	final := j.Final()
	only := j.Paths()[0]
	switch {
	case final.Answer == checker.Holds && !j.hasPaths() && !j.Excused() && !j.NothingPromised() && breaksStrongerLevel(j.Verdict):
		return j.finalStatement(fmt.Sprintf(" and keeps its promise (%s)", only.Required), fmt.Sprintf("%s held, but %s", only.Required, final.Reason))
	case final.Answer == checker.Holds:
		return j.finalStatement(j.keptClause(), final.Reason)
	case final.Answer == checker.Violated && (j.decidedBy(checker.AboutStaleness) || j.decidedBy(checker.AboutP99Staleness)):
		return j.finalStatement(" and is staler than allowed", final.Reason)
	case final.Answer == checker.Violated && len(j.Paths()) > 1:
		return j.finalStatement(" and breaks a promise", final.Reason)
	case final.Answer == checker.Violated:
		return j.brokenPromiseStatement(final.Reason)
	case final.Class == checker.ClassUndecided:
		return j.finalStatement("", final.Reason)
	case j.NothingPromised(): // so only a doubt can have left it undecided
		return j.finalStatement(", and the test is incomplete", final.Reason)
	case j.hasPaths():
		return j.finalStatement(", while a promise is undecided", final.Reason)
	}
	return j.finalStatement(fmt.Sprintf(", while its promise (%s) is undecided", only.Required), final.Reason)
}

// brokenPromiseStatement is about a history with one path. why may be empty.
func (j *Judged) brokenPromiseStatement(why string) resultStatement {
	required := j.Paths()[0].Required
	if j.ClassWord() == notLinearizable && required == checker.Linearizable {
		return j.finalStatement(", which breaks its promise", why)
	}
	return j.finalStatement(fmt.Sprintf(" and breaks its promise (%s)", required), why)
}

// keptClause returns what follows the class of a history that passes.
func (j *Judged) keptClause() string {
	switch {
	case j.Excused():
		return ", with only anomalies that the policy allows"
	case j.NothingPromised():
		return ", and no consistency level was required"
	case j.hasPaths():
		return " and keeps its promises"
	}
	return " and keeps its promise"
}

// finalStatement returns the statement that begins with the final class.
func (j *Judged) finalStatement(rest, finding string) resultStatement {
	class := j.ClassWord()
	if j.Final().Class == checker.ClassOrderedLag && subjectOf(j.Verdict) == checker.OfMessages {
		class = "one order of messages" // consumers always come later than producers, so "lag" would mislead
	}
	return statementOf(class, j.Final().Class, rest, finding)
}
