package main

import (
	"fmt"
	"go/build"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/jsonl"
	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
)

// keptPackages are built as on Linux.
var keptPackages = map[string]bool{
	// Its only difference on macOS is that it does not ask for huge pages. Nearly every package imports it, so substituting
	// that file would mean compiling and testing the whole module again.
	"github.com/stalemate-io/stalemate/internal/histories": true,
	// Its strings contain the very texts that it replaces.
	"github.com/stalemate-io/stalemate/cmd/internal/dev/imitatemac": true,
}

// overlay is the file that the go command reads for its flag -overlay.
type overlay struct {
	// Replace maps a source file to the file that is compiled in its place.
	Replace map[string]string
}

// writeOverlay writes an overlay for the whole module into the folder work, and returns its path. It also returns the
// import paths of the packages that it changes, and of the packages that use Unix sockets, whose paths may get too long.
func writeOverlay(work string) (path string, affected map[string]bool, err error) {
	list, err := tool.Output(exec.Command("go", "list", "-f", "{{.ImportPath}} {{.Dir}}", "./..."))
	if err != nil {
		return "", nil, err
	}
	o := overlay{Replace: map[string]string{}}
	affected = map[string]bool{}
	for line := range strings.SplitSeq(list, "\n") {
		importPath, dir, _ := strings.Cut(line, " ")
		if keptPackages[importPath] {
			continue
		}
		affected[importPath], err = o.addPackage(dir, work)
		if err != nil {
			return "", nil, err
		}
	}
	path = filepath.Join(work, "overlay.json")
	return path, affected, jsonl.WriteOne(path, o)
}

// addPackage adds the substitutions for the files in dir, and writes the substitutes into the folder work.
func (o overlay) addPackage(dir, work string) (isAffected bool, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return false, err
	}
	for _, entry := range entries {
		name := entry.Name()
		path := filepath.Join(dir, name)
		isOnMac := isBuiltOn("darwin", dir, name)
		isOnLinux := isBuiltOn("linux", dir, name)
		if !isOnMac && !isOnLinux {
			continue
		}
		content, err := os.ReadFile(path)
		if err != nil {
			return false, err
		}
		source := string(content)
		var text string
		switch {
		case !isOnMac: // the file is not removed, because another one may embed it
			text = "//go:build ignore\n\n" + buildConstraint.ReplaceAllString(source, "")
		case !isOnLinux:
			text = buildConstraint.ReplaceAllString(imitateMac(source), "")
			path = filepath.Join(dir, strings.ReplaceAll(name, "_darwin", "-darwin"))
		default:
			text = imitateMac(source)
			if text == source {
				isAffected = isAffected || unixSocket.MatchString(source)
				continue
			}
		}
		isAffected = true
		o.Replace[path] = filepath.Join(work, fmt.Sprintf("%d-%s", len(o.Replace), name))
		if err := os.WriteFile(o.Replace[path], []byte(text), 0o644); err != nil {
			return false, err
		}
	}
	return isAffected, nil
}

// isBuiltOn reports whether the name and the build constraint of a file select it for an operating system.
func isBuiltOn(goos, dir, name string) bool {
	context := build.Default
	context.GOOS = goos
	matches, err := context.MatchFile(dir, name)
	return err == nil && matches
}

var (
	buildConstraint = regexp.MustCompile(`(?m)^//go:build .*$`)
	unixSocket      = regexp.MustCompile(`"unix(gram)?"`)
	procFolder      = regexp.MustCompile(`/proc\b`)
	goosUse         = regexp.MustCompile(`runtime\.GOOS( [!=]= "windows")?`)
)

// imitateMac returns Go source in which runtime.GOOS is "darwin" and /proc does not exist. Line numbers stay the same.
func imitateMac(source string) string {
	text := goosUse.ReplaceAllStringFunc(source, func(use string) string {
		if strings.HasSuffix(use, `"windows"`) { // the result is the same, so the package need not be compiled again
			return use
		}
		return `"darwin"`
	})
	if text != source && strings.Contains(source, `"runtime"`) {
		text += "\nvar _ = runtime.GOOS\n" // keeps the import in use
	}
	return procFolder.ReplaceAllString(text, "/no-proc")
}
