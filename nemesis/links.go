package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// link is a directed link between two nodes.
type link struct{ from, to string }

// between lists the links between two groups of nodes, in both directions.
func between(a, b []string) []link {
	var links []link
	for _, x := range a {
		for _, y := range b {
			links = append(links, link{x, y}, link{y, x})
		}
	}
	return links
}

// brokenLinks are links and what is done to them.
type brokenLinks struct {
	links []link
	do    func(l systems.Links, from, to string) error
	slows bool // rather than cuts

	unwatch func() string // see systems.LinkAbilities.WatchBypass; nil unless the links are watched
}

// leak stops watching the links, and returns what went around them. b may be nil.
func (b *brokenLinks) leak() string {
	if b == nil || b.unwatch == nil {
		return ""
	}
	stop := b.unwatch
	b.unwatch = nil
	return stop()
}

// each changes all the links together.
func (b *brokenLinks) each(of systems.Links, do func(link) error) error {
	inTurn := func() error {
		var errs []error
		for _, l := range b.links {
			if err := do(l); err != nil {
				errs = append(errs, fmt.Errorf("link %s to %s: %w", l.from, l.to, err))
			}
		}
		return errors.Join(errs...)
	}
	if together := systems.LinkAbilitiesOf(of).Together; together != nil {
		return together(inTurn)
	}
	return inTurn()
}

// healBeside heals the links as far as other disruptions, which stay in force, allow.
func (b *brokenLinks) healBeside(links systems.Links, others []Disruption) error {
	return b.each(links, func(l link) error {
		var slow *brokenLinks
		for _, other := range others {
			if o := other.links; o != nil && slices.Contains(o.links, l) {
				if slow = o; !o.slows {
					return nil
				}
			}
		}
		if err := links.Heal(l.from, l.to); err != nil || slow == nil {
			return err
		}
		return slow.do(links, l.from, l.to)
	})
}

// onLinks returns a disruption that does the same to several links.
func onLinks(c systems.Cluster, links []link, targets []string, what string, do func(l systems.Links, from, to string) error) Disruption {
	broken := &brokenLinks{links: links, do: do}
	var before int64
	return Disruption{
		Targets: targets,
		What:    what,
		NoEffect: func() string {
			if n, known := held(c, links); len(links) == 0 || known && n == before {
				return noTraffic
			}
			return ""
		},
		Begin: func(context.Context) error {
			before, _ = held(c, links)
			err := broken.each(c.Links(), func(l link) error { return do(c.Links(), l.from, l.to) })
			if watch := systems.LinkAbilitiesOf(c.Links()).WatchBypass; watch != nil && err == nil {
				cut := xslices.ConvertAll(links, func(l link) systems.Link { return systems.Link{From: l.from, To: l.to} })
				broken.unwatch = watch(cut)
			}
			return err
		},
		End: func(context.Context) error {
			broken.leak()
			return broken.healBeside(c.Links(), nil)
		},
		links: broken,
	}
}

const noTraffic = "no traffic used the links"

// held returns how often links have held something back, if they count that.
func held(c systems.Cluster, links []link) (n int64, known bool) {
	count := systems.LinkAbilitiesOf(c.Links()).Held
	if count == nil {
		return 0, false
	}
	for _, l := range links {
		n += count(l.from, l.to)
	}
	return n, true
}

// Between returns a disruption of the links from some nodes to others, and back if both
// is true, for callers that choose the nodes themselves.
func Between(c systems.Cluster, from, to []string, both bool, do func(links systems.Links, from, to string) error) Disruption {
	links := slices.DeleteFunc(between(from, to), func(l link) bool {
		return l.from == l.to || !both && !slices.Contains(from, l.from)
	})
	return onLinks(c, links, from, "", do)
}
