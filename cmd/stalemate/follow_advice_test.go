package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/formatstest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// These tests act as a user who does what a refusal or an undecided result says.

const shellWord = `(?:'[^']*'|\\.|[^\s';)])+`

var (
	// advisedFlags matches the flags on a line of their own, at the end of a command, or after a word such as "set".
	advisedFlags = regexp.MustCompile(`(?m)(?:^ {4}|^  stalemate check \S+(?: --merge)? |\b(?:set|add|with|as in) )((?:--[a-z-]+(?:[ =]` + shellWord + `)?(?: |$|[;)]))*--[a-z-]+(?:[ =]` + shellWord + `)?)`)
	offersNames  = regexp.MustCompile(`candidates: |have no role: |NAME is one of |, found [^;]*; name`)
	// blankInAdvice matches what the user has to fill in.
	blankInAdvice = regexp.MustCompile(`NAME|FUNCTION|WORD`)
	// legend matches what a screen says about the blanks. Its flags are only for a user who fills these in.
	legend        = regexp.MustCompile(`(?s)\nFor (?:NAME|FUNCTION), put .*`)
	quotedOrPlain = regexp.MustCompile(`(?:'[^']*'|\S)+`)
	// flagsOfReading say how to read a file. Other flags change what is required of it.
	flagsOfReading = []string{"--field", "--function", "--word", "--returns", "--ignore", "--skip", "--time-unit", "--duration-unit", "--leader-per", "--offset-reset", "--order", "--pattern", "--keyed"}
)

// adviceIn returns the lists of arguments that an output offers, except those that the user has to complete.
func adviceIn(out string) (all [][]string) {
	out = legend.ReplaceAllString(out, "")
	out = regexp.MustCompile(`\n {8}`).ReplaceAllString(out, " ") // the notes of a result are wrapped
	for _, match := range advisedFlags.FindAllStringSubmatch(out, -1) {
		var args []string
		for _, word := range quotedOrPlain.FindAllString(strings.TrimRight(match[1], ",."), -1) {
			args = append(args, strings.ReplaceAll(strings.ReplaceAll(strings.ReplaceAll(word, `'\''`, "\x00"), "'", ""), "\x00", "'"))
		}
		flag, _, _ := strings.Cut(args[0], "=")
		hasValue := len(args) > 1 || flag != args[0]
		if slices.Contains(flagsOfReading, flag) && hasValue && !blankInAdvice.MatchString(match[1]) {
			all = append(all, args)
		}
	}
	return all
}

const maxRoundsOfAdvice = 2

// followAdvice tries each piece of advice, and reports whether one leads to a verdict within some rounds. Advice that
// brings the same refusal again is an error.
func followAdvice(t *testing.T, args []string, refusal string, rounds int) (getsVerdict bool) {
	t.Helper()
	for _, flags := range adviceIn(refusal) {
		if getsVerdict && rounds < maxRoundsOfAdvice { // all combinations would take too long
			break
		}
		next := slices.Concat(args, flags)
		out, code := stalemate(t, "", next...)
		switch {
		case code <= exitUndecided:
			getsVerdict = true
		case out == refusal || strings.HasPrefix(out, "stalemate: --") || strings.Contains(out, "unknown flag") || strings.Contains(out, "invalid argument"):
			t.Errorf("%q gets no further:\n%s%s", next, refusal, out)
		case rounds > 1 && !getsVerdict:
			getsVerdict = followAdvice(t, next, out, rounds-1)
		}
	}
	return getsVerdict
}

func followAdviceOnFiles(t *testing.T, files []string) {
	t.Helper()
	advised := 0
	for _, file := range files {
		args := []string{"check", file, "--timeout", "20s"}
		out, code := stalemate(t, "", args...)
		if code == exitUsage && strings.Contains(out, "=NAME") && !offersNames.MatchString(out) {
			t.Errorf("%s: the refusal asks for a name, and offers none:\n%s", file, out)
		}
		if (code != exitUsage && code != exitUndecided) || len(adviceIn(out)) == 0 {
			continue
		}
		advised++
		if !followAdvice(t, args, out, maxRoundsOfAdvice) && !blankInAdvice.MatchString(out) {
			text, _ := os.ReadFile(file)
			t.Errorf("no advice on %s leads to a verdict in %d rounds:\n%s\n%.600s", file, maxRoundsOfAdvice, out, text)
		}
	}
	t.Logf("%d of %d files got advice", advised, len(files))
	if advised == 0 {
		t.Error("no file got advice")
	}
}

func smallLogsIn(root string) (files []string) {
	const maxBytes = 20 << 10
	_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && slices.Contains([]string{".csv", ".tsv", ".json", ".jsonl", ".log", ".edn", ".jtl"}, filepath.Ext(path)) {
			if info, err := entry.Info(); err == nil && info.Mode().IsRegular() && info.Size() < maxBytes {
				files = append(files, path)
			}
		}
		return nil
	})
	return files
}

func TestAdviceOnOurSamplesLeadsToAVerdict(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	followAdviceOnFiles(t, slices.Concat(smallLogsIn("testdata/first-logs"), smallLogsIn("testdata/user-logs"), smallLogsIn("testdata/as-saved"), smallLogsIn("../../examples")))
}

func TestAdviceOnTheCorpusLeadsToAVerdict(t *testing.T) {
	needs.Declare(t, needs.Corpus, needs.Slow)
	t.Parallel()
	followAdviceOnFiles(t, smallLogsIn(corpus+"/"))
}

func TestAdviceOnGeneratedLogsLeadsToAVerdict(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	var files []string
	for seed := range uint64(100 + scale.Count(t, 1000)) {
		text := formatstest.Obscure(seed / 2).Text
		if seed%2 == 0 {
			text = formatstest.New(seed).Text
		}
		files = append(files, filepath.Join(folderWith(t, map[string]string{"log": text}), "log"))
	}
	followAdviceOnFiles(t, files)
}
