package main

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// This file lists what newcomers type when they guess, and what they mean. command_line.go applies it.
//
// A guess is only looked up where the command line would otherwise be an error, so no entry changes the meaning
// of a valid one. Guesses are not part of the interface: help and completion do not offer them.

// guess is an entry of the tables below. The first entry that matches is used.
type guess struct {
	// in lists the commands to which it applies. If it is empty, that is every command with the flag in means.
	in string
	// typed lists the flags or words that the user may have typed.
	typed string
	// when, if not nil, must accept the value: the word that follows. The value is then replaced too.
	when func(value string) bool
	// means is the replacement. See expand for its placeholders.
	means string
	// advice is set if the meaning is not certain enough to act on. The user then gets this text, followed by the
	// corrected command line. If several entries with advice match, all are offered.
	advice string
}

// commandGuesses apply to the word that follows a command, where a subcommand or a help topic belongs.
var commandGuesses = []guess{
	{in: "stalemate", typed: "verify validate analyze analyse", means: "check"},
	{in: "stalemate", typed: "test", when: isRecording, means: "check {value}"},
	{in: "stalemate", typed: "test", means: "run"},
	{in: "stalemate", typed: "list ls show", when: oneOf("faults troubles levels models anomalies fields systems"), means: "help {value}"},
	{in: "stalemate", typed: "list ls show", when: oneOf("runs"), means: "serve", advice: adviceOnListing},
	{in: "stalemate", typed: "list ls runs results history", when: isMissing, means: "serve", advice: adviceOnListing},
	{in: "stalemate", typed: "show status", when: isMissing, means: "check " + latestRun},
	{in: "stalemate", typed: "show inspect explain", means: "check"},
	{in: "stalemate", typed: "view open browse web ui", means: "serve"},
	{in: "stalemate", typed: "export", means: "report"},
	{in: "stalemate", typed: "fuzz", means: "hunt"},
	{in: "stalemate", typed: "monitor", means: "watch"},
	{in: "stalemate", typed: "systems", means: "help run"},
	{in: "stalemate", typed: "install get download", means: "doctor --get {value}", advice: "To download a server:"},
	{in: "help", typed: "fault nemesis", means: "faults"},
	{in: "help", typed: "trouble", means: "troubles"},
	{in: "help", typed: "exit-code exitcodes exit exit-status codes", means: "exit-codes"},
	{in: "help", typed: "systems compose docker paths", means: "run"},
	{in: "help", typed: "history histories formats input", means: "check"},
	{in: "help", typed: "reports", means: "report"},
	{in: "help", typed: "consistency require promises", means: "levels"},
	{in: "help", typed: "ci fail-on stalemate.yaml", means: "policy"},
	{in: "help", typed: "config experiment", means: "settings"},
	{in: "run hunt watch", typed: "zk", means: "zookeeper"},
	{in: "run hunt watch", typed: "pg postgresql", means: "postgres"},
	{in: "run hunt", typed: "kafka-zookeeper", means: "kafka-zk"},
	{in: "run hunt watch", typed: "--system --db --config --file -f", when: isGiven, means: "{value}"},
}

const adviceOnListing = `"stalemate check store/*/latest" prints a line for the latest run of each experiment. To list all runs in a browser:`

// flagGuesses apply to flags that the command does not have.
var flagGuesses = slices.Concat(reportFlagGuesses(), []guess{
	{typed: "--duration --time-limit --runtime --run-time --seconds --for -t -d", means: "--time {value}"},
	{typed: "--nodes --servers --members --brokers --node-count --cluster-size -n", when: isNumber, means: "--size {value}"},
	{typed: "--nodes --servers --hosts --endpoints --address --bootstrap-server --bootstrap-servers", means: "--addr {value}"},
	{typed: "--concurrency --threads", means: "--clients {value}"},
	{typed: "--nemesis --fault --inject --chaos", means: "--faults {value}"},
	{typed: "--reads --read-path --path --paths", means: "--read {value}"},
	{typed: "--troubles", means: "--trouble {value}"},
	{typed: "--compose-file --docker-compose", means: "--compose {value}"},
	{typed: "--file --config -f", when: isComposeFile, means: "--compose {value}", advice: "To test the cluster of this Compose file:"},
	{typed: "--docker", means: "--on docker"},
	{typed: "--max-lag --max-stale --staleness", means: "--max-staleness {value}"},
	{in: "check report", typed: "--allow-lag --lag", means: "--require ordered-lag --max-staleness {value}", advice: "To allow replicas to lag by this much:"},
	{typed: "--level --consistency --consistency-level --consistency-model --expect --promise", means: "--require {value}"},
	{typed: "--fail --fail-if", means: "--fail-on {value}"},
	{typed: "--details --debug", means: "--verbose"},
	{typed: "--input-format", means: "--history-format {value}"},
	{in: "check convert", typed: "--input-format --history-format", means: "--format {value}"},
	{in: "check report convert", typed: "--file --input --history --run -f -i", means: "{value}"},
	{in: "check report logs", typed: "--store", means: "{value}/latest"},
	{typed: "--fields --map --columns", means: "--field {value}"},
	{in: "check", typed: "--key", when: isGiven, means: "--report html=report.html", advice: "All keys are always checked. To look at one, write the report and choose the key above its timeline:"},
	{in: "report", typed: "--key", when: isGiven, advice: "A report has all keys. To look at one, choose it above the timeline:"},
	{typed: "--key --key-field", means: "--field key={value}", advice: "To name the field that holds the key:"},
	{typed: "--node --node-field", means: "--field node={value}", advice: "To name the field that holds the server:"},
	{typed: "--config", means: "--policy {value}", advice: "For a file with requirements:"},
	{typed: "--config", means: "--mapping {value}", advice: "For a file that says how to read the history:"},
	{typed: "--port -p", means: "--listen 127.0.0.1:{value}"},
	{typed: "--addr --address --bind", means: "--listen {value}"},
	{typed: "--dir --store-dir --output-dir --out-dir", means: "--store {value}"},
	{typed: "--out --output -o", when: isFolderName, means: "--store {value}", advice: "To keep the run in this folder:"},
})

// reportFlagGuesses returns the guesses about reports. The command report has --format and --output,
// and the other commands have --report FORMAT=FILE.
func reportFlagGuesses() []guess {
	all := []guess{
		{in: "report", typed: "--report", when: isPair, means: "--format {before} --output {after}"},
		{in: "report convert", typed: "--out --report", means: "--output {value}"},
		{in: "report", typed: "--json", means: "--format json"}, // never with a file, since that may be the history
		{in: "hunt", typed: "--output -o", means: "--out {value}"},
		{typed: "--output --out -o --format --output-format", when: oneOf("json"), means: "--json"},
		{typed: "--output --out -o --format --output-format", when: isReportFormat, means: "--report {value}", advice: adviceOnReports},
		{typed: "--output --out -o", when: isReportFile, means: "--report {format}={value}"},
		{in: "check diff", typed: "--output --out -o", when: isGiven, means: "--report markdown={value}", advice: "This file's name does not tell the format. For Markdown:"},
	}
	for _, format := range slices.Sorted(maps.Keys(reportFormats)) {
		typed := "--" + format
		if format == "markdown" {
			typed += " --md"
		}
		fitsFormat := func(file string) bool { return formatOfFile(file) == format }
		all = append(all,
			guess{in: "report", typed: typed, when: fitsFormat, means: "--output {value}"},
			guess{in: "report", typed: typed, means: "--format " + format},
			guess{typed: typed, when: fitsFormat, means: "--report " + format + "={value}"},
			guess{typed: typed, means: "--report " + format},
		)
	}
	return all
}

const adviceOnReports = "Reports are written to files:"

// valueGuesses apply to values that a flag of the command would refuse.
var valueGuesses = []guess{
	{typed: "--time --timeout", when: lacksUnit, means: "{flag} {value}s"},
	{typed: "--max-staleness --max-overlap --max-outage --clock-error --floor", when: lacksUnit, means: "{flag} {value}ms", advice: "It needs a unit. For milliseconds:"},
	{typed: "--max-staleness --max-overlap --max-outage --clock-error --floor", when: lacksUnit, means: "{flag} {value}s", advice: "For seconds:"},
	{in: "run", typed: "--nodes", when: isNumber, means: "--size {value}"},
	{typed: "--listen", when: isNumber, means: "--listen 127.0.0.1:{value}"},
	{in: "check", typed: "--format", when: oneOf("html markdown md junit sarif svg"), means: "--report {value}", advice: "--format is the format of the history. " + adviceOnReports},
	{typed: "--report", when: isReportFormat, means: "--report {value}={file}"},
	{typed: "--report", when: oneOf("md"), means: "--report markdown"},
	// In "check --report a.json b.json", a.json may be a history, which must not be overwritten.
	{typed: "--report", when: isJSONFile, means: "--report json={value}", advice: "To write the result to this file:"},
	{typed: "--report", when: isReportFile, means: "--report {format}={value}"},
	{typed: "--fail-on", when: oneOf("split-brain"), means: "--fail-on stale-leader", advice: "To fail if a replaced leader still serves old values:"},
	{typed: "--fail-on", when: oneOf("split-brain"), means: "--fail-on divergence", advice: "To fail if nodes contradict each other:"},
	{typed: "--fail-on", when: oneOf("stale stale-read stale-reads"), means: "--fail-on stale-leader", advice: "To fail on stale reads from a replaced leader:"},
	{typed: "--fail-on", when: oneOf("stale stale-read stale-reads"), means: "--require linearizable", advice: "To fail on any stale read:"},
}

// misleadingValues are valid, but are often typed with another intent. The command runs as typed, and
// the advice follows its output, unless the command line already has the flag in means.
var misleadingValues = []guess{
	{in: "check", typed: "--format", when: oneOf("json"), means: "--json", advice: "--format is the format of the history. To print the result as JSON:"},
	{in: "run", typed: "--timeout", when: isGiven, means: "--time {value}", advice: "--timeout limits only the check. To set how long clients run:"},
}

// synonyms has other names for the names that a flag takes. In these flags, case does not matter either, and _ stands for -.
var synonyms = map[string]map[string]string{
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

// expand returns the words that replace a guess. {flag} and {value} are what was typed, and {before} and {after} are
// the value's parts around "=". {format} is the format of the report that the value names, and {file} is the usual
// file of the format that it names.
func (g guess) expand(flag, value string) (words []string) {
	before, after, _ := strings.Cut(value, "=")
	placeholders := strings.NewReplacer("{flag}", flag, "{value}", value, "{before}", before, "{after}", after,
		"{format}", formatOfFile(value), "{file}", reportFormats[value].file)
	for word := range strings.FieldsSeq(g.means) {
		words = append(words, placeholders.Replace(word))
	}
	return words
}

func (g guess) takesValue() bool { return g.when != nil || strings.Contains(g.means, "{value}") }

// mayMeanCommand reports whether a word is a guess that stands for a command or a help topic.
func mayMeanCommand(word, command string) bool {
	return slices.ContainsFunc(commandGuesses, func(g guess) bool { return hasWord(g.typed, word) && hasWord(g.means, command) })
}

// hasWord reports whether a list that is separated by spaces has a word.
func hasWord(list, word string) bool {
	for each := range strings.FieldsSeq(list) {
		if each == word {
			return true
		}
	}
	return false
}

func oneOf(list string) func(string) bool {
	return func(value string) bool { return hasWord(list, value) }
}

func isGiven(value string) bool   { return value != "" }
func isMissing(value string) bool { return value == "" }
func isPair(value string) bool    { return strings.Contains(value, "=") }

func isNumber(value string) bool {
	_, err := strconv.ParseFloat(value, 64)
	return err == nil && strings.Trim(value, "0123456789.") == ""
}

// lacksUnit reports whether a duration is a bare number. Only 0 needs no unit.
func lacksUnit(value string) bool { return isNumber(value) && value != "0" }

func isReportFormat(value string) bool { return reportFormats[value].file != "" }
func isReportFile(value string) bool   { return !isPair(value) && formatOfFile(value) != "" }
func isJSONFile(value string) bool     { return !isPair(value) && formatOfFile(value) == "json" }
func isFolderName(value string) bool   { return value != "" && formatOfFile(value) == "" }
