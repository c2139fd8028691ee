package ssh

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// Log returns the file that has what a server logs during the run.
func (a *Adopted) Log(node string) string { return filepath.Join(a.run.Dir, node, runfolder.ServerLog) }

// followLogs copies each line of the servers' logs as soon as it is written. A run dates a line by its arrival, so the
// clocks of the hosts do not matter.
func (a *Adopted) followLogs(ctx context.Context) error {
	if a.run.Dir == "" {
		return nil
	}
	var copiers []func(context.Context)
	defer func() { a.stopLogs = background.Start(context.Background(), copiers...) }()
	for _, m := range a.members {
		for i, server := range m.servers {
			name := m.name
			if i > 0 { // such as kafka1-2181 for the ZooKeeper beside a broker
				name = fmt.Sprint(m.name, "-", server.Ports[0])
			}
			lines, err := a.host(m.name).FollowLog(ctx, server.Ports[0])
			if err != nil {
				a.warnings = append(a.warnings, fmt.Sprintf("the log of %s is not kept: %v", name, err))
				continue
			}
			file, err := createLog(a.Log(name))
			if err != nil {
				lines.Close()
				return err
			}
			copiers = append(copiers, func(ctx context.Context) {
				defer file.Close()
				context.AfterFunc(ctx, func() { lines.Close() })
				copyLines(secrets.Writer{To: file, Hide: a.run.Hide.OrDefault()}, lines)
			})
		}
	}
	return nil
}

func createLog(path string) (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	return os.Create(path)
}

// copyLines writes whole lines, so that no secret is split between two writes.
func copyLines(to io.Writer, from io.Reader) {
	for lines := bufio.NewReader(from); ; {
		line, readErr := lines.ReadBytes('\n')
		if _, err := to.Write(line); err != nil || readErr != nil {
			return
		}
	}
}
