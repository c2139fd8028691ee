package kafkalogs

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/fourletter"
	"github.com/stalemate-io/stalemate/internal/logfact"
)

// statuses reads the saved output of srvr, stat and mntr, which may have been filtered with grep.
type statuses struct {
	// open has the last answer of each server, by the prefix of its lines.
	open       map[string]*openAnswer
	lastPrefix string
	// ended has a fact for each earlier answer.
	ended []Fact
	// heading is the last line that may name the server of the next answer, or nil.
	heading *Fact
	// unanswered are the headings without an answer.
	unanswered []Fact
	// failures are the errors of programs that could not reach a server, and refusals of the command.
	failures []Fact
	// localHeading is the last heading if that is localhost:2181, and local has the answers below such headings. Every server
	// calls itself so. The name counts only beside other names.
	localHeading string
	local        []*openAnswer
}

type openAnswer struct {
	server, localName string
	status            fourletter.Status
	fields            []fourletter.Field
	// last is its line with the mode, or else its last one.
	last Fact
	// counted is set once it has a number of znodes.
	counted *Server
}

var (
	// heading matches "== zk1 ==", "Server zk1:2181" and "$ echo srvr | nc zk1 2181".
	heading = pattern(`^[-=#*>\[ ]*(?:(?i:server|host|node|pod|checking):? )?([\w./-]+(?::\d+)?)[-=#*<\]: ]*$|\| *(?:nc|ncat|netcat)(?: -[wq] ?\d+| -\w+)* ([\w.-]+ \d+)`)
	// lineNumber matches what grep -n adds to a prefix. Ports have more digits.
	lineNumber = pattern(`:\d{1,3}$`)
	// host matches a name with a number or a domain, and an address.
	host = pattern(`^[A-Za-z].*(\d|\.\w)|^\d+\.\d+\.\d+\.\d+`)
	// unreachable matches the errors of nc, telnet, bash and zkServer.sh.
	unreachable = pattern(`^(?:(\S+):? +)?(?:(?:nc|Ncat|telnet|-?bash): .*(?:refused|timed out|TIMEOUT|No route|unreachable|not known|resol)|Error contacting service)|` +
		`\] \d+ \(\S+\) : (?:Connection|No route)`)
)

// splitAnswer is like fourletter.Split for a line that may have the prefix of pdsh, Compose or grep.
func splitAnswer(text string) (prefix string, field fourletter.Field, value string) {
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

// line reads a line. The number of znodes completes a fact, since the mode and the zxid come before it.
// told reports that f now holds a fact, and damaged that the line is a part of an answer but cannot be read.
func (all *statuses) line(text string, f *Fact) (told, damaged bool) {
	prefix, field, value := splitAnswer(text)
	if field == fourletter.None {
		return all.lineWithoutField(text, f)
	}
	prefix = lineNumber().ReplaceAllString(strings.Trim(prefix, "[]:|"), "")
	for _, next := range []string{" Mode: ", " Node count: "} { // echo joins the lines that grep has left
		if first, rest, joined := strings.Cut(value, next); joined {
			_, damagedFirst := all.set(prefix, field, first, text, f)
			told, damaged = all.line(strings.TrimSpace(prefix+next+rest), f)
			return told, damaged || damagedFirst
		}
	}
	return all.set(prefix, field, value, text, f)
}

// set adds the field of a line to its answer.
func (all *statuses) set(prefix string, field fourletter.Field, value, text string, f *Fact) (told, damaged bool) {
	value = withoutRemark(value)
	if field == fourletter.Mode && !fourletter.IsMode(value) {
		return false, all.open[prefix] != nil || all.heading != nil // other programs use that word too
	}
	a := all.answerFor(prefix, field, value)
	if err := a.status.Set(field, value); err != nil {
		// Other programs print "Outstanding" too, so it is damage only after ZooKeeper's version.
		return false, field != fourletter.Outstanding || a.status.Version != ""
	}
	if field == fourletter.Mode || a.status.Mode == "" {
		a.last = *f
		a.last.Text = shortened(text)
	}
	switch {
	case field == fourletter.Znodes:
		f.Kind = Counted
		a.counted = serverOf(a.server, a.status)
		f.Server = a.counted
	case field == fourletter.DigestMismatches && a.status.DigestMismatches > 0:
		f.Kind = Mismatched
		f.Server = serverOf(a.server, a.status)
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
func (all *statuses) answerFor(prefix string, field fourletter.Field, value string) *openAnswer {
	begun := all.open[all.lastPrefix]
	onlyFirstLineHadPrefix := prefix == "" && all.lastPrefix != "" && len(begun.fields) == 1
	if onlyFirstLineHadPrefix && !begun.endsBefore(field) {
		all.end("") // echo -n puts the host only before the first line
		all.open[""] = begun
		delete(all.open, all.lastPrefix)
	}
	all.lastPrefix = prefix
	a := all.open[prefix]
	if a == nil || all.heading != nil || a.endsBefore(field) || value == fourletter.NotServing {
		all.end(prefix)
		// An answer with the prefix zk2 below the heading zk1 means that zk1 gave none.
		if all.heading != nil && all.heading.Server.Name != prefix && stem(all.heading.Server.Name) == stem(prefix) {
			all.leaveHeadingUnanswered()
		}
		a = &openAnswer{server: cmp.Or(prefix, all.takeHeading()), localName: all.localHeading, status: fourletter.NewStatus()}
		all.localHeading = ""
		all.open[prefix] = a
	}
	a.fields = append(a.fields, field)
	return a
}

func (a *openAnswer) endsBefore(field fourletter.Field) bool {
	comesBeforeCount := field == fourletter.Mode || field == fourletter.Zxid
	return field == fourletter.Version || slices.Contains(a.fields, field) || a.status.Mode == fourletter.NotServing ||
		(comesBeforeCount && a.counted != nil)
}

// end makes a fact of an answer, if there is one.
func (all *statuses) end(prefix string) {
	a := all.open[prefix]
	delete(all.open, prefix)
	if a != nil && (a.counted != nil || a.status.Mode != "" || a.status.Version != "") {
		a.last.Kind = logfact.Asked
		a.last.Server = cmp.Or(a.counted, serverOf(a.server, a.status))
		all.ended = append(all.ended, a.last)
		if a.server == "" && a.localName != "" {
			all.local = append(all.local, a)
		}
	}
}

// takeHeading returns the server that the last heading names, or "".
func (all *statuses) takeHeading() string {
	if all.heading == nil {
		return ""
	}
	name := all.heading.Server.Name
	all.heading = nil
	return name
}

// stem returns a name without its digits, which is the same for the hosts of most ensembles.
func stem(name string) string {
	return strings.Join(strings.FieldsFunc(name, func(r rune) bool { return '0' <= r && r <= '9' }), "")
}

// A text with no answer in its first linesBeforeAnswers lines is not searched for headings and failures. They have
// at most longestHeading bytes.
const (
	linesBeforeAnswers = 20
	longestHeading     = 200
)

// lineWithoutField is like line for one that begins with no field.
func (all *statuses) lineWithoutField(text string, f *Fact) (told, damaged bool) {
	if len(text) > longestHeading || (len(all.open) == 0 && f.Line > linesBeforeAnswers) || strings.HasPrefix(text, "zk_") {
		return false, false
	}
	// After echo -n, a host without an answer shares its line with the next one.
	if words := strings.Fields(text); len(words) > 1 && host().MatchString(words[0]) && stem(words[0]) == stem(words[1]) {
		all.lineBetweenAnswers(words[0], f)
		all.leaveHeadingUnanswered()
		return all.line(strings.Join(words[1:], " "), f)
	}
	all.lineBetweenAnswers(text, f)
	return false, false
}

// lineBetweenAnswers looks for a heading or a failure.
func (all *statuses) lineBetweenAnswers(text string, blank *Fact) {
	silence := func(server string) Fact {
		f := *blank
		f.Kind = logfact.Asked
		f.Text = text
		f.Server = serverOf(server, fourletter.NewStatus())
		f.Server.Mode = fourletter.Silent
		return f
	}
	if m := unreachable().FindStringSubmatch(text); m != nil {
		all.failures = append(all.failures, silence(cmp.Or(strings.Trim(m[1], "[]:|"), all.takeHeading())))
		return
	}
	if strings.Contains(text, "not in the whitelist") {
		f := silence(all.takeHeading())
		f.Server.Mode = ""
		all.failures = append(all.failures, f)
		return
	}
	m := heading().FindStringSubmatch(text)
	if m == nil {
		return
	}
	name := m[1] + strings.ReplaceAll(m[2], " ", ":")
	if name == "localhost:2181" || name == "127.0.0.1:2181" {
		all.localHeading = name
		return
	}
	if !host().MatchString(name) {
		return
	}
	all.leaveHeadingUnanswered()
	all.heading = new(silence(name))
}

func (all *statuses) leaveHeadingUnanswered() {
	if all.heading != nil {
		all.unanswered = append(all.unanswered, *all.heading)
		all.heading = nil
	}
}

// finish returns a fact for each answer and each missing one, at the end of a text of some lines. Failures
// count only beside answers, or in a text that is too short to be about anything else.
func (all *statuses) finish(lines int) []Fact {
	for prefix := range all.open {
		all.end(prefix)
	}
	all.leaveHeadingUnanswered()
	if slices.ContainsFunc(all.ended, func(f Fact) bool { return f.Server.Name != "" }) {
		for _, a := range all.local {
			a.last.Server.Name = a.localName
		}
	}
	facts := all.ended
	for _, f := range all.unanswered {
		namedAlike := func(g Fact) bool { return stem(g.Server.Name) == stem(f.Server.Name) }
		if slices.ContainsFunc(all.ended, namedAlike) {
			facts = append(facts, f)
		}
	}
	if all.ended != nil || lines <= linesBeforeAnswers {
		facts = append(facts, all.failures...)
	}
	slices.SortFunc(facts, func(a, b Fact) int { return a.Line - b.Line })
	return facts
}
