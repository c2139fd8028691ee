package run

import (
	"errors"
	"os"
	"regexp"

	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// followLogs writes the run's merged log until end is called. A run whose nodes print nothing here, as
// in somebody else's cluster, is left without the file.
func (r *activeRun) followLogs() (end func() error, err error) {
	o := serverlog.Options{Mask: r.mask.Hide, Phrases: map[verdicts.QuoteKind][]*regexp.Regexp{}}
	if known := r.Site.System.Abilities().Phrases; known != nil {
		phrases := known()
		byMark := map[verdicts.QuoteKind][]string{
			verdicts.QuoteStepDown: phrases.StepDown,
			verdicts.QuoteTakeOver: phrases.TakeOver,
			serverlog.Probe:        phrases.Probes,
		}
		for mark, texts := range byMark {
			for _, text := range texts {
				phrase, err := regexp.Compile(text)
				if err != nil {
					return nil, err
				}
				o.Phrases[mark] = append(o.Phrases[mark], phrase)
			}
		}
	}
	file, err := os.Create(r.run.Path(runs.ServersFile))
	if err != nil {
		return nil, err
	}
	if r.Site.HandsOverLines {
		r.logs = serverlog.Merge(file, o)
	} else {
		r.logs = serverlog.Follow(r.nodes.Path, file, o)
	}
	return func() error {
		if err := errors.Join(r.logs.Close(), file.Close()); err != nil {
			return err
		}
		if info, err := os.Stat(file.Name()); err == nil && info.Size() == 0 {
			return os.Remove(file.Name())
		}
		return nil
	}, nil
}
