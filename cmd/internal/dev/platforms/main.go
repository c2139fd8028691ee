// Command platforms checks that the program and all tests compile on every platform that
// releases are built for. It checks types and generates no code, which takes a fifth of
// the time of a build. go vet does the same for the platform that it runs on.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"runtime"
	"strings"
	"sync"

	"golang.org/x/tools/go/packages"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/internal/tool"
)

// Most files are the same on all platforms, and are parsed once.
var (
	files  = token.NewFileSet()
	parsed sync.Map // *ast.File by name
)

func parseCached(files *token.FileSet, name string, text []byte) (*ast.File, error) {
	if f, ok := parsed.Load(name); ok {
		return f.(*ast.File), nil
	}
	f, err := parser.ParseFile(files, name, text, parser.SkipObjectResolution)
	if err == nil {
		parsed.Store(name, f)
	}
	return f, err
}

func main() {
	failed := false
	for _, platform := range os.Args[1:] {
		goos, goarch, _ := strings.Cut(platform, "/")
		if goos == runtime.GOOS && goarch == runtime.GOARCH {
			continue
		}
		fmt.Println("checking", platform)
		found, err := packages.Load(&packages.Config{
			Mode:      packages.NeedName | packages.NeedImports | packages.NeedDeps | packages.NeedSyntax | packages.NeedTypes | packages.NeedTypesSizes,
			Fset:      files,
			ParseFile: parseCached,
			Tests:     true,
			Env:       append(os.Environ(), "CGO_ENABLED=0", "GOOS="+goos, "GOARCH="+goarch),
		}, "./...")
		tool.ExitOnError("platforms", err)
		if packages.PrintErrors(found) > 0 || len(found) == 0 {
			failed = true
		}
	}
	if failed {
		os.Exit(1)
	}
}
