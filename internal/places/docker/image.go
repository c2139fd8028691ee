package docker

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/places/internal/program"
)

// ProgramVariable is the environment variable with the file of this program for the
// engine's containers. It is needed if the running program is for another operating system or
// processor, and cannot build itself for theirs because Go or its source is missing.
const ProgramVariable = program.Variable

// Image makes sure that the engine has an image, and pulls it if necessary.
func (e *Engine) Image(ctx context.Context, ref string) error {
	if has, err := e.HasImage(ctx, ref); has || err != nil {
		return err
	}
	pull, err := e.api.ImagePull(ctx, ref, client.ImagePullOptions{})
	if err == nil {
		err = pull.Wait(ctx)
	}
	if err != nil {
		return fmt.Errorf("the engine does not have the image %s, and pulling it failed: %w; if that needs your login, first run: docker pull %[1]s", ref, err)
	}
	return nil
}

// HasImage reports whether the engine has an image, without pulling it.
func (e *Engine) HasImage(ctx context.Context, ref string) (bool, error) {
	_, err := e.api.ImageInspect(ctx, ref)
	if errdefs.IsNotFound(err) {
		return false, nil
	}
	return err == nil, err
}

// FirstImage returns the local image if the engine has it, else the other, without
// pulling it.
func (e *Engine) FirstImage(ctx context.Context, local, other string) (string, error) {
	has, err := e.HasImage(ctx, local)
	if err != nil || !has {
		return other, err
	}
	return local, nil
}

// OwnImage makes sure that the engine has an image that contains only this program and its
// libraries, and returns its name, which is different for each build. If the program is for
// another platform, the first call builds it with the go command, which may take minutes, and says
// so on standard error.
func (e *Engine) OwnImage(ctx context.Context) (string, error) {
	return e.ownImage(ctx, func(string) {})
}

// ownImage is like OwnImage. It calls imported if the engine did not have the image before.
func (e *Engine) ownImage(ctx context.Context, imported func(ref string)) (string, error) {
	files, err := e.program.Files(ctx, e.arch)
	if err != nil {
		return "", err
	}
	archive, err := buildArchive(files)
	if err != nil {
		return "", err
	}
	ref := fmt.Sprintf("stalemate:%.12x", sha256.Sum256(archive))
	if has, err := e.HasImage(ctx, ref); has || err != nil {
		return ref, err
	}
	result, err := e.api.ImageImport(ctx, client.ImageImportSource{Source: bytes.NewReader(archive), SourceName: "-"}, ref,
		client.ImageImportOptions{Changes: []string{
			fmt.Sprintf("ENTRYPOINT [%q]", program.Path), fmt.Sprintf("LABEL %s=own", imageLabel),
			// The C library would resolve names with plugins, which the image lacks.
			"ENV LD_LIBRARY_PATH=" + program.LibraryDir, "ENV GODEBUG=netdns=go",
		}})
	if err != nil {
		return "", fmt.Errorf("importing this program as an image: %w", err)
	}
	_, err = io.Copy(io.Discard, result)
	if err = errors.Join(err, result.Close()); err != nil {
		return "", fmt.Errorf("importing this program as an image: %w", err)
	}
	if has, err := e.HasImage(ctx, ref); err != nil || !has {
		return "", fmt.Errorf("the engine imported this program as an image, but does not have it: %w", err)
	}
	imported(ref)
	return ref, nil
}
