package migrationtest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/local"
)

// node is a Java process with its folder: ZooKeeper, a broker or a controller.
type node struct {
	name string
	dir  string
	// address is where clients reach the node.
	address string
	// process is nil while the node is meant to be down.
	process *local.Process
	// overrides replace the usual settings, and hostsFile the usual addresses of host names.
	overrides properties
	hostsFile string
}

func (n *node) dataDir() string { return filepath.Join(n.dir, "data") }

// logPath returns the file that has the output of all the node's starts.
func (n *node) logPath() string { return filepath.Join(n.dir, "server.log") }

func (n *node) isRunning() bool { return n.process != nil }

func loopbackAddress(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }

// newNode returns a node that is not running yet, and that is killed when the test ends.
func (c *cluster) newNode(name, address string) *node {
	n := &node{name: name, dir: filepath.Join(c.dir, name), address: address}
	t := c.t
	t.Cleanup(func() {
		if !n.isRunning() {
			return
		}
		if err := n.process.Close(); err != nil {
			t.Errorf("kill %s: %v", n.name, err)
		}
	})
	return n
}

const log4jProperties = `log4j.rootLogger=INFO, stdout
log4j.appender.stdout=org.apache.log4j.ConsoleAppender
log4j.appender.stdout.layout=org.apache.log4j.PatternLayout
log4j.appender.stdout.layout.ConversionPattern=[%d] %p %m (%c)%n
log4j.logger.org.apache.zookeeper=WARN
`

// log4j2Properties is the same for Kafka 4.
const log4j2Properties = `appender.out.type=Console
appender.out.name=out
appender.out.layout.type=PatternLayout
appender.out.layout.pattern=[%d] %p %m (%c)%n
rootLogger.level=INFO
rootLogger.appenderRef.out.ref=out
`

// writeSettings writes a node's server.properties, and returns its path.
func (c *cluster) writeSettings(n *node, settings properties) string {
	c.t.Helper()
	maps.Copy(settings, n.overrides)
	return c.writeFile(filepath.Join(n.dir, "server.properties"), settings.String())
}

func (c *cluster) javaArguments() []string {
	return []string{
		"-cp", filepath.Join(c.installation.Libs, "*"),
		// A test restarts many nodes on few cores, so these flags favor a quick start.
		"-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData",
		"-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
	}
}

// runTool runs one of Kafka's command-line tools, and fails the test if that fails.
func (c *cluster) runTool(mainClass string, arguments ...string) {
	c.t.Helper()
	command := exec.CommandContext(c.t.Context(), c.installation.Java, slices.Concat(c.javaArguments(), []string{mainClass}, arguments)...)
	output, err := command.CombinedOutput()
	if err != nil {
		c.t.Fatalf("%s %v: %v\n%s", mainClass, arguments, err, output)
	}
}

// launch starts a node's process with a main class and its settings. It does not wait for the node.
func (c *cluster) launch(n *node, mainClass string, settings properties) {
	c.t.Helper()
	if n.isRunning() {
		c.t.Fatalf("%s is already running", n.name)
	}
	arguments := append(c.javaArguments(),
		"-Dlog4j.configuration=file:"+c.writeFile(filepath.Join(n.dir, "log4j.properties"), log4jProperties),
		"-Dlog4j2.configurationFile="+c.writeFile(filepath.Join(n.dir, "log4j2.properties"), log4j2Properties),
	)
	if n.hostsFile != "" {
		arguments = append(arguments, "-Djdk.net.hosts.file="+n.hostsFile)
	}
	if c.options.Secure {
		arguments = append(arguments, c.securityArguments(n)...)
	}
	arguments = append(arguments, mainClass, c.writeSettings(n, settings))

	process, err := local.Start(local.Command{Path: c.installation.Java, Args: arguments, Dir: n.dir, Log: n.logPath()})
	c.must("start "+n.name, err)
	n.process = process
}

// stop sends SIGTERM, which starts a broker's controlled shutdown, and waits until the process ends.
func (c *cluster) stop(n *node) {
	c.t.Helper()
	if !n.isRunning() {
		return
	}
	ctx, cancel := context.WithTimeout(c.t.Context(), waitTimeout)
	defer cancel()
	c.must("stop "+n.name, n.process.Terminate(ctx))
	n.process = nil
	if ctx.Err() != nil {
		c.t.Fatalf("%s was killed, because it still ran %s after SIGTERM", n.name, waitTimeout)
	}
}

// kill sends SIGKILL, and waits until the process ends.
func (c *cluster) kill(n *node) {
	c.t.Helper()
	if !n.isRunning() {
		return
	}
	c.must("kill "+n.name, n.process.Close())
	n.process = nil
}

// failIfNodeCrashed fails the test if a node has ended although it was neither stopped nor killed.
func (c *cluster) failIfNodeCrashed() {
	c.t.Helper()
	nodes := []*node{c.zooKeeperServer}
	for _, b := range c.brokers {
		nodes = append(nodes, b.node)
	}
	for _, member := range c.controllers {
		nodes = append(nodes, member.node)
	}
	for _, n := range nodes {
		if !n.isRunning() {
			continue
		}
		select {
		case <-n.process.Done():
			c.t.Fatalf("%s has crashed (%v). Its log ends with:\n%s", n.name, n.process.Err(), local.Tail(n.logPath(), 30))
		default:
		}
	}
}

// logLines returns the lines that contain a text in a node's output so far.
func (c *cluster) logLines(n *node, text string) []string {
	c.t.Helper()
	output, err := os.ReadFile(n.logPath())
	c.must("read the log of "+n.name, err)
	var lines []string
	for line := range strings.Lines(string(output)) {
		if strings.Contains(line, text) {
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	return lines
}

// writeFile writes a file, creates its folder if necessary, and returns its path.
func (c *cluster) writeFile(path, content string) string {
	c.t.Helper()
	c.must("create a folder", os.MkdirAll(filepath.Dir(path), 0o700))
	c.must("write a file", os.WriteFile(path, []byte(content), 0o600))
	return path
}

func (c *cluster) awaitLogLine(n *node, text string) {
	c.t.Helper()
	c.await(fmt.Sprintf("%q in the log of %s", text, n.name), func(context.Context) error {
		if c.logLines(n, text) == nil {
			return errors.New("it is not there")
		}
		return nil
	})
}

// freeAddress returns an address at which nothing listens, and which is the test's until it ends.
func freeAddress(t *testing.T) string {
	t.Helper()
	ports, err := local.ReservePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(ports.Release)
	ports.HandOver()
	return loopbackAddress(ports.Numbers[0])
}
