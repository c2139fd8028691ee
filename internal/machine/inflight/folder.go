package inflight

import (
	"os"
	"path/filepath"
)

// FolderVariable names the folder in which watches remember requests. That folder is never created: in a container, it would
// vanish with the watch, unless the user has mounted it.
const FolderVariable = "STALEMATE_STATE"

// UserFolder returns the folder that all watches of this user share.
func UserFolder() (string, error) {
	if folder := os.Getenv(FolderVariable); folder != "" {
		return folder, nil
	}
	state := os.Getenv("XDG_STATE_HOME")
	if !filepath.IsAbs(state) { // the specification of that variable says to ignore a relative path
		home, err := os.UserHomeDir()
		if err != nil {
			return "", err
		}
		state = filepath.Join(home, ".local", "state")
	}
	folder := filepath.Join(state, "stalemate")
	return folder, os.MkdirAll(folder, 0o700)
}
