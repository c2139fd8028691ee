package folders

import (
	"bytes"
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Test is what a run of Jepsen or Maelstrom records of its workload and options. The verdict
// in results.edn is never read.
type Test struct {
	// Workload describes the test and where it is recorded, if that settles anything below.
	Workload string
	Model    checker.Model
	Level    verdicts.Level
	// Keyed is set if values are [key value].
	Keyed bool
	// Stateless is set if there is nothing that could be inconsistent.
	Stateless bool
	// FinalReads is how many reads end the history, after the system had time to settle. It is 0
	// if that is not known.
	FinalReads int
	// Notes say what the folder leaves open.
	Notes []string

	pollsInText bool // only history.txt has the results of the last polls
}

// Promises reports whether the test changes how its history is checked.
func (t Test) Promises() bool { return t.Workload != "" }

// maelstromWorkloads has what the checker of each workload requires. Sets use Jepsen's set-full,
// which allows stale reads, and counters examine only the final reads. Transactions have
// Maelstrom's default for --consistency-models.
var maelstromWorkloads = map[string]Test{
	"echo":            {Stateless: true},
	"unique-ids":      {Model: checker.UniqueIDs},
	"broadcast":       {Model: checker.Set, Level: verdicts.Eventual},
	"g-set":           {Model: checker.Set, Level: verdicts.Eventual},
	"g-counter":       {Model: checker.Counter, Level: verdicts.Eventual},
	"pn-counter":      {Model: checker.Counter, Level: verdicts.Eventual},
	"lin-kv":          {Model: checker.CASRegister, Level: verdicts.Linearizable, Keyed: true},
	"kafka":           {Model: checker.Log, Level: verdicts.ExactlyOnce, pollsInText: true},
	"txn-list-append": {Model: checker.ListAppend, Level: verdicts.StrictSerializable},
	"txn-rw-register": {Model: checker.RWRegister, Level: verdicts.StrictSerializable},
}

// TestIn returns what the folder of a run records. Anything that it leaves open stays at the
// defaults, which are the strictest.
func TestIn(dir string) Test {
	log := parseLog(readSome(dir, logFile))
	results := readSome(dir, resultsFile)
	has := func(keys ...string) bool {
		return !slices.ContainsFunc(keys, func(key string) bool { return !bytes.Contains(results, []byte(":"+key+" ")) })
	}
	workload := log.maelstromWorkload()
	source := logFile
	if log.isEmpty() && (has("net", "servers", "msg-count") || IsFolder(filepath.Join(dir, "node-logs"))) {
		workload = filepath.Base(filepath.Dir(resolvePath(dir)))
		source = "the name of the test's folder"
		for key, name := range map[string]string{"stable-count": "g-set", "acceptable": "pn-counter", "worst-realtime-lag": "kafka"} {
			if has(key, "servers") && maelstromWorkloads[workload].Model != maelstromWorkloads[name].Model {
				workload = name
				source = "the fields of " + resultsFile
			}
		}
	}
	t, maelstrom := maelstromWorkloads[workload]
	models := log.optionValues("consistency-models", "expected-consistency-model")
	switch {
	case maelstrom:
		t.Workload = fmt.Sprintf("Maelstrom's workload %s, according to %s", workload, source)
		if t.Level == verdicts.Eventual && results != nil { // only a test that ended has results
			t.FinalReads = log.clientCount()
		}
		if t.Level != verdicts.StrictSerializable {
			models = nil // the option has a default, but only transactions use it
		}
	case has("recovered-count", "unexpected-count", "duplicated-count"):
		return Test{Workload: "Jepsen's total-queue, according to the fields of " + resultsFile, Model: checker.MessageQueue, Level: verdicts.AtLeastOnce}
	case has("stable-count", "never-read-count"):
		t.Notes = []string{"Jepsen's set-full may allow stale reads, and the folder does not say whether it did; if so, set --require eventual"}
		return t
	}
	if len(models) == 0 {
		return t
	}
	if level, ok := levelOf(models); ok {
		t.Level = level
		t.Workload = cmp.Or(t.Workload, "a test of Jepsen, according to "+logFile) + ", with " + strings.Join(models, " and ")
	} else {
		t.Notes = []string{fmt.Sprintf("the test asks for %s, which is not one of our levels, so the strictest applies; choose another with --require", strings.Join(models, " and "))}
	}
	return t
}

// elleNames has the levels for which Elle has another name too.
var elleNames = map[string]verdicts.Level{
	"strong-serializable": verdicts.StrictSerializable, "PL-SS": verdicts.StrictSerializable,
	"PL-3": verdicts.Serializable, "conflict-serializable": verdicts.Serializable,
	"PL-2.99": verdicts.RepeatableRead, "PL-SI": verdicts.SnapshotIsolation,
	"PL-2": verdicts.ReadCommitted, "PL-1": verdicts.ReadUncommitted, "prefix": verdicts.PrefixConsistent,
}

// levelOf returns the one of Elle's models that implies all the others.
func levelOf(models []string) (verdicts.Level, bool) {
	var levels []verdicts.Level
	for _, name := range models {
		level := cmp.Or(elleNames[name], verdicts.Level(name))
		if checker.ListAppend.Ask(level) != nil {
			return "", false
		}
		levels = append(levels, level)
	}
	for _, level := range levels {
		if !slices.ContainsFunc(levels, func(other verdicts.Level) bool { return !level.Implies(other) }) {
			return level, true
		}
	}
	return "", false
}

// readSome returns the beginning of a file of a run, or nothing.
func readSome(dir, name string) []byte {
	const maxBytes = 1 << 20
	for _, name := range compressedToo(name) {
		path := filepath.Join(dir, name)
		if _, why := readHead(path); why == "" {
			some, _ := readFirstBytes(path, maxBytes)
			return some
		}
	}
	return nil
}

// testLog is how Jepsen's log describes a test. Either part may be missing.
type testLog struct {
	words   []string // of the command line
	testMap string   // printed for people, so it is not valid EDN
}

func parseLog(text []byte) (l testLog) {
	log := strings.ReplaceAll(string(text), "\r", "")
	if _, rest, ok := strings.Cut(log, "Command line:\n"); ok {
		line, _, _ := strings.Cut(rest, "\n")
		l.words = shellWord.FindAllString(line, -1)
	}
	_, rest, _ := strings.Cut(log, "Running test:\n")
	end := 0
	for line := range strings.Lines(rest) {
		if line[0] != '{' && line[0] != ' ' {
			break
		}
		end += len(line)
	}
	l.testMap = rest[:end]
	return l
}

var (
	shellWord = regexp.MustCompile(`"(\\.|[^"\\])*"|\S+`)
	// topEntry matches a key of the outermost map, if its value is a number, a keyword or a
	// collection of keywords.
	topEntry   = regexp.MustCompile(`(?m)^(?: ?\{| ):([\w-]+)\s+(\d+|:[\w.-]+|(?:[\[(]|#\{)[\s,:\w.-]*[\])}])`)
	optionWord = regexp.MustCompile(`[\w.-]+`)
)

func (l testLog) isEmpty() bool { return l.words == nil && l.testMap == "" }

// optionValues returns the values of the first of some options that the test has. The map has
// the defaults too, so it counts before the command line.
func (l testLog) optionValues(names ...string) []string {
	entries := topEntry.FindAllStringSubmatch(l.testMap, -1)
	for _, name := range names {
		if i := slices.IndexFunc(entries, func(e []string) bool { return e[1] == name }); i >= 0 {
			return optionWord.FindAllString(entries[i][2], -1)
		}
	}
	for _, name := range names {
		if value := l.flagValue("--" + name); value != "" {
			return optionWord.FindAllString(value, -1)
		}
	}
	return nil
}

// flagValue returns the last value that the command line gives to a flag with one of these names.
func (l testLog) flagValue(names ...string) (value string) {
	for i, word := range l.words {
		switch name, attached, ok := strings.Cut(strings.Trim(word, `"`), "="); {
		case word == "--": // the rest is for the nodes
			return value
		case !slices.Contains(names, name):
		case ok:
			value = attached
		case i+1 < len(l.words):
			value = strings.Trim(l.words[i+1], `"`)
		}
	}
	return value
}

// clientCount returns how many clients worked at once, or 0. On the command line, 2n means two for
// each node, and the default is 1n.
func (l testLog) clientCount() int {
	count, perNode := strings.CutSuffix(cmp.Or(strings.Join(l.optionValues("concurrency"), ""), "1n"), "n")
	n, _ := strconv.Atoi(count)
	if perNode {
		nodes, _ := strconv.Atoi(l.flagValue("--node-count"))
		n *= nodes
	}
	return n
}

// maelstromWorkload returns the workload if the test is Maelstrom's, or "".
func (l testLog) maelstromWorkload() string {
	named := l.flagValue("-w", "--workload")
	if recorded := l.optionValues("workload"); len(recorded) == 1 && strings.Contains(l.testMap, ":workload") {
		named = recorded[0]
	}
	_, known := maelstromWorkloads[named]
	switch {
	case strings.Contains(l.testMap, "[maelstrom."):
		return named
	case strings.Contains(l.testMap, "#object["): // of another program
		return ""
	case known && (l.flagValue("--bin") != "" || l.words == nil):
		return named
	case named == "" && l.flagValue("--bin") != "" && l.flagValue("--node-count") != "":
		return "lin-kv" // the default
	}
	return ""
}
