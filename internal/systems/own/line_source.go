package own

import (
	"os"
	"path/filepath"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
)

// This file has the keys that say where the lines of an instance come from: terminal and log-file.

func (f *file) readTerminal(n *yaml.Node) error {
	if n.Tag == "!!null" || n.Decode(&f.hasTerminal) != nil {
		return f.fail(n.Line, "terminal: expected true or false, found %s", found(n))
	}
	return nil
}

func (f *file) checkLineSource() error {
	key := f.firstKey("log-file", "terminal")
	line := f.line[key]
	switch {
	case key == "":
		return nil
	case f.firstKey("leads", "works") == "":
		return f.fail(line, "%s has no effect without the pattern leads or works", key)
	case f.usesUsersHosts() && f.logFile != "":
		return f.fail(line, "log-file is for processes; in a container, log to standard output, or make the file a link to /dev/stdout")
	case f.usesUsersHosts():
		return f.fail(line, "terminal is for processes; a container gets one from tty: true in its Compose file or its pod")
	case f.logFile != "" && !uses(f.logFile, "dir") && !uses(f.logFile, "node"):
		return f.fail(line, "log-file: each instance needs a file of its own, so expected ${dir} or ${node} in the path")
	}
	if _, err := f.logFileOf("", ""); err != nil {
		return f.fail(line, "log-file: %v", err)
	}
	return nil
}

// logFileOf returns the log of an instance whose ${dir} is dir.
func (f *file) logFileOf(node, dir string) (string, error) {
	path, err := fill(f.logFile, map[string]string{"node": node, "dir": dir})
	return filepath.Clean(f.resolvePaths([]string{os.ExpandEnv(path)})[0]), err
}

// followLogFile makes an instance that has not started yet read log-file, if the file has that key. The lines are copied
// to the instance's own log, so that the run keeps them and reports can quote them.
func (f *file) followLogFile(in *contender, dir string) error {
	if f.logFile == "" {
		return nil
	}
	path, err := f.logFileOf(in.Name, dir)
	if err != nil {
		return err
	}
	own := in.Output.Path
	in.Output = &serverlog.Reader{Path: path}
	err = in.Output.NewLines(true, func(string) {}) // of an earlier run
	in.Output.CopyTo = own
	return err
}

// flushRemedy says how to get each line of an instance at once.
func (f *file) flushRemedy() string {
	switch {
	case f.usesUsersHosts():
		return "Let the program flush each line, or give its container a terminal with tty: true"
	case f.logFile != "" || f.hasTerminal:
		return "Let the program flush each line"
	}
	return "Let the program flush each line, or add terminal: true"
}
