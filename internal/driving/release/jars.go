package release

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/stalemate-io/stalemate/internal/places/packages"
)

// Jars are the jars of one release of a Java server.
//
// Maven downloads them if it is installed, since only Maven understands all of a user's settings. A pinned release
// can also do without it, because its list of jars is known.
type Jars struct {
	// Title names the release in messages, such as "Kafka 4.3.1".
	Title string
	// Folder is where the jars are kept.
	Folder string
	// Pins has a line for each jar: its SHA-256, and its coordinates as group:name:version. scripts/pin-jars writes
	// such lines. If Pins is empty, Maven finds out what Roots depend on.
	Pins  string
	Roots []packages.Artifact
	// Java is the command that runs Maven. If it is empty, FindJava chooses one.
	Java string
}

// pinnedJar is a line of Jars.Pins.
type pinnedJar struct {
	packages.Artifact
	sha256 string
}

func (j pinnedJar) fileName() string { return j.Name + "-" + j.Version + ".jar" }

// parsePins parses Pins. They are a part of this program, so a malformed line is a bug.
func (j Jars) parsePins() (jars []pinnedJar) {
	for line := range strings.Lines(j.Pins) {
		f := strings.Fields(strings.ReplaceAll(line, ":", " "))
		jars = append(jars, pinnedJar{packages.Artifact{Group: f[1], Name: f[2], Version: f[3], Alone: true}, f[0]})
	}
	return jars
}

// Verify returns an error if a pinned jar in Folder is missing or damaged.
func (j Jars) Verify() error {
	for _, jar := range j.parsePins() {
		if err := jar.verifyIn(j.Folder); err != nil {
			return fmt.Errorf("in %s, %w", j.Folder, err)
		}
	}
	return nil
}

func (j pinnedJar) verifyIn(folder string) error {
	file, err := os.Open(filepath.Join(folder, j.fileName()))
	if errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%s is missing", j.fileName())
	}
	if err != nil {
		return err
	}
	defer file.Close()
	hash := sha256.New()
	if _, err := io.Copy(hash, file); err != nil {
		return err
	}
	if found := hex.EncodeToString(hash.Sum(nil)); found != j.sha256 {
		return fmt.Errorf("%s is damaged: its SHA-256 is %s, expected %s", j.fileName(), found, j.sha256)
	}
	return nil
}

// Download gets the jars. Folder appears only when it is complete, so several processes may download at once.
// If Folder exists, its jars are replaced.
func (j Jars) Download(ctx context.Context, say func(string)) error {
	if err := j.downloadAll(ctx, say); err != nil {
		return fmt.Errorf("getting %s: %w", j.Title, err)
	}
	return nil
}

func (j Jars) downloadAll(ctx context.Context, say func(string)) error {
	parent := filepath.Dir(j.Folder)
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return err
	}
	defer os.Remove(parent) // if it stays empty
	work, err := os.MkdirTemp(parent, "partial-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	say(fmt.Sprintf("downloading %s into %s", j.Title, parent))
	if err := j.fetchInto(ctx, work, say); err != nil {
		return err
	}
	for _, jar := range j.parsePins() {
		if err := jar.verifyIn(work); err != nil {
			return fmt.Errorf("the downloaded %w; nothing was kept. Try again, and check your mirror, your proxy and the copy in ~/.m2/repository", err)
		}
	}
	return moveIntoPlace(work, j.Folder)
}

// fetchInto downloads the jars into a folder, with or without Maven.
func (j Jars) fetchInto(ctx context.Context, folder string, say func(string)) error {
	pinned := j.parsePins()
	if _, err := exec.LookPath("mvn"); err == nil || len(pinned) == 0 {
		return j.fetchWithMaven(ctx, folder, say)
	}
	repository, err := configuredRepository()
	if err != nil {
		return err
	}
	if repository != nil {
		return repository.fetchAll(ctx, pinned, folder)
	}
	if err := j.fetchWithMaven(ctx, folder, say); err != nil { // which tries to get Maven first
		return fmt.Errorf("%w\nTo download without Maven, set %s to the address of Maven Central or of a mirror", err, repositoryVariable)
	}
	return nil
}

func (j Jars) fetchWithMaven(ctx context.Context, folder string, say func(string)) error {
	java, err := FindJava(ctx, j.Java, MinJava)
	if err != nil {
		return err
	}
	artifacts := j.Roots
	if j.Pins != "" {
		artifacts = nil
		for _, jar := range j.parsePins() {
			artifacts = append(artifacts, jar.Artifact)
		}
	}
	return packages.GetJars(ctx, java.Path, folder, artifacts, say)
}

// moveIntoPlace renames the folder work. If the target exists, because another process was faster or a jar in it is damaged,
// each file is replaced by itself. A server that is just starting then never misses one.
func moveIntoPlace(work, folder string) error {
	if err := os.Chmod(work, 0o755); err != nil {
		return err
	}
	if os.Rename(work, folder) == nil {
		return nil
	}
	files, err := os.ReadDir(work)
	if err != nil {
		return err
	}
	for _, f := range files {
		if err := os.Rename(filepath.Join(work, f.Name()), filepath.Join(folder, f.Name())); err != nil {
			return err
		}
	}
	return nil
}
