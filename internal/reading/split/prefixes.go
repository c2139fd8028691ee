package split

import (
	"bufio"
	"bytes"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// This file takes off what a collector such as kubectl has put before each line, so that the text can be split as the
// program wrote it. The parts of each prefix then become further fields of its record.

// A lineSyntax is the format that one line seems to have.
type lineSyntax uint8

const (
	plainLine lineSyntax = iota
	objectLine
	pairsLine
	rowLine
)

var (
	// testProgress matches what go test prints between the lines of a test.
	testProgress = regexp.MustCompile(`^\s*(=== (RUN|PAUSE|CONT|NAME)|--- (PASS|FAIL|SKIP):) `)
	endsInPair   = regexp.MustCompile(`=(".*"|\S*)\s*$`)
	firstPair    = regexp.MustCompile(`^[\w.@-]+=\S`)
	rowOfTable   = regexp.MustCompile(`^[^|]*([,;\t]\S[^|]*){2}$`)
)

func syntaxOfLine(line string) lineSyntax {
	line = strings.TrimSpace(line)
	unnamed, _ := cutUnnamed([]byte(line), nil)
	switch {
	case strings.HasPrefix(line, "{"):
		return objectLine
	case threePairs.MatchString(line) || firstPair.MatchString(line) || len(unnamed) > 0:
		return pairsLine
	case rowOfTable.MatchString(line):
		return rowLine
	}
	return plainLine
}

// findCollectedSyntax returns the syntax of the records in a collector's output, or plainLine if a text is no such
// output. Compose mixes the lines of all containers, so those that name a request decide.
func findCollectedSyntax(head []byte) (syntax lineSyntax) {
	const weightOfRequest = 1000
	const maxUnprefixedLines = 100
	if bytes.HasPrefix(head, []byte("{")) {
		return plainLine
	}
	var weights [rowLine + 1]int
	isTestOutput := false
	unprefixed := 0
	for line := range strings.Lines(string(head)) {
		isTestOutput = isTestOutput || testProgress.MatchString(line)
		parts, rest, hasPrefix := logprefix.Cut(line)
		if !hasPrefix && !isTestOutput {
			if unprefixed++; unprefixed == maxUnprefixedLines {
				break
			}
			continue
		}
		found := syntaxOfLine(rest)
		// A time before pairs is the program's own, unless the pairs have another.
		isOwnTime := len(parts) == 1 && parts[0].Kind == "time" && !hasOwnTime(rest)
		if found == plainLine || (found == pairsLine && (isOwnTime || !endsInPair.MatchString(rest))) {
			continue
		}
		weights[found]++
		if !vocab.IsRemark(rest) {
			weights[found] += weightOfRequest
		}
	}
	return lineSyntax(slices.Index(weights[:], slices.Max(weights[:])))
}

func hasOwnTime(pairs string) bool {
	fields, _ := parseLogfmt([]byte(pairs), nil)
	return slices.ContainsFunc(fields, func(f histories.Field) bool { return vocab.NamesTimeOfLine(f.Name) })
}

// A prefixFilter reads a text without its prefixes. The collector's own lines become empty, and so do the lines of
// each source before its first record, which is all that a server in another container prints.
type prefixFilter struct {
	lines      *bufio.Reader
	syntax     lineSyntax
	hasRecords map[string]bool // by source
	unread     string
	count      int
	// prefixes has the fields of the lines whose records have not been passed on yet.
	prefixes []Record
	remarks  []int
}

func (f *prefixFilter) Read(into []byte) (n int, err error) {
	for f.unread == "" && err == nil {
		var line string
		line, err = f.lines.ReadString('\n')
		f.unread = f.takeOffPrefix(line)
	}
	n = copy(into, f.unread)
	f.unread = f.unread[n:]
	if n > 0 && err == io.EOF {
		return n, nil
	}
	return n, err
}

func (f *prefixFilter) takeOffPrefix(line string) string {
	f.count++
	parts, rest, hasPrefix := logprefix.Cut(line)
	prefix := Record{Line: f.count}
	source := ""
	for _, part := range parts {
		if part.Kind == "time" {
			part = logprefix.Part{Kind: vocab.CollectorTime, Text: withYear(part.Text)}
		} else {
			source += part.Text + " "
		}
		prefix.Fields = appendField(prefix.Fields, part.Kind, histories.String(part.Text))
	}
	if isOwnLine := hasPrefix && f.hasRecords[source]; !isOwnLine && strings.TrimSpace(rest) != "" {
		// A request in another syntax is kept, so that it is refused instead of being lost.
		syntax := syntaxOfLine(rest)
		if testProgress.MatchString(rest) || (syntax != f.syntax && (syntax == plainLine || vocab.IsRemark(rest))) {
			f.remarks = append(f.remarks, f.count)
			return "\n"
		}
		f.hasRecords[source] = true
	}
	f.prefixes = append(f.prefixes, prefix)
	return rest
}

// withYear completes a time of syslog. Only the order of times matters, so any leap year does.
func withYear(text string) string {
	if t, err := time.Parse("2006 "+time.Stamp, "2020 "+text); err == nil {
		return t.Format(time.RFC3339Nano)
	}
	return text
}

// withPrefix returns a record with the fields of its prefix.
func (f *prefixFilter) withPrefix(rec Record) Record {
	for len(f.prefixes) > 1 && f.prefixes[1].Line <= rec.Line {
		f.prefixes = f.prefixes[1:]
	}
	rec.Fields = slices.Clip(rec.Fields)
	for _, field := range f.prefixes[0].Fields {
		rec.Fields = appendField(rec.Fields, field.Name, field.Value)
	}
	return rec
}

// splitCollected is like splitByFormat, but first takes off the prefixes if the text has some.
func (s Splitter) splitCollected(t Text) (summary Summary, err error) {
	syntax := findCollectedSyntax(t.Head())
	if syntax == plainLine {
		return s.splitByFormat(t)
	}
	filter := &prefixFilter{lines: bufio.NewReader(t.Plaintext), syntax: syntax, hasRecords: map[string]bool{}}
	if t.Plaintext, err = histories.Decompress(filter); err != nil {
		return summary, err
	}
	inner := s
	if syntax == pairsLine {
		inner.collectedStyle = mostlyPairs
	}
	inner.Take = func(rec Record) error { return s.Take(filter.withPrefix(rec)) }
	inner.Begin = func(found Syntax) {
		found.IsForeign = true
		found.IsCollected = true
		s.Begin(found)
	}
	summary, err = inner.splitByFormat(t)
	summary.Remarks = append(summary.Remarks, filter.remarks...)
	return summary, err
}
