package own

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/rolelines"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// contenders are the instances of an election, by name. A file with clients has none.
type contenders map[string]*contender

// newContenders returns the instances of an election, for a cluster that keeps its files in dir.
func (f *file) newContenders(dir string) contenders {
	if !f.isElection() {
		return nil
	}
	all := contenders{}
	application := rolelines.NewApplication(f.patterns)
	for _, name := range f.memberNodes() {
		all[name] = &contender{Instance: application.Add(name, f.logDelays()), application: application}
		if !f.usesUsersHosts() {
			all[name].Output = &serverlog.Reader{Path: filepath.Join(dir, name, runfolder.ServerLog)}
		}
	}
	return all
}

func (f *file) logDelays() rolelines.Delays {
	switch {
	case f.pods != nil:
		return podDelays
	case f.usesUsersHosts():
		return containerDelays
	case f.hasTerminal && f.logFile == "":
		return terminalDelays
	}
	return processDelays
}

// RoleSigns implements systems.ClusterAbilities.RoleSigns.
func (c *cluster) RoleSigns(ctx context.Context, node string) []systems.RoleSign {
	in := c.contenders[node]
	asked := time.Now()
	isDown := c.isDown(node)
	if isDown && !c.noteDown(in) {
		return nil
	}
	signs := in.Signs(asked)
	for _, sign := range signs {
		if sign.Kind != systems.Working {
			c.leadership.roles.Tell(node, systems.OwnRole{Known: true, Leads: sign.Kind == systems.Leading}, time.Now())
		}
	}
	leads := func(node string) bool { return c.leadership.roles.Has(node) && !c.killed.wasPausedSince(node, asked) }
	if leads(node) && len(c.nodesWhere(leads)) > 1 {
		c.hadTwoLeaders.Store(true)
	}
	if c.role == nil || isDown {
		return signs
	}
	switch role := c.roleAsker().noteRole(ctx, node, "", &c.leadership.roles); {
	case role.Leads:
		return append(signs, systems.RoleSign{Kind: systems.Leading, Since: asked})
	case role.Known:
		return append(signs, systems.RoleSign{Kind: systems.Following, Since: asked})
	}
	return signs
}

const (
	// stablePeriod is for how long an election must look right before the run begins. It is longer than restartDelay, so
	// that an instance which keeps exiting is noticed.
	stablePeriod = 1500 * time.Millisecond
	// maxEarlyExits is how often a process may exit until then, for example because its database is not up yet.
	maxEarlyExits = 2
)

// awaitElection waits until each instance shows a role, and one leads.
func (c *cluster) awaitElection(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, c.startLimit())
	defer cancel()
	troubled := time.Now()
	culprit := c.memberNodes()[0]
	var trouble error
	err := systems.Await(limited, c, "the first election", func() error {
		if node, err := c.lookAtElection(limited); err != nil && limited.Err() == nil {
			troubled = time.Now()
			culprit = node
			trouble = err
		}
		if c.misreadRole.Load() != nil || (c.adopted == nil && c.contenders[culprit].exits.Load() > maxEarlyExits) {
			cancel()
		}
		if time.Since(troubled) < stablePeriod {
			return errors.New("the instances have only just begun")
		}
		return nil
	})
	for _, in := range c.contenders {
		in.BeginRun()
	}
	switch {
	case err == nil || trouble == nil || ctx.Err() != nil || limited.Err() == nil:
		return err
	case errors.Is(limited.Err(), context.DeadlineExceeded):
		return c.startedTooSlowly(culprit, trouble)
	}
	return fmt.Errorf("%w%s", trouble, c.lastLines(culprit))
}

// lookAtElection returns what keeps the run from beginning, and the instance whose output may tell why.
func (c *cluster) lookAtElection(ctx context.Context) (node string, _ error) {
	for _, node := range c.memberNodes() {
		if c.contenders[node].hasExited.Load() {
			return node, fmt.Errorf("%s keeps exiting", node)
		}
		limited, cancel := context.WithTimeout(ctx, probeAttemptTimeout)
		var err error
		tellsRole := func(s systems.RoleSign) bool { return s.Kind != systems.Working }
		if !slices.ContainsFunc(c.RoleSigns(limited, node), tellsRole) && c.role != nil {
			a := c.roleAsker().askRole(limited, node, "")
			err = c.fail(c.line["role"], "role: %s does not tell its role: %v", node, cmp.Or(a.failed, a.misread, fmt.Errorf("%s gave %q", a.asked, a.answered)))
		}
		cancel()
		if err != nil {
			return node, err
		}
	}
	_, err := c.leadership.roles.Leader()
	switch {
	case err == nil:
		return "", nil
	case c.role != nil:
		return c.memberNodes()[0], c.fail(c.line["role"], "role: %v", err)
	}
	return c.memberNodes()[0], c.fail(c.line["leads"], "no instance leads: expected a line that matches leads and not resigns. "+
		"Check the patterns, and name the program's log with log-file if it does not print its lines. %s", c.flushRemedy())
}

// showElection prints what each instance takes itself for.
func (c *cluster) showElection(w io.Writer) {
	for _, node := range c.memberNodes() {
		role := "follows"
		if c.leadership.roles.Has(node) {
			role = "leads"
		}
		if c.contenders[node].HasMatched(systems.Working) {
			role += ", and has worked"
		}
		fmt.Fprintln(w, node, role)
	}
	for _, warning := range c.workWarnings() {
		fmt.Fprintln(w, "warning:", warning)
	}
	if doubt := c.DoubtfulSigns(); doubt != "" {
		fmt.Fprintln(w, "warning:", doubt)
	}
}
