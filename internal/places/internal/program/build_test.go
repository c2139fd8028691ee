package program

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
)

// tiny is the source of a program that stands in for this one, and compiles at once.
var tiny = map[string]string{
	"go.mod":                "module " + module + "\n\ngo 1.21\n",
	"cmd/stalemate/main.go": "package main\n\nfunc main() {}\n",
}

func writeAll(t *testing.T, files map[string]string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// onAMac makes the running program one for macOS, with an empty cache.
func onAMac(t *testing.T, o Origin) Origin {
	t.Helper()
	compiled, err := exec.Command("go", "env", "GOCACHE").Output()
	if err != nil {
		t.Skip("the test needs Go: ", err)
	}
	t.Setenv("GOCACHE", strings.TrimSpace(string(compiled)))
	for _, name := range []string{"XDG_CACHE_HOME", "LocalAppData"} {
		t.Setenv(name, t.TempDir())
	}
	if runtime.GOOS == "darwin" {
		t.Skip("the cache cannot be moved without the home folder")
	}
	t.Setenv(Variable, "")
	o.OS, o.arch, o.file = "darwin", "arm64", filepath.Join(writeAll(t, map[string]string{"stalemate": "Mach-O"}), "stalemate")
	return o
}

func TestAProgramForAnotherPlatformBuildsItselfOnce(t *testing.T) {
	o := onAMac(t, Origin{dir: writeAll(t, tiny)})
	t.Setenv("GOFLAGS", "-race") // which is for other code
	if err := o.Check(t.Context(), runtime.GOARCH); err != nil {
		t.Fatal(err)
	}
	file, there, err := o.cachedBuild(runtime.GOARCH)
	if there || err != nil {
		t.Fatalf("after a mere check it is built: %v, %v", there, err)
	}
	if files, err := o.Files(t.Context(), runtime.GOARCH); err != nil || len(files) != 1 || files[Path] != file {
		t.Fatalf("got %v, %v: want only %s", files, err, file)
	}
	t.Setenv("PATH", "")
	if _, err := o.Files(t.Context(), runtime.GOARCH); err != nil {
		t.Errorf("the second time needs Go: %v", err)
	}
	if err := os.WriteFile(o.file, []byte("another build"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := o.Check(t.Context(), runtime.GOARCH); err == nil || !strings.Contains(err.Error(), "install Go") {
		t.Errorf("another build, without Go: %v", err)
	}
}

func TestAProgramWithoutItsSourceDownloadsItsVersion(t *testing.T) {
	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	for name, text := range tiny {
		w, err := z.Create(module + "@v1.2.3/" + name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, text); err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	at := module + "/@v/v1.2.3"
	proxy := writeAll(t, map[string]string{at + ".zip": archive.String(), at + ".mod": tiny["go.mod"], at + ".info": `{"Version":"v1.2.3"}`})
	for name, value := range map[string]string{
		"GOPROXY": "file:///" + strings.TrimPrefix(filepath.ToSlash(proxy), "/"), "GONOPROXY": "none", "GOSUMDB": "off", "GOMODCACHE": t.TempDir(),
	} {
		t.Setenv(name, value)
	}
	t.Cleanup(func() { // the files of the cache are read-only
		if err := exec.Command("go", "clean", "-modcache").Run(); err != nil {
			t.Error(err)
		}
	})
	file := filepath.Join(t.TempDir(), "built")
	var said strings.Builder
	if err := (Origin{version: "v1.2.3"}).buildForContainers(t.Context(), runtime.GOARCH, file, &said); err != nil {
		t.Fatal(err)
	}
	if loader, err := LoaderOf(file, runtime.GOARCH); loader != "" || err != nil || !strings.Contains(said.String(), "@v1.2.3") {
		t.Errorf("said %q, and built a program with the loader %q, %v", &said, loader, err)
	}
	if err := (Origin{version: "v1.2.4"}).buildForContainers(t.Context(), runtime.GOARCH, file, io.Discard); err == nil || !strings.Contains(err.Error(), "v1.2.4") {
		t.Errorf("a version that is not published: %v", err)
	}
}

func TestAProgramThatCannotBuildItselfSaysWhatIsNeeded(t *testing.T) {
	for want, o := range map[string]Origin{
		"-trimpath":          {},
		"no longer in":       {dir: filepath.Join(t.TempDir(), "gone")},
		"expected 'package'": {dir: writeAll(t, map[string]string{"go.mod": tiny["go.mod"], "cmd/stalemate/main.go": "broken"})},
	} {
		_, err := onAMac(t, o).Files(t.Context(), runtime.GOARCH)
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), Variable) {
			t.Errorf("got %v: want %q, and what to set", err, want)
		}
	}
}

func TestACheckoutAtAnotherCommitIsNotBuilt(t *testing.T) {
	dir := writeAll(t, tiny)
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	for _, args := range []string{"init", "add .", "-c user.name=t -c user.email=t@example.com commit -m first"} {
		if out, err := exec.Command("git", append([]string{"-C", dir}, strings.Fields(args)...)...).CombinedOutput(); err != nil {
			t.Skipf("the test needs Git: %v: %s", err, out)
		}
	}
	file := filepath.Join(t.TempDir(), "built")
	err := Origin{dir: dir, commit: "abc"}.buildForContainers(t.Context(), runtime.GOARCH, file, io.Discard)
	if left, _ := os.ReadDir(filepath.Dir(file)); err == nil || !strings.Contains(err.Error(), "install it again") || len(left) > 0 {
		t.Errorf("got %v, and %v in the cache", err, left)
	}
}

func TestOnlyAVersionThatNamesItsSourceIsDownloaded(t *testing.T) {
	other := debug.Module{Path: "example.com/tests", Version: "v9.0.0"}
	for i, test := range []struct {
		info debug.BuildInfo
		want string
	}{
		{debug.BuildInfo{Main: debug.Module{Path: module, Version: "v1.2.3"}}, "v1.2.3"},
		{debug.BuildInfo{Main: debug.Module{Path: module, Version: "v1.2.3+dirty"}}, ""},
		{debug.BuildInfo{Main: debug.Module{Path: module, Version: "(devel)"}}, ""},
		{debug.BuildInfo{Main: other, Deps: []*debug.Module{{Path: module, Version: "v1.2.3"}}}, "v1.2.3"},
		{debug.BuildInfo{Main: other, Deps: []*debug.Module{{Path: module, Version: "v1.2.3", Replace: &other}}}, ""},
	} {
		if got, _ := moduleVersionIn(&test.info); got != test.want {
			t.Errorf("%d: version %q, want %q", i, got, test.want)
		}
	}
}
