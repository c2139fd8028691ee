package own

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/preflight"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Preflight has the settings of the checks that precede the load. They do each operation of the
// workload on spare keys, to find mistakes in the file before these look like bugs of the system.
//
// A mistake shows every time, and a bug of the system seldom does. So a check is repeated, and passes
// as soon as one node has given the right answer once.
type Preflight struct {
	// Skip turns the checks off.
	Skip bool
	// Read names the read paths, separated by commas. The default is all.
	Read string
	// Timeout limits an operation, and Settle the wait for a write on a path that may lag. Both are
	// at least five seconds.
	Timeout, Settle time.Duration
	// LeaderOptional leaves out the check of the command leader, for a run whose faults do not need it.
	LeaderOptional bool
}

// arrivalTimeout is how long a write may take to reach a node. See preflight.Checks.
var arrivalTimeout = 5 * time.Second

// preflightChecks returns the checks of the file's client. begin must have been called.
func (r *registers) preflightChecks(o Preflight) *preflight.Checks[exchange] {
	return &preflight.Checks[exchange]{
		Words: r.Words, FinalPath: r.reads[0].Name,
		Timeout: max(probeAttemptTimeout, o.Timeout), Settle: o.Settle, ArrivalTimeout: arrivalTimeout,
		Writer: r.first.invoke, Readers: r.readNodes(), OpenReader: r.openReader, Explain: r.explainCheck,
	}
}

func (r *registers) openReader(ctx context.Context, node, path, key string) (preflight.Sender[exchange], func(), error) {
	r.created(key)
	c, err := r.open(ctx, node, path)
	if err != nil {
		return nil, nil, err
	}
	return c.invoke, func() { r.idle.put(c) }, nil
}

// Preflight does the checks. If one fails, the error wraps a *PreflightError.
func (r *registers) Preflight(ctx context.Context, o Preflight) error {
	if o.Skip {
		return nil
	}
	paths := r.reads
	if o.Read != "" {
		var err error
		if paths, err = systems.ParsePaths(o.Read, r.reads); err != nil {
			return err
		}
	}
	if err := r.hasRequests(); err != nil {
		return err
	}
	err := r.runChecks(ctx, paths, o)
	if m, ok := errors.AsType[*preflight.Mistake](err); ok {
		wrong, _ := errors.AsType[*PreflightError](m.Err)
		wrong.Unserved = m.Unserved
		wrong.optional = true
		return r.explain(wrong)
	}
	return err
}

func (r *registers) runChecks(ctx context.Context, paths []systems.Path, o Preflight) error {
	if err := r.tryRouting(ctx, o); err != nil {
		return err
	}
	if err := r.begin(ctx, r.writeNodes()[0]); err != nil {
		return err
	}
	checks := r.preflightChecks(o)
	if err := checks.Run(ctx, paths); err != nil {
		return err
	}
	if err := r.findLeaders(ctx, checks, o); err != nil {
		return err
	}
	if err := r.tryRoles(ctx, checks, checks.WrittenKey()); err != nil {
		return err
	}
	for _, path := range paths {
		if !slices.Contains(r.leaderOnly, path.Name) {
			continue
		}
		if err := r.tryLeaderOnly(ctx, checks, path.Name); err != nil {
			return err
		}
	}
	return nil
}

// findLeaders checks that the commands leader and key-leader name a node, if the run uses them.
func (r *registers) findLeaders(ctx context.Context, checks *preflight.Checks[exchange], o Preflight) error {
	find := func(key, command string, values map[string]string) error {
		return checks.Repeat(ctx, 0, func() error {
			ctx, cancel := context.WithTimeout(ctx, probeAttemptTimeout)
			defer cancel()
			_, err := r.askForClaims(ctx, command, values)
			if unnamed, ok := errors.AsType[*leaderError](err); ok {
				return r.noLeaderNamed(key, unnamed).asRetryable()
			}
			return err
		})
	}
	if r.leader != "" && !o.LeaderOptional && !slices.Contains(r.memberNodes(), r.leader) && r.writeScout.Load() == nil {
		if err := find("leader", r.leader, r.clientValues("", "", r.address, r.proxy)); err != nil {
			return err
		}
	}
	if r.keyLeader == "" {
		return nil
	}
	return find("key-leader", r.keyLeader, r.keyValues("", r.prefix+checks.WrittenKey(), r.address, r.proxy))
}

// hasRequests returns an error if an HTTP client lacks an operation of the workload.
func (r *registers) hasRequests() error {
	needed := []string{r.Write, r.Read}
	if r.Model == "cas-register" {
		needed = append(needed, "cas")
	}
	for _, f := range needed {
		if r.http != nil && r.http.ops[f] == "" {
			return r.preflightError(exchange{}, errNoRequest(f), f, "add it, or choose another workload")
		}
	}
	return nil
}

// writeNodes lists the nodes that get writes.
func (r *registers) writeNodes() []string {
	if len(r.writes) > 0 {
		return r.writes
	}
	return r.Nodes()
}

// readNodes lists the nodes that get reads, first the nodes that also get writes.
func (r *registers) readNodes() []string {
	nodes := slices.Clone(r.writeNodes())
	for _, node := range r.Nodes() {
		if !slices.Contains(nodes, node) && r.Model != "queue" {
			nodes = append(nodes, node)
		}
	}
	return nodes
}
