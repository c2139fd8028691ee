package judge

import (
	"bytes"
	"io"

	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/machine/version"
	"github.com/stalemate-io/stalemate/internal/reports/html"
)

// Render returns a report that needs the history itself, and not just the verdict. write produces
// the report, and is for example html.Write or html.WriteSVG. If the result is for a stored run,
// Render reads the history from the run's folder if necessary, and also gives write the run's
// settings and files.
func (r *Result) Render(write func(io.Writer, html.Input) error) ([]byte, error) {
	h, err := r.Subject.ReadHistory()
	if err != nil {
		return nil, err
	}
	options, err := r.CheckOptions()
	if err != nil {
		return nil, err
	}
	in := html.Input{Name: r.Subject.Name, History: h, Verdict: r.Verdict, Ruling: r.Ruling, Options: options, Version: version.String()}
	if run := r.Subject.Run; run != nil {
		in.Name = run.Info.Name
		in.Info = &run.Info
		in.History = runcheck.WithNodeNames(&run.Info, h)
		in.Files = r.Subject.Files()
	}
	var out bytes.Buffer
	err = write(&out, in)
	return out.Bytes(), err
}
