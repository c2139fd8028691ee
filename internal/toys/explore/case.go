package explore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/repeat"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// Case is a plan and its known result. It can be stored as a text file and used as a
// regression test.
type Case struct {
	*Plan
	// About describes where the case comes from.
	About string
	// Failures are those that the run shows. Digest is the SHA-256 of its history.
	Failures []Failure
	Digest   string
}

// NewCase runs a plan and returns a case with the result.
func NewCase(ctx context.Context, p *Plan, about string) (*Case, error) {
	o, err := p.Run(ctx, true)
	if err != nil {
		return nil, err
	}
	digest, err := o.Digest()
	if err != nil {
		return nil, err
	}
	return &Case{p, about, o.Failures, digest}, nil
}

// Difference is how a run differs from its case.
type Difference struct {
	// Missing are expected failures that did not occur. Unexpected are failures that
	// occurred but were not expected.
	Missing, Unexpected []Failure
	// Digest is the digest of the run's history if it differs.
	Digest string
}

// Same reports whether there is no difference.
func (d *Difference) Same() bool {
	return len(d.Missing) == 0 && len(d.Unexpected) == 0 && d.Digest == ""
}

// Replay runs the case again.
func (c *Case) Replay(ctx context.Context) (*Outcome, *Difference, error) {
	o, err := c.Run(ctx, true)
	if err != nil {
		return nil, nil, err
	}
	same, err := repeat.Matches(o.Events, c.Digest)
	if err != nil {
		return nil, nil, err
	}
	expected := c.Failures
	if same {
		expected = withCorrectedCauses(c.Failures, o.Failures)
	}
	d := &Difference{
		Missing:    xslices.Filter(expected, func(f Failure) bool { return !slices.Contains(o.Failures, f) }),
		Unexpected: xslices.Filter(o.Failures, func(f Failure) bool { return !slices.Contains(expected, f) }),
	}
	if !same {
		d.Digest, err = o.Digest()
	}
	return o, d, err
}

// withCorrectedCauses returns the stored failures of a case whose history has repeated. Where only the name of a cause was
// corrected since, it takes the failure from found.
func withCorrectedCauses(stored, found []Failure) []Failure {
	corrected := slices.Clone(stored)
	for i, f := range stored {
		correction := slices.IndexFunc(found, func(other Failure) bool {
			return other.Path == f.Path && other.Kind == f.Kind && migrate.IsCorrectedCause(f.Cause, other.Cause)
		})
		if correction >= 0 && !slices.Contains(found, f) {
			corrected[i] = found[correction]
		}
	}
	return corrected
}

// String returns the case as text, which ParseCase parses. Blank lines and lines that begin
// with # are ignored. All others have one of these forms:
//
//	about TEXT                where the case comes from
//	system push               or kraft
//	workload data             default is leadership
//	controllers 3             size of the cluster, also brokers and partitions
//	seed 17                   determines everything random
//	hurried                   short timeouts and a slow network, see toys.Config
//	session TIME              session timeout, unless it is the default
//	off GUARD...              guards that are switched off
//	on GUARD...               guards that are switched on
//	require PATH LEVEL        the level that a read path must keep
//	fault FAULT               a fault, in the format of package sim
//	op OP                     an operation of a client, in the format of leadership.Op
//	heal TIME                 when all faults end; without it, they never do
//	final TIME                when the final reads begin
//	end TIME                  when the run ends
//	expect PATH KIND: CAUSE   a failure that the run shows
//	history SHA-256           of the run's history as JSONL
func (c *Case) String() string {
	var b strings.Builder
	line := func(verb string, rest ...any) {
		b.WriteString(verb)
		for _, r := range rest {
			fmt.Fprintf(&b, " %v", r)
		}
		b.WriteString("\n")
	}
	if c.About != "" {
		line("about", c.About)
	}
	line("system", c.System)
	if c.Workload == toys.Data {
		line("workload", c.Workload)
	}
	line("controllers", c.Controllers)
	line("brokers", c.Brokers)
	line("partitions", c.Partitions)
	line("seed", c.Seed)
	if c.Hurried {
		line("hurried")
	}
	if c.Session > 0 {
		line("session", c.Session)
	}
	if len(c.Off) > 0 {
		line("off", strings.Join(c.Off, " "))
	}
	if len(c.On) > 0 {
		line("on", strings.Join(c.On, " "))
	}
	for _, path := range slices.Sorted(maps.Keys(c.Require)) {
		line("require", path, c.Require[path])
	}
	b.WriteString("\n")
	for i := range c.Faults {
		line("fault", c.Faults[i].String())
	}
	for _, op := range c.Ops {
		line("op", op)
	}
	for _, t := range []struct {
		verb string
		at   time.Duration
	}{{"heal", c.Heal}, {"final", c.Final}, {"end", c.End}} {
		if t.at > 0 {
			line(t.verb, t.at)
		}
	}
	b.WriteString("\n")
	for _, f := range c.Failures {
		line("expect", f)
	}
	line("history", c.Digest)
	return b.String()
}

// ParseCase parses the text that Case.String returns. The error is a *histories.InputError.
func ParseCase(name, text string) (*Case, error) {
	c := &Case{Plan: &Plan{Workload: toys.Leadership, Require: map[string]verdicts.Level{}}}
	seen := map[string]bool{}
	for n, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		verb, rest, _ := strings.Cut(line, " ")
		if err := c.line(verb, strings.TrimSpace(rest), seen[verb]); err != nil {
			return nil, &histories.InputError{File: name, Line: n + 1, Message: err.Error()}
		}
		seen[verb] = true
	}
	for _, verb := range []string{"system", "controllers", "brokers", "partitions", "seed", "end", "expect", "history"} {
		if !seen[verb] {
			return nil, &histories.InputError{File: name, Message: fmt.Sprintf("expected a line that begins with %s, as in files written by explore", verb)}
		}
	}
	return c, nil
}

func (c *Case) line(verb, rest string, again bool) (err error) {
	switch verb {
	case "fault":
		f, err := sim.ParseFault(rest)
		c.Faults = append(c.Faults, f)
		return err
	case "op":
		op, err := leadership.ParseOp(rest)
		c.Ops = append(c.Ops, op)
		return err
	case "expect":
		f, err := parseFailure(rest)
		c.Failures = append(c.Failures, f)
		return err
	case "require":
		path, level, _ := strings.Cut(rest, " ")
		if path == "" || c.Require[path] != "" {
			return fmt.Errorf("require %s: expected a read path and a level, and each path once", rest)
		}
		c.Require[path], err = verdicts.ParseLevel(level)
		return err
	}
	if again {
		return fmt.Errorf("expected one line that begins with %s, found two", verb)
	}
	switch verb {
	case "about":
		c.About = rest
	case "system":
		c.System = rest
		if targets[rest].messages == nil {
			return fmt.Errorf("unknown system %q; expected push or kraft", rest)
		}
	case "workload":
		if c.Workload = rest; rest != toys.Data && rest != toys.Leadership {
			return fmt.Errorf("workload %q; expected %s or %s", rest, toys.Leadership, toys.Data)
		}
	case "controllers":
		c.Controllers, err = count(rest)
	case "brokers":
		c.Brokers, err = count(rest)
	case "partitions":
		c.Partitions, err = count(rest)
	case "seed":
		if c.Seed, err = strconv.ParseUint(rest, 10, 64); err != nil {
			return fmt.Errorf("seed %q; expected a whole number", rest)
		}
	case "hurried":
		if c.Hurried = rest == ""; !c.Hurried {
			return fmt.Errorf("hurried takes no argument, found %s", rest)
		}
	case "session":
		c.Session, err = moment(rest)
	case "off":
		c.Off = strings.Fields(rest)
	case "on":
		c.On = strings.Fields(rest)
	case "heal":
		c.Heal, err = moment(rest)
	case "final":
		c.Final, err = moment(rest)
	case "end":
		c.End, err = moment(rest)
	case "history":
		c.Digest = rest
	default:
		return fmt.Errorf("unknown line %q; expected it to begin with about, system, workload, controllers, brokers, partitions, seed, hurried, session, off, on, require, fault, op, heal, final, end, expect or history", verb)
	}
	return err
}

// mostNodes is how many controllers, brokers or partitions a case may have.
const mostNodes = 1000

func count(text string) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > mostNodes {
		return 0, fmt.Errorf("%q; expected a number from 1 to %d", text, mostNodes)
	}
	return n, nil
}

func moment(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 || d > time.Hour {
		return 0, fmt.Errorf("time %q; expected a duration up to an hour, such as 28s", text)
	}
	return d, nil
}

func parseFailure(text string) (Failure, error) {
	what, cause, _ := strings.Cut(text, ": ")
	path, kind, ok := strings.Cut(what, " ")
	if !ok {
		return Failure{}, fmt.Errorf("expect %s; expected a read path, or %s, and a kind of anomaly", text, Inside)
	}
	return Failure{path, kind, cause}, nil
}
