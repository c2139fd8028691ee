package docker

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/places/internal/program"
)

func TestProgramsThatContainersCannotRun(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the test needs a Linux program")
	}
	other := "arm64"
	if runtime.GOARCH == other {
		other = "amd64"
	}
	for program, want := range map[string]string{
		"image_test.go": "not a Linux program", "/bin/sh": "the containers for " + other, "missing": "no such file",
	} {
		t.Setenv(ProgramVariable, program)
		err := (&Engine{arch: other}).CheckProgram(t.Context())
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "GOARCH="+other) {
			t.Errorf("%s: %v: want %q, and how to build one", program, err, want)
		}
	}
}

// dynamicShell makes the machine's shell stand in for a dynamic build of this program.
func dynamicShell(t *testing.T) {
	t.Helper()
	if loader, err := program.LoaderOf("/bin/sh", runtime.GOARCH); loader == "" || runtime.GOOS != "linux" {
		t.Skip("/bin/sh is not a dynamic Linux program: ", err)
	}
	t.Setenv(ProgramVariable, "/bin/sh")
}

func TestADynamicProgramBringsItsLibraries(t *testing.T) {
	dynamicShell(t)
	files, err := program.Origin{}.Files(t.Context(), runtime.GOARCH)
	if err != nil {
		t.Fatal(err)
	}
	var loader, libc bool
	for name, file := range files {
		loader = loader || name == file && strings.HasPrefix(filepath.Base(name), "ld")
		libc = libc || strings.HasPrefix(name, program.LibraryDir+"/libc.")
		if _, err := os.Stat(file); err != nil {
			t.Error(err)
		}
	}
	if !loader || !libc {
		t.Errorf("%v: want the loader and the C library", files)
	}
}

func TestADynamicProgramRunsInItsImageAsAnyUser(t *testing.T) {
	e := need(t)
	dynamicShell(t)
	s, err := e.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	defer e.api.ImageRemove(t.Context(), s.OwnImage(), client.ImageRemoveOptions{})
	out, err := s.Run(t.Context(), Command{
		Image: s.OwnImage(), Args: []string{"-c", "echo $((6*7))"}, User: "4321:4321", Folders: map[string]string{DataDir: t.TempDir()},
	})
	if err != nil || string(out) != "42\n" {
		t.Errorf("printed %q, %v", out, err)
	}
}

func TestWhatAProgramForAnotherPlatformBuildsRunsInContainers(t *testing.T) {
	e := need(t)
	compiled, err := exec.Command("go", "env", "GOCACHE").Output()
	if err != nil || runtime.GOOS != "linux" {
		t.Skip("the test needs Go and Linux")
	}
	t.Setenv("GOCACHE", strings.TrimSpace(string(compiled)))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv(ProgramVariable, "")
	e.program.OS = "darwin"
	s, _, _ := open(t, e)
	if err := s.Links().Cut("a", "b"); err != nil {
		t.Error(err)
	}
}
