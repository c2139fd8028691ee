package docker

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// routesConfig returns the configuration of a container that runs RoutesCommand. Its input ends with
// the first connection to it, and the program ends with its input: none outlives its run.
func routesConfig(image string, labels map[string]string) *container.Config {
	return &container.Config{
		Image: image, Cmd: []string{RoutesCommand}, Labels: labels,
		OpenStdin: true, StdinOnce: true, AttachStdin: true, AttachStdout: true,
	}
}

// run creates such a container, connects to its program and starts it.
func (h *Host) run(ctx context.Context, api *client.Client, o client.ContainerCreateOptions) error {
	id, attached, err := createAttached(ctx, api, o)
	h.id = id
	if err != nil {
		return err
	}
	h.connect(attached)
	_, err = api.ContainerStart(ctx, h.id, client.ContainerStartOptions{})
	return err
}

// createAttached creates a container, and connects to its input and output.
func createAttached(ctx context.Context, api *client.Client, o client.ContainerCreateOptions) (id string, _ client.HijackedResponse, err error) {
	made, err := api.ContainerCreate(ctx, o)
	if err != nil {
		return "", client.HijackedResponse{}, err
	}
	attached, err := api.ContainerAttach(ctx, made.ID, client.ContainerAttachOptions{Stream: true, Stdin: true, Stdout: true, Stderr: true})
	return made.ID, attached.HijackedResponse, err
}

// ask sends a request to the host's program, and returns its result.
func (h *Host) ask(ctx context.Context, words ...string) (string, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	stop := context.AfterFunc(ctx, func() { h.out.CloseWithError(context.Cause(ctx)) })
	defer stop()
	if _, err := fmt.Fprintln(h.conn.Conn, strings.Join(words, " ")); err != nil {
		return "", fmt.Errorf("%s: %w", h.node, err)
	}
	answer, err := h.in.ReadString('\n')
	word, result, _ := strings.Cut(strings.TrimSpace(answer), " ")
	if err == nil && word != done {
		err = errors.New(strings.TrimSpace(answer))
	}
	if err != nil {
		return "", fmt.Errorf("%s: %s: %w", h.node, strings.Join(words, " "), err)
	}
	return result, nil
}
