package checkcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reports/serve"
)

// serveFlags are the settings of a server.
type serveFlags struct {
	store, listen string
	hosts         []string
	beyond        bool
}

func NewServe() *cobra.Command {
	f := serveFlags{}
	c := &cobra.Command{
		Use:   "serve [STORE|RUN|HISTORY]",
		Short: "List earlier runs and show their pictures in a web browser",
		Long: `serve shows earlier runs in your browser. It prints the address to open.

  stalemate serve

The first page lists the runs below ./store. Each run opens on its report, with
a picture in which each server has a lane. You can also compare two runs, and
follow one that is in progress. The demo is one entry, which opens on its page.

Name a folder of runs to list that instead. Name one run or a history file to
get the address of its report.

serve changes no files. It has no login, so it accepts connections only from this
machine. --beyond-loopback lets other machines connect too.`,
		Example: `  stalemate serve results --listen 127.0.0.1:9000
  stalemate serve history.jsonl`,
		Args: cli.ExpectArguments(0, 1),
		RunE: func(c *cobra.Command, args []string) error { return f.serve(c, args) },
	}
	fs := c.Flags()
	fs.StringVar(&f.store, "store", "store", "folder in which runs are kept")
	fs.StringVar(&f.listen, "listen", "127.0.0.1:8080", "address to listen on; port 0 picks a free one")
	fs.BoolVar(&f.beyond, "beyond-loopback", false, "accept connections from other machines")
	fs.StringSliceVar(&f.hosts, "host", nil, "additional host names that browsers may use for this server")
	return c
}

func (f *serveFlags) serve(c *cobra.Command, args []string) error {
	if err := f.allowed(); err != nil {
		return cli.ExitWith(cli.ExitUsage, err)
	}
	shown, err := f.target(c, args)
	if err != nil {
		return err
	}
	defer shown.removeIfTemporary()
	s, err := serve.New(serve.Options{Store: shown.store, Report: StoredReport, Hosts: f.hosts, AnyAddress: f.beyond})
	if err != nil {
		return cli.ExitWith(cli.ExitUsage, err)
	}
	ctx := c.Context()
	var listen net.ListenConfig
	l, err := listen.Listen(ctx, "tcp", f.listen)
	if err != nil {
		return cli.ExitWith(cli.ExitFailed, errors.Join(fmt.Errorf("%w; use --listen to choose another address", err), s.Close()))
	}
	server := &http.Server{Handler: s, ReadHeaderTimeout: 10 * time.Second, BaseContext: func(net.Listener) context.Context { return ctx }}
	stopped := make(chan error, 1)
	go func() {
		<-ctx.Done()
		// Shutdown would wait for connections that a browser has opened in advance and may never use.
		stopped <- server.Close()
	}()
	fmt.Fprintf(c.OutOrStdout(), "%s is shown at http://%s%s until you press Ctrl-C\n", shown.name, l.Addr(), shown.page)
	if err = server.Serve(l); errors.Is(err, http.ErrServerClosed) {
		err = <-stopped
	}
	return cli.ExitOnError(cli.ExitFailed, errors.Join(err, s.Close()))
}

// allowed refuses addresses that other machines can reach, unless the user allowed
// that. A name other than localhost may lead anywhere, today or tomorrow.
func (f *serveFlags) allowed() error {
	host, _, err := net.SplitHostPort(f.listen)
	if err != nil {
		return fmt.Errorf("--listen %s: expected an address and a port, such as 127.0.0.1:8080: %w", f.listen, err)
	}
	addr, err := netip.ParseAddr(host)
	if f.beyond || strings.EqualFold(host, "localhost") || err == nil && addr.IsLoopback() {
		return nil
	}
	return fmt.Errorf("--listen %s: expected a loopback address, since there is no login; --beyond-loopback allows others", f.listen)
}

// StoredReport creates the report of a run from the files of its folder. If there is
// no verdict yet, the history is checked, and the verdict is not stored.
func StoredReport(ctx context.Context, name string, files fs.FS) ([]byte, error) {
	s, err := judge.ReadRun(name, files)
	if err != nil {
		return nil, err
	}
	o := judge.Options{Check: checker.Options{Timeout: time.Minute}} // a user is waiting for the page
	r := cli.Reported{Result: judge.Stored(ctx, s, o)}
	if r.Err != nil {
		return nil, r.Err
	}
	return r.HTML()
}
