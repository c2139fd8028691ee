package release

import (
	"context"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/places/packages"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Packaged returns software that comes from the packages of this machine's distribution.
func Packaged(p packages.Software, find func(context.Context) (systems.Installed, error)) systems.Software {
	get := func(ctx context.Context, say func(string)) error {
		if _, err := find(ctx); err == nil {
			return nil
		}
		if err := p.Get(ctx, say); err != nil {
			return err
		}
		if _, err := find(ctx); err != nil {
			return fmt.Errorf("%s was installed but cannot be used: %w", p.Title, err)
		}
		return nil
	}
	return systems.Software{Name: p.Name, Title: p.Title, Find: find, Get: get}
}

// Program is like Packaged for software that consists of one program.
func Program(p packages.Software) systems.Software {
	return Packaged(p, func(ctx context.Context) (systems.Installed, error) {
		file, version, err := p.Find(ctx, "")
		return systems.Installed{Version: version, Where: file.Path}, err
	})
}
