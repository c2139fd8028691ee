package runcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/kubernetes"
	"github.com/stalemate-io/stalemate/internal/places/packages"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// finding is one thing that a run may need.
type finding struct {
	Name     string `json:"name"`
	Found    bool   `json:"found"`
	Required bool   `json:"required"` // for a run against local ZooKeeper servers
	Version  string `json:"version,omitempty"`
	Where    string `json:"where,omitempty"`
	// Files are all files that it runs from, if there is more than one.
	Files []string `json:"files,omitempty"`
	Note  string   `json:"note,omitempty"`
	Get   string   `json:"get,omitempty"` // the command or setting that helps
}

// Diagnosis is the output of doctor --json.
type Diagnosis struct {
	LocalZooKeeper bool      `json:"local_zookeeper"`
	Findings       []finding `json:"findings"`
}

func NewDoctor(all []systems.System) *cobra.Command {
	var asJSON bool
	var get, hosts []string
	var pods kubernetes.Choice
	software := softwareOf(all)
	c := &cobra.Command{
		Use:   "doctor",
		Short: "Check whether this machine has the software to test real servers",
		Long: `doctor shows which systems this machine can run, and what is missing for the
others. It looks for their servers, and for Java, Go, kcat and a Docker engine.
The simulator and "stalemate check" need none of these.

--get gets the software that you list, if it is missing. It downloads ZooKeeper
and Kafka as jars, and verifies their checksums. That uses Maven if it is
installed, else the repository in MVNW_REPOURL or the mirror in your Maven
settings.

Other software comes as packages. On Debian, Ubuntu and similar systems, --get
unpacks them into a folder of yours. That does not need root, and starts no
service. With Homebrew, it installs them. On other systems, it prints the command.

"--get kafka" gets both kafka-zk and kafka-kraft, and the Java and ZooKeeper that
they need. Kafka 4 needs Java 17. To choose other versions, set KAFKA_ZK_VERSION
and KAFKA_KRAFT_VERSION.

The exit code is 0 if ZooKeeper can run on this machine, and 3 if it cannot. With
--get, it is 0 if all the software that you listed is available afterwards.

--pods checks pods of Kubernetes instead: your permissions, the security level of
their namespace, and the image of the helpers that a run adds to them. The exit
code is then 0 if all faults are possible.

--ssh checks hosts likewise: the login, sudo, the kernel and the clock. It also
lists their servers, and says which of them systemd can start again.`,
		Example: `  stalemate doctor
  stalemate doctor --get java,zookeeper
  stalemate doctor --pods statefulset/zk --namespace staging
  stalemate doctor --ssh zk1,zk2,zk3
  ZOOKEEPER_HOME=~/apache-zookeeper-3.9.3-bin stalemate doctor
  stalemate doctor --json | jq .local_zookeeper`,
		Args: cli.ExpectArguments(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			if len(get) > 0 {
				return getSoftware(c.Context(), c.ErrOrStderr(), get, software)
			}
			if pods.Pods != nil {
				return diagnosePods(c, pods, asJSON)
			}
			if c.Flags().Changed("ssh") {
				return diagnoseHosts(c, hosts, asJSON)
			}
			d := diagnose(c.Context(), all)
			var err error
			if asJSON {
				err = cli.PrintJSON(c.OutOrStdout(), d)
			} else {
				err = d.print(c.OutOrStdout())
			}
			if err != nil {
				return cli.ExitWith(cli.ExitFailed, err)
			}
			if !d.LocalZooKeeper {
				return cli.ExitWith(cli.ExitFailed, nil)
			}
			return nil
		},
	}
	c.Flags().BoolVar(&asJSON, "json", false, "print the findings as JSON")
	c.Flags().StringSliceVar(&get, "get", nil, "software to get if it is missing, separated by commas: "+strings.Join(namesOf(software), ", "))
	addPodCheckFlags(c, &pods)
	c.Flags().StringSliceVar(&hosts, "ssh", nil, "check `hosts` that your ssh reaches, separated by commas")
	c.MarkFlagsMutuallyExclusive("ssh", "pods", "get")
	c.MarkFlagsMutuallyExclusive("json", "get")
	return c
}

// softwareOf returns what doctor can find and get: what the systems need, and then what faults need.
func softwareOf(all []systems.System) (software []systems.Software) {
	for _, system := range all {
		if needed := system.Abilities().Software; needed != nil {
			for _, s := range needed() {
				if !slices.ContainsFunc(software, func(other systems.Software) bool { return other.Name == s.Name }) {
					software = append(software, s)
				}
			}
		}
	}
	return append(software, faketimeSoftware())
}

// namesOf returns the names that --get accepts.
func namesOf(software []systems.Software) (names []string) {
	for _, s := range software {
		if s.Group != "" && !slices.Contains(names, s.Group) {
			names = append(names, s.Group)
		}
		names = append(names, s.Name)
	}
	return names
}

func diagnose(ctx context.Context, all []systems.System) Diagnosis {
	d := Diagnosis{LocalZooKeeper: true}
	for _, s := range softwareOf(all) {
		in, err := s.Find(ctx)
		in.Note = strings.Trim(in.Note+"; "+warningIfTooOld(s, in.Version), "; ")
		d.LocalZooKeeper = d.LocalZooKeeper && (err == nil || !s.Required)
		d.Findings = append(d.Findings, whyMissing(finding{
			Name: s.Title, Found: err == nil, Required: s.Required, Version: in.Version, Where: in.Where, Files: in.Files, Note: in.Note,
		}, err))
	}
	engine := FindDocker(ctx, all)
	d.Findings = append(d.Findings, engine, findGo(ctx), findKcat(ctx), diagnoseDiskFaults(ctx, engine), diagnoseNamespaces())
	return d
}

// oldestTested has the oldest version of each server that stalemate is tested with, and how to get a newer one.
var oldestTested = map[string]struct{ version, advice string }{
	"zookeeper": {"3.5.10", "stalemate run zookeeper --server-version 3.9.4 (needs Maven)"},
	"etcd":      {"3.4.16", "stalemate run etcd --server-version 3.7.4 (needs Go)"},
	"kafka-zk":  {"3.0.2", "stalemate run kafka-zk --server-version 3.9.2"},
	"nats":      {"2.10.29", "stalemate run nats --server-version 2.15.3 (needs Go)"},
	"postgres":  {"13", "stalemate run postgres --on docker"},
	"redis":     {"6.2.6", "stalemate run redis --on docker"},
}

// warningIfTooOld returns "" unless an installed version is known to be older than all that are tested.
func warningIfTooOld(s systems.Software, installed string) string {
	oldest, isListed := oldestTested[s.Name]
	if !isListed || !known.IsOlder(installed, oldest.version) {
		return ""
	}
	return fmt.Sprintf("warning: %s %s is older than %s, the oldest version that stalemate is tested with. Runs may fail on bugs that are fixed by now. "+
		"For a newer one, use: %s", s.Title, installed, oldest.version, oldest.advice)
}

// getSoftware installs the named software that is missing.
func getSoftware(ctx context.Context, w io.Writer, wanted []string, software []systems.Software) error {
	names := namesOf(software)
	for _, name := range wanted {
		if !slices.Contains(names, name) {
			return fmt.Errorf("--get %s: %s", name, suggest.Among(name, names))
		}
	}
	for _, name := range wanted {
		for _, s := range software {
			if s.Name != name && s.Group != name {
				continue
			}
			if err := s.Get(ctx, func(text string) { fmt.Fprintln(w, text) }); err != nil {
				return cli.ExitWith(cli.ExitFailed, err)
			}
			in, _ := s.Find(ctx) // without a version there is no warning
			if warning := warningIfTooOld(s, in.Version); warning != "" {
				fmt.Fprintln(w, cli.HangingIndent(0, warning))
			}
		}
	}
	fmt.Fprintf(w, "Ready to use: %s\n", strings.Join(wanted, ", "))
	return nil
}

// whyMissing adds to a finding why the software is missing, and how to get it.
func whyMissing(f finding, err error) finding {
	if missing, ok := errors.AsType[*packages.MissingError](err); ok {
		f.Note, f.Get = fmt.Sprintf("%s not found (%s)", missing.What, missing.Looked), missing.Get
	} else if err != nil {
		f.Note = err.Error()
	}
	return f
}

// lookTimeout limits each check of something that might not answer.
const lookTimeout = 3 * time.Second

// FindDocker asks the engine for its version; the command line tool is not needed.
func FindDocker(ctx context.Context, all []systems.System) finding {
	f := finding{Name: "Docker engine", Get: "https://docs.docker.com/engine/install, or set DOCKER_HOST"}
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	engine, err := docker.Connect(ctx)
	if err != nil {
		f.Note = err.Error()
		if absent, ok := errors.AsType[*docker.AbsentError](err); ok {
			f.Where, f.Note = absent.Host, fmt.Sprintf("not usable at %s: %v", absent.Host, absent.Err)
		}
		if errors.Is(err, fs.ErrPermission) { // there is one, and the error has the remedy
			f.Note, f.Get = err.Error(), ""
		}
		return f
	}
	defer engine.Close()
	f.Version, f.Where = engine.Version(), engine.Host()
	if err := engine.CheckProgram(ctx); err != nil {
		f.Note, f.Get = fmt.Sprintf("%s answers, but %v", f.Version, err), "set "+docker.ProgramVariable
		return f
	}
	f.Found, f.Get = true, ""
	var notes []string
	for _, s := range all {
		if toPull := s.Abilities().ImageToPull; toPull != nil {
			if image := toPull(ctx); image != "" {
				notes = append(notes, fmt.Sprintf("run %s --on docker will pull %s, unless --image names another", s.Describe().Name, image))
			}
		}
	}
	f.Note = strings.Join(notes, "; ")
	return f
}

func findGo(ctx context.Context) finding {
	absent := finding{Name: "Go", Note: "not in PATH; needed only to build stalemate", Get: "https://go.dev/dl"}
	f, out := findTool(ctx, absent, (*exec.Cmd).Output, "go", "env", "GOVERSION")
	f.Version = strings.TrimPrefix(strings.TrimSpace(out), "go")
	return f
}

func findKcat(ctx context.Context) finding {
	absent := finding{Name: "kcat", Note: "not in PATH; kcat -L -b shows which leaders a broker believes in", Get: "apt-get install kcat, or brew install kcat"}
	f, out := findTool(ctx, absent, (*exec.Cmd).CombinedOutput, "kcat", "-V")
	for _, line := range strings.Split(out, "\n") {
		if version, ok := strings.CutPrefix(line, "Version "); ok {
			f.Version, _, _ = strings.Cut(version, " ")
		}
	}
	return f
}

// findTool runs a program in PATH, and returns its finding and its output. If that fails, it returns absent and "".
func findTool(ctx context.Context, absent finding, run func(*exec.Cmd) ([]byte, error), program string, args ...string) (finding, string) {
	path, err := exec.LookPath(program)
	if err != nil {
		return absent, ""
	}
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	out, err := run(exec.CommandContext(ctx, path, args...))
	if err != nil {
		absent.Note = fmt.Sprintf("%s %s: %v", path, strings.Join(args, " "), err)
		return absent, ""
	}
	return finding{Name: absent.Name, Found: true, Where: path}, string(out)
}

// placeDiagnosis is the output of doctor --json for pods or hosts.
type placeDiagnosis struct {
	Usable   bool      `json:"usable"`
	Findings []finding `json:"findings"`
}

// printPlaceDiagnosis prints the findings about pods or hosts. The command fails if any check has.
func printPlaceDiagnosis(c *cobra.Command, findings []finding, asJSON bool) (err error) {
	d := placeDiagnosis{Findings: findings, Usable: !slices.ContainsFunc(findings, func(f finding) bool { return !f.Found })}
	if asJSON {
		err = cli.PrintJSON(c.OutOrStdout(), d)
	} else {
		err = printFindings(c.OutOrStdout(), d.Findings)
	}
	if err != nil || !d.Usable {
		return cli.ExitWith(cli.ExitFailed, err)
	}
	return nil
}

func printFindings(w io.Writer, findings []finding) error {
	for _, f := range findings {
		mark := "ok"
		switch {
		case !f.Found && f.Required:
			mark = "MISSING"
		case !f.Found:
			mark = "absent"
		}
		const column = 24
		text := f.Note
		if f.Found {
			text = fmt.Sprintf("%-10s %s", f.Version, f.Where)
		}
		if _, err := fmt.Fprintf(w, "%-8s %-14s %s\n", mark, f.Name, cli.HangingIndent(column, text)); err != nil {
			return err
		}
		if f.Found && f.Note != "" {
			fmt.Fprintf(w, "%*s%s\n", column, "", cli.HangingIndent(column, f.Note))
		}
		if f.Get != "" {
			fmt.Fprintf(w, "%*s%s\n", column, "", cli.HangingIndent(column, "get it: "+f.Get))
		}
	}
	return nil
}

func (d Diagnosis) print(w io.Writer) error {
	if err := printFindings(w, d.Findings); err != nil {
		return err
	}
	answer := "This machine can run local ZooKeeper servers."
	if !d.LocalZooKeeper {
		answer = "This machine cannot run local ZooKeeper servers yet."
	}
	_, err := fmt.Fprintf(w, "\n%s (%s/%s)\n", answer, runtime.GOOS, runtime.GOARCH)
	return err
}
