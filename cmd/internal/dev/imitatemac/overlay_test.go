package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheOverlayHasTheFilesOfAMac(t *testing.T) {
	const goos = "runtime.GOOS"
	const proc = "/proc"
	const kept = "kept"
	for _, test := range []struct {
		name, source string
		compiledAs   string // if the name changes
		want         string
		affects      bool
	}{
		{name: "plain.go", source: "package p // /processes", want: kept},
		{name: "a_windows.go", source: "package p", want: kept},
		{name: "windows.go", source: "package p; const w = " + goos + ` == "windows"`, want: kept},
		{name: "socket.go", source: `package p; const network = "unix"`, want: kept, affects: true},
		{name: "a_linux.go", source: "package p", want: "//go:build ignore\n\npackage p", affects: true},
		{name: "other.go", source: "//go:build !linux\n\npackage p", want: "\n\npackage p", affects: true},
		{name: "a_darwin.go", source: "package p", compiledAs: "a-darwin.go", want: "package p", affects: true},
		{name: "os.go", source: `package p; import "runtime"; const os = ` + goos, affects: true,
			want: `package p; import "runtime"; const os = "darwin"` + "\nvar _ = " + goos + "\n"},
		{name: "stat.go", source: `package p; const f = "` + proc + `/stat"`, want: `package p; const f = "/no-proc/stat"`, affects: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			path := filepath.Join(dir, test.name)
			if err := os.WriteFile(path, []byte(test.source), 0o644); err != nil {
				t.Fatal(err)
			}
			o := overlay{Replace: map[string]string{}}
			isAffected, err := o.addPackage(dir, t.TempDir())
			if err != nil || isAffected != test.affects {
				t.Errorf("the package is affected: %v, %v; want %v", isAffected, err, test.affects)
			}
			if test.compiledAs != "" {
				path = filepath.Join(dir, test.compiledAs)
			}
			got := kept
			if substitute, ok := o.Replace[path]; ok {
				text, _ := os.ReadFile(substitute)
				got = string(text)
			}
			if got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestTheTempDirIsLikeAMacs(t *testing.T) {
	work, err := os.MkdirTemp("/tmp", "imitatemac-")
	if err != nil {
		t.Skip("this system has no /tmp: ", err)
	}
	defer os.RemoveAll(work)
	dir, err := makeTempDir(work)
	if err != nil {
		t.Fatal(err)
	}
	resolved, err := filepath.EvalSymlinks(dir)
	if err != nil || len(dir) != tempDirLength || strings.HasPrefix(dir, resolved) {
		t.Errorf("got %s, which leads to %s (%v); want a link of %d characters", dir, resolved, err, tempDirLength)
	}
}
