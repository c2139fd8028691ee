package postgres

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/places/packages"
)

// Server is what primary and standbys run from.
var Server = packages.Software{
	Name: "postgres", Title: "PostgreSQL",
	Packages: map[string]string{
		"apt-get": "postgresql", "dnf": "postgresql-server", "apk": "postgresql", "brew": "postgresql",
	},
	Otherwise: "install PostgreSQL, version 13 or newer (https://www.postgresql.org/download), and set POSTGRES_BIN to the folder of its programs",
}

// programFolders are where PostgreSQL's programs are on Debian, on Red Hat and Alpine,
// and with Homebrew.
var programFolders = []string{
	"usr/lib/postgresql/*/bin", "usr/bin", "usr/libexec/postgresql*", "opt/homebrew/opt/postgresql*/bin", "usr/local/opt/postgresql*/bin", "usr/local/pgsql/bin",
}

// Installation is a folder with PostgreSQL's programs, or an image that has them in its
// PATH.
type Installation struct {
	Bin, Version string
	env          []string
	image        string
}

const (
	// OfficialImage is what servers in containers run from, unless make images has built
	// LocalImage.
	OfficialImage = "postgres:17"
	LocalImage    = "stalemate-postgres"
)

// Find finds PostgreSQL's programs: in bin, else in POSTGRES_BIN, else where packages
// install them.
func Find(ctx context.Context, bin string) (Installation, error) {
	bin = cmp.Or(bin, os.Getenv("POSTGRES_BIN"))
	missing := &packages.MissingError{What: Server.Title, Looked: "in the folders of packages; POSTGRES_BIN is not set", Get: Server.Advice()}
	if bin != "" {
		bin, err := filepath.Abs(bin) // nodes run in other folders
		in := Installation{Bin: bin}
		if err == nil {
			err = in.ask(ctx)
		}
		if err != nil {
			missing.Looked, missing.Get = "in "+bin+": "+err.Error(), "set POSTGRES_BIN to the folder that holds postgres and initdb"
			return Installation{}, missing
		}
		return in, nil
	}
	for _, folder := range programFolders {
		for _, f := range Server.Files(folder + "/initdb") {
			in := Installation{Bin: filepath.Dir(f.Path), env: f.Env()}
			err := in.ask(ctx)
			if err == nil {
				return in, nil
			}
			missing.Looked = err.Error()
		}
	}
	return Installation{}, missing
}

// ask asks the server program for its version.
func (in *Installation) ask(ctx context.Context) error {
	cmd := exec.CommandContext(ctx, filepath.Join(in.Bin, "postgres"), "--version")
	cmd.Env = in.env
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("%s --version: %w", cmd.Path, err)
	}
	// postgres (PostgreSQL) 15.18 (Debian 15.18-0+deb12u1)
	fields := strings.Fields(string(out))
	if len(fields) < 3 {
		return fmt.Errorf("%s --version says %q", cmd.Path, out)
	}
	in.Version = fields[2]
	return nil
}

// passwdFile is the list of users for containers, in the folder of the databases.
const passwdFile = "passwd"

// command returns the command that runs one of the programs on databases in a folder. A
// container has the folder at the same path, and knows the name of its user, which initdb
// needs.
func (in Installation) command(folder, name string, args ...string) places.Command {
	c := places.Command{Path: filepath.Join(in.Bin, name), Args: args, Env: in.env, NotRoot: true, Image: in.image}
	if in.image != "" {
		c.Folders = map[string]string{folder: folder, "/etc/passwd": filepath.Join(folder, passwdFile)}
	}
	return c
}
