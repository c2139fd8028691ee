package kafkalogs

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// This file finds the log statements in Kafka's source, and makes up a line for each.

// piece is a text of a statement, and the expression that follows it. The last piece has none.
type piece struct{ text, expression string }

// beginsStatement matches a call of a logger, and a variable that gets a message for one.
var beginsStatement = regexp.MustCompile(`\b(trace|debug|info|warn|error|fatal)\(|val \w*Message = `)

// statementsIn returns the log statements in a Scala or Java source file.
func statementsIn(source string) (all [][]piece) {
	for _, at := range beginsStatement.FindAllStringIndex(source, -1) {
		if pieces := piecesOf(firstArgument(source[at[1]:])); len(wordsOf(pieces)) > len("*: *") {
			all = append(all, pieces)
		}
	}
	return all
}

const interpolation = `\$\{(?:[^{}]|\{[^{}]*\})*\}`

var (
	token       = regexp.MustCompile(`^(?s:s?"(?:` + interpolation + `|\\.|[^"\\])*"|\+\s*|\n\s*\+|.)`)
	placeholder = regexp.MustCompile(interpolation + `|\$\w+|%[sd]|\{\}`)
)

// firstArgument joins the strings that are added up at the beginning of some code. Each other term becomes "{}".
func firstArgument(code string) (template string) {
	code = strings.TrimLeft(code, "( \n")
	depth := 0
	beginsTerm := true
	for code != "" {
		t := token.FindString(code)
		code = code[len(t):]
		switch {
		case depth == 0 && strings.Contains("),\n", t):
			return template
		case t == "(":
			depth++
		case t == ")":
			depth--
		case depth > 0, t == " ":
		case strings.TrimSpace(t) == "+":
			beginsTerm = true
		case beginsTerm && len(t) > 1:
			template += t[strings.IndexByte(t, '"')+1 : len(t)-1]
			beginsTerm = false
		case beginsTerm:
			template += "{}"
			beginsTerm = false
		}
	}
	return template
}

func piecesOf(template string) (pieces []piece) {
	expressions := append(placeholder.FindAllString(template, -1), "")
	for i, text := range placeholder.Split(template, -1) {
		pieces = append(pieces, piece{text, expressions[i]})
	}
	return pieces
}

// wordsOf returns a statement with a star for each value, which is the same whatever its variables are called.
func wordsOf(pieces []piece) string {
	var texts []string
	for _, p := range pieces {
		texts = append(texts, p.text)
	}
	return strings.Join(texts, "*")
}

const madeUpState = "(topicName='t', partitionIndex=0, leader=2, leaderEpoch=4, isr=[2], partitionEpoch=6)"

// madeUpValues are chosen by the first pattern that matches the line so far, then "«expression»", then the text after it.
// All other values are numbers.
var madeUpValues = [][2]string{
	{`^«[^»]*»(Loading|Recovering)|^Truncating «\{\}»$`, ""},
	{`topicId «|(?i)topic id «`, "A"},
	{`topicId A, partition «|t-«`, "0"},
	{`for «[^»]*»-$|for topic «`, "t"},
	{`partition change for «|(new|existing|Created) partition «[^»]*» and`, "t-0 with topic ID A"},
	{`with topic ID A: «`, "isr: [1] -> [2], leader: 1 -> 2, leaderEpoch: 3 -> 4"},
	{`with topic ID A and «`, "PartitionRegistration" + madeUpState},
	{`^Replayed partition (assignment )?change «`, "PartitionChangeRecord(partitionId=0, topicId=A, leader=2)"},
	{`^Completed transition to «`, "Leader(localId=1, epoch=4)"},
	{`^Completed load of «`, "Log(dir=/d/t-0, topic=t, partition=0, highWatermark=0)"},
	{`^Sending «`, "become-leader"},
	{`(with state|partition state|registration|state changed to|leader info|LeaderAndIsr request|UpdateMetadata request|update ISR to) «`, "State" + madeUpState},
	{`^Truncating partition t-0 with «`, "TruncationState(offset=40, completed=true)"},
	{`^Added fetcher for partitions «`, "List([t-0, initOffset 40 to broker BrokerEndPoint(2,b2,9092)] )"},
	{`^Added fetcher to .* for partitions «`, "Map(t-0 -> (offset=40, leaderEpoch=4))"},
	{`^Removed fetcher for partitions «`, "Set(t-0)"},
	{`reported an error: «`, "UNKNOWN_LEADER_EPOCH"},
	{`(ephemeral at|at path) «`, "/brokers/ids/1"},
	{`(ISR|[rR]eplicas) «`, "[1,2]"},
	{`([pP]artition|^Truncating|truncate|truncation for|change for) «|» (with topic id $|starts at)`, "t-0"},
	{`(Current offset|t-0 from|below high watermark|epoch is) «`, "50"},
}

var madeUpPatterns = sync.OnceValue(func() (all []*regexp.Regexp) {
	for _, v := range madeUpValues {
		all = append(all, regexp.MustCompile(v[0]))
	}
	return all
})

func madeUpMessage(pieces []piece) (message string) {
	for i, p := range pieces[:len(pieces)-1] {
		message += p.text
		around := message + "«" + p.expression + "»" + pieces[i+1].text
		value := "4"
		if n := slices.IndexFunc(madeUpPatterns(), func(r *regexp.Regexp) bool { return r.MatchString(around) }); n >= 0 {
			value = madeUpValues[n][1]
		}
		message += value
	}
	return strings.TrimSpace(message + pieces[len(pieces)-1].text)
}
