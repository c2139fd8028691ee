package checkcmd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file reads one argument of diff. A verdict is the result of a check, as stored in a run's
// verdict.json or written by "check --report json=FILE".

// LoadVerdict returns the verdict for a run's folder, a file with a verdict, or a history. A
// history is checked first, with the default settings of check.
func LoadVerdict(c *cobra.Command, name string) (*verdicts.Verdict, error) {
	if folders.IsFolder(name) {
		r, err := cli.StoredRun(c, judge.Subject{Name: name}, judge.Options{})
		return r.Verdict, err
	}
	in := newInputs(c, 0, 0) // without the limits of --timeout and --memory
	defer in.Close()
	file, err := in.look(name) // opens the file, and keeps it in in.seen
	if err != nil {
		return nil, err
	}
	// Tell a verdict from a history by the first JSON value, since a history may be large. The
	// input may be a pipe, which cannot be reopened, so the consumed bytes are kept.
	var consumed bytes.Buffer
	var value json.RawMessage
	isJSON := json.NewDecoder(io.TeeReader(file.Plaintext, &consumed)).Decode(&value) == nil
	var first struct {
		Format  int             `json:"format"`
		Verdict string          `json:"verdict"`
		Files   json.RawMessage `json:"files"`
	}
	_ = json.Unmarshal(value, &first) // a history has none of these fields
	whole := io.MultiReader(&consumed, file.Plaintext)
	isReportOnLogs := first.Verdict != "" && bytes.HasPrefix(first.Files, []byte("[")) // it lists the log files
	isVerdict := first.Format != 0
	isBrokenJSON := !isJSON && filepath.Ext(name) == ".json"
	switch {
	case isReportOnLogs:
		return nil, cli.ExitWith(cli.ExitUsage, fmt.Errorf("%s: this is a report on servers' logs, and diff compares only runs and histories; "+
			"to fail on what logs show, use `stalemate check LOGS --fail-on divergence`", name))
	// A broken .json file is also treated as a verdict, so that the error says what is wrong with
	// the JSON.
	case isVerdict, isBrokenJSON:
		return decodeVerdict(whole, name)
	}
	// The input is a history. Put it back among the opened inputs, with the consumed bytes in
	// front, so that the check reads it from its start.
	text, err := histories.Decompress(whole)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	in.seen[name] = &cli.Input{Plaintext: text, Name: file.Name, Files: []io.Closer{file}, IsFile: file.IsFile}
	r, err := checkWithoutFlags(in, name)
	if err != nil {
		return nil, fmt.Errorf("%w\nThis file is no verdict, so it was read as a history. If it needs flags, give them to check, and compare the saved result:\n"+
			"    stalemate check %s --report json=verdict.json", err, shell.Word(name))
	}
	return r.Verdict, nil
}

func decodeVerdict(r io.Reader, name string) (*verdicts.Verdict, error) {
	text, err := io.ReadAll(r)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return migrate.ParseVerdict(text, name)
}
