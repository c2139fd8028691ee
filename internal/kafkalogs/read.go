package kafkalogs

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
)

// Reading summarizes the result of reading a file.
type Reading struct {
	File  string
	Lines int
	// Facts is how many lines had information about leadership.
	Facts int
	// Others counts the remaining lines by kind: the message without its numbers and
	// names, most frequent first.
	Others []Other
	// Cut is set if a compressed file was incomplete.
	Cut bool
	// Layout describes the lines about leadership, unless they have Kafka's default layout.
	Layout string
	// Unread is the first line that seems to be about leadership but was not understood, or 0.
	Unread int
	// Advice says what to bring instead, if that line is part of an answer that this package does not read.
	Advice string
	// Skipped is the reason why the file was not read at all, if a caller left it out.
	Skipped string
	// ZooKeeper is set if the file is the log of a ZooKeeper server.
	ZooKeeper bool
	// Client is set if the file is the log of a producer or consumer.
	Client *Client
	// LastTime is the time of the last line that has one, as in Fact.Time.
	LastTime string
	// LastTimes has the latest time of each writer.
	LastTimes map[Writer]string
	// Transcript has what else package forensics needs to know about saved output, or is nil. Its content is not part of the API.
	Transcript *logfact.Transcript `json:"-"`
}

// Other is a kind of line without information about leadership.
type Other struct {
	Kind  string // What these lines have in common.
	Count int    // The number of such lines.
	Line  int    // The number of the first such line.
}

// longest is the maximum length of a line, longestAnswer that of kcat's JSON, shownText how
// much of it a Fact keeps, and mostKinds how many kinds of other lines are counted separately.
const (
	longest       = 1 << 20
	longestAnswer = 256 << 20
	shownText     = 400
	mostKinds     = 200
)

// Read calls each for every fact in a text, which may be compressed, in order; name
// becomes the File of the facts. Those about the roles of ZooKeeper's servers come last.
func Read(r io.Reader, name string, each func(*Fact)) (*Reading, error) {
	text, err := histories.Decompress(r)
	if err != nil {
		return nil, withName(name, err)
	}
	defer text.Close()
	reader := newReader(name, each)
	head := slices.Clone(text.Head())
	if OfClient(head) {
		reader.client = new(Client)
	}
	in := bufio.NewReaderSize(text, 1<<16)
	for {
		l, err := readLine(in)
		if l != "" || err == nil {
			reader.nextLine(l)
		}
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			if fault, ok := errors.AsType[*histories.InputError](err); ok {
				fault.Line = reader.linesRead + 1
			}
			return nil, withName(name, err)
		}
	}
	reader.finishSavedOutput()
	for _, f := range reader.statuses.finish(reader.lines) {
		if f.Server.Znodes == fourletter.Unknown { // otherwise the answer has been counted
			reader.facts++
		}
		each(&f)
	}
	out := reader.reading(text.Cut())
	out.ZooKeeper = out.Facts == 0 && OfZooKeeper(head)
	return out, nil
}

func withName(name string, err error) error {
	if fault, ok := errors.AsType[*histories.InputError](err); ok {
		fault.File = name
		return fault
	}
	return fmt.Errorf("%s: %w", name, err)
}

// readLine reads a line without its end.
func readLine(in *bufio.Reader) (string, error) {
	var b strings.Builder
	most, of := longest, "Kafka's logs; shorten the lines, for example with `cut -c 1-100000`"
	for {
		piece, err := in.ReadSlice('\n')
		if b.Len()+len(piece) > most && most == longest && strings.Contains(b.String(), kcatMark) {
			most, of = longestAnswer, "kcat's JSON; ask for one topic at a time"
		}
		if b.Len()+len(piece) > most {
			return "", &histories.InputError{Message: fmt.Sprintf("expected a text of lines, found a line longer than %d MB, the limit for %s", most>>20, of)}
		}
		b.Write(piece)
		if !errors.Is(err, bufio.ErrBufferFull) {
			return strings.TrimRight(b.String(), "\r\n"), err
		}
	}
}

// Kinds of lines in a metadata log's dump that do not concern a partition.
const (
	logRecords = "metadata log: other records"
	logBatches = "metadata log: batches"
)

type reader struct {
	name string
	each func(*Fact)
	// linesRead counts all lines. lines is the number of the line that is being parsed. If that line is wrapped,
	// lastPiece is the number of the line on which it ends.
	linesRead, lines, lastPiece int
	facts                       int
	layout                      string
	unread                      int
	advice                      string
	others                      map[string]*Other
	log                         metadataLog
	shell                       zooKeeperShell
	topics                      described
	kcat                        kcatText
	answer                      kcatJSON
	time                        string // of the last line that had one

	unwrapper  unwrapper
	transcript transcriptReader
	copies     map[*logfact.SavedCopy]bool

	heading   string // the file that the last heading named
	lastTimes map[Writer]string
	// activity has the last line of each controller of KRaft that shows it running.
	activity map[int32]logfact.Activity
	// resignsWithoutMajority has the sources whose last logged version of Kafka does that.
	resignsWithoutMajority map[string]bool

	settings map[string]string // the kind of each line with a setting, which need not be read twice
	current  Fact              // of the line that is being read; most lines have none, so it is reused
	told     Fact              // what tell passes on, so that it need not be allocated
	fetchers fetchers
	statuses statusReader
	client   *Client // nil unless the file begins like a client's log
}

func newReader(name string, each func(*Fact)) *reader {
	r := &reader{
		name: name, copies: map[*logfact.SavedCopy]bool{}, others: map[string]*Other{}, activity: map[int32]logfact.Activity{},
		fetchers: fetchers{hasRoles: map[int32]bool{}, removed: map[replica]bool{}}, lastTimes: map[Writer]string{},
		statuses: statusReader{open: map[string]*statusAnswer{}}, settings: map[string]string{},
	}
	r.each = func(f *Fact) {
		r.noteSavedOutput(f.Detail)
		each(f)
	}
	r.unwrapper.emit = r.wholeLine
	r.shell.transcript = &r.transcript
	r.topics.transcript = &r.transcript
	r.kcat.transcript = &r.transcript
	return r
}

// nextLine takes the next line of the file. It may be parsed only later, once it is known to be whole.
func (r *reader) nextLine(text string) {
	r.linesRead++
	r.unwrapper.add(r.linesRead, cleanLine(text))
}

// wholeLine parses a line that begins at a line of the file, and has some pieces.
func (r *reader) wholeLine(first int, text string, pieces int) {
	r.lines = first
	r.lastPiece = first + pieces - 1
	r.line(text)
	for r.lines < r.lastPiece {
		r.lines++
		r.other("continuations of wrapped lines")
	}
}

// noteSavedOutput records the detail of a fact, which may be nil.
func (r *reader) noteSavedOutput(detail *logfact.Detail) {
	if detail == nil || (detail.Copy == nil && detail.Dump == nil) {
		return
	}
	r.transcript.noteAnswer()
	if detail.Copy != nil {
		r.copies[detail.Copy] = true
	}
}

// finishSavedOutput completes what the end of the file has left open.
func (r *reader) finishSavedOutput() {
	r.unwrapper.flush()
	if r.answer.first > 0 {
		r.answered()
	}
	r.unread = cmp.Or(r.unread, r.shell.unfinishedLine)
	if r.transcript.isSavedOutput {
		r.unread = cmp.Or(r.unread, r.transcript.firstFragment)
	}
	for saved := range r.copies {
		saved.SortPartitions()
	}
}

// blank returns a fact of the current line that says nothing yet.
func (r *reader) blank() Fact {
	return Fact{
		File: r.name, Line: r.lines, Source: r.heading, Node: Unknown, Controller: Unknown, ControllerEpoch: Unknown, Correlation: Unknown,
		Offset: -1, LogOffset: -1, HighWatermark: -1, PreviousEpoch: Unknown, State: unknownState(),
	}
}

// answered tells the facts in the JSON that was collected, and reports whether there were any.
func (r *reader) answered() bool {
	facts, unread, next := r.answer.takeFacts(r.blank())
	r.unread = cmp.Or(r.unread, unread)
	for i := range facts {
		facts[i].Part = i
		r.each(&facts[i])
	}
	if namesTool(next) {
		r.readCommandLine(next)
	} else if next != "" {
		r.transcript.noteOtherLine(r.lines+1, next) // a time on this line belongs to the next answer
	}
	return len(facts) > 0
}

// line processes one line, which cleanLine has cleaned.
func (r *reader) line(text string) {
	f := &r.current
	*f = r.blank()
	kind := ""
	if v, found := match(text, "==> * <=="); found { // tail prints such a line above each file
		r.heading = v[0]
	}
	if r.dumpedRecord(text, f) {
		return
	}
	if r.answer.addLine(text, r.lines) && r.answered() {
		r.facts++
		return
	}
	if isSetting(text) {
		if known, seen := r.settings[text]; seen {
			r.other(known)
			return
		}
	}
	if parseWrongClusterError(text, f) {
		f.Time = cmp.Or(lastTime(text), r.time) // it may be in a stack trace
		r.tell(*f, text)
		return
	}
	if l, layout, ok := parseAnyLayout(text); ok {
		r.transcript.hasLogLines = true
		f.Time, r.time = l.time, cmp.Or(l.time, r.time)
		s, message := splitSpeaker(l.message)
		f.Source = cmp.Or(l.source, f.Source)
		r.noteWriter(s, f)
		r.noteVersion(l.message, f.Source)
		if r.tellAll(r.fetchers.parseMessage(s, message, f), text) || r.tellAll(parseWholeRequest(s, message, f), text) {
			r.layout = cmp.Or(r.layout, layout)
			return
		}
		if said(s, message, f) {
			r.fetchers.observeFact(f)
			r.addControllerDetail(s, message, f)
			r.layout = cmp.Or(r.layout, layout)
			if r.unread == 0 && layout != "" && countRelevantMessages(l.message) > 1 {
				r.unread = r.lines
			}
			if f.Kind == Role && hasUnreadableNumber(message, f) {
				r.unread = cmp.Or(r.unread, r.lines)
			}
			if earlier, ok := factBeforeChange(l.message, *f); ok {
				earlier.Text, f.Part = shortened(text), 1
				r.each(&earlier)
			}
			r.noteControllerActivity(s, message, text, f)
			r.tell(*f, text)
			if election, ok := uncleanElectionIn(message, f); ok {
				election.Text = shortened(text)
				r.each(&election)
			}
			return
		}
		if l.logger == "kafka.server.KafkaServer" && message == "starting" {
			f.Kind = logfact.Started
			r.tell(*f, text)
			return
		}
		r.noteControllerActivity(s, message, text, f)
		kind = general(message)
		if isAboutAnotherLog(message) {
			r.other(kind)
			return
		}
	} else {
		result := r.readToolOutput(text, f)
		if result.isDamaged {
			r.unread = cmp.Or(r.unread, r.lines)
		}
		if result.isFact {
			r.tell(*f, cmp.Or(result.quote, text))
			return
		}
		kind = result.kind
	}
	if parseIDMismatch(text, f) {
		f.Time = cmp.Or(f.Time, r.time) // it may be in a stack trace
		r.tell(*f, text)
		return
	}
	if k, server := parseZooKeeperLogLine(text); server != nil {
		*f = r.blank()
		f.Kind = k
		f.Server = server
		f.Time = lastTime(text)
		r.tell(*f, text)
		return
	}
	if r.client != nil {
		r.client.readLine(text)
	}
	if r.unread == 0 && countRelevantMessages(text) > 0 {
		r.unread = r.lines
	}
	if isSetting(text) && len(r.settings) < mostSettings {
		r.settings[text] = kind
	}
	r.other(kind)
}

func (r *reader) noteUnsupported(text string) {
	if r.unread > 0 {
		return
	}
	r.advice = adviceOnUnsupported(text)
	if r.advice != "" {
		r.unread = r.lines
	}
}

// mostSettings limits reader.settings.
const mostSettings = 2000

// isSetting reports whether a line is such as "log.dirs = /data". A broker logs hundreds of them, again and again.
func isSetting(text string) bool {
	name, rest, _ := strings.Cut(text, " ")
	return strings.HasPrefix(rest, "=") && strings.Contains(name, ".") && len(text) < shownText
}

func (r *reader) tell(f Fact, text string) {
	r.told = f
	r.told.Text = shortened(text)
	r.facts++
	r.each(&r.told)
}

// tellAll tells the facts of one line, and reports whether there are any.
func (r *reader) tellAll(facts []Fact, text string) bool {
	if len(facts) == 0 {
		return false
	}
	text = shortened(text)
	for i := range facts {
		facts[i].Text = text
		facts[i].Part = i
		r.each(&facts[i])
	}
	r.facts++
	return true
}

func shortened(text string) string {
	return shorten.ToBytes(strings.TrimSpace(text), shownText+len(shorten.Ellipsis))
}

func (r *reader) other(kind string) {
	o := r.others[kind]
	if o == nil && len(r.others) >= mostKinds {
		kind = "further kinds"
		o = r.others[kind]
	}
	if o == nil {
		o = &Other{Kind: kind, Line: r.lines}
		r.others[kind] = o
	}
	o.Count++
}

func (r *reader) reading(cut bool) *Reading {
	out := &Reading{File: r.name, Lines: r.lines, Facts: r.facts, Cut: cut, Layout: r.layout, Unread: r.unread, Advice: r.advice, LastTime: r.time, LastTimes: r.lastTimes}
	out.Transcript = r.transcript.finish(r.shell.open.finish())
	if r.facts == 0 {
		out.Client = r.client
	}
	for _, o := range r.others {
		out.Others = append(out.Others, *o)
	}
	slices.SortFunc(out.Others, func(a, b Other) int { return cmp.Or(b.Count-a.Count, a.Line-b.Line) })
	return out
}

// general returns the kind of a message: its first words, without the parts that vary
// from line to line.
func general(message string) string {
	const most = 8
	words := make([]string, 0, most+1)
	for w := range strings.FieldsSeq(message) {
		if len(words) == most {
			words = append(words, "…")
			break
		}
		if strings.ContainsFunc(w, func(r rune) bool { return '0' <= r && r <= '9' }) {
			w = "…"
		}
		if w == "…" && len(words) > 0 && words[len(words)-1] == w {
			continue
		}
		words = append(words, w)
	}
	return strings.Join(words, " ")
}
