package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// masterName is what Sentinels call the master.
const masterName = "stalemate"

// askTimeout limits a request to a server, and lookEvery is the pause between two checks of
// which server leads; servers that somebody else runs are asked less often.
const (
	askTimeout  = time.Second
	lookEvery   = 100 * time.Millisecond
	lookForeign = time.Second
)

// directory knows the servers, and which of them leads.
type directory struct {
	names      []string
	address    func(node string) string
	announced  map[string]string    // nodes by the addresses that they announce to others
	sentinels  []string             // addresses; none where somebody else runs the servers
	access     *systems.Credentials // nil for servers that we started
	wait       int
	promotions promotionOrder // where there are no Sentinels to ask
	// What was written in the latest run.
	log    *histories.Log
	logErr error
}

// masters are the servers that lead.
type masters struct {
	// named is the one that most Sentinels name, or else the last one that began to say that it leads.
	named string
	// believing lists the servers that believe that they are the master.
	believing []string
}

// dial connects to a server, and logs in.
func (d *directory) dial(ctx context.Context, address string) (redis.Conn, error) {
	dialer := inflight.NewDialer(ctx)
	dialer.Timeout = askTimeout
	options := []redis.DialOption{redis.DialContextFunc(dialer.DialContext)}
	if d.access != nil {
		options = append(options, redis.DialContextFunc(d.access.Dial), redis.DialUsername(d.access.User), redis.DialPassword(d.access.Password))
	}
	conn, err := redis.DialContext(ctx, "tcp", address, options...)
	return conn, d.explain(err)
}

// explain adds advice to a server's refusal of a client.
func (d *directory) explain(err error) error {
	code := codeOf(err)
	if d.access == nil || code == "" {
		return d.access.Explain(err)
	}
	switch code {
	case "DENIED":
		return &systems.DeniedError{Err: errors.New("the server runs in protected mode"), Advice: "give it a password, or start it with --protected-mode no"}
	case "NOAUTH":
		return &systems.DeniedError{Err: fmt.Errorf("the server requires a password (%w)", err), Advice: "set REDISCLI_AUTH or --password-file"}
	case "WRONGPASS":
		return &systems.DeniedError{Err: err, Advice: d.access.Login()}
	case "NOPERM":
		return &systems.DeniedError{Err: err, Advice: d.access.Login() + ". This user needs: ACL SETUSER NAME ~stalemate-* +@read +@write +@scripting +@connection +role +info +wait"}
	}
	return err
}

// codeOf returns the code of an error that a server has sent, or "".
func codeOf(err error) string {
	told, _ := errors.AsType[redis.Error](err)
	code, _, _ := strings.Cut(string(told), " ")
	return code
}

// ask sends a command to a server or a Sentinel over a new connection.
func (d *directory) ask(ctx context.Context, address, command string, args ...any) (any, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	conn, err := d.dial(ctx, address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	answer, err := redis.DoContext(conn, ctx, command, args...)
	return answer, d.explain(err)
}

// fields returns a section of a server's INFO.
func (d *directory) fields(ctx context.Context, address, section string) (map[string]string, error) {
	text, err := redis.String(d.ask(ctx, address, "INFO", section))
	return pairs(strings.Split(text, "\n"), ":"), err
}

// pairs parses texts that have a separator between a name and its value.
func pairs(texts []string, separator string) map[string]string {
	all := map[string]string{}
	for _, text := range texts {
		if name, value, ok := strings.Cut(text, separator); ok {
			all[name] = strings.TrimSpace(value)
		}
	}
	return all
}

// info returns one line of a server's INFO.
func (d *directory) info(ctx context.Context, address, section, name string) (string, error) {
	fields, err := d.fields(ctx, address, section)
	if value, ok := fields[name]; ok {
		return value, nil
	}
	return "", errors.Join(err, fmt.Errorf("%s does not report its %s", address, name))
}

// look asks all servers and Sentinels which server leads.
func (d *directory) look(ctx context.Context) masters {
	var mu sync.Mutex
	var wait sync.WaitGroup
	var m masters
	var replicas []string
	votes := map[string]int{}
	for _, name := range d.names {
		wait.Go(func() {
			role, err := redis.Values(d.ask(ctx, d.address(name), "ROLE"))
			if err != nil || len(role) == 0 {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			if fmt.Sprintf("%s", role[0]) == "master" {
				m.believing = append(m.believing, name)
			} else {
				replicas = append(replicas, name)
			}
		})
	}
	for _, s := range d.sentinels {
		wait.Go(func() {
			address, err := redis.Strings(d.ask(ctx, s, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", masterName))
			if err != nil || len(address) != 2 {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			votes[d.announced[address[0]+":"+address[1]]]++
		})
	}
	wait.Wait()
	slices.Sort(m.believing)
	if len(d.sentinels) == 0 {
		m.named = d.promotions.newestMaster(m.believing, replicas)
	}
	for name, n := range votes {
		if n > len(d.sentinels)/2 {
			m.named = name
		}
	}
	return m
}

// Leader names the master.
func (d *directory) Leader(ctx context.Context) (string, error) {
	m := d.look(ctx)
	if m.named == "" {
		return "", fmt.Errorf("no server knows the leader; these consider themselves the master: %v", m.believing)
	}
	return m.named, nil
}
