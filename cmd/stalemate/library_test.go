package main

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	library "github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const corpus = "../../../shared/corpus"

// rowsOf returns the rows of a table without its header, and with the file of each made a path. A
// table of the corpus may be missing.
func rowsOf(table string) (rows [][]string) {
	text, _ := os.ReadFile(table)
	for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n")[1:] {
		row := strings.Split(line, "\t")
		row[0] = filepath.Join(filepath.Dir(table), row[0])
		rows = append(rows, row)
	}
	return rows
}

// optionsOf returns what some flags ask of the library. ok is false if only the command has one of them.
func optionsOf(flags []string) (o checker.Options, ok bool) {
	for pair := range slices.Chunk(flags, 2) {
		var err error
		switch value := pair[len(pair)-1]; pair[0] {
		case "--model":
			o.Model, err = checker.ParseModel(value)
		case "--require":
			o.Promise, err = verdicts.ParseLevel(value)
		case "--initial":
			o.Default, err = histories.ParseEDN(value)
		default:
			return o, false
		}
		if err != nil {
			return o, false
		}
	}
	return o, true
}

func TestTheLibraryAndTheCommandAgree(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	rows := slices.Concat(rowsOf("testdata/exit-codes/cases.tsv"), rowsOf(corpus+"/verdicts/MANIFEST.tsv"),
		rowsOf(corpus+"/around-the-checks/MANIFEST.tsv"), rowsOf(corpus+"/defects/MANIFEST.tsv"))
	for i, row := range slices.Concat(rowsOf(corpus+"/MANIFEST.tsv"), rowsOf(corpus+"/transactions/MANIFEST.tsv")) {
		if info, err := os.Stat(row[0]); err == nil && info.Size() < 12<<10 && (scale.Full(t) || i%5 == 0) {
			rows = append(rows, []string{row[0], ""})
		}
	}
	for _, table := range []string{"readings", "as-saved", "other-tools"} {
		rows = append(rows, rowsOf(corpus+"/"+table+"/MANIFEST.tsv")...)
	}
	library, _ := filepath.Glob(corpus + "/readings/library/*")
	for _, file := range library {
		rows = append(rows, []string{file, "--require ordered-lag"})
	}
	compared := 0
	for _, row := range rows {
		file, flags := row[0], strings.Fields(row[1])
		o, plain := optionsOf(flags)
		if info, err := os.Stat(file); !plain || err != nil || info.IsDir() {
			continue
		}
		out, code := stalemate(t, "", append([]string{"check", file, "--json"}, flags...)...)
		command, _ := migrate.ParseVerdict([]byte(out), file)
		if command == nil && code <= exitUndecided { // logs of Kafka
			continue
		}
		compareWithCheckFile(t, file, o, command)
		// The plain reader knows fewer formats. What it accepts must have the command's answer.
		h, err := histories.ReadFile(file, histories.ReadOptions{})
		if err != nil {
			continue
		}
		if v, err := checkAsTheCommand(h, o); err == nil && v.Answer().ExitCode() != code {
			t.Errorf("%s %s: the command exits with %d, and package histories leads to %s", file, flags, code, v.Answer())
		}
		compared++
	}
	t.Logf("compared %d of %d", compared, len(rows))
	if compared < 20 {
		t.Error("too few")
	}
}

// checkAsTheCommand is checker.Check with the one doubt that the checks only state as a fact.
func checkAsTheCommand(h *histories.History, o checker.Options) (*verdicts.Verdict, error) {
	v, err := checker.Check(context.Background(), h, o)
	if err == nil && v.Facts.NothingTested != "" {
		v.Doubt(verdicts.CodeNothingTested, v.Facts.NothingTested)
	}
	return v, err
}

// compareWithCheckFile fails unless stalemate.CheckFile gives the command's verdict, or like it none.
func compareWithCheckFile(t *testing.T, file string, o checker.Options, command *verdicts.Verdict) {
	t.Helper()
	result, err := library.CheckFile(t.Context(), file, library.Options{Model: o.Model, Require: o.Promise, Initial: o.Default})
	if (err == nil) != (command != nil) {
		t.Errorf("%s: the library's error is %v, and the command's verdict %v", file, err, command)
	}
	if err != nil || command == nil {
		return
	}
	v := result.Verdict
	v.Final, command.Final = nil, nil // their advice names options in one, and flags in the other
	fromLibrary, _ := json.MarshalIndent(v, "", " ")
	fromCommand, _ := json.MarshalIndent(command, "", " ")
	if diff := cmp.Diff(string(fromLibrary), string(fromCommand)); diff != "" {
		t.Errorf("%s (-library +command):\n%s", file, diff)
	}
}

func TestTheCorpusOfVerdictsGetsItsExitCodes(t *testing.T) {
	needs.Declare(t, needs.Corpus)
	t.Parallel()
	rows := rowsOf(corpus + "/verdicts/MANIFEST.tsv")
	if len(rows) == 0 {
		t.Skip("the corpus of recorded histories is not here")
	}
	for _, row := range rows {
		out, code := stalemate(t, "", append([]string{"check", row[0]}, strings.Fields(row[1])...)...)
		if !slices.Contains(strings.Fields(row[2]), strconv.Itoa(code)) {
			t.Errorf("%s %s: exit code %d, want one of %s:\n%s", row[0], row[1], code, row[2], out)
		}
	}
}

func TestTheRootPackageGivesTheAnswersOfTheCommand(t *testing.T) {
	t.Parallel()
	files := []string{"../../examples/stale-leader.jsonl", "../../examples/operations.csv"}
	more, _ := filepath.Glob(corpus + "/verdicts-6/*/*.jsonl") // which need not be there
	for _, file := range append(files, more[:min(len(more), 30)]...) {
		for _, level := range []library.Level{"linearizable", "ordered-lag"} {
			_, want := stalemate(t, "", "check", file, "--require", string(level))
			r, err := library.CheckFile(t.Context(), file, library.Options{Require: level})
			if refused := want > exitUndecided; refused != (err != nil) || (err == nil && r.ExitCode != want) {
				t.Errorf("%s, %s: the command exits with %d, and the library gives %v, %v", file, level, want, r, err)
			}
		}
	}
}
