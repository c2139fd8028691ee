// Package rolelines reads the roles of an application's instances from the lines that they print. It
// serves experiment files and tests in virtual time alike.
package rolelines

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Application has all instances of an election, and reports doubts about the lines that they printed.
type Application struct {
	patterns  Patterns
	shards    *shardWatch
	instances []*Instance
}

// NewApplication returns an application without instances. The patterns must have passed CheckPattern
// and CheckWorks.
func NewApplication(p Patterns) *Application {
	return &Application{patterns: p, shards: newShardWatch()}
}

// Add adds an instance that has printed nothing yet.
func (a *Application) Add(name string, delays Delays) *Instance {
	in := &Instance{
		Name: name, Delays: delays, patterns: a.patterns.of(name), shards: a.shards,
		completeUntil: time.Now(), matched: map[systems.RoleSignKind]bool{},
	}
	a.instances = append(a.instances, in)
	return in
}

func (a *Application) hasMatched(kind systems.RoleSignKind) bool {
	return slices.ContainsFunc(a.instances, func(in *Instance) bool { return in.HasMatched(kind) })
}

// ResignsWarning says why the pattern for resignations may be wrong, or returns "". It matters if two
// instances seem to have led at once, since a pattern that never matches makes every old leader seem
// to go on.
func (a *Application) ResignsWarning() string {
	if a.patterns.Resigns == "" || a.hasMatched(systems.Following) {
		return ""
	}
	return "no line matched resigns. Either no instance ever gave up the lead, or the pattern is wrong"
}

// WorksWarning says why the pattern for work may be wrong, or returns "".
func (a *Application) WorksWarning() string {
	switch {
	case a.patterns.Works != "" && !a.hasMatched(systems.Working):
		return "no line matched works"
	case slices.ContainsFunc(a.instances, (*Instance).hasLackedToken):
		return "the group in works did not always match a number, so some work has no token"
	}
	return ""
}

// ShardsWarning warns if there is weak evidence that the application elects a leader for each shard,
// or returns "". Doubt reports strong evidence.
func (a *Application) ShardsWarning() string {
	if two, areLikely := a.shards.shards(); two != nil && !areLikely {
		return a.describeShards("there may be", two)
	}
	return ""
}

// Doubt says why the lines can show neither a pass nor a failure, or returns "". remedy is the advice
// to give if an instance buffers its output.
func (a *Application) Doubt(remedy string) string {
	for _, in := range a.instances {
		if why := in.whyTimesAreUnreliable(remedy); why != "" {
			return why
		}
	}
	if two, areLikely := a.shards.shards(); areLikely {
		return a.describeShards("the lines suggest", two)
	}
	return ""
}

func (a *Application) describeShards(opening string, two []label) string {
	return fmt.Sprintf("%s a leader for each shard: %q and %q were in force at once. %s", opening, two[0].line, two[1].line, a.patterns.shardAdvice(two))
}
