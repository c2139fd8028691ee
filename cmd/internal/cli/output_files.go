package cli

import (
	"bytes"
	"cmp"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// This file writes the files that flags such as --report and -o name. Package outfile has the rules, and
// input_files.go tells it what a command reads.

// CheckOutputFile returns an error with the exit code if the command must not write a file. Commands call it
// before their work begins. The empty path of a flag that was not given passes.
func CheckOutputFile(c *cobra.Command, path string) error {
	if err := refuseRecord(path); err != nil {
		return ExitWith(ExitUsage, err)
	}
	// If the command makes a run, a path such as store/latest/junit.xml is going to lead into the new one.
	makesRun := c.Flags().Lookup("store") != nil
	if err := refuseFileOfRun(path); err != nil && !makesRun {
		return ExitWith(ExitUsage, err)
	}
	return ExitOnError(ExitUsage, outfile.Named(path, InputFiles(c)).Check())
}

// WriteOutputFile writes a file that the user named. It makes the checks of CheckOutputFile again, since a path
// such as store/latest may lead elsewhere by now.
func WriteOutputFile(c *cobra.Command, path string, write func(io.Writer) error) error {
	if err := cmp.Or(refuseRecord(path), refuseFileOfRun(path)); err != nil {
		return err
	}
	return outfile.Named(path, InputFiles(c)).WriteWith(write)
}

// saveOutputFile is WriteOutputFile for content that is in memory. A file of a run that has this content already is no error.
func saveOutputFile(c *cobra.Command, path string, content []byte) error {
	if refuseFileOfRun(path) != nil && hasContent(path, content) {
		return nil
	}
	return WriteOutputFile(c, path, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// hasContent reports whether path is a regular file with some content.
func hasContent(path string, content []byte) bool {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() != int64(len(content)) {
		return false
	}
	found, err := os.ReadFile(path)
	return err == nil && bytes.Equal(found, content)
}

// runRecords are the files of a run's folder that later commands read.
var runRecords = []string{
	runs.InfoFile, runs.HistoryFile, runs.VerdictFile, runs.LogFile, runs.ServersFile, runs.ScheduleFile, runfolder.ClientsFile,
}

const partOfRun = "is a part of a stored run; write to another file"

// refuseRecord returns an error if later commands would take the file at path for what a run or a hunt has
// recorded. The file need not exist.
func refuseRecord(path string) error {
	target, err := outfile.Resolve(path)
	if err != nil {
		return nil // writing reports it
	}
	folder := filepath.Dir(target)
	name := filepath.Base(target)
	switch {
	case slices.Contains(runRecords, name) && isStoredRun(folder):
		return &outfile.RefusedError{Path: path, Reason: partOfRun}
	case name == hunt.StateFile && isStoredHunt(folder):
		return &outfile.RefusedError{Path: path, Reason: "is the state of a hunt; write to another file"}
	}
	return nil
}

// refuseFileOfRun returns an error if path leads to an existing file anywhere in a run's folder.
func refuseFileOfRun(path string) error {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	target, _ := filepath.EvalSymlinks(path) // Stat has followed them
	target, _ = filepath.Abs(target)
	for folder := filepath.Dir(target); folder != target; folder = filepath.Dir(folder) {
		if isStoredRun(folder) {
			return &outfile.RefusedError{Path: path, Reason: partOfRun}
		}
		target = folder
	}
	return nil
}

func isStoredRun(folder string) bool {
	_, err := runs.Open(folder)
	return err == nil
}

func isStoredHunt(folder string) bool {
	_, err := hunt.Read(folder)
	return err == nil
}
