package main

import (
	"go/types"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
)

// compareModules returns the changes since a release, including changes to internal types that users can reach.
//
// apidiff compares fields and methods only if the package at hand declares the type. Other types are equal if their
// paths and names are. So it would miss a field that is removed behind "type Election = leaders.Election", and would
// call it a break if a type moves behind such an alias. We therefore present each internal type as a type of the
// public package.
func compareModules(then, now *apidiff.Module) (changes []apidiff.Change) {
	current := map[string]*types.Package{}
	for _, p := range now.Packages {
		current[p.Path()] = p
	}
	originals := declarations{}
	defer originals.restore()
	for _, old := range then.Packages {
		if p := current[old.Path()]; p != nil {
			originals.undoMovesBehindAliases(old, p)
		}
	}
	oldTypes, newTypes := internalTypes(then), internalTypes(now)
	for _, old := range then.Packages {
		oldPart := &apidiff.Module{Path: then.Path, Packages: []*types.Package{old}}
		newPart := &apidiff.Module{Path: now.Path}
		if p := current[old.Path()]; p != nil {
			newPart.Packages = []*types.Package{p}
			originals.moveAll(oldTypes, old)
			originals.moveAll(newTypes, p)
		}
		changes = append(changes, apidiff.ModuleChanges(oldPart, newPart).Changes...)
	}
	return changes
}

// declarations has the original state of the types that were moved. The current API is compared with several
// releases, so the moves for one must be undone before the next.
type declarations map[*types.TypeName]types.TypeName

// move changes a declaration in place, so that all references to the type follow it.
func (d declarations) move(t *types.TypeName, to *types.Package, name string) {
	if _, isSaved := d[t]; !isSaved {
		d[t] = *t
	}
	*t = *types.NewTypeName(t.Pos(), to, name, t.Type())
}

func (d declarations) moveAll(all []*types.TypeName, to *types.Package) {
	for _, t := range all {
		d.move(t, to, t.Name())
	}
}

func (d declarations) restore() {
	for t, original := range d {
		*t = original
	}
}

// undoMovesBehindAliases finds the types that the old package declared, and that are now aliases of internal types.
// It gives them their old places, by which the other public packages of the release know them.
func (d declarations) undoMovesBehindAliases(old, current *types.Package) {
	for _, t := range declaredTypes(old) {
		alias, isType := current.Scope().Lookup(t.Name()).(*types.TypeName)
		if !isType {
			continue
		}
		if target, isNamed := types.Unalias(alias.Type()).(*types.Named); isNamed && isInternal(target.Obj().Pkg()) {
			d.move(target.Obj(), current, t.Name())
		}
	}
}

// internalTypes returns the types that belong to the internal packages which a module's public ones import.
func internalTypes(m *apidiff.Module) (found []*types.TypeName) {
	seen := map[*types.Package]bool{}
	for queue := slices.Clone(m.Packages); len(queue) > 0; queue = queue[1:] {
		if p := queue[0]; !seen[p] && strings.HasPrefix(p.Path()+"/", m.Path+"/") {
			seen[p] = true
			queue = append(queue, p.Imports()...)
			found = append(found, declaredTypes(p)...)
		}
	}
	return slices.DeleteFunc(found, func(t *types.TypeName) bool { return !isInternal(t.Pkg()) })
}

// declaredTypes returns the types of a package that are no aliases.
func declaredTypes(p *types.Package) (declared []*types.TypeName) {
	for _, name := range p.Scope().Names() {
		if t, isType := p.Scope().Lookup(name).(*types.TypeName); isType && !t.IsAlias() {
			declared = append(declared, t)
		}
	}
	return declared
}

// isInternal reports whether other modules cannot import a package. The package of a predeclared type is nil.
func isInternal(p *types.Package) bool {
	return p != nil && strings.Contains(p.Path()+"/", "/internal/")
}
