package hunt

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// A hunt records what it tests, to notice when that changes. The record cannot be complete: a script imports other
// files, an image is rebuilt under its old tag, and somebody else upgrades a cluster. So a difference proves a change,
// but two equal records prove nothing, and no result rests on them. See resume.go.

// Tested has checksums of files, and the versions that the servers report. Each key is a name for messages.
type Tested map[string]string

// scriptExtensions mark the programs that need not be executable, since an interpreter runs them.
var scriptExtensions = []string{".py", ".js", ".mjs", ".ts", ".rb", ".php", ".pl", ".lua", ".exs", ".clj", ".sh", ".go", ".java", ".jar", ".dll"}

// TestedFiles returns the checksums of an experiment file, of Compose files, and of the programs among some other
// paths. Any of them may be missing. Other files are left out, since they may be passwords, or logs that servers write.
func TestedFiles(experimentFile string, composeFiles, otherPaths []string) Tested {
	return Tested{
		"experiment file": checksumOfFiles([]string{experimentFile}),
		"Compose files":   checksumOfFiles(composeFiles),
		"programs":        checksumOfFiles(xslices.Filter(otherPaths, isProgram)),
	}
}

func isProgram(path string) bool {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	isExecutable := info.Mode().Perm()&0o111 != 0
	return isExecutable || slices.Contains(scriptExtensions, filepath.Ext(path))
}

// checksumOfFiles depends only on the contents of files, so that all machines agree on it. It skips a file that
// cannot be read, which a trial reports if it needs the file.
func checksumOfFiles(paths []string) string {
	var digests []string
	for _, path := range paths {
		if content, err := os.ReadFile(path); err == nil {
			digest := sha256.Sum256(content)
			digests = append(digests, string(digest[:]))
		}
	}
	slices.Sort(digests)
	var all []byte
	for _, digest := range slices.Compact(digests) {
		all = append(all, digest...)
	}
	return checksum(all)
}

// checksum has only 16 bits, because a file may contain a password. A whole hash would let whoever knows the rest of
// the file search for that password. With 16 bits, such a search finds countless wrong ones.
func checksum(content []byte) string {
	digest := sha256.Sum256(content)
	return hex.EncodeToString(digest[:2])
}

// testedRequirements returns the checksum of what the flags and the policy require. required may be nil.
func testedRequirements(required *runs.Required) Tested {
	var timeless runs.Required
	if required != nil {
		timeless = *required
		timeless.At = time.Time{}
	}
	text, _ := json.Marshal(timeless) // its types can be encoded
	return Tested{"requirements": checksum(text)}
}

// toolVersions are the entries of runs.Info.Versions that are not about the servers. The machines of one hunt may differ in them.
var toolVersions = []string{"stalemate", "go", "java", "docker"}

// testedVersions picks the servers' versions from all versions that a run has recorded.
func testedVersions(versions map[string]string) Tested {
	tested := Tested{}
	for name, version := range versions {
		if version != "" && !slices.Contains(toolVersions, name) {
			tested["version of "+name] = version
		}
	}
	return tested
}

// differencesFrom names what a hunt is known to have tested differently than a subject with a record. An entry that
// only one record has is no difference.
func (s *State) differencesFrom(subject Subject, tested Tested) (names []string) {
	if s.Subject.String() != subject.String() {
		names = append(names, "settings")
	}
	for _, name := range slices.Sorted(maps.Keys(tested)) {
		if recorded, isKnown := s.Tested[name]; isKnown && recorded != tested[name] {
			names = append(names, name)
		}
	}
	return names
}

func (t *Tested) add(more Tested) {
	if *t == nil {
		*t = Tested{}
	}
	maps.Copy(*t, more)
}
