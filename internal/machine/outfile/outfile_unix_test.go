//go:build unix

package outfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
	"testing"
)

func TestNoPathLeadsAroundAnInput(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	create(t, "data/deep/history", "events")
	create(t, "other", "events")
	must(t, os.Symlink("data/deep/history", "soft"))
	must(t, os.Link("data/deep/history", "hard"))
	must(t, os.Symlink("data/deep", "shortcut"))
	must(t, os.Mkdir("links", 0o777))
	must(t, os.Symlink("../data", "links/data"))
	must(t, os.Symlink(".", "links/cycle"))
	stdin, err := os.Open("hard")
	must(t, err)
	defer stdin.Close()
	for _, in := range []Inputs{{Files: []string{"missing", "soft"}}, {Stdin: stdin}, {Folders: []string{"data"}}, {Folders: []string{"links"}}} {
		for _, path := range []string{"data/deep/history", dir + "/data/deep/history", "soft", "hard", "shortcut/../deep/history"} {
			expectRefusal(t, Named(path, in))
		}
		must(t, Named("other", in).Write([]byte("report")))
	}
	expectContent(t, "hard", "events")

	isEarlierOutput := func(path string) bool { return path == "other" }
	must(t, Named("other", Inputs{Folders: []string{"."}, IsEarlierOutput: isEarlierOutput}).Write(nil))
}

func TestLinksAreWrittenThroughExceptInOurOwnFolders(t *testing.T) {
	t.Chdir(t.TempDir())
	create(t, "site/deep/page", "old")
	must(t, os.Symlink("site/deep", "shortcut"))
	must(t, os.Symlink("../deep/page", "site/deep/link"))
	must(t, os.Symlink("site/new", "dangling"))
	must(t, os.Symlink("loop", "loop"))

	must(t, Named("shortcut/link", Inputs{}).Write([]byte("new")))
	expectContent(t, "site/deep/page", "new")
	expectRefusal(t, Unnamed("dangling", Inputs{}, isReport))
	expectRefusal(t, New("dangling"))
	must(t, Named("dangling", Inputs{}).Write([]byte("created")))
	expectContent(t, "site/new", "created")
	if err := Named("loop", Inputs{}).Write(nil); !errors.Is(err, syscall.ELOOP) {
		t.Errorf("a link to itself gave %v", err)
	}

	must(t, Owned("shortcut/link").Write([]byte("verdict")))
	expectContent(t, "shortcut/link", "verdict")
	expectContent(t, "site/deep/page", "new")
}

func TestModes(t *testing.T) {
	t.Chdir(t.TempDir())
	defer syscall.Umask(syscall.Umask(0o027))
	create(t, "private", "")
	must(t, os.Chmod("private", 0o600))
	create(t, "shared", "")
	must(t, os.Chmod("shared", 0o664))
	for _, test := range []struct {
		file File
		want fs.FileMode
	}{
		{Named("named", Inputs{}), 0o640}, {Owned("owned"), 0o640}, {New("new"), 0o640}, {Named("script", Inputs{}).Executable(), 0o750},
		{Named("private", Inputs{}).Executable(), 0o600}, {Owned("private"), 0o600}, {Named("shared", Inputs{}), 0o664},
	} {
		must(t, test.file.Write([]byte("text")))
		info, err := os.Stat(test.file.path)
		must(t, err)
		if info.Mode() != test.want {
			t.Errorf("%s: expected %v, found %v", test.file.path, test.want, info.Mode())
		}
	}
}

// Root is never denied anything, but only root can give a file to another user.
func TestPermissions(t *testing.T) {
	t.Chdir(t.TempDir())
	create(t, "folder/file", "old")
	file := Named("folder/file", Inputs{})
	if os.Geteuid() == 0 {
		must(t, os.Chown("folder/file", 1234, 5678))
		must(t, file.Write([]byte("new")))
		info, err := os.Stat("folder/file")
		must(t, err)
		if owner := info.Sys().(*syscall.Stat_t); owner.Uid != 1234 || owner.Gid != 5678 {
			t.Errorf("the owner is now %d:%d", owner.Uid, owner.Gid)
		}
		return
	}
	must(t, os.Chmod("folder", 0o555))
	must(t, file.Write([]byte("in a read-only folder")))
	must(t, os.Chmod("folder", 0o755))
	must(t, os.Chmod("folder/file", 0o444))
	if err := file.Write([]byte("read-only")); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("a read-only file gave %v", err)
	}
	expectContent(t, "folder/file", "in a read-only folder")
}

func TestAFullDiskLeavesTheOldFile(t *testing.T) {
	t.Chdir(t.TempDir())
	create(t, "report", "old")
	const maxSize = 1 << 20 // the limit also applies to the log that go test keeps
	var usual syscall.Rlimit
	must(t, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &usual))
	must(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: maxSize, Max: usual.Max}))
	large := make([]byte, 2*maxSize)
	replaceErr := Named("report", Inputs{}).Write(large)
	overwriteErr := overwrite("report", large)
	must(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &usual))
	if replaceErr == nil || overwriteErr == nil {
		t.Errorf("expected two errors, found %v and %v", replaceErr, overwriteErr)
	}
	expectContent(t, "report", "old")
	expectNoTemporaryFile(t)
}

func TestStreamsAreWrittenTo(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, Named(os.DevNull, Inputs{Files: []string{os.DevNull}}).Write([]byte("text")))

	reader, writer, err := os.Pipe() // as for process substitution
	must(t, err)
	defer reader.Close()
	must(t, Named(fmt.Sprint("/dev/fd/", writer.Fd()), Inputs{}).Write([]byte("piped")))
	must(t, writer.Close())
	if text, _ := io.ReadAll(reader); string(text) != "piped" {
		t.Errorf("the pipe got %q", text)
	}

	must(t, syscall.Mkfifo("fifo", 0o666))
	written := make(chan error)
	go func() { written <- Named("fifo", Inputs{}).Write([]byte("queued")) }()
	expectContent(t, "fifo", "queued")
	must(t, <-written)

	create(t, "summary", "earlier ")
	appending, err := os.OpenFile("summary", os.O_WRONLY|os.O_APPEND, 0)
	must(t, err)
	defer appending.Close()
	must(t, Named(fmt.Sprint("/dev/fd/", appending.Fd()), Inputs{}).Write([]byte("report")))
	expectContent(t, "summary", "earlier report")
}

func TestCollide(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	create(t, "old", "")
	must(t, os.Link("old", "hard"))
	must(t, os.Symlink("new", "dangling"))
	for pair, want := range map[[2]string]bool{
		{"new", dir + "/new"}: true, {"new", "dangling"}: true, {"old", "hard"}: true, {"later/a", "./later/a"}: true,
		{"new", "other"}: false, {"old", "new"}: false, {"later/a", "later/b"}: false, {os.DevNull, os.DevNull}: false,
	} {
		if got := Collide(pair[0], pair[1]); got != want {
			t.Errorf("%v: expected %v", pair, want)
		}
	}
}
