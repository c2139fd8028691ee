package scenarios

import (
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/toys/nodetest"
)

func TestMain(m *testing.M) { nodetest.Main(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// short is always replayed with real processes. A message is lost, and a controller crashes
// before a push gets through.
const short = `
system push
off resend-until-answered
fault for 2s drop-updates b3
elect t-0 2
run 3s
elect t-1 1
run 1s
ask t-1
final t-0
expect broker divergent
cause lost

system push
fault drop-all-updates
elect t-0 2
run 1s
fault kill-leader
ask t-0
expect broker ordered-lag
cause lost
`

func TestProcessesBehaveLikeTheSimulator(t *testing.T) {
	needs.Declare(t, needs.Long, needs.Servers)
	_, err := zookeeper.Find(t.Context(), "", "")
	if err != nil {
		t.Skip("no ZooKeeper for push: ", err)
	}
	holdAgainstSimulator(t, false)
}

func TestContainersBehaveLikeTheSimulator(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dockertest.Need(t)
	holdAgainstSimulator(t, true)
}

// holdAgainstSimulator replays scenarios with real processes and in the simulator, and
// compares the verdicts.
func holdAgainstSimulator(t *testing.T, containers bool) {
	played := map[string]func() (*Scenario, error){
		"a short scenario": func() (*Scenario, error) { return Parse("short", short) },
	}
	if scale.Full(t) {
		for _, name := range Names() {
			played[name] = func() (*Scenario, error) { return Load(name) }
		}
	}
	for name, load := range played {
		t.Run(name, func(t *testing.T) {
			s, err := load()
			if err != nil {
				t.Fatal(err)
			}
			var simulated, real strings.Builder
			if err := s.PlayWith(t.Context(), &simulated, Options{}); err != nil {
				t.Fatal(err)
			}
			l := Local{Dir: t.TempDir(), Containers: containers}
			if err := s.PlayWith(t.Context(), &real, Options{Local: &l}); err != nil {
				t.Errorf("%v\n%s", err, real.String())
			}
			if !aVerdict.MatchString(simulated.String()) && name == "a short scenario" {
				t.Fatalf("found no verdict to compare in:\n%s", simulated.String())
			}
			want, got := told(simulated.String()), told(real.String())
			if d := cmp.Diff(want, got); d != "" {
				t.Errorf("the real thing tells something else (-simulated +real):\n%s\n%s", d, real.String())
			}
		})
	}
}

var (
	anAct    = regexp.MustCompile(`(?m)^-- (.*) --$`)
	aVerdict = regexp.MustCompile(`(?m)^  verdict on path (.*)$`)
	aCause   = regexp.MustCompile(`Cause: ([^:.]*)`)
)

// told returns the verdicts and the first cause of each act of a story, one line per act.
func told(story string) (lines []string) {
	acts := anAct.FindAllStringSubmatchIndex(story, -1)
	for i, at := range acts {
		end := len(story)
		if i+1 < len(acts) {
			end = acts[i+1][0]
		}
		line, text := story[at[2]:at[3]], story[at[1]:end]
		for _, v := range aVerdict.FindAllStringSubmatch(text, -1) {
			line += "; " + v[1]
		}
		if c := aCause.FindStringSubmatch(strings.Join(strings.Fields(text), " ")); c != nil {
			line += "; " + c[1]
		}
		lines = append(lines, line)
	}
	return lines
}

func TestVerdictsInAStory(t *testing.T) {
	const story = `
-- push without a-guard --
  verdict on path broker: divergent (fork, stuck)
    fork: text. Cause: never
    sent: the push waits.
-- kraft --
  verdict on path leader: ordered lag

  verdict on path quorum: linearizable
`
	want := []string{"push without a-guard; broker: divergent (fork, stuck); never sent", "kraft; leader: ordered lag; quorum: linearizable"}
	if d := cmp.Diff(want, told(story)); d != "" {
		t.Error(d)
	}
}
