package docker

import (
	"bufio"
	"fmt"
	"io"
	"net/netip"
	"strconv"
	"strings"
)

// RoutesCommand is the command of this program that calls ServeRoutes on its standard input and output.
const RoutesCommand = "routes"

// The requests that ServeRoutes accepts, one per line, and its answer when it
// has done what was asked; any other answer is an error message.
const (
	openRoutes  = "open"
	cutRoute    = "cut"
	healRoute   = "heal"
	stopNode    = "stop"
	resumeNode  = "continue"
	listDialled = "dialled"
	readFile    = "read"
	done        = "ok"
)

// ServeRoutes changes routes in the network namespace of this process, as requested by its
// input, until that ends. Each line is a request,
//
//	open            check that a cut leaves the opposite direction intact
//	cut ADDRESS     drop everything that goes to an IP address, or to several
//	heal ADDRESS    stop dropping it; no error if it was not dropped
//	stop            send SIGSTOP to every other process of this container
//	continue        send SIGCONT to them
//	dialled         list where TCP connections from this namespace lead
//	read "PATH"     return a small file of the first process
//
// and is answered by a line, "ok" with any result, or what went wrong. At the end it heals what is cut,
// since the namespace may belong to a container that stays. It needs NET_ADMIN, and KILL
// for processes of other users. As the first process of a container, it reaps those that lose
// their parent.
//
// Deprecated: runs no longer use it. Their containers have a helper that does all this and more.
func ServeRoutes(in io.Reader, out io.Writer) error {
	reapOrphans()
	cut := routes{}
	defer func() {
		for address := range cut {
			_ = unblackhole(address)
		}
	}()
	lines := bufio.NewScanner(in)
	for lines.Scan() {
		result, err := cut.serve(lines.Text())
		answer := strings.TrimSpace(done + " " + result)
		if err != nil {
			answer = strings.ReplaceAll(err.Error(), "\n", "; ")
		}
		if _, err := fmt.Fprintln(out, answer); err != nil {
			return err
		}
	}
	return lines.Err()
}

// routes are the addresses that are cut off.
type routes map[netip.Addr]bool

func (r routes) serve(request string) (result string, err error) {
	switch word, rest, _ := strings.Cut(strings.TrimSpace(request), " "); {
	case word == openRoutes && rest == "":
		return "", checkFilters()
	case (word == stopNode || word == resumeNode) && rest == "":
		return "", signalNode(word == stopNode)
	case word == listDialled && rest == "":
		return dialled()
	case word == readFile:
		return readFirstProcess(rest)
	case word == cutRoute || word == healRoute:
		for text := range strings.SplitSeq(rest, " ") {
			to, err := netip.ParseAddr(text)
			if err != nil {
				return "", fmt.Errorf("request %q: expected an IP address", request)
			}
			if r[to] = true; word == cutRoute {
				err = blackhole(to)
			} else if err = unblackhole(to); err == nil {
				delete(r, to)
			}
			if err != nil {
				return "", err
			}
		}
		return "", nil
	}
	return "", fmt.Errorf("request %q: expected open, cut ADDRESS, heal ADDRESS, stop, continue, dialled or read PATH", request)
}

// readFirstProcess returns a file as the first process of this container sees it. The path and the
// result are quoted.
func readFirstProcess(quoted string) (string, error) {
	path, err := strconv.Unquote(quoted)
	if err != nil {
		return "", fmt.Errorf("read %s: expected a quoted path", quoted)
	}
	text, err := readFileOfFirst(path)
	return strconv.Quote(string(text)), err
}
