//go:build unix

package journal

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

type record struct{ N int }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAJournalIsTakenOnlyAfterItsRun(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new", "journal")
	j, err := Create(path, &record{1})
	must(t, err)
	must(t, j.Write(&record{2}))
	if _, _, err := Take[record](path); !errors.Is(err, ErrInUse) {
		t.Fatalf("during the run: %v", err)
	}
	must(t, j.Close())
	j, last, err := Take[record](path)
	must(t, err)
	if last.N != 2 {
		t.Errorf("the last record is %v", last)
	}
	must(t, j.Remove())
	must(t, j.Close())
	if j, _, err := Take[record](path); j != nil || err != nil {
		t.Errorf("after its removal: %v, %v", j, err)
	}
}

func TestTheLastWholeRecordCounts(t *testing.T) {
	for text, want := range map[string]int{
		`{"N":1}`:                      1,
		"{\n  \"N\": 1\n}\n":           1,
		"{\"N\":1}\n{\"N\":2}\n{\"N\"": 2,
		"{\"N\":1}\n{}\n{\"N\":3}\n":   3,
		"":                             0,
		`{"N`:                          0,
	} {
		path := filepath.Join(t.TempDir(), "journal")
		must(t, os.WriteFile(path, []byte(text), 0o600))
		j, last, err := Take[record](path)
		must(t, err)
		if want == 0 {
			if _, err := os.Stat(path); j != nil || !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("%q: got %v, and the file: %v", text, last, err)
			}
			continue
		}
		if last.N != want {
			t.Errorf("%q: got %d, want %d", text, last.N, want)
		}
		must(t, j.Close())
	}
}

func TestADamagedJournalIsKept(t *testing.T) {
	path := filepath.Join(t.TempDir(), "journal")
	must(t, os.WriteFile(path, []byte("no JSON"), 0o600))
	if _, _, err := Take[record](path); err == nil {
		t.Error("no error")
	}
	_, err := os.Stat(path)
	must(t, err)
}

func TestACommandKeepsAJournalLockedAfterItsRun(t *testing.T) {
	path := filepath.Join(t.TempDir(), "journal")
	j, err := Create(path, &record{1})
	must(t, err)
	c := exec.Command("cat")
	input, err := c.StdinPipe()
	must(t, err)
	j.Share(c)
	must(t, c.Start())
	must(t, j.Close())
	if _, _, err := Take[record](path); !errors.Is(err, ErrInUse) {
		t.Errorf("while the command runs: %v", err)
	}
	must(t, input.Close())
	must(t, c.Wait())
	j, _, err = Take[record](path)
	must(t, err)
	must(t, j.Close())
}

func TestOneProcessReplaysAFolderAtATime(t *testing.T) {
	dir := t.TempDir()
	over, cancel := context.WithCancel(t.Context())
	cancel()
	done, err := AwaitTurn(over, dir)
	must(t, err)
	if _, err := AwaitTurn(over, dir); !errors.Is(err, context.Canceled) {
		t.Errorf("during the first turn: %v", err)
	}
	done()
	done, err = AwaitTurn(over, dir)
	must(t, err)
	done()
}
