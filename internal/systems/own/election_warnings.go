package own

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/driving/rolelines"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

func (all contenders) sharedApplication() *rolelines.Application {
	for _, in := range all {
		return in.application
	}
	return rolelines.NewApplication(rolelines.Patterns{})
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
	if exits != nil && (c.patterns.Resigns != "" || c.role != nil) { // otherwise that is how they resign
		all = append(all, english.List(exits)+" exited and had to be started again. An exit counts as giving up the lead")
	}
	if orphaning != nil {
		all = append(all, english.List(orphaning)+" exited and left processes running, which stalemate killed. The answer assumes that "+
			"your supervisor kills them too, as a container does. Otherwise they may work on beside the next leader")
	}
	if text := c.contenders.sharedApplication().ShardsWarning(); text != "" {
		all = append(all, c.mask().Hide(text))
	}
	if c.patterns.Leads != "" && c.patterns.Resigns == "" && exits == nil && c.hadTwoLeaders.Load() {
		all = append(all, c.fail(c.line["leads"], "without the pattern resigns, only an exit ends a role, and no instance exited").Error())
	}
	if text := c.contenders.sharedApplication().ResignsWarning(); text != "" && c.hadTwoLeaders.Load() {
		all = append(all, c.fail(c.line["resigns"], "%s", text).Error())
	}
	return append(all, c.workWarnings()...)
}

func (c *cluster) workWarnings() []string {
	if text := c.contenders.sharedApplication().WorksWarning(); text != "" {
		return []string{c.fail(c.line["works"], "%s", text).Error()}
	}
	return nil
}

// DoubtfulSigns implements systems.ClusterAbilities.DoubtfulSigns.
func (c *cluster) DoubtfulSigns() string {
	return c.mask().Hide(c.contenders.sharedApplication().Doubt(c.flushRemedy()))
}
