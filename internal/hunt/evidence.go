package hunt

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/policy"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/toys"
)

// proof describes a run and its verdict.
func proof(run *runs.Run, v *checker.Verdict, r *policy.Ruling) string {
	var text strings.Builder
	_ = reports.Text(&text, "the run", r.Applied(v), reports.TextOptions{Width: 100}) // a Builder does not fail
	return section("Versions", pairs(run.Info.Versions)) + section("Settings", pairs(run.Info.Settings)) + section("Proof", text.String())
}

// moment returns when the first proof of a symptom was complete, or 0.
func moment(s Symptom, r *policy.Ruling) (first time.Duration) {
	if s.unproven() {
		return 0
	}
	for _, f := range r.Findings {
		if f.Counts() != checker.Violated || f.Verdict == nil || (s.Paths != nil && !slices.Contains(s.Paths, f.Path)) {
			continue
		}
		for _, a := range f.Verdict.Anomalies {
			var last time.Duration
			for _, w := range a.Witness {
				if w.ReturnMS != nil {
					last = max(last, duration(*w.ReturnMS))
				}
			}
			if slices.Contains(f.Kinds, a.Kind) && (s.Cause == "" || s.Cause == toys.CauseOf(&a)) && last > 0 && (first == 0 || last < first) {
				first = last
			}
		}
	}
	return first
}

// healed returns when the faults around a moment had ended. Servers log most while they recover.
func healed(moment time.Duration, faults []checker.TestedFault) time.Duration {
	last := moment
	for _, f := range faults {
		if moment > 0 && f.FromMS != nil && f.ToMS != nil && duration(*f.FromMS) < moment+time.Second {
			last = max(last, duration(*f.ToMS))
		}
	}
	return last
}

func duration(ms float64) time.Duration { return time.Duration(ms * float64(time.Millisecond)) }

// serverLogs remembers how long the logs were when, so that lines can be dated in any format.
type serverLogs struct {
	run   string
	start time.Time
	marks []logMark
}

type logMark struct {
	at   time.Duration
	file string
	size int64
}

// files returns the logs, relative to the run.
func (l *serverLogs) files() []string {
	servers, _ := fs.Glob(os.DirFS(l.run), experiment.NodesDir+"/*/server.log")
	toys, _ := fs.Glob(os.DirFS(l.run), experiment.NodesDir+"/*/node.log")
	return append(servers, toys...)
}

func (l *serverLogs) mark() {
	for _, file := range l.files() {
		if info, err := os.Stat(filepath.Join(l.run, file)); err == nil && info.Size() > 0 {
			l.marks = append(l.marks, logMark{time.Since(l.start), file, info.Size()})
		}
	}
}

// around returns the lines of each log up to just after a moment, or else its last lines.
func (l *serverLogs) around(moment time.Duration) (text string) {
	const most, width = 25, 300
	for _, file := range l.files() {
		log, err := os.ReadFile(filepath.Join(l.run, file))
		if err != nil || len(log) == 0 {
			continue
		}
		until := "its end"
		if i := slices.IndexFunc(l.marks, func(m logMark) bool { return m.file == file && m.at >= moment }); i >= 0 && moment > 0 {
			log, until = log[:min(int64(len(log)), l.marks[i].size)], fmt.Sprintf("%.1f s", l.marks[i].at.Seconds())
		}
		lines := strings.Split(strings.TrimSpace(string(log)), "\n")
		lines = lines[max(0, len(lines)-most):]
		for i, line := range lines {
			lines[i] = fmt.Sprintf("%.*s", width, line)
		}
		text += section("`"+file+"`, up to "+until, strings.Join(lines, "\n"))
	}
	return text
}
