package runfolder

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Discard removes a folder that Create returned, for a run that recorded nothing. The links "latest" that
// lead to it go back to the newest of the other runs, or are removed if there is none.
func Discard(dir string) error {
	parent := filepath.Dir(dir)
	store := filepath.Dir(parent)
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	err := repairLatest(parent, runsIn(parent, "."))
	_ = os.Remove(parent) // which fails unless this was the only run of its name
	var all []string
	names, _ := os.ReadDir(store)
	for _, name := range names {
		if name.IsDir() {
			all = append(all, runsIn(store, name.Name())...)
		}
	}
	return errors.Join(err, repairLatest(store, all))
}

// runsIn lists the folders of runs in a subfolder of root, as paths relative to root.
func runsIn(root, subfolder string) (paths []string) {
	entries, _ := os.ReadDir(filepath.Join(root, subfolder)) // a folder that cannot be read has none
	for _, entry := range entries {
		if entry.IsDir() && isRunName(entry.Name()) {
			paths = append(paths, filepath.Join(subfolder, entry.Name()))
		}
	}
	return paths
}

func isRunName(name string) bool {
	_, err := time.Parse(runTime, name)
	return err == nil
}

// repairLatest points the link "latest" in a folder to the newest of some runs, if it leads nowhere.
func repairLatest(folder string, runs []string) error {
	path := filepath.Join(folder, "latest")
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if len(runs) == 0 {
		return os.RemoveAll(path)
	}
	newest := slices.MaxFunc(runs, func(a, b string) int { return strings.Compare(filepath.Base(a), filepath.Base(b)) })
	return replaceSymlink(newest, path)
}
