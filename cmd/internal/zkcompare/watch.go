package zkcompare

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/text/prometheus"
	"github.com/stalemate-io/stalemate/workloads/canary"
)

const (
	// Servers log each four letter word. So after the first rounds they are asked for more than their role only
	// in every few, unless a difference is to be confirmed.
	roundInterval = time.Second
	firstRounds   = 3
	askEvery      = 5
	// attempts is how often a round tries to find all servers at one zxid.
	attempts = 3
	// walkInterval is the pause after a walk through the subtree.
	walkInterval = time.Minute
)

// Watch compares the servers until it is stopped. Its methods may be called while it runs.
type Watch struct {
	ensemble Ensemble
	subtree  string
	rate     float64

	mu        sync.Mutex
	summaries *summaryComparison
	rounds    int
	roles     roleFindings
	everSplit []string    // the first split of roles, which stays for the verdict
	last      *walkResult // nil until a walk has ended
	// ofZnodes is what the last walk that came to a result found. The other two stay for the verdict
	// after the servers agree again.
	ofZnodes                      []string
	everOfSummaries, everOfZnodes []string
	// What Changes has announced: alarms by their key, that a walk failed, that one has ended, and trouble with roles.
	shown          map[string]bool
	shownFailure   bool
	shownWalk      bool
	shownOpenRoles string
}

// NewWatch returns a watch of an ensemble. Unless subtree is empty, it also compares the znodes at and below
// that path, at most rate of them per second.
func NewWatch(e Ensemble, subtree string, rate float64) *Watch {
	return &Watch{ensemble: e, subtree: subtree, rate: rate, summaries: newSummaries(), shown: map[string]bool{}}
}

// Run compares the servers until stop is closed or ctx is over.
func (w *Watch) Run(ctx context.Context, stop <-chan struct{}) {
	repeat := func(compare func(context.Context), interval time.Duration) func(context.Context) {
		return func(ctx context.Context) {
			for compare(ctx); sleep.For(ctx, interval); {
				compare(ctx)
			}
		}
	}
	comparisons := []func(context.Context){repeat(w.compareSummaries, roundInterval)}
	if w.subtree != "" {
		comparisons = append(comparisons, repeat(w.compareSubtree, walkInterval))
	}
	defer background.Start(ctx, comparisons...)()
	select {
	case <-stop:
	case <-ctx.Done():
	}
}

// updateState changes the state, and remembers the differences.
func (w *Watch) updateState(change func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change()
	if now := w.summaries.describeDifferences(); len(now) > len(w.everOfSummaries) {
		w.everOfSummaries = now
	}
	if w.everOfZnodes == nil {
		w.everOfZnodes = w.ofZnodes
	}
}

// compareSummaries does one round. Only its goroutine changes the summaries, so it may read them without the lock.
func (w *Watch) compareSummaries(ctx context.Context) {
	defer w.updateState(func() { w.rounds++ })
	w.compareRoles(ctx)
	due := w.rounds < firstRounds || w.rounds%askEvery == 0
	if due || w.summaries.unconfirmedPairs() != nil {
		w.compareCounts(ctx)
	}
	if due {
		digests, mismatches := w.ensemble.fetchDigests(ctx), w.ensemble.fetchMismatchCounts(ctx)
		w.updateState(func() {
			w.summaries.compareDigests(digests)
			w.summaries.compareMismatches(mismatches)
		})
	}
}

func (w *Watch) compareCounts(ctx context.Context) {
	for range attempts {
		statuses := w.ensemble.steadyStatuses(ctx)
		complete := false
		w.updateState(func() { complete = w.summaries.compareCounts(statuses) && len(statuses) == len(w.ensemble.Servers) })
		if complete {
			return
		}
	}
}

func (w *Watch) compareSubtree(ctx context.Context) {
	result := w.ensemble.compareSubtree(ctx, w.subtree, w.rate)
	if ctx.Err() != nil && len(result.differences) == 0 {
		return // an interrupted walk counts only for what it found
	}
	found := slices.Clone(result.differences[:min(len(result.differences), maxDifferences)])
	if result.stopped || len(result.differences) > maxDifferences {
		found = append(found, fmt.Sprintf("the comparison stopped after %d such znodes", maxDifferences))
	}
	w.updateState(func() {
		w.last = &result
		if len(found) > 0 || result.failures == nil {
			w.ofZnodes = found
		}
	})
}

// Ready reports whether the servers were asked often enough for a verdict, and the subtree was compared.
func (w *Watch) Ready() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	settled := w.rounds > 3*firstRounds || (w.rounds >= firstRounds && w.summaries.unconfirmedPairs() == nil)
	return settled && (w.subtree == "" || w.last != nil)
}

const divergent = "divergent: the servers hold different data: "

// subtreeHint says how to find the znodes that differ, unless the watch is doing so.
func (w *Watch) subtreeHint() string {
	if w.subtree != "" {
		return ""
	}
	return "; to name the znodes, add --compare /"
}

// Changes returns the changes since the last call.
func (w *Watch) Changes() (changes []canary.Change) {
	w.mu.Lock()
	defer w.mu.Unlock()
	alarm := func(key, beginning string, found []string, hint, over string) {
		switch {
		case len(found) > 0 && !w.shown[key]:
			text := beginning + strings.Join(found, "; ") + hint
			changes = append(changes, canary.Change{Key: key, What: text, Text: "ALARM: " + text, Alarm: true})
		case len(found) == 0 && w.shown[key]:
			changes = append(changes, canary.Change{Key: key, What: over, Text: over, Alarm: true, Over: true})
		}
		w.shown[key] = len(found) > 0
	}
	alarm("roles", "", w.roles.split, "", "no two servers say that they lead any more")
	changes = append(changes, w.changeOfOpenRoles()...)
	alarm("data", divergent, w.summaries.describeDifferences(), w.subtreeHint(), "the servers agree again at equal zxids")
	alarm("znodes", divergent, w.ofZnodes, "", "the znodes below "+w.subtree+" are the same again")
	if w.last == nil {
		return changes
	}
	switch failed := w.last.failures != nil; {
	case failed && !w.shownFailure:
		text := strings.Join(w.last.failures, "; ")
		changes = append(changes, canary.Change{Key: "comparison", What: text, Text: text, Unknown: true})
	case !failed && w.shownFailure:
		text := "the znodes of all servers were compared again"
		changes = append(changes, canary.Change{Key: "comparison", What: text, Text: text, Unknown: true, Over: true})
	case !failed && !w.shownWalk && len(w.ofZnodes) == 0:
		changes = append(changes, canary.Change{What: w.headline(), Text: w.headline()})
	}
	w.shownFailure = w.last.failures != nil
	w.shownWalk = true
	return changes
}

// Verdict returns how the servers differed, and what is not known. If both are empty, they agreed.
func (w *Watch) Verdict() (wrong, open []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	wrong = slices.Clone(w.everSplit)
	if w.everOfSummaries != nil {
		wrong = append(wrong, divergent+strings.Join(w.everOfSummaries, "; ")+w.subtreeHint())
	}
	for i, text := range w.everOfZnodes {
		if i < maxDifferences {
			text = "divergent: " + text
		}
		wrong = append(wrong, text)
	}
	open = slices.Concat(w.roles.open, w.summaries.describeUnconfirmed())
	switch {
	case w.subtree == "":
	case w.last == nil:
		open = append(open, "the comparison of "+w.subtree+" has not ended yet; watch for longer, or raise --compare-rate")
	default:
		open = append(open, w.last.failures...)
	}
	return wrong, open
}

// Headline says what was found to agree, or "" if nothing was compared.
func (w *Watch) Headline() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.headline()
}

func (w *Watch) headline() string {
	switch {
	case w.last != nil && w.last.compared > 0:
		return fmt.Sprintf("the servers agree on the znodes at and below %s; compared: %d", w.subtree, w.last.compared)
	case len(w.summaries.byDigest) > 0:
		return "at equal zxids, the servers have the same digest"
	case len(w.summaries.byCount) > 0:
		return "at equal zxids, the servers have the same number of znodes"
	}
	return ""
}

// NotChecked lists what was not compared.
func (w *Watch) NotChecked() (all []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.ensemble.Servers) < 2 {
		return []string{"whether the servers hold the same data; name all of them in --addr"}
	}
	if leader := w.ensemble.QuietLeader; leader != "" {
		all = append(all, leader+", which is taken for a leader with leaderServes=no")
	}
	if servers := joinMarkedServers(w.roles.untold); servers != "" {
		all = append(all, "the role of "+servers+"; allow srvr in 4lw.commands.whitelist")
	}
	apart := map[string]bool{}
	for _, server := range w.ensemble.Servers {
		apart[server] = !w.summaries.byCount[server] && !w.summaries.byDigest[server]
	}
	if servers := joinMarkedServers(apart); servers != "" && w.subtree == "" {
		all = append(all, "the data of "+servers+", which srvr never showed at the same zxid and version as another server")
	}
	switch {
	case w.subtree == "" && len(w.summaries.byDigest) < len(w.ensemble.Servers):
		all = append(all, "what the znodes contain, for lack of digests; to compare that, add --compare /")
	case w.subtree != "" && w.subtree != "/":
		all = append(all, "znodes outside "+w.subtree)
	}
	if w.last != nil && w.last.hidden > 0 {
		all = append(all, fmt.Sprintf("znodes that an ACL hides: %d, and all below them", w.last.hidden))
	}
	if w.last != nil && w.last.changing > 0 {
		all = append(all, fmt.Sprintf("znodes that changed too fast to be compared: %d", w.last.changing))
	}
	return all
}

// Screen shows the state for a terminal.
func (w *Watch) Screen() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Join(slices.Concat(w.roles.split, w.roles.open, []string{w.screenOfData()}), "\n")
}

func (w *Watch) screenOfData() string {
	if found := slices.Concat(w.summaries.describeDifferences(), w.ofZnodes); len(found) > 0 {
		return divergent + "\n  " + strings.Join(found, "\n  ")
	}
	return cmp.Or(w.headline(), "the servers' data were not compared yet")
}

// WriteMetrics writes the state in Prometheus's text format.
func (w *Watch) WriteMetrics(to io.Writer, system string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	m := prometheus.NewWriter(to, "stalemate_zookeeper_", "system", system)
	differ := len(w.summaries.describeDifferences()) + len(w.ofZnodes)
	m.Begin("data_differ", "gauge", "Whether the servers hold different data.").Put(float64(min(differ, 1)))
	m.Begin("leaders_split", "gauge", "Whether a server leads or is standalone beside the leader of the ensemble.").Put(float64(min(len(w.roles.split), 1)))
	return m.Flush()
}
