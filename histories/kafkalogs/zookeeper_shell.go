package kafkalogs

import (
	"slices"
	"strings"
)

var (
	shellPrompt = lazyRegexp(`\[zk: ([^\s(]+)\(\w+\) (\d+)\] *`)
	// shellCommand matches a command with a path. It may also be an argument of zookeeper-shell, or be piped into it.
	shellCommand = lazyRegexp(`(?:^|[\s"'])(get|ls2?|stat|set|create|delete|deleteall|rmr)(?: +-\w(?: +\d+)?)* +["']?(/[^\s"']*)`)
	// barePath matches a path that a script has printed above or before the data of its znode.
	barePath     = lazyRegexp(`/brokers/(?:topics|ids)[\w./-]*`)
	shellFailure = lazyRegexp(`(Node does not exist|Insufficient permission|Authentication is not valid) ?: (/\S*)`)
	childList    = lazyRegexp(`^(?:\S+ +)?\[([\w., -]*)\](?:cZxid.*)?$`)
)

const (
	shellCommands = "ZooKeeper: paths"
	// maxAnswerLines limits an answer that jq or a terminal has spread over several lines.
	maxAnswerLines = 100_000
)

// zooKeeperShell reads a transcript of ZooKeeper's shell. It pairs each answer with its command, and passes both on
// to znodeCopies. A transcript may hold passwords and SCRAM data, so only lines about /brokers are ever quoted.
type zooKeeperShell struct {
	// isDetected is set once a line has shown that the text is such a transcript.
	isDetected bool
	copies     znodeCopies
	// pending are the commands without an answer. Only the last one counts, unless isBatch is set: then all were given
	// before the shell started, as in a here-document, and their answers follow in order.
	pending []shellRequest
	isBatch bool
	// nextPrompt is the lowest number that the next prompt of the same session can have.
	nextPrompt int32
	// unfinished has the lines of an answer whose brackets are still open. unfinishedLine is the first of them, or 0.
	unfinished     []string
	unfinishedLine int
	openBrackets   int
}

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

func (s *zooKeeperShell) readLine(text string, f *Fact) lineResult {
	if strings.HasPrefix(text, "addauth ") {
		s.isDetected = true
	}
	if server, isBanner := strings.CutPrefix(text, "Connecting to "); isBanner && !strings.Contains(server, " ") {
		s.isDetected = true
		s.isBatch = len(s.pending) > 1
		s.nextPrompt = 0
		s.copies.beginSession(server)
		return lineResult{}
	}
	if strings.Contains(text, "[zk: ") {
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
	// In a batch, a version may also be the answer to a "stat" of another znode.
	if _, version, found := strings.Cut(text, "dataVersion = "); found && !s.isBatch && s.copies.lastState != nil {
		s.copies.setVersion(number(version))
	}
	return s.readAnswer(text, f)
}

// readPrompt returns the text after the prompt.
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

// readLineWithPath reads a command, an error, or a path that stands for a "get". The data may follow on the same line.
func (s *zooKeeperShell) readLineWithPath(text string, f *Fact) lineResult {
	beforeData, _, hasData := strings.Cut(text, "{")
	if strings.Contains(beforeData, ": /") {
		if m := shellFailure().FindStringSubmatch(beforeData); m != nil {
			return s.readFailure(m[1], parseZnode(m[2]), text, f)
		}
	}
	verb, path := parseShellCommand(beforeData)
	if path == "" {
		return lineResult{}
	}
	s.isDetected = s.isDetected || verb != ""
	s.copies.lastState = nil
	node := parseZnode(path)
	switch {
	case hasData:
		return s.copies.recordData(node, text, verb == "set", f)
	case verb == "deleteall" || verb == "rmr" || (verb == "delete" && node.kind == stateZnode):
		return s.copies.recordMissing(node, text, f)
	case verb == "" || verb == "get" || strings.HasPrefix(verb, "ls"):
		if s.isBatch || verb == "" {
			s.pending = nil
		}
		s.isBatch = false
		s.pending = append(s.pending, shellRequest{strings.HasPrefix(verb, "ls") || (verb == "" && node.isFolder()), node})
	}
	return lineResult{kind: shellCommands}
}

// parseShellCommand returns the command in a text. The verb is empty for a path alone, and both are empty if there is no path.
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

func (s *zooKeeperShell) readFailure(message string, node znode, text string, f *Fact) lineResult {
	s.isDetected = true
	position := slices.IndexFunc(s.pending, func(r shellRequest) bool { return r.znode == node })
	if s.isBatch && position >= 0 {
		s.pending = slices.Delete(s.pending, position, position+1)
	} else if !s.isBatch {
		s.pending = nil
	}
	if message == "Node does not exist" {
		return s.copies.recordMissing(node, text, f)
	}
	return s.copies.recordRefusal(node, message, f)
}

// readAnswer reads a line that may be the answer to a pending command.
func (s *zooKeeperShell) readAnswer(text string, f *Fact) lineResult {
	if len(s.pending) == 0 {
		return lineResult{}
	}
	isAboutBrokers := s.isBatch || s.pending[len(s.pending)-1].znode.kind != otherZnode
	if isAboutBrokers && bracketBalance(text) > 0 && (text[0] == '{' || text[0] == '[') {
		s.unfinishedLine = f.Line
		return s.continueAnswer(text, f)
	}
	if m := childList().FindStringSubmatch(text); m != nil {
		node, found := s.takeRequest(func(r shellRequest) bool { return r.isList })
		if found {
			return s.copies.recordChildren(node, strings.FieldsFunc(m[1], func(c rune) bool { return c == ',' || c == ' ' }), text, f)
		}
	}
	if !strings.Contains(text, "{") {
		return lineResult{}
	}
	kind := kindOfData(text)
	node, found := s.takeRequest(func(r shellRequest) bool { return !r.isList && r.znode.kind == kind })
	if !found || kind == otherZnode {
		return lineResult{}
	}
	return s.copies.recordData(node, text, false, f)
}

// takeRequest removes the command to which an answer belongs, and returns its znode.
func (s *zooKeeperShell) takeRequest(fits func(shellRequest) bool) (node znode, found bool) {
	if !s.isBatch {
		s.pending = s.pending[len(s.pending)-1:]
	}
	position := slices.IndexFunc(s.pending, fits)
	if position < 0 {
		return znode{}, false
	}
	node = s.pending[position].znode
	s.pending = slices.Delete(s.pending, position, position+1)
	return node, true
}

func bracketBalance(text string) int {
	return strings.Count(text, "{") + strings.Count(text, "[") - strings.Count(text, "}") - strings.Count(text, "]")
}

// continueAnswer adds a line to an answer that has several, and reads the answer if it is complete.
func (s *zooKeeperShell) continueAnswer(text string, f *Fact) lineResult {
	verb, _ := parseShellCommand(text)
	wasCut := verb != "" || len(s.unfinished) > maxAnswerLines
	s.unfinished = append(s.unfinished, text)
	s.openBrackets += bracketBalance(text)
	if s.openBrackets > 0 && !wasCut {
		return lineResult{kind: "ZooKeeper: parts of answers"}
	}
	whole := strings.Join(s.unfinished, "")
	s.unfinished = nil
	s.unfinishedLine = 0
	s.openBrackets = 0
	if wasCut {
		result := s.readLineWithPath(text, f)
		result.kind = shellCommands
		result.isDamaged = true
		return result
	}
	result := s.readAnswer(whole, f)
	result.quote = whole
	if result.kind == "" {
		result.kind = "ZooKeeper: parts of answers"
	}
	return result
}
