package main

import (
	"encoding/json"
	"html"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// This file takes the outputs of a result apart, as a reader sees them.

// outputs has the text of a result in each format, by the name that --report has for it. The terminal's is "text".
type outputs map[string]string

// outputsOf runs a command with a report in each format. It returns nil if the command gave no result on a history.
func outputsOf(t *testing.T, args ...string) outputs {
	t.Helper()
	dir := t.TempDir()
	formats := []string{"html", "json", "junit", "markdown", "sarif"}
	for _, format := range formats {
		args = append(slices.Clip(args), "--report", format+"="+filepath.Join(dir, format))
	}
	text, code := stalemate(t, "", args...)
	start := resultLine.FindStringIndex(text)
	written, _ := filepath.Glob(filepath.Join(dir, "*"))
	if code > exitUndecided || start == nil || len(written) < len(formats) {
		return nil
	}
	all := outputs{"text": text[start[0]:]}
	for _, format := range formats {
		all[format] = fileIn(t, dir, format)
	}
	return all
}

const (
	timePattern = `\d+(?:\.\d+)? (?:s|ms|µs|ns)\b`
	// momentPattern matches a time, or a position in a history without times.
	momentPattern = `(?:` + timePattern + `|(?:event|line) \d+)`
)

var (
	resultLine   = regexp.MustCompile(`(?m)^(PASS|FAIL|UNDECIDED)\b`)
	momentInText = regexp.MustCompile(momentPattern)
	stepLine     = regexp.MustCompile(`(?m)^  ((?:by )?` + momentPattern + `(?: to (?:` + momentPattern + `|\d+))?)  +`)
	labelledLine = regexp.MustCompile(`(?m)^([a-z]+):? +`)
	// proofRow matches a row of a proof's table, or a transaction. Both give the position of an operation.
	proofRow   = regexp.MustCompile(`(?m)^ *(\d+)  .*|^    T\d+  (?s:.*?)\(client\s[^()]*?(event|line)\s+(\d+)`)
	proofHead  = regexp.MustCompile(`(?m)^ *(event|line|file|T\d+)  `)
	pathRow    = regexp.MustCompile(`(?m)^(\S+) .* (\d+|\?)/(\d+)\b(.*)$`)
	markupTag  = regexp.MustCompile(`<[^>]*>`)
	pictureTag = regexp.MustCompile(`(?s)<figure id="incident">.*?</svg>`)
	labelTag   = regexp.MustCompile(`(?s)<text\b.*?</text>`)
	headingTag = regexp.MustCompile(`(?s)<h1>.*?</h1>`)
	wordInText = regexp.MustCompile(`[\pL\d_]+(?:[-.:][\pL\d_]+)*`)
)

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

func withoutMarkup(text string) string {
	return oneLine(html.UnescapeString(markupTag.ReplaceAllString(text, " ")))
}

// summaryOf returns what a page shows before the reader opens another panel.
func summaryOf(page string) string {
	_, body, _ := strings.Cut(page, "<body")
	summary, _, _ := strings.Cut(body, `<div id="timeline"`)
	return summary
}

func hasWord(text, word string) bool {
	return slices.Contains(wordInText.FindAllString(text, -1), word)
}

// numberIn returns the number that a pattern has matched, or 0 if that part of the pattern was optional and is absent.
func numberIn(digits string) int {
	n, _ := strconv.Atoi(digits)
	return n
}

// A span has the times that would all be printed as one rounded time, or those from one such time to another.
type span struct{ from, to time.Duration }

func (s span) has(t time.Duration) bool { return s.from <= t && t <= s.to }

func (s span) overlaps(other span) bool { return s.from <= other.to && other.from <= s.to }

// spanOf reads a moment such as "2.5 s", which stands for 2.45 s to 2.55 s. A position counts as that many nanoseconds.
func spanOf(moment string) span {
	number, unit, _ := strings.Cut(moment, " ")
	if number == "event" || number == "line" {
		return span{time.Duration(numberIn(unit)), time.Duration(numberIn(unit))}
	}
	middle, _ := time.ParseDuration(number + unit)
	one, _ := time.ParseDuration("1" + unit)
	_, decimals, _ := strings.Cut(number, ".")
	// Times are rounded to microseconds before they are rounded for print.
	half := time.Duration(float64(one)/math.Pow10(len(decimals))/2) + time.Microsecond
	return span{middle - half, middle + half}
}

type shownStep struct {
	when, text  string
	first, last span
}

func (s shownStep) hasTime() bool { return strings.HasSuffix(s.when, "s") }

type shownPath struct {
	name, stale string
	reads       int
	// cells has the columns after stale/reads, by their headings.
	cells map[string]string
}

// storedVerdict has the fields of verdict.json that the oracle compares.
type storedVerdict struct {
	Operations, Reads int
	StaleReads        int                   `json:"stale_reads"`
	Staleness         struct{ Max float64 } `json:"staleness_ms"`
	Measured          bool
	MoreEpisodes      int `json:"more_episodes"`
	Election          *struct{}
	Lost              *struct{ Writes, Acknowledged int }
	Paths             map[string]storedVerdict
	Final             struct {
		Requirements []struct{ About, Answer string }
	}
	Incident struct {
		Node string
	}
}

// screen is what the terminal shows of a result, with the first picture of its page.
type screen struct {
	headline, advice string
	steps            []shownStep
	// labelled has the paragraphs that begin with a word such as "also" or "tested".
	labelled map[string][]string
	paths    []shownPath
	// proof is the text of the proof. proofRows has the row of each operation, by the position of its call.
	proof     string
	proofRows map[int]string
	// picture has the labels of the picture.
	picture []string
	verdict storedVerdict
}

func (s *screen) line(label string) string { return strings.Join(s.labelled[label], " ") }

func (s *screen) story() string {
	var texts []string
	for _, step := range s.steps {
		texts = append(texts, step.text)
	}
	return strings.Join(texts, " ")
}

// period returns the time that the story covers. It must have steps.
func (s *screen) period() span {
	period := s.steps[0].first
	for _, step := range s.steps {
		period.to = max(period.to, step.last.to)
	}
	return period
}

func screenOf(t *testing.T, all outputs) *screen {
	t.Helper()
	summary := summaryOf(all["html"])
	s := &screen{headline: withoutMarkup(headingTag.FindString(summary)), labelled: map[string][]string{}}
	if err := json.Unmarshal([]byte(all["json"]), &s.verdict); err != nil {
		t.Fatal(err)
	}
	for _, label := range labelTag.FindAllString(pictureTag.FindString(summary), -1) {
		s.picture = append(s.picture, withoutMarkup(label))
	}
	blocks := strings.Split(all["text"], "\n\n")
	opening, _, _ := strings.Cut(blocks[0], "\n  - ")
	s.advice = strings.TrimPrefix(oneLine(opening), s.headline)
	for _, block := range blocks[1:] {
		switch {
		case proofHead.MatchString(block):
			s.proof = block
			s.proofRows = proofRowsIn(block, all["json"])
		case strings.HasPrefix(block, "  ") && stepLine.MatchString(block):
			s.steps = stepsIn(block)
		case strings.HasPrefix(block, "path ") && strings.Contains(block, "stale/reads"):
			s.paths = pathsIn(block)
		default:
			for _, p := range paragraphsIn(block, labelledLine) {
				s.labelled[p.label] = append(s.labelled[p.label], p.text)
			}
		}
	}
	return s
}

type labelledText struct{ label, text string }

// paragraphsIn splits a block before each match of a pattern, whose group is the label.
func paragraphsIn(block string, label *regexp.Regexp) (paragraphs []labelledText) {
	texts := label.Split(block, -1)
	for n, match := range label.FindAllStringSubmatch(block, -1) {
		paragraphs = append(paragraphs, labelledText{match[1], oneLine(texts[n+1])})
	}
	return paragraphs
}

func stepsIn(block string) (steps []shownStep) {
	for _, p := range paragraphsIn(block, stepLine) {
		moments := momentInText.FindAllString(p.label, -1)
		steps = append(steps, shownStep{p.label, p.text, spanOf(moments[0]), spanOf(moments[len(moments)-1])})
	}
	return steps
}

func pathsIn(block string) (paths []shownPath) {
	heading, _, _ := strings.Cut(block, "\n")
	_, heading, _ = strings.Cut(heading, "stale/reads")
	columns := strings.Fields(strings.ReplaceAll(heading, " ms", ""))
	for _, row := range pathRow.FindAllStringSubmatch(block, -1) {
		path := shownPath{name: row[1], stale: row[2], reads: numberIn(row[3]), cells: map[string]string{}}
		for n, cell := range strings.Fields(row[4]) {
			path.cells[columns[n]] = cell
		}
		paths = append(paths, path)
	}
	return paths
}

var witnessWithLine = regexp.MustCompile(`"index":\s*(\d+),\s*"process"[^{}]*?"line":\s*(\d+)`)

// proofRowsIn returns the rows of a proof. If it gives lines of a log, the JSON says which operations those are.
func proofRowsIn(proof, verdict string) map[int]string {
	positionOfLine := map[int]int{}
	for _, witness := range witnessWithLine.FindAllStringSubmatch(verdict, -1) {
		positionOfLine[numberIn(witness[2])] = numberIn(witness[1])
	}
	heading := proofHead.FindStringSubmatch(proof)[1]
	rows := map[int]string{}
	for _, row := range proofRow.FindAllStringSubmatch(proof, -1) {
		place := numberIn(row[1] + row[3])
		if heading != "line" && row[2] != "line" {
			rows[place] = row[0]
		} else if position, isKnown := positionOfLine[place]; isKnown {
			rows[position] = row[0]
		}
	}
	return rows
}

// textsInJSON returns the strings of a JSON document, without their quotes and escapes.
func textsInJSON(document string) string {
	var texts []string
	decoder := json.NewDecoder(strings.NewReader(document))
	for token, err := decoder.Token(); err == nil; token, err = decoder.Token() {
		if text, isText := token.(string); isText {
			texts = append(texts, text)
		}
	}
	return oneLine(strings.Join(texts, " "))
}
