package folders

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
)

// This file recognizes single files by their content.

// headBytes is how much of a file decides what it is.
const headBytes = 1 << 16

// readHead returns the beginning of the text in a file, or the reason why the file has no text.
func readHead(path string) (head []byte, why skipReason) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		if info.Mode()&os.ModeNamedPipe != 0 { // opening it would wait
			return nil, pipe
		}
		return nil, special
	}
	head, err := readFirstBytes(path, headBytes)
	if err != nil {
		return nil, unreadable
	}
	if len(head) < headBytes && len(bytes.TrimSpace(head)) == 0 {
		return nil, empty
	}
	if why := whyNotSearchable(path, head); why != "" {
		return nil, why
	}
	return head, ""
}

// readFirstBytes returns at most maxBytes of the text in a file. After an error, it returns what was read before.
func readFirstBytes(path string, maxBytes int64) (head []byte, err error) {
	err = withText(context.Background(), path, func(text *histories.Plaintext) error {
		head, err = io.ReadAll(io.LimitReader(text, maxBytes))
		if text.Cut() && len(head) == 0 {
			return io.ErrUnexpectedEOF
		}
		return err
	})
	return head, err
}

// withText calls read with the text in a file. Reading fails once ctx is done.
func withText(ctx context.Context, path string, read func(*histories.Plaintext) error) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	defer context.AfterFunc(ctx, func() { file.Close() })()
	text, err := histories.Decompress(file)
	if err != nil {
		return err
	}
	defer text.Close()
	return read(text)
}

// hasMatchingLine reports whether a line of a file matches. If none does, the whole file must have been read.
func (s *search) hasMatchingLine(path string, matches func(line []byte) bool) (found bool, err error) {
	err = withText(s.ctx, path, func(text *histories.Plaintext) error {
		found, err = findLine(text, matches)
		if !found && text.Cut() {
			return io.ErrUnexpectedEOF
		}
		return err
	})
	return found, err
}

// addHistory takes a file as a history of its own.
func (s *search) addHistory(path string, test Test) {
	h := History{Name: path, Files: []string{path}, Test: test}
	if test.Promises() {
		h.Folder = filepath.Dir(path)
	}
	s.Histories = append(s.Histories, h)
	s.settled[path] = true
}

// report matches the beginning of a page, a picture, JUnit's XML, SARIF or verdict.json.
var report = regexp.MustCompile(`(?i)^\s*((<\?xml[^>]*>\s*)?<(!doctype (html|svg)|html|svg|testsuite)|\{\s*("format":\s*\d+,\s*"(final|verdict)"|"\$schema":\s*"[^"]*sarif))`)

// isReport reports whether a text is a report on a history. A report quotes operations, but the
// history that they belong to is in another file.
func isReport(path string, head []byte) bool {
	return slices.Contains(compressedToo(resultsFile), filepath.Base(path)) || report.Match(head)
}

// hasInvokes reports whether a text begins with records that have an invoke, even if they are damaged.
func hasInvokes(head []byte) bool {
	head = bytes.TrimSpace(head)
	isRecord := len(head) > 0 && bytes.ContainsAny(head[:1], "[{(")
	return isRecord && slices.ContainsFunc([]string{`:type :invoke`, `"type":"invoke"`, `"type": "invoke"`}, func(invoke string) bool {
		return bytes.Contains(head, []byte(invoke))
	})
}

func (s *search) isHistory(path string, head []byte) bool {
	return head != nil && !isReport(path, head) && (hasInvokes(head) || convert.BeginsLikeHistory(s.Read, head))
}

// visitFile takes a file, skips it, or keeps it for a second look.
func (s *search) visitFile(path string) {
	switch head, why := readHead(path); {
	case why != "":
		s.skipPath(path, why)
	case s.resemblesHistory(path, head): // which is far quicker to tell than the next two
		s.addHistory(path, Test{})
	case kafkalogs.Detect(head) && !s.isHistory(path, head[:min(len(head), headBytes/16)]): // there may be thousands
		s.Logs = append(s.Logs, path)
	case s.isHistory(path, head):
		s.addHistory(path, Test{})
	default:
		s.texts = append(s.texts, path)
	}
}

var word = regexp.MustCompile(`[A-Za-z_]{2,}`)

// firstWords returns at most count words from the beginning of a text.
func firstWords(head []byte, count int) []string {
	const maxBytesPerWord = 100
	return word.FindAllString(string(head[:min(len(head), count*maxBytesPerWord)]), count)
}

// resemblesHistory reports whether a text begins with most of the first words of a history that was already found.
func (s *search) resemblesHistory(path string, head []byte) bool {
	const maxVocabularies, wordsOfVocabulary, minSharedWords = 20, 12, 4
	for _, h := range s.Histories[len(s.vocabularies):min(maxVocabularies, len(s.Histories))] {
		var words []string
		if len(h.Files) == 1 && !isLog(h.Name) {
			head, _ := readHead(h.Files[0])
			words = firstWords(head, wordsOfVocabulary)
			slices.Sort(words)
		}
		s.vocabularies = append(s.vocabularies, slices.Compact(words))
	}
	if len(s.vocabularies) == 0 || s.PreferLogs || isReport(path, head) {
		return false
	}
	own := firstWords(head, 3*wordsOfVocabulary)
	return slices.ContainsFunc(s.vocabularies, func(words []string) bool {
		shared := xslices.Count(words, func(w string) bool { return slices.Contains(own, w) })
		return shared >= minSharedWords && 3*shared >= 2*len(words)
	})
}

var (
	fieldName = regexp.MustCompile(`"(\w+)"\s*:|:([\w-]+) `)
	whoField  = regexp.MustCompile(`(?i)\b(client|process|thread|worker)[ _-]?(id)?\b`)
	callField = regexp.MustCompile(`(?i)\b(call|invoke)|\b(input|kind|op|operation|f)\b`)
)

// namesOperations reports whether a text begins with the fields or columns of a client's operation.
func namesOperations(head []byte) bool {
	head = bytes.TrimSpace(head[:min(len(head), 1024)])
	names, _, _ := bytes.Cut(head, []byte{'\n'})
	if len(head) > 0 && bytes.ContainsAny(head[:1], "[{(") {
		names = bytes.Join(fieldName.FindAll(head, -1), nil)
	} else if !header.Match(names) {
		return false
	}
	return whoField.Match(names) && callField.Match(names)
}

var header = regexp.MustCompile(`^("?[A-Za-z][\w ]*"?[,;|\t] ?){3,}"?[A-Za-z][\w ]*"?\s*$`)

// adoptTexts takes the texts that begin with the fields of operations, or with most of the first words
// of a history. They are probably damaged or need a flag, and their reader will say which.
func (s *search) adoptTexts() {
	for _, path := range s.texts {
		head, _ := readHead(path)
		if (namesOperations(head) && !isReport(path, head)) || s.resemblesHistory(path, head) {
			s.addHistory(path, Test{})
		}
	}
}

// searchToEnd reads a text that does not begin like a history, since one may follow a preamble of any
// length. It takes or leaves the file if it finds operations, or cannot tell.
func (s *search) searchToEnd(path string) {
	if head, _ := readHead(path); isReport(path, head) {
		s.skipPath(path, aReport)
		return
	}
	found, err := s.hasMatchingLine(path, new(operationFinder).scanLine)
	if err != nil {
		s.skipPath(path, partlyRead)
	}
	if !found {
		return
	}
	events := 0
	if err := s.readEvents(path, func(*histories.Event) { events++ }); err != nil || events == 0 {
		s.skipPath(path, notRead)
		return
	}
	s.addHistory(path, Test{})
}

// scanTexts reads the texts to their ends, and takes as logs the texts in which Kafka reports
// leadership. A rotated log may begin in a stack trace, and a console's output with other programs.
func (s *search) scanTexts() {
	for _, path := range s.texts {
		if why := s.scanForKafkaLog(path); why == "" {
			s.Logs = append(s.Logs, path)
		} else {
			s.skipPath(path, why)
		}
	}
	slices.Sort(s.Logs)
}

// scanForKafkaLog returns why a text is not one of Kafka's logs, or "".
func (s *search) scanForKafkaLog(path string) (why skipReason) {
	err := withText(s.ctx, path, func(text *histories.Plaintext) error {
		why = scanLog(text, path)
		return nil
	})
	if err != nil {
		return unreadable
	}
	return why
}

func scanLog(text io.Reader, path string) skipReason {
	rest := bufio.NewReaderSize(text, headBytes)
	head, _ := rest.Peek(headBytes)
	for len(head) > 0 && head[0] == 0 { // a log that was truncated while open begins with zeros
		_, _ = rest.Discard(len(head) - len(bytes.TrimLeft(head, "\x00")))
		head, _ = rest.Peek(headBytes)
	}
	if len(head) == headBytes && bytes.IndexByte(head, '\n') < 0 {
		return unknown
	}
	found := false
	r, err := kafkalogs.Read(rest, path, func(*kafkalogs.Fact) { found = true })
	switch {
	case found:
		return ""
	case err != nil:
		return partlyRead
	case r.Unread > 0:
		return notUnderstood
	case r.ZooKeeper:
		return zooKeeperLog
	case r.Client != nil:
		return clientLog
	}
	return unknown
}
