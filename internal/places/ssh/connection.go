package ssh

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
	"github.com/stalemate-io/stalemate/internal/places/internal/program"
)

//go:embed login.sh
var loginScript string

var scriptComment = regexp.MustCompile(`(?m)^#.*`)

// remoteCommand returns the script as one command for a login shell.
func remoteCommand(asRoot bool) string {
	role := "user"
	if asRoot {
		role = "root"
	}
	return "exec sh -c '" + strings.Join(strings.Fields(scriptComment.ReplaceAllString(loginScript, "")), " ") + "' sh " + role
}

// sshOptions make ssh notice a dead host, and turn off what a configuration may add for interactive logins. ssh uses a
// shared connection, but opens none: that would outlive the run, or end the sessions of others with it.
var sshOptions = []string{
	"-T", "-o", "ConnectTimeout=15", "-o", "ServerAliveInterval=5",
	"-o", "RemoteCommand=none", "-o", "ClearAllForwardings=yes", "-o", "ControlMaster=no",
}

// uploadTimeout limits the copy of the helper, which has about 15 MB.
const uploadTimeout = 10 * time.Minute

// connection is a process of ssh that runs login.sh.
type connection struct {
	input  io.WriteCloser
	output *bufio.Reader
	pipe   *os.File // below output
	kill   context.CancelFunc
	// exited is closed when ssh has exited. Only then may stderr and exit be read.
	exited chan struct{}
	stderr bytes.Buffer
	exit   error

	// These are what the script has reported. shell is its own process.
	arch           string
	shell, sshPort int

	// Client is nil until startHelper.
	*helper.Client
	isClaimed bool
}

// logIn returns once the host is ready for the helper. ssh may ask questions at the terminal meanwhile.
func logIn(ctx context.Context, destination string, asRoot bool) (c *connection, err error) {
	terminal := lendTerminal()
	defer terminal.takeBack()
	if c, err = startSSH(destination, asRoot, terminal); err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, c.kill)()
	fields, err := c.awaitLine("stalemate-host")
	if err != nil || len(fields) < 3 {
		return nil, c.failure(ctx, err)
	}
	if fields[0] != "Linux" {
		c.disconnect()
		return nil, fmt.Errorf("expected Linux, found %s", fields[0])
	}
	c.arch = program.ArchOf(fields[1])
	c.shell, _ = strconv.Atoi(fields[2])
	c.sshPort, _ = strconv.Atoi(strings.Join(fields[3:], "")) // 0 if the server of SSH does not tell it
	return c, nil
}

func startSSH(destination string, asRoot bool, terminal lentTerminal) (*connection, error) {
	running, kill := context.WithCancel(context.Background())
	c := &connection{kill: kill, exited: make(chan struct{})}
	cmd, err := sshCommand(running, append(append([]string{}, sshOptions...), "--", destination, remoteCommand(asRoot)), terminal)
	if err != nil {
		kill()
		return nil, fmt.Errorf("%w; install the client of OpenSSH", err)
	}
	cmd.Stderr = &c.stderr
	cmd.WaitDelay = time.Second // a shared connection of ssh (ControlPersist) may keep its errors open
	var stdout *os.File
	if c.pipe, stdout, err = os.Pipe(); err == nil {
		defer stdout.Close()
		cmd.Stdout = stdout
		c.input, err = cmd.StdinPipe()
	}
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		kill()
		return nil, err
	}
	c.output = bufio.NewReader(c.pipe)
	go func() {
		c.exit = cmd.Wait()
		c.pipe.Close()
		close(c.exited)
	}()
	return c, nil
}

// awaitLine returns the other words of the next line that begins with a word. Login scripts may print lines before it.
func (c *connection) awaitLine(word string) ([]string, error) {
	for {
		line, err := c.output.ReadString('\n')
		if fields := strings.Fields(line); len(fields) > 0 && fields[0] == word {
			return fields[1:], nil
		}
		if err != nil {
			return nil, err
		}
	}
}

// startHelper copies the helper to the host, and returns once it answers.
func (c *connection) startHelper(ctx context.Context) error {
	bundle, err := program.This().Bundle(ctx, c.arch, "./helper", program.Gzip)
	if err != nil {
		c.disconnect()
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, uploadTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, c.kill)()
	if err := c.upload(bundle); err != nil {
		return c.failure(ctx, err)
	}
	if c.Client, err = helper.NewHostClient(helperStreams{c.output, c.input, c}); err == nil {
		_, err = c.Count(ctx)
	}
	if err != nil {
		return c.failure(ctx, err)
	}
	return nil
}

func (c *connection) upload(bundle program.Bundle) error {
	for name, content := range bundle.Files {
		if _, err := io.Copy(c.input, io.MultiReader(strings.NewReader(fmt.Sprintln(len(content), name)), bytes.NewReader(content))); err != nil {
			return err
		}
		// head may read more than it needs, so nothing else may be on its way.
		if _, err := c.awaitLine("stalemate-copied"); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintln(c.input, 0, bundle.Command, helper.HostFlag)
	return err
}

// helperStreams are the output and the input of a helper.
type helperStreams struct {
	io.Reader
	io.Writer
	connection *connection
}

func (s helperStreams) Close() error {
	s.connection.disconnect()
	return nil
}

// disconnect ends the input of the script, and waits until that has removed its files. Without a working network it
// does so later.
func (c *connection) disconnect() {
	c.input.Close()
	select {
	case <-c.exited:
	case <-time.After(helper.HostLease):
	}
	c.kill()
	<-c.exited
}

// failure ends a connection on which something has failed, and returns the best explanation.
func (c *connection) failure(ctx context.Context, err error) error {
	c.disconnect()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	// ssh prints banners first, and its verdict last.
	const maxLines = 3
	lines := strings.FieldsFunc(c.stderr.String(), func(r rune) bool { return r == '\n' || r == '\r' })
	if len(lines) > 0 {
		return errors.New(strings.Join(lines[max(0, len(lines)-maxLines):], "; "))
	}
	return fmt.Errorf("ssh has ended without a message: %w", cmp.Or(c.exit, err, io.ErrUnexpectedEOF))
}
