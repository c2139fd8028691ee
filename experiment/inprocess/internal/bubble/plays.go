package bubble

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// This file tells whether two plays of a trial were the same run.

// ComparePlays returns the first line that differs in the messages, the logs and the histories of two runs. It
// returns "" if they are the same.
func ComparePlays(firstDir, secondDir string) (string, error) {
	var differences []string
	if difference := compareMessages(firstDir, secondDir); difference != "" {
		differences = append(differences, difference)
	}
	for _, name := range []string{runs.ServersFile, runs.HistoryFile} {
		first, err := readIfPresent(filepath.Join(firstDir, name))
		second, other := readIfPresent(filepath.Join(secondDir, name))
		if err = errors.Join(err, other); err != nil {
			return "", err
		}
		if name == runs.ServersFile && first != second {
			first = withoutAddresses(first)
			second = withoutAddresses(second)
		}
		if first != second {
			differences = append(differences, name+firstDifference(first, second))
		}
	}
	return strings.Join(differences, "\n"), nil
}

// compareMessages returns the first message that differs, or "". Labels do not count, since they are no part of a run.
func compareMessages(firstDir, secondDir string) string {
	first, err := messagelog.Read(os.DirFS(firstDir), "")
	second, other := messagelog.Read(os.DirFS(secondDir), "")
	if err = cmp.Or(err, other); err != nil {
		return "The messages of the plays cannot be compared: " + err.Error()
	}
	same := 0
	for same < min(len(first), len(second)) && withoutText(first[same]) == withoutText(second[same]) {
		same++
	}
	if same == max(len(first), len(second)) {
		return ""
	}
	describe := func(all []messagelog.Message) string {
		if same == len(all) {
			return "(the end)"
		}
		m := all[same]
		return fmt.Sprintf("at %s, %s sent %s %s (%s, checksum %x, %s)", timetext.Seconds(m.Sent, 6), m.From, m.To, m.Content(), m.Service(), m.Checksum, m.Journey())
	}
	return fmt.Sprintf("%s, message %d\n  first   %s\n  second  %s", messagelog.File, same+1, describe(first), describe(second))
}

func withoutText(m messagelog.Message) messagelog.Message {
	m.Text = ""
	return m
}

// The stack of a fatal error is indented in the merged log. It has numbers that no seed controls, and the names
// of its closures depend on what the compiler has inlined.
var (
	indentedText       = regexp.MustCompile(`\t  .*`)
	addressOrGoroutine = regexp.MustCompile(`0x[0-9a-f]+|goroutine \d+|\S+\.func[\d.]+`)
)

func withoutAddresses(log string) string {
	return indentedText.ReplaceAllStringFunc(log, func(text string) string { return addressOrGoroutine.ReplaceAllString(text, "…") })
}

func readIfPresent(name string) (string, error) {
	text, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(text), err
}

// firstDifference returns the number of the line in which two texts begin to differ, and that part of both.
func firstDifference(first, second string) string {
	const context = 100
	same := 0
	for same < min(len(first), len(second)) && first[same] == second[same] {
		same++
	}
	from := max(same-context, strings.LastIndexByte(first[:same], '\n')+1)
	excerpt := func(text string) string {
		if from == len(text) {
			return "(the end)"
		}
		line, _, _ := strings.Cut(text[from:min(len(text), same+context)], "\n")
		return strings.ToValidUTF8(line, "")
	}
	return fmt.Sprintf(":%d\n  first   %s\n  second  %s", 1+strings.Count(first[:same], "\n"), excerpt(first), excerpt(second))
}
