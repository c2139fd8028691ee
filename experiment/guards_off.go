package experiment

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
)

// guardsOff returns the guards that the settings or the trouble switch off in a toy.
func (p *plan) guardsOff() []string {
	toy, ok := p.System.(simulated)
	if !ok || p.Place == systems.Connected { // where the nodes have their own settings
		return nil
	}
	c := toy.Simulated()
	off := slices.Clone(c.Off)
	if p.trouble != nil {
		off = append(off, p.trouble.OffIn(c.System)...)
	}
	off = slices.DeleteFunc(off, func(guard string) bool { return slices.Contains(c.On, guard) })
	slices.Sort(off)
	return slices.Compact(off)
}

// unguarded returns a warning if a run had guards switched off.
func unguarded(info *runs.Info) []checker.Note {
	off := info.GuardsOff
	switch len(off) {
	case 0:
		return nil
	case 1:
		return []checker.Note{note(checker.CodeGuardsOff, "the guard "+off[0]+" was switched off")}
	}
	last := len(off) - 1
	return []checker.Note{note(checker.CodeGuardsOff, "the guards "+strings.Join(off[:last], ", ")+" and "+off[last]+" were switched off")}
}
