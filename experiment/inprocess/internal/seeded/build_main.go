package seeded

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	gobuild "go/build"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Source names a main package, and says how it is built.
type Source struct {
	// Package is a directory, or an import path that may end with @ and a version.
	Package    string
	Flags, Env []string
}

// Main is a main package that has been built.
type Main struct {
	Program Program
	// Name is the one that go install gives the program, and Module the path of its module.
	Name, Module string
}

// Keep keeps the program in the cache for another while.
func (m Main) Keep() { markUsed(m.Program) }

// BuildMain builds a main package with the seeded runtime. dir is the directory of the test's package. For a
// debugger, the program's own module is not optimized.
func BuildMain(ctx context.Context, dir string, s Source, forDebugger bool) (Main, error) {
	key := fmt.Sprintf("%q %v", s, forDebugger)
	if m, found := builtReleases.Load(key); found && markUsed(m.(Main).Program) {
		return m.(Main), nil
	}
	cache, err := cacheDir()
	if err != nil {
		return Main{}, err
	}
	tool := &goCommand{program: "go", dir: dir, env: slices.Concat(firstEnvironment, s.Env), verb: []string{"build"}}
	tool.arguments = slices.Concat([]string{"-buildvcs=false"}, s.Flags)
	var m Main
	err = inScratch(ctx, cache, func(scratch string) error {
		pkg, err := tool.enterModule(ctx, cache, s.Package)
		if err != nil {
			return err
		}
		if m, err = tool.describeMain(ctx, pkg); err != nil {
			return err
		}
		if forDebugger {
			tool.arguments = append(tool.arguments, withoutOptimizations(m.Module))
		}
		m.Program, err = tool.buildMain(ctx, cache, scratch, pkg)
		return err
	})
	if err == nil && filepath.Dir(tool.dir) == cache {
		builtReleases.Store(key, m)
	}
	return m, err
}

// builtReleases has a Main for each source with a version, which cannot change during a test.
var builtReleases sync.Map

func withoutOptimizations(module string) string { return "-gcflags=" + module + "/...=-N -l" }

// enterModule moves the command to where the right go.mod applies, and returns the package's name there.
func (g *goCommand) enterModule(ctx context.Context, cache, given string) (pkg string, err error) {
	dir := given
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(g.dir, dir)
	}
	info, err := os.Stat(dir)
	switch {
	case err == nil && info.IsDir():
		g.dir = dir
		return ".", nil
	case err == nil, filepath.IsAbs(given), gobuild.IsLocalImport(given), strings.HasPrefix(given, "-"):
		return "", fmt.Errorf("expected the directory of a main package at %s", dir)
	}
	pkg, version, hasVersion := strings.Cut(given, "@")
	if !hasVersion {
		return pkg, nil
	}
	// go install refuses a module with replace directives, such as etcd's. A module that requires only
	// this one gets the same versions of all others.
	g.dir = filepath.Join(cache, fmt.Sprintf("module-%.8x", sha256.Sum256([]byte(given))))
	g.env = append(g.env, "GOWORK=off")
	g.arguments = append(g.arguments, "-mod=mod")
	if _, err := os.Stat(filepath.Join(g.dir, "go.sum")); err == nil && fullVersion.MatchString(version) {
		return pkg, nil
	}
	if err := errors.Join(os.MkdirAll(g.dir, 0o777), os.WriteFile(filepath.Join(g.dir, "go.mod"), []byte("module program\n\ngo 1.20\n"), 0o666)); err != nil {
		return "", err
	}
	_, err = g.run(ctx, nil, "get", given)
	return pkg, err
}

var (
	fullVersion  = regexp.MustCompile(`^v\d+\.\d+\.\d`)
	majorVersion = regexp.MustCompile(`/v\d+$`)
)

// describeMain returns a Main without its program.
func (g *goCommand) describeMain(ctx context.Context, pkg string) (Main, error) {
	if err := g.readSettings(ctx); err != nil {
		return Main{}, err
	}
	if err := checkSupported(g.settings.GOVERSION); err != nil {
		return Main{}, fmt.Errorf("it cannot have the seeded runtime: %w", err)
	}
	text, err := g.run(ctx, nil, slices.Concat([]string{"list", "-find", "-json=Name,ImportPath,Module"}, g.arguments, []string{pkg})...)
	if err != nil {
		return Main{}, err
	}
	var listed struct {
		Name, ImportPath string
		Module           struct{ Path string }
	}
	if json.Unmarshal(text, &listed) != nil {
		return Main{}, errors.New("expected exactly one package")
	}
	if listed.Name != "main" {
		return Main{}, fmt.Errorf("expected package main, found package %s", listed.Name)
	}
	return Main{Name: path.Base(majorVersion.ReplaceAllString(listed.ImportPath, "")), Module: listed.Module.Path}, nil
}

// buildMain names the program by its content, so that a change of the source does not reach a hunt in progress. It
// also shows the go command the last one, which saves the link if nothing has changed.
func (g *goCommand) buildMain(ctx context.Context, cache, scratch, pkg string) (Program, error) {
	last := filepath.Join(cache, fmt.Sprintf("last-%.8x%s", sha256.Sum256(fmt.Append(nil, g.dir, g.arguments, pkg)), programSuffix))
	built := filepath.Join(scratch, "seeded")
	_ = os.Rename(last, built) // there may be none
	if err := g.buildSeeded(ctx, cache, built, []string{pkg}); err != nil {
		return "", err
	}
	sum, err := sumOfFile(built)
	if err != nil {
		return "", err
	}
	program := Program(filepath.Join(cache, sum+programSuffix))
	if !markUsed(program) {
		err = moveToCache(built, program)
	}
	_ = os.Link(string(program), last) // some file systems have no links
	return program, err
}
