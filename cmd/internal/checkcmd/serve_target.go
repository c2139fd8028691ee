package checkcmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// This file interprets the argument of "stalemate serve". The web server always serves a store,
// which is a folder of runs. To show a single run, history or HTML report, serve writes the report
// into a temporary store.

// serveTarget says which store to serve, and which address to print.
type serveTarget struct {
	name        string // as the user gave it
	store       string
	page        string // the URL path of the page to open first
	isTemporary bool   // the store was created to hold one report
}

// target returns what to serve for the arguments. The caller must call removeIfTemporary when the
// server has stopped.
func (f *serveFlags) target(c *cobra.Command, args []string) (serveTarget, error) {
	if len(args) == 0 {
		return serveTarget{name: f.store, store: f.store, page: "/"}, nil
	}
	name := args[0]
	switch {
	case c.Flags().Changed("store"):
		return serveTarget{}, fmt.Errorf("expected either --store or %s, found both", name)
	case folders.IsFolder(name) && !folders.IsRun(name):
		return serveTarget{name: name, store: name, page: "/"}, nil
	}
	// Serve only the report. The parent folder of a run or history need not be a store, and may
	// hold unrelated files.
	page, err := reportPage(c, name)
	if err != nil {
		return serveTarget{}, err
	}
	store, err := os.MkdirTemp("", "stalemate-serve-")
	if err != nil {
		return serveTarget{}, cli.ExitWith(cli.ExitFailed, err)
	}
	file := cli.ReportFormats["html"].File
	if err := os.WriteFile(filepath.Join(store, file), page, 0o600); err != nil {
		return serveTarget{}, cli.ExitWith(cli.ExitFailed, errors.Join(err, os.RemoveAll(store)))
	}
	return serveTarget{name: name, store: store, page: "/pages/" + file, isTemporary: true}, nil
}

// reportPage returns the HTML report for a run or a history. If name is already an HTML file, it
// returns the file's content.
func reportPage(c *cobra.Command, name string) ([]byte, error) {
	switch {
	case folders.IsFolder(name):
		return StoredReport(c.Context(), name, os.DirFS(name))
	case cli.FormatOfFile(name) == "html":
		return os.ReadFile(name)
	}
	in := newInputs(c, 0, 0) // without the limits of --timeout and --memory
	defer in.Close()
	if _, err := in.look(name); err != nil {
		return nil, err
	}
	r, err := checkWithoutFlags(in, name)
	if err != nil {
		return nil, fmt.Errorf("%w\nserve has no flags for reading a history. Give them to report, and open the page that it writes:\n    stalemate report %s", err, shell.Word(name))
	}
	return r.HTML()
}

func (t serveTarget) removeIfTemporary() {
	if t.isTemporary {
		_ = os.RemoveAll(t.store) // the system cleans its temporary folder anyway
	}
}
