package places

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Servers are nodes that all run the same program, in their own place.
type Servers struct {
	*Group
	// Versions are the versions of the engine and the image, and whatever the system
	// adds.
	Versions map[string]string
	place    *Place
}

var _ systems.Hosts = (*Servers)(nil)

// Launch starts servers, and again if another program took one of their ports. install installs
// every node of the group, with a command that still lacks its arguments; ready returns once
// they serve. If Launch fails, nothing is left running.
func Launch(ctx context.Context, p systems.Place, program Program, l Layout, install func(*Group, Command) error, ready func(*Servers) error) (err error) {
	if l.Dir, err = filepath.Abs(l.Dir); err != nil {
		return err
	}
	err = Retry(func() error {
		s := &Servers{Versions: map[string]string{}}
		err := s.launch(ctx, p, program, l, install)
		if err == nil {
			err = ready(s)
		}
		if err != nil {
			err = errors.Join(err, s.Close())
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("launch of %d nodes with %s in %s: %w", len(l.Names), program.Program, l.Dir, err)
	}
	return nil
}

func (s *Servers) launch(ctx context.Context, p systems.Place, program Program, l Layout, install func(*Group, Command) error) (err error) {
	if s.place, err = Open(ctx, p == systems.Containers, l.Needs.Hide); err != nil {
		return err
	}
	command, err := s.place.command(ctx, program, s.Versions)
	if err != nil {
		return err
	}
	if s.Group, err = s.place.Group(ctx, l); err != nil {
		return err
	}
	if err := install(s.Group, command); err != nil {
		return err
	}
	return s.StartAll()
}

// Close ends all servers, and removes what the place has on an engine.
func (s *Servers) Close() error {
	err := s.Group.Close()
	if s.place != nil {
		err = errors.Join(err, s.place.Close())
	}
	return err
}

// Find returns what a place lacks to run a program: the program itself, or a Docker
// engine.
func Find(ctx context.Context, p systems.Place, program Program) error {
	switch p {
	case systems.Processes:
		_, _, err := program.Find(ctx, program.Path)
		return err
	case systems.Containers:
		return docker.Find(ctx)
	}
	return nil
}
