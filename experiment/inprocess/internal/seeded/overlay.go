package seeded

import (
	"bytes"
	"cmp"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

var (
	//go:embed all:_goroot
	addedFiles embed.FS
	//go:embed hooks.go
	hooksSource []byte
	// sharedWithGuests completes _goroot/internal/seeded. These files must import nothing that needs package syscall.
	//
	//go:embed hooks.go call.go callers.go mailbox_linux_amd64.go arguments_linux_amd64.go
	sharedWithGuests embed.FS
)

// writeOverlay writes the overlay for an installed Go to a directory, and returns the file for the flag -overlay.
func writeOverlay(goroot, dir string) (string, error) {
	source := filepath.Join(goroot, "src")
	files, err := overlayFilesOnce(source)
	if err != nil {
		return "", err
	}
	var overlay struct{ Replace map[string]string }
	overlay.Replace = map[string]string{}
	for name, text := range files {
		file := filepath.Join(dir, strings.ReplaceAll(name, "/", "-"))
		overlay.Replace[filepath.Join(source, name)] = file
		if err := os.WriteFile(file, text, 0o666); err != nil {
			return "", err
		}
	}
	text, _ := json.Marshal(overlay) // strings can be encoded
	file := filepath.Join(dir, "overlay.json")
	return file, os.WriteFile(file, text, 0o666)
}

// overlays has the files for each installed Go. Making them takes half a second, and each hunt builds its programs.
var (
	overlays   = map[string]map[string][]byte{}
	overlaysMu sync.Mutex
)

func overlayFilesOnce(source string) (_ map[string][]byte, err error) {
	overlaysMu.Lock()
	defer overlaysMu.Unlock()
	if overlays[source] == nil {
		overlays[source], err = overlayFiles(os.DirFS(source))
	}
	return overlays[source], err
}

// overlayFiles returns the changed and the added files, by their paths in Go's source.
func overlayFiles(source fs.FS) (map[string][]byte, error) {
	files := map[string][]byte{"runtime/seeded_hooks.go": bytes.Replace(hooksSource, []byte("package seeded"), []byte("package runtime"), 1)}
	var failures error
	for _, c := range changes {
		for _, p := range c.places {
			if err := p.applyToFile(source, files); err != nil {
				failures = errors.Join(failures, fmt.Errorf("%s: %w (%s)", p.file, err, c.reason))
			}
		}
	}
	if failures != nil {
		return nil, failures
	}
	added, _ := fs.Sub(addedFiles, "_goroot") // the name is valid
	return files, errors.Join(addFiles(files, ".", added), addFiles(files, "internal/seeded", sharedWithGuests))
}

func addFiles(files map[string][]byte, dir string, added fs.FS) error {
	return fs.WalkDir(added, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[path.Join(dir, name)], err = fs.ReadFile(added, name)
		}
		return err
	})
}

func (p insertionPoint) applyToFile(source fs.FS, files map[string][]byte) (err error) {
	if files[p.file] == nil {
		if files[p.file], err = readWithImport(source, p.file); err != nil {
			return err
		}
	}
	changed, err := p.insertInto(files[p.file])
	if err == nil {
		files[p.file] = changed
	}
	return err
}

// runtimePackages cannot import the runtime, since they are a part of it.
var runtimePackages = []string{"runtime", "internal/runtime/maps"}

// readWithImport returns a file that knows the runtime by the name seeded.
func readWithImport(source fs.FS, name string) ([]byte, error) {
	text, err := fs.ReadFile(source, name)
	if err != nil || path.Ext(name) != ".go" || slices.Contains(runtimePackages, path.Dir(name)) {
		return text, err
	}
	file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.PackageClauseOnly)
	if err != nil {
		return nil, err
	}
	return append(insertAt(text, file.Name.End(), `; import seeded "runtime"`), "\nvar _ seeded.Process\n"...), nil
}

// insertAt inserts code at a position in the first file of a set. It adds no line, so stacks name the right ones.
func insertAt(text []byte, at token.Pos, code string) []byte {
	return slices.Concat(text[:at-1], []byte(code), text[at-1:])
}

func (p insertionPoint) insertInto(text []byte) ([]byte, error) {
	if p.in == "" {
		if count := bytes.Count(text, []byte(p.after)); count != 1 {
			return nil, fmt.Errorf("expected %q once, found it %d times", p.after, count)
		}
		return bytes.Replace(text, []byte(p.after), []byte(p.after+p.code), 1), nil
	}
	declaration, err := p.declarationIn(text)
	if err != nil {
		return nil, err
	}
	if f, ok := declaration.(*ast.FuncDecl); ok {
		return p.insertIntoBody(text, f.Body)
	}
	return insertAt(text, declaration.End()-1, p.code), nil
}

// declarationIn returns the function or the type that the place is in.
func (p insertionPoint) declarationIn(text []byte) (ast.Node, error) {
	file, err := parser.ParseFile(token.NewFileSet(), p.file, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	for node := range ast.Preorder(file) {
		if t, ok := node.(*ast.TypeSpec); ok && t.Name.Name == p.in {
			return t, nil
		}
		if f, ok := node.(*ast.FuncDecl); ok && f.Body != nil && nameOfFunction(text, f) == p.in {
			return f, nil
		}
	}
	return nil, fmt.Errorf("expected a declaration of %s", p.in)
}

func sourceOf(text []byte, node ast.Node) string { return string(text[node.Pos()-1 : node.End()-1]) }

func nameOfFunction(text []byte, f *ast.FuncDecl) string {
	if f.Recv == nil {
		return f.Name.Name
	}
	return strings.TrimPrefix(sourceOf(text, f.Recv.List[0].Type), "*") + "." + f.Name.Name
}

func (p insertionPoint) insertIntoBody(text []byte, body *ast.BlockStmt) ([]byte, error) {
	wanted := cmp.Or(p.before, p.after)
	if wanted == "" {
		return insertAt(text, body.Lbrace+1, p.code+";"), nil
	}
	var found []ast.Node
	for node := range ast.Preorder(body) {
		switch node.(type) {
		case *ast.AssignStmt, *ast.ExprStmt, *ast.ReturnStmt:
			if strings.Contains(sourceOf(text, node), wanted) {
				found = append(found, node)
			}
		}
	}
	switch {
	case len(found) != 1:
		return nil, fmt.Errorf("expected one statement with %q in %s, found %d", wanted, p.in, len(found))
	case p.before != "":
		return insertAt(text, found[0].Pos(), p.code+";"), nil
	}
	return insertAt(text, found[0].End(), ";"+p.code), nil
}
