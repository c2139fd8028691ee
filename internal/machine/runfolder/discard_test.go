package runfolder

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"
)

func TestADiscardedRunLeavesTheStoreAsItWas(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("links need a privilege")
	}
	store := t.TempDir()
	var dirs []string
	for i, name := range []string{"b", "a", "b", "c"} {
		dir, err := Create(store, name, time.Unix(int64(i), 0).UTC())
		if err == nil {
			err = MarkLatest(dir)
		}
		if err != nil {
			t.Fatal(err)
		}
		dirs = append(dirs, dir)
	}
	for i := len(dirs) - 1; i >= 0; i-- {
		for _, folder := range []string{store, filepath.Dir(dirs[i])} {
			if target, err := os.Readlink(filepath.Join(folder, "latest")); err != nil || filepath.Join(folder, target) != dirs[i] {
				t.Errorf("%s/latest leads to %q (%v), want %s", folder, target, err, dirs[i])
			}
		}
		if err := Discard(dirs[i]); err != nil {
			t.Fatal(err)
		}
	}
	if left, _ := os.ReadDir(store); len(left) > 0 {
		t.Errorf("left in the store: %v", left)
	}
}
