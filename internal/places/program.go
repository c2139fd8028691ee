package places

import (
	"context"
	"fmt"

	"github.com/stalemate-io/stalemate/internal/places/packages"
)

// Program is a third-party program that nodes run: the program of the software, which images
// have in their PATH.
type Program struct {
	packages.Software
	// Path is the program that the user names for processes.
	Path string
	// Image is the image that the user names with Setting. If it is empty, the first of Images
	// is used if the engine has it, else the second.
	Setting string
	Image   string
	Images  [2]string
}

// command returns the command that runs a program, without arguments. It records the
// versions of the engine and the image.
func (p *Place) command(ctx context.Context, program Program, versions map[string]string) (Command, error) {
	if !p.Contained() {
		found, _, err := program.Find(ctx, program.Path)
		return Command{Path: found.Path, Env: found.Env()}, err
	}
	image, err := p.Image(ctx, program.Image, func(ctx context.Context, e Images) (string, error) {
		return e.FirstImage(ctx, program.Images[0], program.Images[1])
	})
	if err != nil {
		return Command{}, fmt.Errorf("%w; --%s names another", err, program.Setting)
	}
	versions["docker"], versions["image"] = p.Engine(), image
	return Command{Path: program.Program, Image: image}, nil
}
