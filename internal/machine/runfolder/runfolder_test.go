package runfolder

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"
)

func TestLatestReplacesOnlyALinkToARun(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("links need a privilege")
	}
	for target, wantReplaced := range map[string]bool{"release-3": false, "20240101T101010.000+0100": true} {
		store := t.TempDir()
		link := filepath.Join(store, "latest")
		if err := os.Mkdir(filepath.Join(store, target), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(target, link); err != nil {
			t.Fatal(err)
		}
		dir, err := Create(store, "etcd", time.Now())
		if err != nil {
			t.Fatal(err)
		}
		err = MarkLatest(dir)
		now, _ := os.Readlink(link)
		isReplaced := now != target
		if isReplaced != wantReplaced || isReplaced != (err == nil) {
			t.Errorf("the link to %s now leads to %s, with the error %v", target, now, err)
		}
	}
}
