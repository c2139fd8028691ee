package experiment

import (
	"errors"
	"os"
	"regexp"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/serverlog"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
)

// masking is a System that knows secrets which its nodes may print.
type masking interface {
	Masker() func(string) string
}

// masker returns the function that hides the system's secrets in a text.
func (p *plan) masker() func(string) string {
	if s, ok := p.System.(masking); ok {
		return s.Masker()
	}
	return func(text string) string { return text }
}

// followLogs writes the run's merged log until end is called. A run whose nodes print nothing here, as
// those of somebody else's cluster do, is left without the file.
func (p *plan) followLogs(run *runs.Run) (f *serverlog.Follower, end func() error, err error) {
	o := serverlog.Options{Mask: p.masker(), Phrases: map[checker.QuoteKind][]*regexp.Regexp{}}
	if s, ok := p.System.(systems.Phrasing); ok {
		phrases := s.Phrases()
		byMark := map[checker.QuoteKind][]string{
			checker.QuoteStepDown: phrases.StepDown,
			checker.QuoteTakeOver: phrases.TakeOver,
			serverlog.Probe:       phrases.Probes,
		}
		for mark, texts := range byMark {
			for _, text := range texts {
				phrase, err := regexp.Compile(text)
				if err != nil {
					return nil, nil, err
				}
				o.Phrases[mark] = append(o.Phrases[mark], phrase)
			}
		}
	}
	file, err := os.Create(run.Path(runs.ServersFile))
	if err != nil {
		return nil, nil, err
	}
	f = serverlog.Follow(run.Path(NodesDir), file, o)
	return f, func() error {
		if err := errors.Join(f.Close(), file.Close()); err != nil {
			return err
		}
		if info, err := os.Stat(file.Name()); err == nil && info.Size() == 0 {
			return os.Remove(file.Name())
		}
		return nil
	}, nil
}

// masked is an error that may quote the log of a node.
type masked struct {
	error
	mask func(string) string
}

func (m masked) Error() string { return m.mask(m.error.Error()) }
func (m masked) Unwrap() error { return m.error }
