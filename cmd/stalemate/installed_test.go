package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/runcmd"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/systems/kafka"
)

func TestNoHelpPageNeedsACheckout(t *testing.T) {
	t.Parallel()
	target := regexp.MustCompile(`make\s+(images|kafka|build|demo|test)|scripts/`)
	for pages := []*cobra.Command{newRoot()}; len(pages) > 0; pages = append(pages[1:], pages[0].Commands()...) {
		c := pages[0]
		if found := target.FindString(c.Long + c.Example + c.Flags().FlagUsages()); found != "" {
			t.Errorf("the help of %s names %s", c.CommandPath(), found)
		}
	}
}

func TestDoctorNoticesAProgramThatContainersCannotRun(t *testing.T) {
	machine(t, true, true, true)
	t.Setenv(docker.ProgramVariable, "main.go")
	if f := runcmd.FindDocker(t.Context(), nil); f.Found || !strings.Contains(f.Note, "not a Linux program") {
		t.Errorf("%+v", f)
	}
}

func TestDoctorGetsKafkaOnceAndOnlyWhole(t *testing.T) {
	machine(t, true, true, false)
	t.Chdir(t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("KAFKA_HOME", "")
	t.Setenv("KAFKA_KRAFT_VERSION", "4.0.7")
	const download = `#!/bin/sh
PATH=/bin:/usr/bin
for last; do libs=${last#*=}; done
grep -q '<artifactId>kafka_2.13</artifactId><version>4.0.7<' pom.xml && mkdir -p "$libs" && touch "$libs/kafka_2.13-4.0.7.jar"
`
	for _, step := range []struct {
		rule, maven, says string
		code              int
	}{
		{"a download that breaks off", download + "echo connection reset; exit 1", "connection reset", exitFailed},
		{"the next one", download, "downloading Kafka 4.0.7", exitHolds},
		{"none is needed", "#!/bin/sh\nexit 1", "Ready to use", exitHolds},
	} {
		if err := os.WriteFile(filepath.Join(os.Getenv("PATH"), "mvn"), []byte(step.maven), 0o755); err != nil {
			t.Fatal(err)
		}
		out, code := stalemate(t, "", "doctor", "--get", "kafka-kraft")
		if code != step.code || !strings.Contains(strings.Join(strings.Fields(out), " "), step.says) {
			t.Errorf("%s: exit code %d: %s", step.rule, code, out)
		}
		if in, err := kafka.Find(t.Context(), kafka.KRaft, "", ""); (err == nil) != (step.code == exitHolds) {
			t.Errorf("%s: %+v, %v", step.rule, in, err)
		}
	}
}
