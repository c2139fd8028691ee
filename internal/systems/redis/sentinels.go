package redis

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
)

const (
	sentinelPort = 26379
	// helloChannel is where each Sentinel announces itself, on every server. helloTime is a little
	// longer than the pause between two announcements.
	helloChannel = "__sentinel__:hello"
	helloTime    = 2300 * time.Millisecond
	// idLength is how much of its id a Sentinel puts into the names of its connections.
	idLength = 8
)

var sentinelConnection = regexp.MustCompile(`^sentinel-([0-9a-f]{8})-(?:cmd|pubsub)$`)

// sentinel is a Sentinel that watches the servers.
type sentinel struct {
	id        string
	from      string // the host from which it connects to the servers, if known
	announced string // the address that it gives to other Sentinels, if known
	// What it has told. at is the address at which it did, or "".
	at    string
	watch sentinelView
}

// containerAddresses returns the addresses that may lead to the Sentinel's container. A Sentinel may announce any address.
func (s sentinel) containerAddresses() (all []string) {
	if s.from != "" && !roster.Local(s.from) {
		all = append(all, s.from)
	}
	if s.announced != "" {
		all = append(all, s.announced)
	}
	if s.at != "" {
		all = append(all, s.at)
	}
	return all
}

// sentinelSearch collects Sentinels by their ids. No single source has them all: they may be silent, need
// another login, or be connected to only some servers yet.
type sentinelSearch struct {
	*directory
	site    systems.Site
	servers []server
	found   map[string]sentinel
	tried   map[string]bool // addresses
}

// findSentinels returns the Sentinels that watch some servers.
func (d *directory) findSentinels(ctx context.Context, site systems.Site, servers []server) ([]sentinel, error) {
	s := &sentinelSearch{directory: d, site: site, servers: servers, found: map[string]sentinel{}, tried: map[string]bool{}}
	// The server at which most Sentinels listen, and how many do.
	var busiest string
	var listening int
	for _, server := range servers {
		address := site.ClientAddr(server.node)
		named, unlisted := s.readClients(ctx, address)
		subscribed, uncounted := s.countSubscribers(ctx, address)
		if refusal, told := errors.AsType[redis.Error](unlisted); told && uncounted != nil {
			return nil, &systems.DeniedError{
				Err:    fmt.Errorf("%s does not tell whether Sentinels watch it: %w", server.node, refusal),
				Advice: "this user needs CLIENT LIST, which +@connection includes",
			}
		}
		if unlisted != nil && uncounted != nil {
			return nil, fmt.Errorf("%s: %w", server.node, unlisted)
		}
		if n := max(named, subscribed); n > listening {
			busiest = address
			listening = n
		}
	}
	s.askAll(ctx)
	if s.countWithKnownPort() < listening {
		err := s.readHellos(ctx, busiest, listening)
		if len(s.found) < listening && err != nil {
			return nil, fmt.Errorf("found %d of %d Sentinels: %w", len(s.found), listening, err)
		}
		s.askAll(ctx)
	}
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("looking for Sentinels: %w", err)
	}
	return slices.SortedFunc(maps.Values(s.found), func(a, b sentinel) int { return strings.Compare(a.id, b.id) }), nil
}

// updateSentinel changes what is known of a Sentinel.
func (s *sentinelSearch) updateSentinel(id string, change func(*sentinel)) {
	id = id[:min(len(id), idLength)]
	known := s.found[id]
	known.id = id
	change(&known)
	s.found[id] = known
}

// countWithKnownPort returns the number of Sentinels whose port is known.
func (s *sentinelSearch) countWithKnownPort() (n int) {
	for _, known := range s.found {
		if known.at != "" || known.announced != "" {
			n++
		}
	}
	return n
}

// readClients notes the Sentinels among the clients of a server, and returns their number.
func (s *sentinelSearch) readClients(ctx context.Context, address string) (int, error) {
	list, err := redis.String(s.ask(ctx, address, "CLIENT", "LIST"))
	ids := map[string]bool{}
	for line := range strings.Lines(list) {
		client := pairs(strings.Fields(line), "=")
		if name := sentinelConnection.FindStringSubmatch(client["name"]); name != nil {
			ids[name[1]] = true
			s.updateSentinel(name[1], func(known *sentinel) { known.from = host(client["addr"]) })
		}
	}
	return len(ids), err
}

// countSubscribers returns how many clients of a server listen for Sentinels.
func (s *sentinelSearch) countSubscribers(ctx context.Context, address string) (int, error) {
	counts, err := redis.IntMap(s.ask(ctx, address, "PUBSUB", "NUMSUB", helloChannel))
	return counts[helloChannel], err
}

// readHellos notes the Sentinels that announce themselves at a server, until the ports of some are
// known or all have had their turn.
func (s *sentinelSearch) readHellos(ctx context.Context, address string, some int) error {
	turn, cancel := context.WithTimeout(ctx, helloTime)
	defer cancel()
	conn, err := s.dial(turn, address)
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := redis.DoContext(conn, turn, "SUBSCRIBE", helloChannel); err != nil {
		return err
	}
	for s.countWithKnownPort() < some {
		message, err := redis.Strings(redis.ReceiveContext(conn, turn))
		if end, _ := turn.Deadline(); err != nil && !time.Now().Before(end) {
			return ctx.Err()
		}
		if err != nil {
			return err
		}
		// A hello begins with the Sentinel's host, port and id.
		if hello := strings.Split(message[len(message)-1], ","); len(hello) > 2 {
			s.updateSentinel(hello[2], func(known *sentinel) { known.announced = net.JoinHostPort(hello[0], hello[1]) })
		}
	}
	return nil
}

// askAll asks each Sentinel that can be reached what it watches, and then asks the Sentinels that these know.
func (s *sentinelSearch) askAll(ctx context.Context) {
	for {
		var addresses []string
		for _, known := range s.found {
			for _, address := range known.likelyAddresses() {
				if known.at == "" && !s.tried[address] {
					s.tried[address] = true
					addresses = append(addresses, address)
				}
			}
		}
		if addresses == nil {
			return
		}
		watches, _ := roster.Ask(ctx, addresses, func(ctx context.Context, address string) (sentinelView, error) {
			return s.askWatch(ctx, s.site, address, s.servers)
		})
		for i, w := range watches {
			if w.by == "" {
				continue
			}
			s.updateSentinel(w.by, func(known *sentinel) {
				known.at = addresses[i]
				known.watch = w
			})
			for _, peer := range w.peers {
				s.updateSentinel(peer.id, func(known *sentinel) { known.announced = peer.address })
			}
		}
	}
}

// likelyAddresses returns the addresses at which the Sentinel may answer.
func (s sentinel) likelyAddresses() (all []string) {
	if s.from != "" && !roster.Local(s.from) {
		all = append(all, net.JoinHostPort(s.from, strconv.Itoa(sentinelPort)))
	}
	if s.announced != "" {
		all = append(all, s.announced)
	}
	return all
}

// withoutLogin returns a directory that does not log in.
func (d *directory) withoutLogin() *directory {
	return &directory{access: &systems.Credentials{TLS: d.access.TLS}}
}

// forSentinel returns a directory that a Sentinel accepts, if there is one. Sentinels have users of
// their own, or none.
func (d *directory) forSentinel(ctx context.Context, address string) *directory {
	_, err := d.ask(ctx, address, "PING")
	if _, told := errors.AsType[redis.Error](err); told {
		return d.withoutLogin()
	}
	return d
}

// isSentinel reports whether a Sentinel answers at an address, even if it refuses all clients: an
// unknown command is refused as such, before a login is demanded.
func (d *directory) isSentinel(ctx context.Context, address string) bool {
	knows := func(command string, args ...any) bool {
		_, err := d.withoutLogin().ask(ctx, address, command, args...)
		return err == nil || codeOf(err) == "NOAUTH"
	}
	return knows("SENTINEL", "MASTERS") && !knows("DBSIZE")
}
