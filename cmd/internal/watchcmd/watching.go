package watchcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/notify"
)

// watching is what all watches have in common: how they end and where they report.
type watching struct {
	listen string
	notify string
	store  string
	once   bool
	length time.Duration
	json   bool
	// patient makes --once wait for an answer, however long that takes.
	patient bool
	// judgesInterrupt gives a verdict also to a watch that runs until it is interrupted.
	judgesInterrupt bool
}

// step is what a watch shows after each round.
type step struct {
	at      time.Time       // set by follow
	lines   []string        // what has changed
	notices []notify.Notice // of alarms that began or ended
	ready   bool            // --once can answer now
	screen  func(lasted time.Duration) string
	metrics func(io.Writer) error
	// isPending means that something differs, but may be over in a moment.
	isPending bool
	// waiting says why --once has no answer yet, if that will take a while.
	waiting string
	// err ends the watch without a verdict.
	err error
}

// tell adds a notice, and says where its alarm is recorded, if it is in one of the folders.
func (s *step) tell(n notify.Notice, folders map[string]string) {
	n.Folder = folders[n.Key]
	line := "this alarm is recorded in " + n.Folder
	if n.Folder != "" && n.Event == notify.Alarm && !slices.Contains(s.lines, line) {
		s.lines = append(s.lines, line)
	}
	s.notices = append(s.notices, n)
}

// watchEnds says on help pages how a watch ends.
const watchEnds = `The watch runs until you interrupt it. With --once or --time, it ends by itself,
and its exit code is the verdict.

`

// onceAtMost is the time after which --once always answers, even if something should be asked
// again.
const onceAtMost = 15 * time.Second

// maxOvertime is how much longer than --time a watch waits to see whether a difference that has just begun is over.
const maxOvertime = 5 * time.Second

func (f *watching) bind(c *cobra.Command) {
	fs := c.Flags()
	fs.DurationVar(&f.length, "time", 0, "watch for this long, then exit with a verdict (default: until interrupted)")
	fs.BoolVar(&f.once, "once", false, "check the cluster now, and exit with a verdict")
	fs.StringVar(&f.listen, "listen", "", "`address` at which to serve metrics for Prometheus, such as :9404")
	fs.StringVar(&f.notify, "notify", "", "shell `command` to run when an alarm begins or ends, or when the state is unknown; see docs/production.md")
	fs.StringVar(&f.store, "store", "", "`folder` in which to keep the minutes around each alarm as a run (default: none)")
	cli.SetFlagGroup(fs, cli.GroupWatch, "time", "once")
	cli.ListFirstInGroup(fs, "time", "once")
	cli.SetFlagGroup(fs, cli.GroupOutput, "listen", "notify", "store")
	c.PreRunE = func(*cobra.Command, []string) error {
		if f.length < 0 {
			return cli.ExitWith(cli.ExitUsage, errors.New("--time must not be negative"))
		}
		return nil
	}
	c.MarkFlagsMutuallyExclusive("once", "time")
	c.MarkFlagsMutuallyExclusive("once", "notify")
	c.MarkFlagsMutuallyExclusive("once", "store")
}

// ends reports whether the watch ends by itself.
func (f *watching) ends() bool { return f.once || f.length > 0 }

// hasVerdict reports whether the watch gives a verdict when it ends, by itself or by an interrupt.
func (f *watching) hasVerdict() bool { return f.ends() || f.judgesInterrupt }

// A watcher asks the nodes of one cluster again and again.
type watcher interface {
	// run calls next after each round. It returns once next returns true or ctx is over.
	run(ctx context.Context, next func(step) bool)
	// close ends the records and the connections. It prints what it could not end.
	close(*cobra.Command)
	// verdict may be called once there was a step.
	verdict() watchVerdict
}

// watchWith runs and closes a watcher, and prints its verdict if the flags ask for one.
func (f *watching) watchWith(c *cobra.Command, w watcher) error {
	err := f.follow(c, w)
	w.close(c)
	if err != nil || !f.hasVerdict() {
		return err
	}
	return f.reportVerdict(c, w.verdict())
}

// follow shows each step of a watcher until a flag or the user ends it. If it was interrupted
// before its first step although there should be a verdict, that is an error.
func (f *watching) follow(c *cobra.Command, w watcher) error {
	ctx, cancel := context.WithCancel(c.Context())
	defer cancel()
	var latest atomic.Pointer[step]
	if f.listen != "" {
		stop, err := serveMetrics(ctx, f.listen, &latest)
		if err != nil {
			return cli.ExitWith(cli.ExitFailed, err)
		}
		defer stop()
	}
	out, began := cli.NewProgress(c.OutOrStdout()), time.Now()
	if f.json { // the standard output is for the result alone
		out = cli.NewProgress(c.ErrOrStderr())
	}
	say := func(line string) { out.Above(time.Now().Format(time.TimeOnly) + " " + line) }
	notifier, err := notify.New(f.notify, say)
	if err != nil {
		return cli.ExitWith(cli.ExitUsage, err)
	}
	var failed error
	saidWaiting := false
	w.run(ctx, func(s step) bool {
		if failed = s.err; failed != nil {
			return true
		}
		s.at = time.Now()
		latest.Store(&s)
		lasted := time.Since(began)
		if f.once {
			if s.waiting != "" && !saidWaiting {
				fmt.Fprintln(c.ErrOrStderr(), s.waiting)
				saidWaiting = true
			}
			return s.ready || (lasted >= onceAtMost && !f.patient)
		}
		for _, line := range s.lines {
			say(line)
		}
		for _, n := range s.notices {
			notifier.Send(n)
		}
		if out.Terminal {
			out.Write("%s", s.screen(lasted))
		}
		return f.length > 0 && lasted >= f.length && (!s.isPending || lasted >= f.length+maxOvertime)
	})
	out.End()
	notifier.Close()
	if failed != nil {
		return cli.ExitWith(cli.ExitFailed, failed)
	}
	if f.hasVerdict() && latest.Load() == nil {
		return cli.ExitWith(cli.ExitUndecided, errors.New("interrupted before there was a verdict"))
	}
	return nil
}

// stuckAfter is the time without a step after which a watch reports that it is not healthy. It
// is healthy if the nodes are not.
const stuckAfter = 5 * time.Minute

// serveMetrics serves those of the latest step to Prometheus, and whether the watch goes on, until
// stop is called.
func serveMetrics(ctx context.Context, address string, latest *atomic.Pointer[step]) (stop func(), err error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /metrics", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
		if s := latest.Load(); s != nil {
			_ = s.metrics(w) // the client may have disconnected
		}
	})
	// This tells whether the watch itself works. An alarm about the cluster does not change the response.
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) {
		if s := latest.Load(); s == nil || time.Since(s.at) > stuckAfter {
			http.Error(w, "the nodes have not been asked lately", http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	})
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = server.Serve(l) }()
	return func() { _ = server.Close() }, nil
}
