package commandline

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
)

// This file lists what newcomers type when they guess at a command, flag or value, and what they
// mean by it. For example, "stalemate verify h.jsonl" means "stalemate check h.jsonl".
// command_line.go applies these tables.
//
// A guess is only looked up where the command line would otherwise be an error, so no entry changes
// the meaning of a valid line. Guesses are not part of the interface: help and completion do not
// offer them.

// guess is an entry of the tables below. Its lists are separated by spaces. The first entry that
// matches decides whether the line is corrected automatically.
type guess struct {
	// commands lists the commands to which the entry applies, where "stalemate" is the root
	// command. If it is empty, the entry applies to every command that has the replacement's flag.
	commands string
	// typed lists the flags or words that the user may have typed.
	typed string
	// accepts, if not nil, must return true for the value, which is the next word on the line. The
	// value is then replaced together with the typed word.
	accepts func(value string) bool
	// replacement has the words to use instead. See expand for its placeholders.
	replacement string
	// advice is set if the meaning is not certain enough to act on. The user then gets this text, followed by the
	// corrected command line. If several entries with advice match, all are offered.
	advice string
}

// commandGuesses apply to the word that follows a command, where a subcommand or a help topic belongs.
var commandGuesses = []guess{
	{commands: "stalemate", typed: "verify validate analyze analyse", replacement: "check"},
	{commands: "stalemate", typed: "test", accepts: mayBeHistoryOrRun, replacement: "check {value}"},
	{commands: "stalemate", typed: "test", replacement: "run"},
	{commands: "stalemate", typed: "list ls show", accepts: oneOf("faults troubles levels models anomalies fields systems"), replacement: "help {value}"},
	{commands: "stalemate", typed: "list ls show", accepts: oneOf("runs"), replacement: "serve", advice: adviceOnListing},
	{commands: "stalemate", typed: "list ls runs results history", accepts: isMissing, replacement: "serve", advice: adviceOnListing},
	{commands: "stalemate", typed: "show status", accepts: isMissing, replacement: "check " + latestRun},
	{commands: "stalemate", typed: "show inspect explain", replacement: "check"},
	{commands: "stalemate", typed: "view open browse web ui", replacement: "serve"},
	{commands: "stalemate", typed: "export", replacement: "report"},
	{commands: "stalemate", typed: "fuzz", replacement: "hunt"},
	{commands: "stalemate", typed: "rerun repeat replay reproduce", accepts: isAnything, replacement: RunWithSchedule, advice: AdviceOnRepeating},
	{commands: "stalemate", typed: "shrink minimize", accepts: isAnything, replacement: RunWithSchedule, advice: adviceOnShrinking},
	{commands: "stalemate", typed: "scenario explore", replacement: "lab {flag}", advice: "It is a command of lab:"},
	{commands: "stalemate", typed: "monitor", replacement: "watch"},
	{commands: "stalemate", typed: "systems", replacement: "help run"},
	{commands: "stalemate", typed: "install get download", replacement: "doctor --get {value}", advice: "To download a server:"},
	{commands: "help", typed: "fault nemesis", replacement: "faults"},
	{commands: "help", typed: "trouble", replacement: "troubles"},
	{commands: "help", typed: "exit-code exitcodes exit exit-status codes", replacement: "exit-codes"},
	{commands: "help", typed: "systems compose docker paths", replacement: "run"},
	{commands: "help", typed: "history histories formats input", replacement: "inputs"},
	{commands: "help", typed: "reports", replacement: "report"},
	{commands: "help", typed: "consistency require promises", replacement: "levels"},
	{commands: "help", typed: "ci fail-on stalemate.yaml", replacement: "policy"},
	{commands: "help", typed: "config experiment", replacement: "settings"},
	{commands: "run hunt watch", typed: "zk", replacement: "zookeeper"},
	{commands: "run hunt watch", typed: "pg postgresql", replacement: "postgres"},
	{commands: "run hunt", typed: "kafka-zookeeper", replacement: "kafka-zk"},
	{commands: "run hunt watch", typed: "--system --db --config --file -f", accepts: isGiven, replacement: "{value}"},
}

const adviceOnListing = `"stalemate check store/*/latest" prints a line for the latest run of each experiment. To list all runs in a browser:`

// How to repeat a run. "stalemate lab replay" gives the same advice in its errors.
const (
	AdviceOnRepeating = "To repeat a simulated run, give its --seed again. On real nodes, add the run's faults to its command:"
	RunWithSchedule   = "run SYSTEM --schedule RUN/schedule.txt"
)

const adviceOnShrinking = `"stalemate hunt" shrinks the failures that it finds. To shrink a run yourself, delete faults from a copy of its schedule, and add that to its command:`

// flagGuesses apply to flags that the command does not have.
var flagGuesses = slices.Concat(reportFlagGuesses(), []guess{
	{typed: "--duration --time-limit --runtime --run-time --seconds --for -t -d", replacement: "--time {value}"},
	{typed: "--nodes --servers --members --brokers --node-count --cluster-size -n", accepts: isNumber, replacement: "--size {value}"},
	{typed: "--nodes --servers --hosts --endpoints --address --bootstrap-server --bootstrap-servers", replacement: "--addr {value}"},
	{typed: "--concurrency --threads", replacement: "--clients {value}"},
	{typed: "--nemesis --fault --inject --chaos", replacement: "--faults {value}"},
	{typed: "--reads --read-path --path --paths", replacement: "--read {value}"},
	{typed: "--replay --rerun", accepts: isAnything, replacement: "--schedule RUN/schedule.txt", advice: AdviceOnRepeating},
	{typed: "--troubles", replacement: "--trouble {value}"},
	{typed: "--compose-file --docker-compose", replacement: "--compose {value}"},
	{typed: "--file --config -f", accepts: isComposeFile, replacement: "--compose {value}", advice: "To test the cluster of this Compose file:"},
	{typed: "--docker", replacement: "--on docker"},
	{typed: "--max-lag --max-stale --staleness", replacement: "--max-staleness {value}"},
	{commands: "check report", typed: "--allow-lag --lag", replacement: "--require ordered-lag --max-staleness {value}", advice: "To allow replicas to lag by this much:"},
	{typed: "--level --consistency --consistency-level --consistency-model --expect --promise", replacement: "--require {value}"},
	{typed: "--fail --fail-if", replacement: "--fail-on {value}"},
	{typed: "--details --debug", replacement: "--verbose"},
	{typed: "--input-format", replacement: "--history-format {value}"},
	{commands: "check convert", typed: "--input-format --history-format", replacement: "--format {value}"},
	{commands: "check report convert", typed: "--file --input --history --run -f -i", replacement: "{value}"},
	{commands: "report logs", typed: "--store", replacement: "{value}/latest"},
	// check takes several arguments, so in "check a.jsonl --store out" this would add a run to the result.
	{commands: "check", typed: "--store", replacement: "{value}/latest", advice: "check stores no runs. To check the latest run in this folder:"},
	{typed: "--fields --map --columns", replacement: "--field {value}"},
	{commands: "check", typed: "--key", accepts: isGiven, replacement: "--report html=report.html", advice: "All keys are always checked. To look at one, write the report and choose the key above its timeline:"},
	{commands: "report", typed: "--key", accepts: isGiven, advice: "A report has all keys. To look at one, choose it above the timeline:"},
	{typed: "--key --key-field", replacement: "--field key={value}", advice: "To name the field that holds the key:"},
	{typed: "--node --node-field", replacement: "--field node={value}", advice: "To name the field that holds the server:"},
	{typed: "--config", replacement: "--policy {value}", advice: "For a file with requirements:"},
	{typed: "--config", replacement: "--mapping {value}", advice: "For a file that says how to read the history:"},
	{commands: "serve", typed: "--port -p", replacement: "--listen 127.0.0.1:{value}"},
	{commands: "watch", typed: "--port -p", replacement: "--listen 127.0.0.1:{value}", advice: "A server's port belongs in --addr, as HOST:PORT. To serve metrics on this port:"},
	{typed: "--addr --address --bind", replacement: "--listen {value}"},
	{typed: "--dir --store-dir --output-dir --out-dir", replacement: "--store {value}"},
	{typed: "--out --output -o", accepts: isFolderName, replacement: "--store {value}", advice: "To keep the run in this folder:"},
})

// reportFlagGuesses returns the guesses about output formats and files. They differ by command,
// because "stalemate report" has --format and --output, while the other commands have --report
// FORMAT=FILE.
func reportFlagGuesses() []guess {
	all := []guess{
		{commands: "report", typed: "--report", accepts: isPair, replacement: "--format {before} --output {after}"},
		{commands: "report convert", typed: "--out --report", replacement: "--output {value}"},
		{commands: "report", typed: "--json", replacement: "--format json"}, // a .json file after it may be the history, so it is never the output
		{commands: "hunt", typed: "--output -o", replacement: "--out {value}"},
		{typed: "--output --out -o --format --output-format", accepts: oneOf("json"), replacement: "--json"},
		{typed: "--output --out -o --format --output-format", accepts: isReportFormat, replacement: "--report {value}", advice: adviceOnReports},
		{typed: "--output --out -o", accepts: isReportFile, replacement: "--report {format}={value}"},
		{commands: "check run", typed: "--output --out -o", accepts: isUnsupportedFile, replacement: "--report svg={svg}", advice: adviceOnPictures},
		{commands: "check diff", typed: "--output --out -o", accepts: isGiven, replacement: "--report markdown={value}", advice: "This file's name does not tell the format. For Markdown:"},
	}
	for _, format := range slices.Sorted(maps.Keys(cli.ReportFormats)) {
		typed := "--" + format
		if format == "markdown" {
			typed += " --md"
		}
		fitsFormat := func(file string) bool { return cli.FormatOfFile(file) == format }
		all = append(all,
			guess{commands: "report", typed: typed, accepts: fitsFormat, replacement: "--output {value}"},
			guess{commands: "report", typed: typed, replacement: "--format " + format},
			guess{typed: typed, accepts: fitsFormat, replacement: "--report " + format + "={value}"},
			guess{typed: typed, replacement: "--report " + format},
		)
	}
	return all
}

const (
	adviceOnReports  = "Reports are written to files:"
	adviceOnPictures = "The only format for a picture is SVG:"
)

// valueGuesses apply to values that a flag of the command would refuse.
var valueGuesses = []guess{
	{typed: "--time --timeout", accepts: lacksUnit, replacement: "{flag} {value}s"},
	{typed: "--max-staleness --max-overlap --max-outage --clock-error --floor", accepts: lacksUnit, replacement: "{flag} {value}ms", advice: "It needs a unit. For milliseconds:"},
	{typed: "--max-staleness --max-overlap --max-outage --clock-error --floor", accepts: lacksUnit, replacement: "{flag} {value}s", advice: "For seconds:"},
	{commands: "run", typed: "--nodes", accepts: isNumber, replacement: "--size {value}"},
	{typed: "--listen", accepts: isNumber, replacement: "--listen 127.0.0.1:{value}"},
	{commands: "check", typed: "--format", accepts: oneOf("html markdown md junit sarif svg"), replacement: "--report {value}", advice: "--format is the format of the history. " + adviceOnReports},
	{typed: "--report", accepts: isReportFormat, replacement: "--report {value}={file}"},
	{typed: "--report", accepts: oneOf("md"), replacement: "--report markdown"},
	// In "check --report a.json b.json", a.json may be a history, which must not be overwritten.
	{typed: "--report", accepts: isJSONFile, replacement: "--report json={value}", advice: "To write the result to this file:"},
	{typed: "--report", accepts: isReportFile, replacement: "--report {format}={value}"},
	{commands: "check run", typed: "--report", accepts: isUnsupportedFile, replacement: "--report svg={svg}", advice: adviceOnPictures},
	{typed: "--fail-on", accepts: oneOf("split-brain"), replacement: "--fail-on stale-leader", advice: "To fail if a replaced leader still serves old values:"},
	{typed: "--fail-on", accepts: oneOf("split-brain"), replacement: "--fail-on divergence", advice: "To fail if nodes contradict each other:"},
	{typed: "--fail-on", accepts: oneOf("stale stale-read stale-reads"), replacement: "--fail-on stale-leader", advice: "To fail on stale reads from a replaced leader:"},
	{typed: "--fail-on", accepts: oneOf("stale stale-read stale-reads"), replacement: "--require linearizable", advice: "To fail on any stale read:"},
}

// misleadingValues are valid, but are often typed with another intent. The command runs as typed, and
// the advice follows its output, unless the command line already has the replacement's flag.
var misleadingValues = []guess{
	{commands: "check", typed: "--format", accepts: oneOf("json"), replacement: "--json", advice: "--format is the format of the history. To print the result as JSON:"},
	{commands: "run", typed: "--timeout", accepts: isGiven, replacement: "--time {value}", advice: "--timeout limits only the check. To set how long clients run:"},
}

// IsGuessedCommand reports whether commandGuesses has an entry for a word after a command. No real
// subcommand may have such a name.
func IsGuessedCommand(parent *cobra.Command, word string) bool {
	return slices.ContainsFunc(commandGuesses, func(g guess) bool {
		applies := hasWord(g.commands, parent.Name()) || (g.commands == "help" && !parent.HasParent())
		return applies && hasWord(g.typed, word)
	})
}

// Synonyms maps a flag's name to the alternative spellings of its values, and each of them to the
// real value. The values of all flags listed here, even with an empty map, are also passed through
// normalizeName.
var Synonyms = map[string]map[string]string{
	"fail-on": {
		"stale-leaders": "stale-leader", "stale-leader-reads": "stale-leader", "divergent": "divergence",
		"lost-write": "lost-writes", "data-loss": "lost-writes",
	},
	"require": {
		"linearizability": "linearizable", "serializability": "serializable", "strict-serializability": "strict-serializable",
		"sequential-consistency": "sequential", "causal-consistency": "causal", "eventual-consistency": "eventual",
	},
	"model":   {"kv": "key-value", "cas": "cas-register", "lock": "mutex"},
	"faults":  {"network-partition": "partition", "split-brain": "isolate-leader", "crash": "kill", "crash-leader": "kill-leader", "latency": "slow-link"},
	"trouble": {},
	"format":  {"md": "markdown", "ndjson": "jsonl"},
	"on":      {"simulator": "sim", "simulation": "sim", "containers": "docker", "processes": "local"},
	"get":     {"zk": "zookeeper"},
}

// expand returns the words of the replacement, with these placeholders filled in:
//
//	{flag}, {value}    the typed flag and its value
//	{before}, {after}  the parts of the value around "="
//	{format}           the report format, if the value is a file: html for a.html
//	{file}             the default file, if the value is a report format: report.html for html
//	{svg}              the value as the name of an SVG file: a.svg for a.png
func (g guess) expand(flag, value string) (words []string) {
	before, after, _ := strings.Cut(value, "=")
	placeholders := strings.NewReplacer("{flag}", flag, "{value}", value, "{before}", before, "{after}", after,
		"{format}", cli.FormatOfFile(value), "{file}", cli.ReportFormats[value].File, "{svg}", cli.SVGName(value))
	for word := range strings.FieldsSeq(g.replacement) {
		words = append(words, placeholders.Replace(word))
	}
	return words
}

// takesValue reports whether the entry replaces the value too, and not only the typed word.
func (g guess) takesValue() bool {
	return g.accepts != nil || strings.Contains(g.replacement, "{value}")
}

// MayMeanCommand reports whether a word may be corrected to the given command or help topic, as
// "test" is to "run". New needs to know this in advance, because it builds the subcommands
// for systems only if the command line uses them.
func MayMeanCommand(word, command string) bool {
	return slices.ContainsFunc(commandGuesses, func(g guess) bool { return hasWord(g.typed, word) && hasWord(g.replacement, command) })
}

// hasWord reports whether a space-separated list contains a word.
func hasWord(list, word string) bool {
	return slices.Contains(strings.Fields(list), word)
}

func oneOf(list string) func(string) bool {
	return func(value string) bool { return hasWord(list, value) }
}

func isAnything(string) bool      { return true }
func isGiven(value string) bool   { return value != "" }
func isMissing(value string) bool { return value == "" }
func isPair(value string) bool    { return strings.Contains(value, "=") }

func isNumber(value string) bool {
	_, err := strconv.ParseFloat(value, 64)
	return err == nil && strings.Trim(value, "0123456789.") == ""
}

// lacksUnit reports whether a duration is a bare number. Only 0 needs no unit.
func lacksUnit(value string) bool { return isNumber(value) && value != "0" }

func isReportFormat(value string) bool { return cli.ReportFormats[value].File != "" }
func isReportFile(value string) bool   { return !isPair(value) && cli.FormatOfFile(value) != "" }
func isJSONFile(value string) bool     { return !isPair(value) && cli.FormatOfFile(value) == "json" }
func isFolderName(value string) bool   { return value != "" && cli.FormatOfFile(value) == "" }

func isUnsupportedFile(value string) bool {
	return !isPair(value) && cli.HasUnsupportedExtension(value)
}
