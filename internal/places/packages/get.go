package packages

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// Get installs the software on this machine: packages of Debian and its derivatives
// are unpacked into a folder of ours, and Homebrew installs for its own user. Other
// systems need root, and the error says what to do. say is called before anything that
// takes a while.
func (s Software) Get(ctx context.Context, say func(string)) error {
	command, install := s.installer()
	switch command {
	case apt:
		return s.unpack(ctx, say)
	case brew:
		say("running: " + install)
		_, err := run(ctx, "", strings.Fields(install)...)
		return err
	}
	return fmt.Errorf("%s is missing: %s", s.Title, install)
}

// unpack downloads the software's packages, with their dependencies that are not
// installed, and unpacks them.
func (s Software) unpack(ctx context.Context, say func(string)) (err error) {
	folder := s.folder()
	if err := os.MkdirAll(filepath.Dir(folder), 0o755); err != nil {
		return err
	}
	// The folder gets its final name at the end, so that its content is always complete.
	work, err := os.MkdirTemp(filepath.Dir(folder), s.Name+"-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	say(fmt.Sprintf("unpacking %s into %s", s.Title, folder))
	if err := s.download(ctx, work, nil); err != nil {
		// The machine's package lists may be missing, or old. Only root may update them, so
		// we use our own.
		lists := []string{"-o", "Dir::State::Lists=" + filepath.Join(work, "lists"), "-o", "Dir::Cache=" + work}
		updated := os.MkdirAll(filepath.Join(work, "lists", "partial"), 0o755)
		if updated == nil {
			_, updated = run(ctx, work, append([]string{apt, "update"}, lists...)...)
		}
		if updated != nil {
			return errors.Join(err, updated)
		}
		if err := s.download(ctx, work, lists); err != nil {
			return err
		}
	}
	archives, err := filepath.Glob(filepath.Join(work, "*.deb"))
	if err != nil {
		return err
	}
	root := filepath.Join(work, "root")
	for _, a := range archives {
		if _, err := run(ctx, work, "dpkg", "-x", a, root); err != nil {
			return err
		}
	}
	if err := errors.Join(relink(root), os.Chmod(root, 0o755), os.RemoveAll(folder)); err != nil {
		return err
	}
	return os.Rename(root, folder)
}

// planned matches the line with which apt-get reports that it would install a package.
// Packages that it would only upgrade have their old version in brackets, and can be
// used as they are.
var planned = regexp.MustCompile(`(?m)^Inst (\S+) \((\S+) `)

func (s Software) download(ctx context.Context, dir string, options []string) error {
	simulate := append([]string{apt, "install", "--simulate", "--no-install-recommends"}, options...)
	plan, err := run(ctx, dir, append(simulate, strings.Fields(s.Packages[apt])...)...)
	if err != nil {
		return err
	}
	// Otherwise root would download as a user who may not write here.
	download := append([]string{apt, "download", "-o", "APT::Sandbox::User=root"}, options...)
	found := planned.FindAllSubmatch(plan, -1)
	if len(found) == 0 {
		return fmt.Errorf("%s is installed as %s, but not where stalemate looks for it", s.Title, s.Packages[apt])
	}
	for _, p := range found {
		download = append(download, string(p[1])+"="+string(p[2]))
	}
	_, err = run(ctx, dir, download...)
	return err
}

// relink makes links to absolute paths point to the files that were unpacked with
// them, and relative links to files that were not unpacked point to the installed ones.
func relink(root string) error {
	return filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.Type()&fs.ModeSymlink == 0 {
			return err
		}
		to, err := os.Readlink(path)
		if err != nil {
			return err
		}
		if !filepath.IsAbs(to) {
			unpacked := filepath.Join(filepath.Dir(path), to)
			installed := strings.TrimPrefix(unpacked, root)
			if _, err := os.Lstat(unpacked); err == nil || !exists(installed) {
				return nil
			}
			return errors.Join(os.Remove(path), os.Symlink(installed, path))
		}
		if _, err := os.Lstat(filepath.Join(root, to)); err != nil {
			return nil // it points to something that is installed
		}
		relative, err := filepath.Rel(filepath.Dir(path), filepath.Join(root, to))
		if err != nil {
			return err
		}
		return errors.Join(os.Remove(path), os.Symlink(relative, path))
	})
}

// run runs a command in a folder and returns its output, which is in English whatever
// the user's language.
func run(ctx context.Context, dir string, command ...string) ([]byte, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	cmd.Env = append(os.Environ(), "LC_ALL=C", "DEBIAN_FRONTEND=noninteractive")
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s", strings.Join(command[:2], " "), err, strings.TrimSpace(stderr.String()))
	}
	return out, nil
}
