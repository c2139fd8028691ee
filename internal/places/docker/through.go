package docker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/places/internal/program"
)

// ownRoot is where Through mounts the files of this program, for reading only.
const ownRoot = "/stalemate-program"

// Through returns a command that runs this program in the container of c, with args followed by
// what c runs. The program's files are mounted, so the image needs nothing.
func (e *Engine) Through(ctx context.Context, args []string, c Command) (Command, error) {
	files, err := e.program.Files(ctx, e.arch)
	if err != nil {
		return c, err
	}
	if c.Entrypoint == nil {
		image, err := e.api.ImageInspect(ctx, c.Image)
		if err != nil || image.Config == nil {
			return c, errors.Join(fmt.Errorf("the command of the image %s is not known", c.Image), err)
		}
		c.Entrypoint = image.Config.Entrypoint
		if len(c.Args) == 0 {
			c.Args = image.Config.Cmd
		}
	}
	var loader []string
	folders := map[string]string{}
	maps.Copy(folders, c.Folders)
	for name, file := range files {
		folders[ownRoot+name] = file
	}
	if name := program.Loader(files); name != "" {
		loader = []string{ownRoot + name, "--library-path", ownRoot + program.LibraryDir}
	}
	c.Folders, c.Entrypoint = folders, slices.Concat(loader, []string{ownRoot + program.Path}, args, c.Entrypoint)
	return c, nil
}

// FindSharedKernel returns an error if the engine's containers are known not to be processes of
// the kernel that runs this program.
func FindSharedKernel(ctx context.Context) error {
	e, err := Connect(ctx)
	if err != nil {
		return err
	}
	defer e.Close()
	info, err := e.api.Info(ctx, client.InfoOptions{})
	if err != nil {
		return err
	}
	ours, _ := os.ReadFile("/proc/sys/kernel/osrelease")
	if strings.TrimSpace(string(ours)) != info.Info.KernelVersion || info.Info.OperatingSystem == "Docker Desktop" {
		return fmt.Errorf("the Docker engine runs on another machine or a virtual one (%s, Linux %s); use --on local", info.Info.OperatingSystem, info.Info.KernelVersion)
	}
	return nil
}
