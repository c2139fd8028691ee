// Command compat guards what was released. Run it in the root of the module:
//
//	compat api                          fail on incompatible changes of the Go API
//	compat style                        fail on statements in new files that do more than one thing
//	compat layers                       fail on imports that point up: see layers.go
//	compat fix [FILE...]                correct most of them, in all new files or only in some
//	compat record RELEASE DIR [PKG...]  describe the Go API of the source in DIR
//
// It reads only the descriptions in the folder released, so it needs no Git history.
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
)

const released = "cmd/internal/dev/compat/released"

func main() {
	problems, err := run(os.Args[1:])
	for _, p := range problems {
		fmt.Println(p)
	}
	tool.ExitOnError("compat", err)
	if len(problems) > 0 {
		os.Exit(1)
	}
}

func run(args []string) (problems []string, err error) {
	switch {
	case len(args) == 1 && args[0] == "api":
		return incompatibleChanges(".", released)
	case len(args) == 1 && args[0] == "layers":
		return layeringProblems(".")
	case len(args) > 1 && args[0] == "fix":
		return checkStyle(".", args[1:], true)
	case len(args) == 1 && (args[0] == "style" || args[0] == "fix"):
		files, err := filesNotInList(".", filepath.Join(released, "files.txt"))
		if err != nil {
			return nil, err
		}
		return checkStyle(".", files, args[0] == "fix")
	case len(args) > 2 && args[0] == "record":
		return nil, recordAPI(args[2], filepath.Join(released, args[1]+apiSuffix), args[3:]...)
	}
	return nil, errors.New("expected api, style, layers, fix [FILE...] or record RELEASE DIR [PKG...]")
}

// readLines returns the lines of a file that are neither blank nor comments.
func readLines(name string) (lines []string, err error) {
	text, err := os.ReadFile(name)
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	return lines, err
}
