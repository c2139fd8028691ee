package own

import (
	"embed"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// templates are an experiment that runs at once, and its client in several languages.
//
//go:embed templates
var templates embed.FS

// clients are the languages of the clients: the file in templates, its name in the user's
// folder, and the command that runs it.
var clients = []struct{ language, template, file, command string }{
	{"python", "client.py", "client.py", "python3 client.py ${address}"},
	{"javascript", "client.js", "client.js", "node client.js ${address}"},
	{"go", "client.go.txt", "client.go", "go run client.go ${address}"},
	{"java", "Client.java", "Client.java", "java Client.java ${address}"},
	{"bash", "client.sh", "client.sh", "bash client.sh ${address}"},
}

// Languages lists the languages that Init supports.
func Languages() (names []string) {
	for _, c := range clients {
		names = append(names, c.language)
	}
	return names
}

// ExperimentFile is the name of the experiment that Init writes.
const ExperimentFile = "experiment.yaml"

// Init writes an experiment and a client in a language to a folder, and returns the
// names of the files. It never overwrites a file. For the word election, it writes the experiment of a sample
// application, and that application.
func Init(dir, language string) ([]string, error) {
	if language == systems.ElectionWorkload {
		const name = "scheduler.py"
		return writeNew(dir, readTemplate("election.yaml"), name, readTemplate(name))
	}
	for _, c := range clients {
		if c.language != language {
			continue
		}
		form := "addresses.yaml"
		if places.FindNetwork() != nil {
			form = "proxies.yaml"
		}
		blanks := strings.NewReplacer("processes: NODES\n", string(readTemplate(form)), "client: CLIENT", "client: "+c.command)
		experiment := blanks.Replace(string(readTemplate(ExperimentFile)))
		return writeNew(dir, []byte(experiment), c.file, readTemplate(c.template))
	}
	return nil, fmt.Errorf("no language %q; %s", language, suggest.Among(language, append(Languages(), systems.ElectionWorkload)))
}

// readTemplate returns a file of templates.
func readTemplate(name string) []byte {
	text, _ := templates.ReadFile("templates/" + name) // it is embedded, so it cannot be missing
	return text
}

// writeNew writes an experiment and its program, unless either exists.
func writeNew(dir string, experiment []byte, programName string, program []byte) ([]string, error) {
	names := []string{ExperimentFile, programName}
	for _, name := range names {
		if outfile.New(filepath.Join(dir, name)).Check() != nil {
			return nil, fmt.Errorf("%s already exists: choose an empty folder", filepath.Join(dir, name))
		}
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	if err := outfile.New(filepath.Join(dir, ExperimentFile)).Write(experiment); err != nil {
		return nil, err
	}
	return names, outfile.New(filepath.Join(dir, programName)).Write(program)
}
