package kafkalogs

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// This file parses transcripts of ZooKeeper's shell (zkCli.sh or zookeeper-shell), with which
// operators look at Kafka's metadata:
//
//	[zk: localhost:2181(CONNECTED) 0] get /brokers/topics/t/partitions/0/state
//	{"controller_epoch":1,"leader":2,"version":1,"leader_epoch":4,"isr":[2,1]}
//
// An answer does not name its znode, so it has to be paired with its command. Normally that is the
// last command. The exception is a batch, in which a script passes several commands at once, as in
// a here-document. All commands then come before the shell's banner, and the answers follow in
// order:
//
//	get /brokers/ids/1
//	get /brokers/ids/2
//	Connecting to localhost:2181
//	{"host":"b1",…}
//	{"host":"b2",…}
//
// The read… methods fill in the Fact f if a line gives one. They return a zero lineResult if the
// line is not from the shell. For other lines without a fact, the result's kind names a category,
// under which the line is counted in the summary for the user.

var (
	shellPrompt = lazyRegexp(`\[zk: ([^\s(]+)\(\w+\) (\d+)\] *`)
	// shellCommand matches a command with a path. It may also be an argument of zookeeper-shell, or be piped into it.
	shellCommand = lazyRegexp(`(?:^|[\s"'])(get|ls2?|stat|set|create|delete|deleteall|rmr)(?: +-\w(?: +\d+)?)* +["']?(/[^\s"']*)`)
	// barePath matches a path without a command, as a script may print it before a znode's data.
	barePath = lazyRegexp(`/brokers/(?:topics|ids)[\w./-]*`)
	// shellFailure matches an error about a znode, in the shell's own words or in those of a KeeperException.
	shellFailure = lazyRegexp(`(?:(Node ?does ?not ?exist|Insufficient permission|Authentication is not valid) ?:|KeeperErrorCode ?= ?([\w ]+?) ?for) (/\S*)`)
	childList    = lazyRegexp(`^(?:\S+ +)?\[([\w., -]*)\](?:cZxid.*)?$`)
)

const (
	// shellCommands is the category under which lines with commands are counted.
	shellCommands = "ZooKeeper: paths"
	// shellOtherLines is the category of the shell's other lines without a fact.
	shellOtherLines = "ZooKeeper: other lines of the shell"
	// maxAnswerLines limits the length of an answer that jq or a terminal has spread over several
	// lines.
	maxAnswerLines = 100_000
)

// zooKeeperShell pairs each answer with its command, and passes both to znodeCopies, which rebuilds
// the metadata from them. A transcript may contain passwords and SCRAM data, so only lines about
// the znodes with Kafka's metadata are ever quoted.
type zooKeeperShell struct {
	// isDetected is set once a line has shown that the file contains such a transcript.
	isDetected bool
	copies     znodeCopies
	// pending has the commands that have no answer yet, oldest first. isBatch is true if they came
	// as a batch.
	pending []shellRequest
	isBatch bool
	// nextPrompt is the lowest number that the next prompt of the same session can have. A lower
	// number means that the shell was started again.
	nextPrompt int32
	// unfinished has the lines of an answer whose brackets are still open. unfinishedLine is the
	// number of its first line, or 0.
	unfinished     []string
	unfinishedLine int
	openBrackets   int
	// open has the commands to report if they get no answer. isAtPrompt means that the current line has a prompt.
	open       openReads
	isAtPrompt bool
	transcript *transcriptReader
}

// shellRequest is an "ls" (isList) or a "get" of a znode. The type znode is a parsed path. Its kind
// says which part of Kafka's metadata the znode holds, such as a partition's state, and is
// otherZnode for any other path.
type shellRequest struct {
	isList bool
	znode  znode
}

func withoutPrompt(text string) string {
	if !strings.Contains(text, "[zk: ") {
		return text
	}
	return shellPrompt().ReplaceAllString(text, "")
}

// readLine parses one line of the file. The line may be the shell's banner ("Connecting to …"), a
// prompt with a command, an error, or a part of an answer.
func (s *zooKeeperShell) readLine(text string, f *Fact) lineResult {
	// The shell's command for logging in shows that this is a transcript, but has nothing to
	// record.
	if strings.HasPrefix(text, "addauth ") {
		s.isDetected = true
	}
	if server, isBanner := strings.CutPrefix(text, "Connecting to "); isBanner && !strings.Contains(server, " ") {
		s.isDetected = true
		s.isBatch = len(s.pending) > 1
		s.nextPrompt = 0
		s.copies.beginSession(server)
		return lineResult{kind: shellOtherLines}
	}
	s.isAtPrompt = strings.Contains(text, "[zk: ")
	if s.isAtPrompt {
		text = s.readPrompt(text)
	}
	if s.unfinished != nil {
		return s.continueAnswer(text, f)
	}
	if strings.Contains(text, "/") {
		result := s.readLineWithPath(text, f)
		if result != (lineResult{}) {
			return result
		}
	}
	// The shell may print a znode's stat after its data. lastState is the partition whose state was
	// read just before, so the version is that partition's. In a batch, the line could instead
	// answer a "stat" of another znode, so it is ignored.
	if _, version, found := strings.Cut(text, "dataVersion = "); found && !s.isBatch && s.copies.lastState != nil {
		s.copies.setVersion(number(version))
	}
	return s.readAnswer(text, f)
}

// readPrompt begins a new session if the prompt in text shows one, and returns the text after the
// prompt.
func (s *zooKeeperShell) readPrompt(text string) string {
	m := shellPrompt().FindStringSubmatch(text)
	if m == nil {
		return text
	}
	s.isDetected = true
	count := number(m[2])
	if m[1] != s.copies.server || count < s.nextPrompt {
		s.copies.beginSession(m[1])
	}
	s.nextPrompt = count + 1
	_, rest, _ := strings.Cut(text, m[0])
	return rest
}

// readLineWithPath parses a command, an error, or a bare path, which stands for a command that
// reads it. The znode's data may follow on the same line.
func (s *zooKeeperShell) readLineWithPath(text string, f *Fact) lineResult {
	beforeData, _, hasData := strings.Cut(text, "{")
	if strings.Contains(beforeData, ": /") || strings.Contains(beforeData, "for /") {
		if m := shellFailure().FindStringSubmatch(beforeData); m != nil {
			return s.readFailure(m[1]+m[2], parseZnode(m[3]), text, f)
		}
	}
	verb, path := parseShellCommand(beforeData)
	if path == "" {
		return lineResult{}
	}
	s.isDetected = s.isDetected || verb != ""
	// A version after this line no longer belongs to the state that was read before it.
	s.copies.lastState = nil
	node := parseZnode(path)
	s.transcript.notePath(f.Line, node)
	// A transcript does not confirm a deletion, so we assume that it worked. But a plain "delete"
	// fails for a znode with children. It is trusted only for a partition's state, which has none.
	isDeletion := verb == "deleteall" || verb == "rmr" || (verb == "delete" && node.kind == stateZnode)
	if verb != "" {
		s.transcript.endCommand()
	}
	switch {
	case hasData:
		s.open.close(node)
		isSet := verb == "set"
		return s.copies.recordData(node, text, isSet, f)
	case isDeletion:
		return s.copies.recordMissing(node, text, f)
	case verb == "" || verb == "get" || strings.HasPrefix(verb, "ls"):
		s.addRequest(verb, node)
		if verb != "" || !s.transcript.hasLogLines { // a stack trace may name a path too
			read := openRead{logfact.Request{Line: f.Line}, text, s.copies.session, s.isAtPrompt}
			s.open.add(s.pending[len(s.pending)-1], read)
		}
	}
	return lineResult{kind: shellCommands}
}

// addRequest adds a command that reads a znode to the pending ones. verb is empty for a bare path.
func (s *zooKeeperShell) addRequest(verb string, node znode) {
	isBarePath := verb == ""
	// Forget the pending commands in two cases. If they are a batch, a new command means that the
	// batch is over. And a bare path is only a heading for the next answer, so it must not form a
	// batch with earlier commands.
	if s.isBatch || isBarePath {
		s.pending = nil
	}
	s.isBatch = false
	isList := strings.HasPrefix(verb, "ls") || (isBarePath && node.isFolder())
	s.pending = append(s.pending, shellRequest{isList: isList, znode: node})
}

// parseShellCommand returns the command in text. verb is empty for a bare path, and both results
// are empty if there is no path.
func parseShellCommand(text string) (verb, path string) {
	mayBeCommand := strings.Contains(text, " /") || strings.Contains(text, ` "/`) || strings.Contains(text, " '/")
	if mayBeCommand {
		if m := shellCommand().FindStringSubmatch(text); m != nil {
			return m[1], m[2]
		}
	}
	if !strings.Contains(text, "/brokers/") {
		return "", ""
	}
	return "", barePath().FindString(text)
}

// readFailure handles an error about a znode, which takes the place of the answer to a pending
// command.
func (s *zooKeeperShell) readFailure(message string, node znode, text string, f *Fact) lineResult {
	// Brokers log the same exceptions, and often as a matter of course.
	wasAsked := s.open.close(node)
	isOfShell := wasAsked || s.copies.session > 0 || !s.transcript.hasLogLines
	if strings.Contains(text, "KeeperErrorCode") && (!isOfShell || node.kind == otherZnode) {
		return lineResult{kind: shellCommands}
	}
	s.isDetected = true
	s.transcript.notePath(f.Line, node)
	position := slices.IndexFunc(s.pending, func(r shellRequest) bool { return r.znode == node })
	if s.isBatch && position >= 0 {
		s.pending = slices.Delete(s.pending, position, position+1)
	} else if !s.isBatch {
		s.pending = nil
	}
	isMissing := strings.ReplaceAll(message, " ", "") == "Nodedoesnotexist" || message == "NoNode" // a wrap may have dropped a space
	isForbidden := message == "NoAuth" || strings.Contains(message, "permission") || strings.HasPrefix(message, "Authentication")
	switch {
	case node.kind == otherZnode, isMissing && node.kind == deletionsZnode:
		return lineResult{kind: shellCommands}
	case isMissing && !node.isFolder(): // a missing folder suggests a wrong chroot
		return s.copies.recordMissing(node, text, f)
	case isForbidden && node.topic != "":
		return s.copies.recordRefusal(node, message, f)
	}
	s.transcript.noteFailure(f.Line, s.copies.server)
	return lineResult{kind: toolErrors}
}

// readAnswer parses a line that may be the answer to a pending command.
func (s *zooKeeperShell) readAnswer(text string, f *Fact) lineResult {
	if len(s.pending) == 0 {
		return lineResult{}
	}
	// Collect an answer of several lines only if it may be about Kafka's metadata.
	mayBeMetadata := s.isBatch || s.pending[len(s.pending)-1].znode.kind != otherZnode
	if mayBeMetadata && beginsLongAnswer(text) {
		s.unfinishedLine = f.Line
		return s.continueAnswer(text, f)
	}
	if m := childList().FindStringSubmatch(text); m != nil {
		node, found := s.takeRequest(func(r shellRequest) bool { return r.isList })
		if found {
			return s.copies.recordChildren(node, strings.FieldsFunc(m[1], func(c rune) bool { return c == ',' || c == ' ' }), text, f)
		}
	}
	if !mayBeMetadata && text != "" && leadingDigits(text) == text && !isTimeLine(text) { // such as the content of /controller_epoch
		return lineResult{kind: shellOtherLines}
	}
	if !strings.Contains(text, "{") {
		return lineResult{}
	}
	// The line has a znode's data. Guess the kind of znode from the keys of the JSON, and pair the
	// data only with a "get" of that kind.
	kind := kindOfData(text)
	node, found := s.takeRequest(func(r shellRequest) bool { return !r.isList && r.znode.kind == kind })
	if !found {
		return lineResult{}
	}
	if kind == otherZnode {
		return lineResult{kind: shellOtherLines}
	}
	const isSet = false // this is the answer to a "get"
	return s.copies.recordData(node, text, isSet, f)
}

// takeRequest removes the pending command that an answer belongs to, and returns its znode. The
// function fits reports whether a command can have produced the answer. In a batch, the oldest
// command that fits is taken. Otherwise only the last command is considered, and the earlier ones
// are dropped. There must be a pending command.
func (s *zooKeeperShell) takeRequest(fits func(shellRequest) bool) (node znode, found bool) {
	if !s.isBatch {
		s.pending = s.pending[len(s.pending)-1:]
	}
	position := slices.IndexFunc(s.pending, fits)
	if position < 0 {
		return znode{}, false
	}
	node = s.pending[position].znode
	s.open.close(node)
	s.pending = slices.Delete(s.pending, position, position+1)
	return node, true
}

// beginsLongAnswer reports whether text begins a JSON object or a list that continues in later lines.
func beginsLongAnswer(text string) bool {
	return bracketBalance(text) > 0 && (text[0] == '{' || text[0] == '[')
}

// bracketBalance returns how many more brackets and braces text opens than it closes.
func bracketBalance(text string) int {
	return strings.Count(text, "{") + strings.Count(text, "[") - strings.Count(text, "}") - strings.Count(text, "]")
}

// continueAnswer adds a line to an answer that spans several lines, and parses the answer once its
// brackets are closed. If a new command comes first, or the answer exceeds maxAnswerLines, it is
// reported as damaged.
func (s *zooKeeperShell) continueAnswer(text string, f *Fact) lineResult {
	verb, _ := parseShellCommand(text)
	isTruncated := verb != "" || len(s.unfinished) > maxAnswerLines
	s.unfinished = append(s.unfinished, text)
	s.openBrackets += bracketBalance(text)
	if s.openBrackets > 0 && !isTruncated {
		return lineResult{kind: "ZooKeeper: parts of answers"}
	}
	whole := strings.Join(s.unfinished, "")
	s.unfinished = nil
	s.unfinishedLine = 0
	s.openBrackets = 0
	// The line that cut the answer short may be a new command, which must not be lost.
	if isTruncated {
		result := s.readLineWithPath(text, f)
		result.kind = shellCommands
		result.isDamaged = true
		return result
	}
	result := s.readAnswer(whole, f)
	result.quote = whole
	result.kind = cmp.Or(result.kind, "ZooKeeper: parts of answers")
	return result
}
