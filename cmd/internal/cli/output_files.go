package cli

import (
	"io"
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
	return ExitOnError(ExitUsage, outfile.Named(path, InputFiles(c)).Check())
}

// WriteOutputFile writes a file that the user named. It makes the checks of CheckOutputFile again, since a path
// such as store/latest may lead elsewhere by now.
func WriteOutputFile(c *cobra.Command, path string, write func(io.Writer) error) error {
	if err := refuseRecord(path); err != nil {
		return err
	}
	return outfile.Named(path, InputFiles(c)).WriteWith(write)
}

// saveOutputFile is WriteOutputFile for content that is in memory.
func saveOutputFile(c *cobra.Command, path string, content []byte) error {
	return WriteOutputFile(c, path, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// runRecords are the files of a run's folder that later commands read.
var runRecords = []string{
	runs.InfoFile, runs.HistoryFile, runs.VerdictFile, runs.LogFile, runs.ServersFile, runs.ScheduleFile, runfolder.ClientsFile,
}

// refuseRecord returns an error if a path leads to what a run or a hunt has recorded, whether or not the
// command reads it.
func refuseRecord(path string) error {
	target, err := outfile.Resolve(path)
	if err != nil {
		return nil // writing reports it
	}
	folder := filepath.Dir(target)
	name := filepath.Base(target)
	switch {
	case slices.Contains(runRecords, name) && isStoredRun(folder):
		return &outfile.RefusedError{Path: path, Reason: "is a part of a stored run; write to another file"}
	case name == hunt.StateFile && isStoredHunt(folder):
		return &outfile.RefusedError{Path: path, Reason: "is the state of a hunt; write to another file"}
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
