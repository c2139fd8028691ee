//go:build linux && (amd64 || arm64)

package disk

import (
	"cmp"
	"strings"
)

// folderOf returns the one of Folders that has a path, or "".
func (c *Config) folderOf(path string) string {
	for _, folder := range c.Folders {
		if rest, ok := strings.CutPrefix(path, folder); ok && (rest == "" || rest[0] == '/') {
			return folder
		}
	}
	return ""
}

// containsPath reports whether a file or folder is on the disk.
func (c *Config) containsPath(path string) bool { return path != c.Log && c.folderOf(path) != "" }

// relativePath returns a path within its folder of the disk.
func (c *Config) relativePath(path string) string {
	return cmp.Or(strings.TrimPrefix(path[len(c.folderOf(path)):], "/"), ".")
}
