// Package version says which version of stalemate a program contains.
package version

import "runtime/debug"

const module = "github.com/stalemate-io/stalemate"

// String returns the version that the go command recorded, or "devel". In a program of another module,
// such as a test, it is the version that the module requires.
func String() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "devel"
	}
	for _, m := range append(info.Deps, &info.Main) {
		if m.Path == module && m.Replace == nil && m.Version != "" && m.Version != "(devel)" {
			return m.Version
		}
	}
	return "devel"
}
