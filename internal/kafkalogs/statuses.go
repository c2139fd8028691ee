package kafkalogs

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// This file parses saved output of ZooKeeper's status commands srvr, stat and mntr. Operators
// usually ask every server in a shell loop, so a file holds several answers, often filtered with
// grep. An answer does not name its server. The name comes from a heading above the answer, or from
// a prefix on each line:
//
//	== zk1 ==                  zk1: Mode: follower
//	Mode: follower             zk1: Node count: 5
//	Node count: 5              zk2: Mode: leader
//
// Nothing marks the end of an answer either. It ends where a field appears that cannot belong to
// it, such as a second "Mode:". Package fourletter parses each line into such a field and its
// value.
//
// The results are values of type Fact, each tied to one line of the file. readLine returns the
// facts that a single line gives: the number of znodes (Counted), and digest mismatches
// (Mismatched). At the end of the file, finish returns one fact of the kind Asked for each server's
// answer. It also returns one for each server that did not answer, since that server might be a
// second leader.

// statusReader groups the lines of one file into answers.
type statusReader struct {
	// open has the answers that are still being read, by the prefix of their lines. There may be
	// several, because a tool such as pdsh mixes the lines of different servers. Lines without a
	// prefix have the key "". lastPrefix is the prefix of the previous field.
	open       map[string]*statusAnswer
	lastPrefix string
	// ended has a fact for each finished answer.
	ended []Fact
	// heading is the pending heading: one that has been read, but that no answer has followed yet.
	// It is nil if there is none. The next answer takes its server's name from it. If another
	// heading comes first, the server did not answer, and the Fact, which says just that, moves to
	// unanswered.
	heading *Fact
	// unanswered has the headings that no answer followed.
	unanswered []Fact
	// failures has the connection errors, and the messages of servers that refused the command.
	failures []Fact
	// A heading such as localhost:2181 may stand above the answer of any server, so it does not
	// replace the pending heading. It is kept in localhostHeading until the next answer begins.
	// localhostAnswers has the answers that got no other name. finish calls them localhost:2181
	// only if other answers in the file have real names.
	localhostHeading string
	localhostAnswers []*statusAnswer
}

// statusAnswer is one server's answer, while it is being read.
type statusAnswer struct {
	// server is the name from the prefix or the heading, or "". localhostName is the fallback from a
	// heading such as localhost:2181.
	server, localhostName string
	status                fourletter.Status
	fields                []fourletter.Field // the fields read so far
	// fact has the line to quote for the answer: the line with the mode, or else the last line.
	fact Fact
	// countedServer is the Server of the answer's Counted fact, or nil until the number of znodes
	// has been read. The answer's Asked fact points to the same Server.
	countedServer *Server
}

var (
	// headingLine matches "== zk1 ==", "Server zk1:2181" and "$ echo srvr | nc zk1 2181".
	headingLine = lazyRegexp(`^[-=#*>\[ ]*(?:(?i:server|host|node|pod|checking):? )?([\w./-]+(?::\d+)?)[-=#*<\]: ]*$|\| *(?:nc|ncat|netcat)(?: -[wq] ?\d+| -\w+)* ([\w.-]+ \d+)`)
	// grepLineNumber matches the line number that grep -n adds to a prefix. A port has more digits.
	grepLineNumber = lazyRegexp(`:\d{1,3}$`)
	// hostPattern matches an IP address, or a name that has a digit or a domain.
	hostPattern = lazyRegexp(`^[A-Za-z].*(\d|\.\w)|^\d+\.\d+\.\d+\.\d+`)
	// connectionError matches the errors of nc, telnet, bash and zkServer.sh.
	connectionError = lazyRegexp(`^(?:(\S+):? +)?(?:(?:nc|Ncat|telnet|-?bash): .*(?:refused|timed out|TIMEOUT|No route|unreachable|not known|resol)|Error contacting service)|` +
		`\] \d+ \(\S+\) : (?:Connection|No route)`)
)

// splitStatusLine splits a line such as "zk1: Mode: leader" into its prefix, field and value. The
// prefix, which pdsh, Compose or grep may have added, is optional. field is fourletter.None if the
// line is not part of an answer.
func splitStatusLine(text string) (prefix string, field fourletter.Field, value string) {
	if field, value = fourletter.Split(text); field != fourletter.None {
		return "", field, value
	}
	// The prefix is one word, but may contain colons, as in "zk1:2181: Mode: leader". So try each
	// colon in turn, and give up at the first space or tab.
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

// readLine parses one line. f comes with the line's position. The result isFact is true if readLine
// has made f a Counted or Mismatched fact. A Counted fact also has the mode and the zxid, which
// come earlier in the answer. The result isDamaged is true if the line is part of an answer, but
// cannot be parsed.
func (r *statusReader) readLine(text string, f *Fact) (isFact, isDamaged bool) {
	prefix, field, value := splitStatusLine(text)
	if field == fourletter.None {
		return r.readLineWithoutField(text, f)
	}
	prefix = grepLineNumber().ReplaceAllString(strings.Trim(prefix, "[]:|"), "")
	// A script with "echo $(…)" prints several fields on one line: "Zxid: 0x5 Mode: leader". Set
	// the first field, and read the rest as a line of its own with the same prefix.
	for _, next := range []string{" Mode: ", " Node count: "} {
		if first, rest, joined := strings.Cut(value, next); joined {
			_, damagedFirst := r.setField(prefix, field, first, text, f)
			isFact, isDamaged = r.readLine(strings.TrimSpace(prefix+next+rest), f)
			return isFact, isDamaged || damagedFirst
		}
	}
	return r.setField(prefix, field, value, text, f)
}

// setField adds a field to the answer that it belongs to. The results are as in readLine.
func (r *statusReader) setField(prefix string, field fourletter.Field, value, text string, f *Fact) (isFact, isDamaged bool) {
	value = withoutRemark(value)
	if field == fourletter.Mode && !fourletter.IsMode(value) {
		// Other programs print "Mode:" too, so the line is damaged only where an answer is expected.
		expectsAnswer := r.open[prefix] != nil || r.heading != nil
		return false, expectsAnswer
	}
	a := r.answerFor(prefix, field, value)
	if err := a.status.Set(field, value); err != nil {
		// Other programs print "Outstanding" too, so that field counts as damaged only after a line
		// with ZooKeeper's version.
		return false, field != fourletter.Outstanding || a.status.Version != ""
	}
	// Choose the line to quote for the answer: the latest one, until the line with the mode is
	// found.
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

// withoutRemark removes a remark that someone has written after a value, as in "leader <-- this one
// too". If the second word is a number, the value is kept whole, so that a number with a space in
// it is reported as damaged.
func withoutRemark(value string) string {
	words := strings.Fields(value)
	if len(words) < 2 || value == fourletter.NotServing || leadingDigits(words[1]) != "" {
		return value
	}
	return words[0]
}

// answerFor returns the answer that a field belongs to. If the field cannot continue the open
// answer with this prefix, it ends that answer and begins a new one.
func (r *statusReader) answerFor(prefix string, field fourletter.Field, value string) *statusAnswer {
	// A script that prints the host with "echo -n" puts it only before the first line of an answer:
	//
	//	zk1 Zxid: 0x5
	//	Mode: leader
	//
	// The second line has no prefix, but continues zk1's answer. So file that answer under the
	// prefix "", where this line and the following ones will find it.
	previous := r.open[r.lastPrefix]
	onlyFirstLineHadPrefix := prefix == "" && r.lastPrefix != "" && len(previous.fields) == 1
	if onlyFirstLineHadPrefix && !previous.endsBefore(field) {
		r.endAnswer("")
		r.open[""] = previous
		delete(r.open, r.lastPrefix)
	}
	r.lastPrefix = prefix
	a := r.open[prefix]
	followsHeading := r.heading != nil
	isWholeAnswer := value == fourletter.NotServing // a server without a quorum answers in one line
	if a == nil || followsHeading || isWholeAnswer || a.endsBefore(field) {
		r.endAnswer(prefix)
		a = r.beginAnswer(prefix)
	}
	a.fields = append(a.fields, field)
	return a
}

// beginAnswer opens a new answer for the lines with this prefix. It consumes the pending heading.
func (r *statusReader) beginAnswer(prefix string) *statusAnswer {
	// An answer with the prefix zk2 below the heading zk1 means that zk1 gave none.
	if r.heading != nil && r.heading.Server.Name != prefix && areNamedAlike(r.heading.Server.Name, prefix) {
		r.leaveHeadingUnanswered()
	}
	a := &statusAnswer{server: cmp.Or(prefix, r.takeHeading()), localhostName: r.localhostHeading, status: fourletter.NewStatus()}
	r.localhostHeading = ""
	r.open[prefix] = a
	return a
}

// endsBefore reports whether the answer a is complete, so that field must belong to the next
// answer.
func (a *statusAnswer) endsBefore(field fourletter.Field) bool {
	switch {
	case field == fourletter.Version: // it always comes first
		return true
	case slices.Contains(a.fields, field):
		return true
	case a.status.Mode == fourletter.NotServing: // this answer has only one line
		return true
	}
	// A server prints its mode and zxid before its number of znodes. If a has that number already,
	// a mode or zxid is the next server's.
	precedesZnodeCount := field == fourletter.Mode || field == fourletter.Zxid
	return precedesZnodeCount && a.countedServer != nil
}

// endAnswer finishes the open answer with this prefix, if there is one. It adds a fact to r.ended,
// unless the answer has no mode, version or number of znodes.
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

// takeHeading consumes the pending heading and returns its server, or "" if there is none.
func (r *statusReader) takeHeading() string {
	if r.heading == nil {
		return ""
	}
	name := r.heading.Server.Name
	r.heading = nil
	return name
}

// areNamedAlike reports whether two names are equal apart from their digits. That is true for the
// hosts of most ensembles, such as zk1 and zk2.
func areNamedAlike(a, b string) bool { return withoutDigits(a) == withoutDigits(b) }

func withoutDigits(name string) string {
	return strings.Join(strings.FieldsFunc(name, func(r rune) bool { return '0' <= r && r <= '9' }), "")
}

// These limits keep ordinary logs from being searched for headings and connection errors. The
// search stops if a file has no answer in its first maxLinesBeforeAnswers lines, and skips any line
// with more than maxHeadingLength bytes. Both values are a judgement.
const (
	maxLinesBeforeAnswers = 20
	maxHeadingLength      = 200
)

// readLineWithoutField is the part of readLine for a line that does not begin with a field.
func (r *statusReader) readLineWithoutField(text string, f *Fact) (isFact, isDamaged bool) {
	isOtherKindOfFile := len(r.open) == 0 && f.Line > maxLinesBeforeAnswers
	isOtherMetric := strings.HasPrefix(text, "zk_") // a line of mntr that we do not need
	if len(text) > maxHeadingLength || isOtherKindOfFile || isOtherMetric {
		return false, false
	}
	// If a script prints each host with echo -n and one host does not answer, the next host follows
	// on the same line: "zk1 zk2 Mode: leader".
	if words := strings.Fields(text); len(words) > 1 && hostPattern().MatchString(words[0]) && areNamedAlike(words[0], words[1]) {
		r.readHeadingOrFailure(words[0], f)
		r.leaveHeadingUnanswered()
		return r.readLine(strings.Join(words[1:], " "), f)
	}
	r.readHeadingOrFailure(text, f)
	return false, false
}

// readHeadingOrFailure records the line if it is a heading, a connection error or a refusal of the
// command. blank has the line's position.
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
		f.Server.Mode = "" // the server is not silent, but has disabled the command
		r.failures = append(r.failures, f)
		return
	}
	m := headingLine().FindStringSubmatch(text)
	if m == nil {
		return
	}
	name := m[1] + strings.ReplaceAll(m[2], " ", ":") // either a plain heading, or the host and port after nc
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

// finish returns a fact for each answer and each missing answer, in the order of the file. lines is
// the length of the file.
//
// Any line with a single word such as "step2" looks like a heading. So an unanswered heading counts
// only if it resembles the name of a server that did answer, as zk2 resembles zk1. Likewise, a
// connection error could be about anything. It counts only if the file has answers, or is very
// short.
func (r *statusReader) finish(lines int) []Fact {
	for prefix := range r.open {
		r.endAnswer(prefix)
	}
	r.leaveHeadingUnanswered()
	// If some answers have real names, name the ones from localhost too. a.fact.Server is a pointer
	// that the facts in r.ended share, so this renames these facts.
	if slices.ContainsFunc(r.ended, func(f Fact) bool { return f.Server.Name != "" }) {
		for _, a := range r.localhostAnswers {
			a.fact.Server.Name = a.localhostName
		}
	}
	facts := r.ended
	for _, f := range r.unanswered {
		namedAlike := func(g Fact) bool { return areNamedAlike(g.Server.Name, f.Server.Name) }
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
