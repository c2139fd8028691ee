package own

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/english"
	"github.com/stalemate-io/stalemate/systems"
)

func (all contenders) some(test func(*contender) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(all)), test)
}

func (all contenders) haveMatched(kind systems.RoleSignKind) bool {
	return all.some(func(in *contender) bool { return in.hasMatched(kind) })
}

// electionWarnings names the patterns that may be wrong, and the instances that have exited.
func (c *cluster) electionWarnings() (all []string) {
	var exits, orphaning []string
	for _, node := range slices.Sorted(maps.Keys(c.contenders)) {
		if c.contenders[node].exits.Load() > 0 {
			exits = append(exits, node)
		}
		if c.contenders[node].leftOrphans.Load() {
			orphaning = append(orphaning, node)
		}
	}
	if exits != nil && (c.patterns.resigns != "" || c.role != nil) { // otherwise that is how they resign
		all = append(all, english.List(exits)+" exited and had to be started again. An exit counts as giving up the lead")
	}
	if orphaning != nil {
		all = append(all, english.List(orphaning)+" exited and left processes running, which stalemate killed. The answer assumes that "+
			"your supervisor kills them too, as a container does. Otherwise they may work on beside the next leader")
	}
	if two, areLikely := c.contenders.shards(); two != nil && !areLikely {
		all = append(all, c.shardWarning("there may be", two))
	}
	if c.patterns.leads != "" && c.patterns.resigns == "" && exits == nil && c.hadTwoLeaders.Load() {
		all = append(all, c.fail(c.line["leads"], "without the pattern resigns, only an exit ends a role, and no instance exited").Error())
	}
	if c.patterns.resigns != "" && !c.contenders.haveMatched(systems.Following) && c.hadTwoLeaders.Load() {
		all = append(all, c.fail(c.line["resigns"], "no line matched resigns. Either no instance ever gave up the lead, or the pattern is wrong").Error())
	}
	return append(all, c.workWarnings()...)
}

func (c *cluster) workWarnings() []string {
	var text string
	switch {
	case c.patterns.works != "" && !c.contenders.haveMatched(systems.Working):
		text = "no line matched works"
	case c.contenders.some((*contender).hasLackedToken):
		text = "the group in works did not always match a number, so some work has no token"
	default:
		return nil
	}
	return []string{c.fail(c.line["works"], "%s", text).Error()}
}

// DoubtfulSigns implements systems.SignDoubting.
func (c *cluster) DoubtfulSigns() string {
	for _, name := range slices.Sorted(maps.Keys(c.contenders)) {
		if why := c.contenders[name].whyUntimely(c.flushRemedy()); why != "" {
			return why
		}
	}
	if two, areLikely := c.contenders.shards(); areLikely {
		return c.shardWarning("the lines suggest", two)
	}
	return ""
}

func (all contenders) shards() (two []label, areLikely bool) {
	for _, in := range all { // which share one watch
		return in.shards.shards()
	}
	return nil, false
}

func (c *cluster) shardWarning(opening string, two []label) string {
	return c.masks().hide(fmt.Sprintf("%s a leader for each shard: %q and %q were in force at once. %s", opening, two[0].line, two[1].line, c.patterns.shardAdvice(two)))
}
