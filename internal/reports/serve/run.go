package serve

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// runView is the data for a run's page.
type runView struct {
	Title     string
	Run       *run
	Verdict   *verdicts.Verdict
	Paths     []pathRow
	Anomalies []anomalyRow
	Settings  []setting
	Files     []fileRow
	More      int  // files that are not listed
	Live      bool // the run is in progress, or is being checked
	HasPage   bool // a report can be shown
	Command   string
}

type anomalyRow struct {
	verdicts.Anomaly
	Path  string
	Count int
}

type fileRow struct {
	Name string
	Size int64
}

// maxFiles is the maximum number of files of a run that are listed.
const maxFiles = 300

// opened opens the run of a request.
func (s *Server) opened(r *http.Request) (*run, error) {
	return s.found(path.Join(r.PathValue("name"), r.PathValue("start")))
}

// found opens a run by its id. Its folder must not be a link, since that would be a
// second name for a run.
func (s *Server) found(id string) (*run, error) {
	name, start, _ := strings.Cut(id, "/")
	if !fs.ValidPath(id) || start == "" || strings.Contains(start, "/") {
		return nil, errNotHere
	}
	for _, dir := range []string{name, id} {
		if info, err := s.store.root.Lstat(dir); err != nil || !info.IsDir() {
			return nil, errNotHere
		}
	}
	return s.store.open(id)
}

func (s *Server) run(w http.ResponseWriter, r *http.Request) error {
	x, err := s.opened(r)
	if err != nil {
		return err
	}
	v := runView{
		Title: x.ID, Run: x, Verdict: x.Verdict, Paths: pathRows(x), Anomalies: anomalies(x), Settings: settings(&x.Info), Command: command(&x.Info),
		Live: x.Verdict == nil && s.store.awaitsVerdict(x.ID, x.Info.Outcome),
	}
	if v.Files, v.More, err = s.store.inside(x.ID); err != nil {
		return err
	}
	for _, f := range v.Files {
		v.HasPage = v.HasPage || f.Name == reportFile || f.Name == runs.HistoryFile && !v.Live
	}
	return show(w, "run.tmpl", v)
}

// anomalies returns one anomaly of each kind and path.
func anomalies(x *run) (out []anomalyRow) {
	for _, p := range x.paths() {
		seen := map[verdicts.Kind]bool{}
		for _, a := range p.Verdict.Anomalies {
			if !seen[a.Kind] {
				seen[a.Kind] = true
				out = append(out, anomalyRow{a, p.Name, p.Verdict.AnomalyCounts[a.Kind]})
			}
		}
	}
	return out
}

// inside lists the files of a run's folder.
func (s *store) inside(dir string) (list []fileRow, more int, err error) {
	sub, err := fs.Sub(s.root.FS(), dir)
	if err != nil {
		return nil, 0, err
	}
	err = fs.WalkDir(sub, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return nil // removed meanwhile, not readable for us, or nothing to show
		}
		if len(list) == maxFiles {
			more++
			return nil
		}
		if info, err := d.Info(); err == nil {
			list = append(list, fileRow{name, info.Size()})
		}
		return nil
	})
	return list, more, err
}

// reportFile is the name of the report in a run's folder.
const reportFile = "report.html"

// reportPolicy isolates a report: its own scripts run, without this server's origin,
// and without access to anything. The page's own policy is even stricter. Only this
// server may put it in a frame, as the page of a run does. A report saves its pictures as
// downloads, and closes a dialog with a form that is sent nowhere.
const reportPolicy = "sandbox allow-scripts allow-downloads allow-forms; default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'self'"

// report sends the report of a run, which is created if there is none.
func (s *Server) report(w http.ResponseWriter, r *http.Request) error {
	x, err := s.opened(r)
	if err != nil {
		return err
	}
	var page io.ReadSeeker
	f, err := s.store.file(path.Join(x.ID, reportFile))
	switch {
	case err == nil:
		defer func() { _ = f.Close() }() // it was only read
		page = f
	case s.o.Report == nil || !errors.Is(err, errNotHere):
		return err
	default:
		text, err := s.made(r.Context(), x)
		if err != nil {
			return err
		}
		page = bytes.NewReader(text)
	}
	sendSandboxed(w, r, page)
	return nil
}

// sendSandboxed sends a page that comes from the store, and is therefore not trusted.
func sendSandboxed(w http.ResponseWriter, r *http.Request, page io.ReadSeeker) {
	w.Header().Set("Content-Security-Policy", reportPolicy)
	w.Header().Set("X-Frame-Options", "SAMEORIGIN")
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	http.ServeContent(w, r, "", time.Time{}, page)
}

// made creates a report, one at a time: checking uses all processors.
func (s *Server) made(ctx context.Context, x *run) ([]byte, error) {
	select {
	case s.reporting <- struct{}{}:
		defer func() { <-s.reporting }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	return s.o.Report(ctx, x.ID, files{s.store, x.ID})
}

// file sends a file of a run unchanged: as text, or as a download.
func (s *Server) file(w http.ResponseWriter, r *http.Request) error {
	x, err := s.opened(r)
	if err != nil {
		return err
	}
	name := r.PathValue("file")
	if !fs.ValidPath(name) {
		return errNotHere
	}
	f, err := s.store.file(path.Join(x.ID, name))
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // it was only read
	h := w.Header()
	h.Set("Content-Security-Policy", "sandbox; default-src 'none'; frame-ancestors 'none'")
	if kind := "text/plain; charset=utf-8"; isText(f) {
		h.Set("Content-Type", kind)
	} else {
		h.Set("Content-Type", "application/octet-stream")
		h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": path.Base(name)}))
	}
	http.ServeContent(w, r, "", time.Time{}, f)
	return nil
}

// isText reports whether a file begins like text: without a zero byte.
func isText(f io.ReaderAt) bool {
	head := make([]byte, 4096)
	n, err := f.ReadAt(head, 0)
	return (err == nil || err == io.EOF) && bytes.IndexByte(head[:n], 0) < 0
}
