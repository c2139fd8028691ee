package runs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestRunIsFoundAsItWasLeft(t *testing.T) {
	store := filepath.Join(t.TempDir(), "store")
	info := Info{
		Name: "zk", System: "zookeeper", Deployment: "local", Seed: 7, Model: "register",
		Settings: map[string]string{"rate": "100"},
		Initial:  []InitialValue{{histories.String("t-0"), histories.Int(0)}, {histories.Keyword("k"), histories.Set(histories.Int(1))}},
		Promises: map[string]string{"get": "ordered-lag"},
	}
	first, err := Create(store, info)
	if err != nil {
		t.Fatal(err)
	}
	info.Started = first.Info.Started // in the same millisecond
	second, err := Create(store, info)
	if err != nil {
		t.Fatal(err)
	}
	if first.Dir == second.Dir {
		t.Fatal("two runs share a folder")
	}
	f, err := second.CreateHistory()
	if err != nil {
		t.Fatal(err)
	}
	rec := histories.NewRecorder(f)
	rec.Client().Invoke(histories.Event{F: "read"}).OK(histories.Event{Value: histories.Int(0)})
	if err := errors.Join(rec.Close(), f.Close(), second.End(Finished, nil)); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{second.Dir, filepath.Join(store, "latest"), filepath.Join(store, "zk", "latest")} {
		r, err := Open(path)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(second.Info, r.Info, cmp.AllowUnexported(histories.Value{})); diff != "" {
			t.Errorf("%s (-written +read):\n%s", path, diff)
		}
		h, err := r.History()
		if err != nil || len(h.Operations) != 1 || !h.Whole {
			t.Errorf("%s: %v, %v", path, h, err)
		}
	}
	if _, err := Open(filepath.Join(store, "zk")); err == nil || !strings.Contains(err.Error(), "did you mean "+filepath.Join(store, "zk", "latest")+"?") {
		t.Errorf("the folder of several runs: %v", err)
	}
	jepsen := filepath.Join(t.TempDir(), "history.edn")
	if err := os.WriteFile(jepsen, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(filepath.Dir(jepsen)); err == nil || !strings.Contains(err.Error(), "did you mean "+jepsen+"?") {
		t.Errorf("a folder of Jepsen: %v", err)
	}
	left, err := filepath.Glob(filepath.Join(store, "*", "*", "*.tmp"))
	if err != nil || len(left) > 0 {
		t.Errorf("left over: %v, %v", left, err)
	}
}

func TestARunThatFailedEarlySaysWhy(t *testing.T) {
	r, err := Create(t.TempDir(), Info{Name: "redis"})
	if err != nil {
		t.Fatal(err)
	}
	if err := r.End(Broken, errors.New("r1 did not start")); err != nil {
		t.Fatal(err)
	}
	if _, err := r.History(); err == nil || !strings.Contains(err.Error(), "r1 did not start") {
		t.Errorf("got %v", err)
	}
}

func TestRunOfALaterVersionIsRefused(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, InfoFile), []byte(`{"version":99}`), 0o666); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(dir); err == nil || !strings.Contains(err.Error(), "found 99") {
		t.Errorf("got %v", err)
	}
}

func TestWritesOfVersion1WereWhatTheirAnswersSay(t *testing.T) {
	for version, want := range map[int]int64{1: 2, 2: 1, Version: 1} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, InfoFile), fmt.Appendf(nil, `{"version":%d}`, version), 0o666); err != nil {
			t.Fatal(err)
		}
		r, err := Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		// Ending the run rewrites run.json in the current version, which must not change what its history means.
		if err := r.End(Finished, nil); err != nil {
			t.Fatal(err)
		}
		r, err = Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		f, err := r.CreateHistory()
		if err != nil {
			t.Fatal(err)
		}
		rec := histories.NewRecorder(f)
		rec.Client().Invoke(histories.Event{F: "write", Value: histories.Int(1)}).OK(histories.Event{Value: histories.Int(2)})
		if err := errors.Join(rec.Close(), f.Close()); err != nil {
			t.Fatal(err)
		}
		h, err := r.History()
		if err != nil {
			t.Fatal(err)
		}
		if got := h.Data.Unpack(h.Operations[0].Argument); got != histories.Int(want) {
			t.Errorf("version %d: %v was written, expected %d", version, got, want)
		}
	}
}
