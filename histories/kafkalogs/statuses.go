package kafkalogs

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/fourletter"
	"github.com/stalemate-io/stalemate/internal/logfact"
)

// statusReader reads the saved output of srvr, stat and mntr, which may have been filtered with grep.
type statusReader struct {
	// open has the last answer of each server, by the prefix of its lines.
	open       map[string]*statusAnswer
	lastPrefix string
	// ended has a fact for each earlier answer.
	ended []Fact
	// heading is the last line that may name the server of the next answer, or nil.
	heading *Fact
	// unanswered are the headings without an answer.
	unanswered []Fact
	// failures are the errors of programs that could not reach a server, and refusals of the command.
	failures []Fact
	// localhostHeading is the last heading if that is localhost:2181, and local has the answers below such headings. Every server
	// calls itself so. The name counts only beside other names.
	localhostHeading string
	localhostAnswers []*statusAnswer
}

type statusAnswer struct {
	server, localhostName string
	status                fourletter.Status
	fields                []fourletter.Field
	// fact is its line with the mode, or else its last one.
	fact Fact
	// countedServer is set once it has a number of znodes.
	countedServer *Server
}

var (
	// headingLine matches "== zk1 ==", "Server zk1:2181" and "$ echo srvr | nc zk1 2181".
	headingLine = lazyRegexp(`^[-=#*>\[ ]*(?:(?i:server|host|node|pod|checking):? )?([\w./-]+(?::\d+)?)[-=#*<\]: ]*$|\| *(?:nc|ncat|netcat)(?: -[wq] ?\d+| -\w+)* ([\w.-]+ \d+)`)
	// grepLineNumber matches what grep -n adds to a prefix. Ports have more digits.
	grepLineNumber = lazyRegexp(`:\d{1,3}$`)
	// hostPattern matches a name with a number or a domain, and an address.
	hostPattern = lazyRegexp(`^[A-Za-z].*(\d|\.\w)|^\d+\.\d+\.\d+\.\d+`)
	// connectionError matches the errors of nc, telnet, bash and zkServer.sh.
	connectionError = lazyRegexp(`^(?:(\S+):? +)?(?:(?:nc|Ncat|telnet|-?bash): .*(?:refused|timed out|TIMEOUT|No route|unreachable|not known|resol)|Error contacting service)|` +
		`\] \d+ \(\S+\) : (?:Connection|No route)`)
)

// splitStatusLine is like fourletter.Split for a line that may have the prefix of pdsh, Compose or grep.
func splitStatusLine(text string) (prefix string, field fourletter.Field, value string) {
	if field, value = fourletter.Split(text); field != fourletter.None {
		return "", field, value
	}
	for i, c := range text {
		if c != ':' && c != ' ' && c != '\t' {
			continue
		}
		field, value = fourletter.Split(strings.TrimLeft(text[i+1:], " \t|:"))
		if field != fourletter.None || c != ':' {
			return text[:i], field, value
		}
	}
	return "", fourletter.None, ""
}

// readLine reads a line. The number of znodes completes a fact, since the mode and the zxid come before it.
// told reports that f now holds a fact, and damaged that the line is a part of an answer but cannot be read.
func (r *statusReader) readLine(text string, f *Fact) (isFact, isDamaged bool) {
	prefix, field, value := splitStatusLine(text)
	if field == fourletter.None {
		return r.readLineWithoutField(text, f)
	}
	prefix = grepLineNumber().ReplaceAllString(strings.Trim(prefix, "[]:|"), "")
	for _, next := range []string{" Mode: ", " Node count: "} { // echo joins the lines that grep has left
		if first, rest, joined := strings.Cut(value, next); joined {
			_, damagedFirst := r.setField(prefix, field, first, text, f)
			isFact, isDamaged = r.readLine(strings.TrimSpace(prefix+next+rest), f)
			return isFact, isDamaged || damagedFirst
		}
	}
	return r.setField(prefix, field, value, text, f)
}

// setField adds the field of a line to its answer.
func (r *statusReader) setField(prefix string, field fourletter.Field, value, text string, f *Fact) (isFact, isDamaged bool) {
	value = withoutRemark(value)
	if field == fourletter.Mode && !fourletter.IsMode(value) {
		return false, r.open[prefix] != nil || r.heading != nil // other programs use that word too
	}
	a := r.answerFor(prefix, field, value)
	if err := a.status.Set(field, value); err != nil {
		// Other programs print "Outstanding" too, so it is damage only after ZooKeeper's version.
		return false, field != fourletter.Outstanding || a.status.Version != ""
	}
	if field == fourletter.Mode || a.status.Mode == "" {
		a.fact = *f
		a.fact.Text = shortened(text)
	}
	switch {
	case field == fourletter.Znodes:
		f.Kind = Counted
		a.countedServer = newServer(a.server, a.status)
		f.Server = a.countedServer
	case field == fourletter.DigestMismatches && a.status.DigestMismatches > 0:
		f.Kind = Mismatched
		f.Server = newServer(a.server, a.status)
	default:
		return false, false
	}
	return true, false
}

// withoutRemark removes what somebody has written after a value, as in "leader   <-- this one too". A space
// within a number is damage.
func withoutRemark(value string) string {
	words := strings.Fields(value)
	if len(words) < 2 || value == fourletter.NotServing || leadingDigits(words[1]) != "" {
		return value
	}
	return words[0]
}

// answerFor returns the answer to which a field belongs. It may end the one before, and begin another.
func (r *statusReader) answerFor(prefix string, field fourletter.Field, value string) *statusAnswer {
	begun := r.open[r.lastPrefix]
	onlyFirstLineHadPrefix := prefix == "" && r.lastPrefix != "" && len(begun.fields) == 1
	if onlyFirstLineHadPrefix && !begun.endsBefore(field) {
		r.endAnswer("") // echo -n puts the host only before the first line
		r.open[""] = begun
		delete(r.open, r.lastPrefix)
	}
	r.lastPrefix = prefix
	a := r.open[prefix]
	if a == nil || r.heading != nil || a.endsBefore(field) || value == fourletter.NotServing {
		r.endAnswer(prefix)
		// An answer with the prefix zk2 below the heading zk1 means that zk1 gave none.
		if r.heading != nil && r.heading.Server.Name != prefix && withoutDigits(r.heading.Server.Name) == withoutDigits(prefix) {
			r.leaveHeadingUnanswered()
		}
		a = &statusAnswer{server: cmp.Or(prefix, r.takeHeading()), localhostName: r.localhostHeading, status: fourletter.NewStatus()}
		r.localhostHeading = ""
		r.open[prefix] = a
	}
	a.fields = append(a.fields, field)
	return a
}

func (a *statusAnswer) endsBefore(field fourletter.Field) bool {
	comesBeforeCount := field == fourletter.Mode || field == fourletter.Zxid
	return field == fourletter.Version || slices.Contains(a.fields, field) || a.status.Mode == fourletter.NotServing ||
		(comesBeforeCount && a.countedServer != nil)
}

// endAnswer makes a fact of an answer, if there is one.
func (r *statusReader) endAnswer(prefix string) {
	a := r.open[prefix]
	delete(r.open, prefix)
	if a != nil && (a.countedServer != nil || a.status.Mode != "" || a.status.Version != "") {
		a.fact.Kind = logfact.Asked
		a.fact.Server = cmp.Or(a.countedServer, newServer(a.server, a.status))
		r.ended = append(r.ended, a.fact)
		if a.server == "" && a.localhostName != "" {
			r.localhostAnswers = append(r.localhostAnswers, a)
		}
	}
}

// takeHeading returns the server that the last heading names, or "".
func (r *statusReader) takeHeading() string {
	if r.heading == nil {
		return ""
	}
	name := r.heading.Server.Name
	r.heading = nil
	return name
}

// withoutDigits returns a name without its digits, which is the same for the hosts of most ensembles.
func withoutDigits(name string) string {
	return strings.Join(strings.FieldsFunc(name, func(r rune) bool { return '0' <= r && r <= '9' }), "")
}

// A text with no answer in its first maxLinesBeforeAnswers lines is not searched for headings and failures. They have
// at most maxHeadingLength bytes.
const (
	maxLinesBeforeAnswers = 20
	maxHeadingLength      = 200
)

// readLineWithoutField is like line for one that begins with no field.
func (r *statusReader) readLineWithoutField(text string, f *Fact) (isFact, isDamaged bool) {
	if len(text) > maxHeadingLength || (len(r.open) == 0 && f.Line > maxLinesBeforeAnswers) || strings.HasPrefix(text, "zk_") {
		return false, false
	}
	// After echo -n, a host without an answer shares its line with the next one.
	if words := strings.Fields(text); len(words) > 1 && hostPattern().MatchString(words[0]) && withoutDigits(words[0]) == withoutDigits(words[1]) {
		r.readHeadingOrFailure(words[0], f)
		r.leaveHeadingUnanswered()
		return r.readLine(strings.Join(words[1:], " "), f)
	}
	r.readHeadingOrFailure(text, f)
	return false, false
}

// readHeadingOrFailure looks for a heading or a failure.
func (r *statusReader) readHeadingOrFailure(text string, blank *Fact) {
	noAnswerFact := func(server string) Fact {
		f := *blank
		f.Kind = logfact.Asked
		f.Text = text
		f.Server = newServer(server, fourletter.NewStatus())
		f.Server.Mode = fourletter.Silent
		return f
	}
	if m := connectionError().FindStringSubmatch(text); m != nil {
		r.failures = append(r.failures, noAnswerFact(cmp.Or(strings.Trim(m[1], "[]:|"), r.takeHeading())))
		return
	}
	if strings.Contains(text, "not in the whitelist") {
		f := noAnswerFact(r.takeHeading())
		f.Server.Mode = ""
		r.failures = append(r.failures, f)
		return
	}
	m := headingLine().FindStringSubmatch(text)
	if m == nil {
		return
	}
	name := m[1] + strings.ReplaceAll(m[2], " ", ":")
	if name == "localhost:2181" || name == "127.0.0.1:2181" {
		r.localhostHeading = name
		return
	}
	if !hostPattern().MatchString(name) {
		return
	}
	r.leaveHeadingUnanswered()
	r.heading = new(noAnswerFact(name))
}

func (r *statusReader) leaveHeadingUnanswered() {
	if r.heading != nil {
		r.unanswered = append(r.unanswered, *r.heading)
		r.heading = nil
	}
}

// finish returns a fact for each answer and each missing one, at the end of a text of some lines. Failures
// count only beside answers, or in a text that is too short to be about anything else.
func (r *statusReader) finish(lines int) []Fact {
	for prefix := range r.open {
		r.endAnswer(prefix)
	}
	r.leaveHeadingUnanswered()
	if slices.ContainsFunc(r.ended, func(f Fact) bool { return f.Server.Name != "" }) {
		for _, a := range r.localhostAnswers {
			a.fact.Server.Name = a.localhostName
		}
	}
	facts := r.ended
	for _, f := range r.unanswered {
		namedAlike := func(g Fact) bool { return withoutDigits(g.Server.Name) == withoutDigits(f.Server.Name) }
		if slices.ContainsFunc(r.ended, namedAlike) {
			facts = append(facts, f)
		}
	}
	if r.ended != nil || lines <= maxLinesBeforeAnswers {
		facts = append(facts, r.failures...)
	}
	slices.SortFunc(facts, func(a, b Fact) int { return a.Line - b.Line })
	return facts
}
