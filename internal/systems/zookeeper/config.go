package zookeeper

import (
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/places"
)

// The folders of a server: its configuration and its data.
const (
	confDir = "conf"
	dataDir = "data"
)

// files returns the files in a server's folder, for a server with this id. peers are
// the addresses of all servers as this one has to know them.
func (e *Ensemble) files(n *places.Node, id int, peers []string) map[string]string {
	data := filepath.Join(n.Home, dataDir)
	if e.place.Contained() {
		data = imageData
	}
	return map[string]string{
		confDir + "/zoo.cfg":          configuration(e.options, data, n.Listen(clientPort), peers),
		confDir + "/log4j.properties": log4jProperties,
		confDir + "/logback.xml":      logbackXML,
		dataDir + "/myid":             strconv.Itoa(id) + "\n",
	}
}

// command returns the command that runs a server.
func (e *Ensemble) command(n *places.Node) places.Command {
	if e.place.Contained() {
		return containedCommand(e.options, e.image, e.installation)
	}
	return places.Command{Path: e.installation.Java, Args: javaArguments(e.options, e.installation, filepath.Join(n.Home, confDir)), Data: filepath.Join(n.Home, dataDir)}
}

// configuration returns the text of a server's zoo.cfg. The server accepts clients at
// the address client, and peers has the addresses of the servers, as
// host:quorumPort:electionPort.
func configuration(o Options, dataDir, client string, peers []string) string {
	host, port, _ := net.SplitHostPort(client)
	var b strings.Builder
	line := func(key string, value any) { fmt.Fprintf(&b, "%s=%v\n", key, value) }
	line("tickTime", o.TickTime.Milliseconds())
	line("initLimit", o.InitLimit)
	line("syncLimit", o.SyncLimit)
	// The file is a Java properties file, in which a backslash escapes.
	line("dataDir", strings.ReplaceAll(filepath.ToSlash(dataDir), `\`, `\\`))
	line("clientPortAddress", host)
	line("clientPort", port)
	// By default a server accepts 60 connections from one address: fewer than the clients
	// of one run, which all connect from here.
	line("maxClientCnxns", 0)
	// By default a session lasts at most 20 ticks: less than a client needs to
	// stay with a server that is paused.
	line("maxSessionTimeout", 600_000)
	line("4lw.commands.whitelist", "*")
	// Otherwise each server runs a web server, all of them on port 8080.
	line("admin.enableServer", false)
	if o.isReconfigurable() {
		line("skipACL", "yes") // or only a superuser may change the members
	}
	if len(peers) > 1 {
		for i, p := range peers {
			line(fmt.Sprintf("server.%d", i+1), p)
		}
	}
	return b.String() + o.Set.Lines("=")
}

// Releases up to 3.7 log through log4j and later ones through logback. Both look for
// these files on the class path; without them log4j writes nothing and logback logs
// every byte received.
const (
	log4jProperties = `log4j.rootLogger=INFO, OUT
log4j.appender.OUT=org.apache.log4j.ConsoleAppender
log4j.appender.OUT.layout=org.apache.log4j.PatternLayout
log4j.appender.OUT.layout.ConversionPattern=%d{HH:mm:ss.SSS} %-5p [%t:%c{1}] %m%n
`
	logbackXML = `<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5p [%t:%logger{0}] %m%n</pattern></encoder>
  </appender>
  <root level="INFO"><appender-ref ref="OUT"/></root>
</configuration>
`
)

// serverClass is the class that Java runs as a server.
const serverClass = "org.apache.zookeeper.server.quorum.QuorumPeerMain"

// javaArguments returns the arguments of a server's java command on this machine.
func javaArguments(o Options, in Installation, conf string) []string {
	classPath := strings.Join(append([]string{conf}, in.ClassPath...), string(filepath.ListSeparator))
	return append(javaOptions(o), "-cp", classPath, serverClass, filepath.Join(conf, "zoo.cfg"))
}

// javaOptions returns the options of a server's Java.
func javaOptions(o Options) []string {
	return []string{
		fmt.Sprintf("-Xmx%dm", o.HeapMB),
		// One small heap per server and few cores for all: the simple collector and the quick
		// compiler start fastest and disturb least.
		"-XX:+UseSerialGC",
		"-XX:TieredStopAtLevel=1",
		"-XX:-UsePerfData",
		"-Dorg.slf4j.simpleLogger.showDateTime=true",
		"-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS",
		"-Dorg.slf4j.simpleLogger.showShortLogName=true",
		// The initial size of a transaction log in KiB. The default of 64 MiB would make
		// every copy of a run's folder that large.
		"-Dzookeeper.preAllocSize=4096",
	}
}
