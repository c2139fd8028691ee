package split

import (
	"bufio"
	"bytes"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// This file takes the prefix off each line, so that the rest can be split like any other text.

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
	testProgress = regexp.MustCompile(`^\s*(=== (RUN|PAUSE|CONT|NAME|ATTR)|--- (PASS|FAIL|SKIP):) `)
	endsInPair   = regexp.MustCompile(`=(".*"|\S*)\s*$`)
	firstPair    = regexp.MustCompile(`^[\w.@-]+=\S`)
	rowOfTable   = regexp.MustCompile(`^[^|]*([,;\t]\S[^|]*){2}$`)
)

// startOfObject returns the offset of the object that a line has after its prefix, or -1.
func startOfObject(line string, prefix logprefix.Prefix) int {
	words, object, found := strings.Cut(line[prefix.End:], "{")
	mayBeRow := !prefix.Has(logprefix.Level) && strings.ContainsAny(words, `,;`)
	isMessage := !mayBeRow && !strings.ContainsAny(words, `="[`)
	isObject := words == "" || (isMessage && strings.HasPrefix(strings.TrimLeft(object, " "), `"`))
	if !found || !isObject {
		return -1
	}
	return prefix.End + len(words)
}

// findSyntax returns the syntax of a line, and the length of what the filter takes off. The logger's prefix stays
// before pairs, since a line may have nothing else, and so does a time that may be the first cell of a row.
func findSyntax(line string, prefix logprefix.Prefix) (syntax lineSyntax, start int) {
	if start := startOfObject(line, prefix); start >= 0 {
		return objectLine, start
	}
	rest := strings.TrimSpace(line[prefix.End:])
	switch {
	case firstPair.MatchString(rest) || threePairs.MatchString(rest):
		return pairsLine, prefix.CollectorEnd
	case rowOfTable.MatchString(rest):
		return rowLine, startOfRow(line, prefix)
	case prefix.IsFromLogger():
		return pairsLine, prefix.CollectorEnd
	}
	return plainLine, prefix.CollectorEnd
}

func startOfRow(line string, prefix logprefix.Prefix) int {
	if strings.Contains(line[prefix.CollectorEnd:prefix.End], "\t") {
		return prefix.CollectorEnd
	}
	return prefix.End
}

// mayHavePrefix is false for a line that is one word, as the rows of most tables are, unless a colon glues a prefix to it.
func mayHavePrefix(line string) bool {
	return strings.ContainsAny(strings.TrimSpace(line), " \t[{") || (strings.Contains(line, ":") && logprefix.Cut(line, false).End > 0)
}

// findPrefixedSyntax returns the syntax of the records behind prefixes, or plainLine if a text needs no filter.
// Compose mixes the lines of all containers, so those that name a request decide.
func findPrefixedSyntax(lines []string, prefixes prefixReader) lineSyntax {
	const weightOfRequest = 1000
	var weights [rowLine + 1]int
	isTestOutput := false
	for _, line := range lines {
		isTestOutput = isTestOutput || testProgress.MatchString(line)
		prefix := prefixes.cut(line)
		syntax, start := findSyntax(line, prefix)
		isJepsensLog := prefix.CollectorEnd == 0 && start > 0 && strings.Contains(line, ":invoke")
		if isJepsensLog {
			return plainLine
		}
		if syntax == plainLine || (syntax == pairsLine && !endsInPair.MatchString(line)) {
			continue
		}
		if strings.TrimSpace(line[:start]) == "" && !isTestOutput {
			syntax = plainLine
		}
		weights[syntax]++
		if !vocab.IsRemark(line[start:]) {
			weights[syntax] += weightOfRequest
		}
	}
	return lineSyntax(slices.Index(weights[:], slices.Max(weights[:])))
}

// A prefixFilter reads a text without its prefixes. The collector's own lines become empty, and so do the lines of
// each source before its first record, which is all that a server in another container prints.
type prefixFilter struct {
	prefixReader
	lines      *bufio.Reader
	syntax     lineSyntax
	hasRecords map[string]bool // by source
	unread     string
	count      int
	// prefixes has the fields of the lines whose records have not been passed on yet.
	prefixes []Record
	remarks  []int
	joined   []histories.Field // of the record that was passed on last
}

func (f *prefixFilter) Read(into []byte) (n int, err error) {
	for f.unread == "" && err == nil {
		var line string
		line, err = f.lines.ReadString('\n')
		f.unread = f.takeOffPrefix(logprefix.WithoutColours(line))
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
	prefix := f.cut(line)
	source := ""
	for _, part := range prefix.CollectorParts() {
		if !part.IsTime() {
			source += part.Text + " "
		}
	}
	if isOwnLine := prefix.CollectorEnd > 0 && f.hasRecords[source]; !isOwnLine && strings.TrimSpace(line[prefix.CollectorEnd:]) != "" {
		// A request in another syntax is kept, so that it is refused instead of being lost.
		syntax, _ := findSyntax(line, prefix)
		rest := line[prefix.CollectorEnd:]
		if testProgress.MatchString(rest) || (syntax != f.syntax && (syntax == plainLine || vocab.IsRemark(rest))) {
			f.remarks = append(f.remarks, f.count)
			return "\n"
		}
		f.hasRecords[source] = true
	}
	fields, start := f.fieldsOfPrefix(line, prefix)
	f.prefixes = append(f.prefixes, Record{Line: f.count, Fields: fields})
	if start == len(line) && strings.HasSuffix(line, "\n") {
		return "\n"
	}
	return line[start:]
}

// fieldsOfPrefix returns the fields of what the filter takes off a line, and its length.
func (f *prefixFilter) fieldsOfPrefix(line string, prefix logprefix.Prefix) (fields []histories.Field, length int) {
	fields = make([]histories.Field, 0, len(prefix.Parts))
	if f.syntax == rowLine && startOfRow(line, prefix) == prefix.End {
		return f.appendParts(fields, prefix.Parts), prefix.End
	}
	if start := startOfObject(line, prefix); f.syntax == objectLine && start >= 0 {
		return appendWords(f.appendParts(fields, prefix.Parts), line[prefix.End:start], prefix.Has(logprefix.Level)), start
	}
	return f.appendParts(fields, prefix.CollectorParts()), prefix.CollectorEnd
}

// addPrefix returns a record with the fields of its prefix.
func (f *prefixFilter) addPrefix(rec Record) Record {
	for len(f.prefixes) > 1 && f.prefixes[1].Line <= rec.Line {
		f.prefixes = f.prefixes[1:]
	}
	f.joined = withPrefix(f.joined, rec.Fields, f.prefixes[0].Fields)
	rec.Fields = f.joined
	return rec
}

// splitPrefixed is like splitByFormat, but first takes off the prefixes if the text has some.
func (s Splitter) splitPrefixed(t Text) (summary Summary, err error) {
	if bytes.HasPrefix(t.Head(), []byte("{")) {
		return s.splitByFormat(t)
	}
	lines := headLines(t.Head())
	if !slices.ContainsFunc(lines, mayHavePrefix) {
		return s.splitByFormat(t)
	}
	prefixes := s.newPrefixReader(t)
	syntax := findPrefixedSyntax(lines, prefixes)
	if syntax == plainLine {
		return s.splitByFormat(t)
	}
	filter := &prefixFilter{prefixReader: prefixes, lines: bufio.NewReader(t.Plaintext), syntax: syntax, hasRecords: map[string]bool{}}
	if t.Plaintext, err = histories.Decompress(filter); err != nil {
		return summary, err
	}
	inner := s
	if syntax == pairsLine {
		inner.collectedStyle = mostlyPairs
	}
	inner.Take = func(rec Record) error { return s.Take(filter.addPrefix(rec)) }
	inner.Begin = func(found Syntax) {
		found.IsForeign = true
		found.IsCollected = true
		s.Begin(found)
	}
	summary, err = inner.splitByFormat(t)
	summary.Remarks = append(summary.Remarks, filter.remarks...)
	return summary, err
}
