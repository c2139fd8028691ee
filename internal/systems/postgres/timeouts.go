package postgres

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
)

// failoverTimeouts say how soon a manager other than PostgreSQL replaces a silent primary.
type failoverTimeouts struct {
	silence  time.Duration // 0 if it is not known
	takeover time.Duration
}

const (
	// usualTakeover is assumed of an unknown manager.
	usualTakeover = 30 * time.Second
	// repmgrTakeover has room for repmgr's default of six attempts, 10 s apart. Its settings are in a
	// file of any name.
	repmgrTakeover = 70 * time.Second
	// promotionTime is how long a manager takes to choose a standby and to promote it.
	promotionTime = 5 * time.Second
	// patroniPort is the usual port of Patroni's REST API, and patroniTimeout limits a request to it.
	patroniPort    = "8008"
	patroniTimeout = 2 * time.Second
)

func askTimeouts(ctx context.Context, site systems.Site, primary serverView) failoverTimeouts {
	host, _, _ := net.SplitHostPort(primary.address)
	if roster.Local(host) {
		host = primary.node
	}
	if address, err := site.Reach(net.JoinHostPort(host, patroniPort)); err == nil {
		if t, err := askPatroni(ctx, address); err == nil {
			return t
		}
	}
	if primary.repmgr {
		return failoverTimeouts{takeover: repmgrTakeover}
	}
	return failoverTimeouts{takeover: usualTakeover}
}

// askPatroni reads Patroni's configuration, which needs no login. The standbys notice that the
// leader's key has expired within one turn of their loop.
func askPatroni(ctx context.Context, address string) (failoverTimeouts, error) {
	ctx, cancel := context.WithTimeout(ctx, patroniTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/config", nil)
	if err != nil {
		return failoverTimeouts{}, err
	}
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return failoverTimeouts{}, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return failoverTimeouts{}, fmt.Errorf("the answer is %s", response.Status)
	}
	seconds := struct {
		TTL  int `json:"ttl"`
		Loop int `json:"loop_wait"`
	}{30, 10} // the defaults
	if err := json.NewDecoder(io.LimitReader(response.Body, 1<<20)).Decode(&seconds); err != nil {
		return failoverTimeouts{}, err
	}
	silence := time.Duration(seconds.TTL) * time.Second
	return failoverTimeouts{silence, silence + time.Duration(seconds.Loop)*time.Second + promotionTime}, nil
}
