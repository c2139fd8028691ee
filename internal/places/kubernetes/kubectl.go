package kubernetes

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"
)

// kubectl calls that program for one namespace. Empty fields are left to the kubeconfig.
type kubectl struct {
	context, namespace string
	prefix             string // see findPrefix
}

// requestTimeout limits a call that asks the API server one question.
const requestTimeout = 30 * time.Second

func (k kubectl) command(ctx context.Context, args ...string) *exec.Cmd {
	var flags []string
	if k.context != "" {
		flags = append(flags, "--context="+k.context)
	}
	if k.namespace != "" {
		flags = append(flags, "--namespace="+k.namespace)
	}
	c := exec.CommandContext(ctx, "kubectl", slices.Concat(flags, args)...)
	c.SysProcAttr = backgroundProcAttr()
	c.WaitDelay = time.Second // a plugin for logins may keep the output open
	return c
}

// streamOutput lets read follow the output of a call. in may be nil.
func (k kubectl) streamOutput(ctx context.Context, in io.Reader, read func(io.Reader) error, args ...string) error {
	var stderr bytes.Buffer
	out, stdout := io.Pipe()
	running, cancel := context.WithCancel(ctx)
	defer cancel()
	c := k.command(running, args...)
	c.Stdin, c.Stdout, c.Stderr = in, stdout, &stderr
	ended := make(chan error, 1)
	go func() {
		ended <- c.Run()
		stdout.Close()
	}()
	unread := read(out)
	cancel()
	out.Close()
	switch err := <-ended; {
	case errors.Is(err, exec.ErrNotFound):
		return errors.New("pods need kubectl, which is not in PATH: see https://kubernetes.io/docs/tasks/tools")
	case err != nil && ctx.Err() != nil:
		return fmt.Errorf("kubectl %s: %v", args[0], context.Cause(ctx))
	case err != nil && unread == nil:
		return fmt.Errorf("kubectl %s: %s", args[0], cmp.Or(stderrAsOneLine(stderr.String()), err.Error()))
	}
	return unread
}

// logLine matches what kubectl logs on its way to an error, such as each try to connect.
var logLine = regexp.MustCompile(`(?m)^[IWE]\d{4} \d\d:.*$`)

// stderrAsOneLine returns the error output of kubectl in one line.
func stderrAsOneLine(stderr string) string {
	return strings.Join(strings.Fields(logLine.ReplaceAllString(stderr, "")), " ")
}

// runForOutput returns the output of a short call.
func (k kubectl) runForOutput(ctx context.Context, in []byte, args ...string) (out []byte, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, requestTimeout, fmt.Errorf("no answer within %v", requestTimeout))
	defer cancel()
	err = k.streamOutput(ctx, bytes.NewReader(in), func(r io.Reader) (err error) {
		out, err = io.ReadAll(r)
		return err
	}, args...)
	return out, err
}

// runForJSON is like runForOutput, for a call that prints JSON.
func runForJSON[T any](ctx context.Context, k kubectl, in []byte, args ...string) (answer T, err error) {
	out, err := k.runForOutput(ctx, in, args...)
	if err != nil {
		return answer, err
	}
	if err := json.Unmarshal(out, &answer); err != nil {
		return answer, fmt.Errorf("the output of kubectl %s: %w", args[0], err)
	}
	return answer, nil
}

// getResource returns what the API has under a path in the namespace, such as pods/zk-1.
func getResource[T any](ctx context.Context, k kubectl, path string) (T, error) {
	return runForJSON[T](ctx, k, nil, "get", "--raw", k.resourceURL(path))
}

// resourceURL returns the whole path of something in the namespace.
func (k kubectl) resourceURL(path string) string {
	return k.prefix + "/api/v1/namespaces/" + k.namespace + "/" + path
}

// findPrefix finds out whether requests with --raw have to begin with the path of the server's address, which
// it has behind a proxy such as Rancher. Only newer versions of kubectl add that themselves.
func (k *kubectl) findPrefix(ctx context.Context, path string) {
	if path == "" {
		return
	}
	type version struct{ GitVersion string }
	if v, err := runForJSON[version](ctx, *k, nil, "get", "--raw", path+"/version"); err == nil && v.GitVersion != "" {
		k.prefix = path
	}
}
