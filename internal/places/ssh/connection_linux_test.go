package ssh

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// useFakeSSH puts a script in the place of ssh. Its last argument is the command. It returns the host's folder for
// temporary files.
func useFakeSSH(t *testing.T, script string) (temporary string) {
	t.Helper()
	dir := t.TempDir()
	temporary = t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "ssh"), []byte("#!/bin/sh\nfor command; do :; done\n"+script), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	t.Setenv("TMPDIR", temporary)
	return temporary
}

func TestTheHelperRunsFromAPrivateFolderThatIsRemoved(t *testing.T) {
	needs.Declare(t, needs.Slow)
	temporary := useFakeSSH(t, `printf 'a login script without a newline'; exec sh -c "$command"`)
	hosts, err := Connect(t.Context(), Choice{Destinations: []string{"zk1"}}, false)
	if err != nil {
		t.Fatal(err)
	}
	folders, _ := os.ReadDir(temporary)
	if len(folders) != 1 {
		t.Fatalf("the folders are %v", folders)
	}
	if info, err := folders[0].Info(); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the folder is not private: %v, %v", info, err)
	}
	if views, err := hosts.survey(t.Context()); err != nil || views[0].Name == "" {
		t.Errorf("got %v, %v", views, err)
	}
	hosts.Close()
	if left, _ := os.ReadDir(temporary); len(left) > 0 {
		t.Errorf("%v is left", left)
	}
}

func TestAFailedLoginIsExplained(t *testing.T) {
	for script, want := range map[string]string{
		`echo "Host key verification failed." >&2; exit 255`: "ssh zk1: Host key verification failed.",
		`echo stalemate-host FreeBSD amd64 1`:                "expected Linux, found FreeBSD",
		`exit 1`:                                             "without a message: exit status 1",
	} {
		useFakeSSH(t, script)
		if _, err := Connect(t.Context(), Choice{Destinations: []string{"zk1"}}, true); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", script, err, want)
		}
	}
}

// These mean something within single quotes to fish or csh.
func TestTheCommandSuitsEveryLoginShell(t *testing.T) {
	if command := remoteCommand(true); strings.Count(command, "'") != 2 || strings.ContainsAny(command, "\\!\n") {
		t.Error(command)
	}
}
