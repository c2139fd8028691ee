// Package migrate upgrades the files that earlier releases have stored. It is the only package that knows their formats.
//
// A file is upgraded in memory when it is opened, and opening never rewrites it. All other code sees only the current version of
// each format. Each format has a table with one step for each version, which turns that version into the next.
//
// The number in a name such as upgradeRun2 is the version that the step upgrades from. Comments name a release by its
// commit, such as c6db57f7.
//
// To change the shape of a format, raise its version, and add a step for the version before. Never change a step that has
// been released. Steps work on plain JSON, so that they stay right when the Go types change again.
package migrate

import (
	"encoding/json"
	"fmt"
)

// format is a kind of JSON file that has a version.
type format struct {
	// name is what errors call such a file.
	name string
	// versionField is the field of the file that has its version.
	versionField string
	// mayLackVersion is set if files of version 1 do not have that field.
	mayLackVersion bool
	// current is the version that this release writes.
	current int
	// steps has, for each earlier version, the function that upgrades a file from that version to the next.
	steps map[int]func(file object) error
}

// upgrade returns the JSON of a file in the current version of its format. It refuses a file of a later version.
func (f format) upgrade(text []byte) ([]byte, error) {
	var file object
	if err := json.Unmarshal(text, &file); err != nil {
		return nil, fmt.Errorf("expected the JSON of %s, found %w", f.name, err)
	}
	version := field[int](file, f.versionField)
	if f.mayLackVersion && file != nil && !file.has(f.versionField) {
		version = 1
	}
	switch {
	case version < 1:
		return nil, fmt.Errorf("expected the JSON of %s, found other JSON", f.name)
	case version > f.current:
		return nil, fmt.Errorf("expected %s of format %d or lower, found %d; a later stalemate may read it", f.name, f.current, version)
	case version == f.current:
		return text, nil
	}
	for ; version < f.current; version++ {
		if err := f.steps[version](file); err != nil {
			return nil, fmt.Errorf("expected the JSON of %s, found %w", f.name, err)
		}
	}
	setField(file, f.versionField, f.current)
	return json.Marshal(file)
}
