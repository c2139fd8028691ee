package nemesis

import (
	"context"
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// CrashPoint is a step in a node's work on its files, at which a script can stop it. In a line of a script it follows "on":
//
//	at 1s for 1s power-loss-node on follower fsync log.* after rename currentEpoch.tmp
//
// The previous operation tells the steps apart that are on the same file, such as the first sync of a log after a catch-up
// and all the later ones.
type CrashPoint struct {
	// Role is "leader", "follower", a systems.NodeRole, or "*" if the run knows no role.
	Role string `json:"role"`
	// The names of both operations are patterns of path.Match.
	Op       systems.FileOp `json:"op"`
	Previous systems.FileOp `json:"previous"`
}

const afterWord = "after"

// fileOpKinds are the events that a node's disk reports.
var fileOpKinds = []systems.FileOpKind{systems.FileSync, systems.FileRename, systems.FileTruncate, systems.FileRemove}

// String returns the point as a script has it.
func (p CrashPoint) String() string {
	return strings.TrimSpace(strings.Join([]string{p.Role, string(p.Op.Kind), p.Op.Name, afterWord, string(p.Previous.Kind), p.Previous.Name}, " "))
}

// CrashPoint returns the point that the step waits for, if its event names both operations.
func (s Step) CrashPoint() (p CrashPoint, ok bool) {
	if s.event == nil || s.event.previous.Kind == "" {
		return p, false
	}
	return CrashPoint{s.event.node, systems.FileOp{Kind: systems.FileOpKind(s.event.kind), Name: s.event.key}, s.event.previous}, true
}

var (
	// numberInName matches a word that is a hexadecimal number, as in log.10000003e, and any other digits.
	numberInName = regexp.MustCompile(`\b[[:xdigit:]]*\d[[:xdigit:]]*\b|\d+`)
	// temporaryName matches the names of Python's tempfile, and wordOfSix what may be the random part of a name from mkstemp.
	temporaryName = regexp.MustCompile(`\btmp[a-z\d_]{8}\b`)
	wordOfSix     = regexp.MustCompile(`\b[[:alnum:]]{6}\b`)
	// unlikeWord matches a mix of small letters and later capitals, or a letter that follows a digit.
	unlikeWord = regexp.MustCompile(`[a-z].*[A-Z]|.[A-Z].*[a-z]|\d[[:alpha:]]`)
	// specialInName matches what a pattern or a line of a script cannot have literally.
	specialInName = regexp.MustCompile(`[^\pL\pN._+,:=@~-]`)
)

// asPattern returns a node's operation with a pattern that matches the same file at any node and in any run.
func asPattern(op systems.FileOp, node string) systems.FileOp {
	rest, isNamedAfterNode := strings.CutPrefix(op.Name, node+".") // as its folder is
	rest = specialInName.ReplaceAllString(rest, "?")
	rest = temporaryName.ReplaceAllString(rest, "tmp"+wildcard)
	rest = wordOfSix.ReplaceAllStringFunc(rest, func(word string) string {
		if unlikeWord.MatchString(word) {
			return wildcard
		}
		return word
	})
	op.Name = numberInName.ReplaceAllString(rest, wildcard)
	if isNamedAfterNode {
		op.Name = wildcard + "." + op.Name
	}
	return op
}

func matchesFileOp(pattern, op systems.FileOp) bool {
	matches, _ := path.Match(pattern.Name, op.Name) // the parser has checked the pattern
	return matches && pattern.Kind == op.Kind
}

// leads reports whether a node is the last leader that the run has noticed, and has not been killed since. So a node
// that has just been elected does not lead yet.
func (p *injector) leads(node string) bool {
	return node == p.Elections.lastLeader() && int(p.killedTerm.Load()) != len(p.Elections.Leaders())
}

// roleOf returns the CrashPoint.Role of a node.
func (p *injector) roleOf(node string) string {
	if p.leads(node) {
		return leaderWord
	}
	for _, role := range systems.NodeRoles() {
		if slices.Contains(systems.NodesOf(p.Cluster, role), node) {
			return string(role)
		}
	}
	if p.Elections.lastLeader() == "" {
		return wildcard
	}
	return string(AtFollower)
}

// awaitFileOp waits until one of the nodes reaches the operation of an event, and stops its disk there until release
// is called. For "leader" and "follower" it watches all nodes, since roles may change during the wait.
func (p *injector) awaitFileOp(ctx context.Context, nodes []string, on *eventCondition) (node string, release func(), err error) {
	isByRole := (on.node == leaderWord || on.node == string(AtFollower)) && !slices.Contains(systems.Breakable(p.Cluster), on.node)
	if isByRole {
		nodes = leaderAndFollowers(p.Cluster)
	}
	awaited := systems.FileOp{Kind: systems.FileOpKind(on.kind), Name: on.key}
	return holdFirstNode(ctx, p.Cluster, nodes, func(ctx context.Context, node string, m systems.Machine) (func(), error) {
		await := systems.MachineAbilitiesOf(m).AwaitFileOp
		if await == nil {
			return nil, errors.New("its disk reports only plain syncs")
		}
		left := on.nth
		return await(ctx, func(op, previous systems.FileOp) bool {
			hasRole := !isByRole || p.leads(node) == (on.node == leaderWord)
			if hasRole && matchesFileOp(awaited, op) && (on.previous.Kind == "" || matchesFileOp(on.previous, previous)) {
				left--
			}
			return left == 0
		})
	})
}

// reportCrashPoints passes the points of all nodes to Nemesis.Reached, until end is called. Nodes without a
// simulated disk have none.
func (p *injector) reportCrashPoints() (end func()) {
	var ends []func()
	for _, node := range p.Cluster.Nodes() {
		observe := systems.MachineAbilitiesOf(systems.MachineOf(p.Cluster, node)).ObserveFileOps
		if observe == nil {
			continue
		}
		ends = append(ends, observe(func(op, previous systems.FileOp) (whileStopped func()) {
			return p.Reached(node, CrashPoint{p.roleOf(node), asPattern(op, node), asPattern(previous, node)})
		}))
	}
	return func() {
		for _, end := range ends {
			end()
		}
	}
}
