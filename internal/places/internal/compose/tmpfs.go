package compose

import (
	"path"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Storage says where a container keeps its files.
type Storage struct {
	// Tmpfs are the folders that are emptied when it stops, and Lasting its writable mounts that are not.
	Tmpfs, Lasting []string
	// Settings are its command and its variables, as NAME=value.
	Settings []string
}

// Storage returns what the containers of a service will have. It leaves out volumes_from.
func (c *Config) Storage(service string) (st Storage) {
	s := c.Services[service]
	for _, mount := range s.Tmpfs {
		folder, _, _ := strings.Cut(mount, ":")
		st.Tmpfs = append(st.Tmpfs, folder)
	}
	for _, mount := range s.Volumes {
		switch {
		case mount.Type == "tmpfs", InMemory(c.Volumes[mount.Source].Options):
			st.Tmpfs = append(st.Tmpfs, mount.Target)
		case !mount.ReadOnly:
			st.Lasting = append(st.Lasting, mount.Target)
		}
	}
	st.Settings = slices.Concat(s.Entrypoint, s.Command)
	for name, value := range s.Environment {
		st.Settings = append(st.Settings, name+"="+value)
	}
	return st
}

// InMemory reports whether a local volume with these options loses its files when it is unmounted.
func InMemory(options map[string]string) bool {
	return options["type"] == "tmpfs" || options["type"] == "ramfs"
}

// No server keeps its data in runFolders by default. Kafka, ZooKeeper and NATS do in tempFolders.
var (
	runFolders  = []string{"/run", "/var/run"}
	tempFolders = []string{"/tmp", "/var/tmp"}
)

// AtRisk returns the folders on tmpfs that may hold a server's data. Only the usual folders for
// scratch files may not, if no setting names them and the data evidently has another place.
func (st Storage) AtRisk(m systems.Marks) []string {
	words := strings.FieldsFunc(strings.Join(st.Settings, " "), func(r rune) bool { return strings.ContainsRune(" \t\n=,:;'\"", r) })
	var placed bool
	for i := 1; i < len(words); i++ {
		placed = placed || (slices.Contains(m.DataSettings, words[i-1]) && strings.HasPrefix(words[i], "/"))
	}
	risky := slices.DeleteFunc(slices.Clone(st.Tmpfs), func(folder string) bool {
		switch {
		case slices.ContainsFunc(words, func(word string) bool { return isWithinAny(word, folder) }):
			return false
		case isWithinAny(folder, runFolders...):
			return placed || len(st.Lasting) > 0
		}
		return placed && slices.Contains(tempFolders, path.Clean(folder))
	})
	slices.Sort(risky)
	return slices.Compact(risky)
}

// isWithinAny reports whether a path in a container is one of the folders, or lies below one.
func isWithinAny(name string, folders ...string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool {
		return strings.HasPrefix(path.Clean(name)+"/", path.Clean(folder)+"/")
	})
}
