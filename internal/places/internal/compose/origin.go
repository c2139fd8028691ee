package compose

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// The labels that Compose gives to what it creates.
const (
	ProjectLabel = "com.docker.compose.project"
	ServiceLabel = "com.docker.compose.service"
	NetworkLabel = "com.docker.compose.network"
	HashLabel    = "com.docker.compose.config-hash"
	FilesLabel   = "com.docker.compose.project.config_files"
	DirLabel     = "com.docker.compose.project.working_dir"
	NumberLabel  = "com.docker.compose.container-number"
	OneOffLabel  = "com.docker.compose.oneoff"
	envLabel     = "com.docker.compose.project.environment_file"
)

// Origin returns the project that made a container with these labels, without its profiles.
func Origin(labels map[string]string) Project {
	dir := labels[DirLabel]
	return Project{
		Name: labels[ProjectLabel], Dir: dir,
		Files: Absolute(dir, splitPathsLabel(labels[FilesLabel])), EnvFiles: Absolute(dir, splitPathsLabel(labels[envLabel])),
	}
}

// splitPathsLabel splits a label. If its paths are absolute, they may contain commas themselves.
func splitPathsLabel(label string) (all []string) {
	if label == "" {
		return nil
	}
	for piece := range strings.SplitSeq(label, ",") {
		if filepath.IsAbs(label) && !filepath.IsAbs(piece) {
			all[len(all)-1] += "," + piece
		} else {
			all = append(all, piece)
		}
	}
	return all
}

// OneOff reports whether a container with these labels comes from "compose run".
func OneOff(labels map[string]string) bool { return labels[OneOffLabel] == "True" }

// Reads reports whether all these files belong to the project.
func (p Project) Reads(files ...string) bool {
	return !slices.ContainsFunc(files, func(file string) bool {
		return !slices.ContainsFunc(p.Files, func(own string) bool { return SamePlace(own, file) })
	})
}

// SamePlace reports whether two paths lead to the same file in the same folder. A link from another
// folder is another place, since Compose takes names, variables and relative paths from that folder.
func SamePlace(a, b string) bool {
	return SameFile(a, b) && SameFile(filepath.Dir(a), filepath.Dir(b))
}

// SameFile reports whether two paths are equal, or lead to the same file or folder.
func SameFile(a, b string) bool {
	if a == b {
		return true
	}
	first, err := os.Stat(a)
	if err != nil {
		return false
	}
	second, err := os.Stat(b)
	return err == nil && os.SameFile(first, second)
}
