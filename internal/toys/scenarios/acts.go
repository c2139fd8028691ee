package scenarios

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/runs"
)

// Options say where a scenario is played, and what is kept of it. Each field may be nil.
type Options struct {
	// Local is nil for the simulator.
	Local *Local
	// CreateRun is called before each act. Unless it returns nil, the act is kept in that run, with the
	// files of its nodes.
	CreateRun func(runs.Info) (*runs.Run, error)
	// Ended is called with each such run, after the story of its act was written.
	Ended func(*runs.Run)
}

// PlayWith replays a scenario and writes its story to w. It returns an error if an expectation of the scenario
// is not met. It goes on after an unmet expectation, but not after an act that failed before its verdict.
//
// With real processes, it skips the rest of an act at the first fault that only the simulator can inject, and
// says so in the story.
func (s *Scenario) PlayWith(ctx context.Context, w io.Writer, o Options) error {
	var head strings.Builder
	fmt.Fprintf(&head, "%s\n\n", s.Name)
	wrap(&head, "", s.About)
	if _, err := io.WriteString(w, head.String()); err != nil {
		return err
	}
	var failed error
	for i := range s.Acts {
		judged, err := s.playAct(ctx, w, i, o)
		failed = cmp.Or(failed, err)
		if err != nil && !judged {
			break
		}
	}
	if failed != nil {
		return fmt.Errorf("scenario %s: %w", s.Name, failed)
	}
	return nil
}

func (s *Scenario) playAct(ctx context.Context, w io.Writer, index int, o Options) (judged bool, err error) {
	p := &player{act: &s.Acts[index], out: new(strings.Builder), info: s.runInfo(index, o.Local.place())}
	var run *runs.Run
	if o.CreateRun != nil {
		if run, err = o.CreateRun(p.info); err != nil {
			return false, err
		}
	}
	failure := p.play(ctx, func() (stage, error) {
		switch {
		case o.Local == nil:
			return simulate(p.act)
		case run != nil:
			return o.Local.start(ctx, run.Path(runs.NodesDir), p.act)
		}
		return o.Local.start(ctx, filepath.Join(o.Local.Dir, strconv.Itoa(index+1)+"-"+p.act.System), p.act)
	})
	_, err = io.WriteString(w, p.out.String())
	if run != nil {
		err = errors.Join(err, p.finishRun(run, failure))
		if o.Ended != nil {
			o.Ended(run)
		}
	}
	return p.verdict != nil, errors.Join(failure, err)
}

// title returns the system with its guards, such as "push without resend-on-failover".
func (a *Act) title() string {
	title := a.System
	if len(a.Off) > 0 {
		title += " without " + strings.Join(a.Off, ", ")
	}
	if len(a.On) > 0 {
		title += " with " + strings.Join(a.On, ", ")
	}
	return title
}
