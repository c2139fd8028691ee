package outfile

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// create writes a file with its folders.
func create(t *testing.T, path, content string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o777))
	must(t, os.WriteFile(path, []byte(content), 0o666))
}

func expectContent(t *testing.T, path, want string) {
	t.Helper()
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("%s: expected %q, found %q (%v)", path, want, got, err)
	}
}

func expectRefusal(t *testing.T, f File) {
	t.Helper()
	for _, err := range []error{f.Check(), f.Write([]byte("new"))} {
		if _, ok := errors.AsType[*RefusedError](err); !ok {
			t.Errorf("%s: expected a refusal, found %v", f.path, err)
		}
	}
}

func expectNoTemporaryFile(t *testing.T) {
	t.Helper()
	if left, _ := filepath.Glob("*.tmp"); left != nil {
		t.Errorf("temporary files are left: %v", left)
	}
}

func isReport(content []byte) bool { return bytes.HasPrefix(content, []byte("report")) }

func TestAnUnnamedFileReplacesOnlyOurs(t *testing.T) {
	t.Chdir(t.TempDir())
	create(t, "notes", "mine")
	create(t, "folder/file", "")
	expectRefusal(t, Unnamed("notes", Inputs{}, isReport))
	expectRefusal(t, Unnamed("folder", Inputs{}, isReport))
	expectContent(t, "notes", "mine")

	create(t, "ours", "report 1")
	create(t, "empty", "")
	expectRefusal(t, Unnamed("ours", Inputs{Files: []string{"ours"}}, isReport))
	for _, path := range []string{"ours", "empty", "missing"} {
		must(t, Unnamed(path, Inputs{}, isReport).Write([]byte("report 2")))
		expectContent(t, path, "report 2")
	}
}

func TestANewFileReplacesNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, New("policy").Write([]byte("first")))
	expectRefusal(t, New("policy"))
	expectContent(t, "policy", "first")

	err := New("raced").WriteWith(func(io.Writer) error { return os.WriteFile("raced", []byte("theirs"), 0o666) })
	if err == nil {
		t.Error("a file that appeared in the meantime gave no error")
	}
	expectContent(t, "raced", "theirs")
	expectNoTemporaryFile(t)
}

func TestAFailedWriteChangesNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	create(t, "old", "report")
	failure := errors.New("failure")
	for _, f := range []File{Named("old", Inputs{}), Unnamed("old", Inputs{}, isReport), Owned("old"), New("new"), Named("new", Inputs{})} {
		err := f.WriteWith(func(w io.Writer) error {
			_, err := io.WriteString(w, "half")
			return errors.Join(err, failure)
		})
		if !errors.Is(err, failure) {
			t.Errorf("expected the failure, found %v", err)
		}
	}
	expectContent(t, "old", "report")
	if entries, _ := os.ReadDir("."); len(entries) != 1 {
		t.Errorf("expected only the old file, found %v", entries)
	}
}

func TestErrorsNameTheUsersPath(t *testing.T) {
	t.Chdir(t.TempDir())
	err := Named("missing/report", Inputs{}).Write(nil)
	if !errors.Is(err, os.ErrNotExist) || !strings.Contains(err.Error(), "missing/report") {
		t.Errorf("found %v", err)
	}
	must(t, Named(strings.Repeat("n", 200), Inputs{}).Write(nil))
}

func TestOverwritingInPlace(t *testing.T) {
	t.Chdir(t.TempDir())
	create(t, "file", "old")
	for _, content := range []string{"a longer text", "short", "equal", ""} {
		must(t, overwrite("file", []byte(content)))
		expectContent(t, "file", content)
	}
}
