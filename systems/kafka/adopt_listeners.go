package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/protocol"
)

// A broker has several listeners, and each tells clients the addresses that all brokers advertise for
// it. This file finds a listener whose addresses lead to the containers.

// accessIn returns how clients reach the addresses that brokers in containers advertise.
func (k *Existing) accessIn(site systems.Site) (*Access, error) {
	access, err := ReadAccess(k.commandConfig, k.properties)
	if err != nil {
		return nil, &systems.DeniedError{Err: err}
	}
	return access.within(site), nil
}

// firstAccess returns how clients reach a broker before they know its name. The certificate is checked,
// but not the name in it.
func (k *Existing) firstAccess() (*Access, error) {
	access, err := ReadAccess(k.commandConfig, slices.Concat(k.properties, []string{"ssl.endpoint.identification.algorithm=none"}))
	if err != nil {
		return nil, &systems.DeniedError{Err: err}
	}
	return access, nil
}

func brokerAt(access *Access, address string) *broker {
	const name = "broker"
	return &broker{newRequests(map[protocol.ID]string{name: address}, access, watcherName), name, watchTimeout}
}

// metadataAt asks the broker at an address about the cluster.
func metadataAt(ctx context.Context, access *Access, address string) (*kmsg.MetadataResponse, error) {
	b := brokerAt(access, address)
	defer b.Close()
	q := kmsg.NewPtrMetadataRequest()
	q.Version, q.Topics = metadataVersion, []kmsg.MetadataRequestTopic{} // none, not all
	return q.RequestWith(ctx, b)
}

// serves returns nil if a broker's listener accepts the clients.
func (k *Existing) serves(ctx context.Context, address string) error {
	access, err := k.firstAccess()
	if err != nil {
		return err
	}
	b := brokerAt(access, address)
	defer b.Close()
	supported, err := b.versions(ctx)
	if err != nil {
		return fmt.Errorf("%w; if this is a listener of Kafka, check that security.protocol in --command-config fits it", err)
	}
	if err := checkVersion(supported); err != nil {
		return &systems.DeniedError{Err: fmt.Errorf("the broker %w", err), Advice: "use a newer image"}
	}
	if !slices.ContainsFunc(supported.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool { return k.ApiKey == int16(kmsg.Produce) }) {
		return errors.New("this is the listener of a controller")
	}
	if _, err := metadataAt(ctx, access, address); err != nil {
		return fmt.Errorf("%w; if the listener needs a login, put it into the file of --command-config", err)
	}
	return nil
}

// advertisedAt returns the addresses that a listener advertises, by the ids of the brokers.
func (k *Existing) advertisedAt(ctx context.Context, address string) (map[int32]string, error) {
	access, err := k.firstAccess()
	if err != nil {
		return nil, err
	}
	r, err := metadataAt(ctx, access, address)
	if err != nil {
		return nil, err
	}
	advertised := map[int32]string{}
	for _, b := range r.Brokers {
		advertised[b.NodeID] = net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
	}
	return advertised, nil
}

// usable returns nil if a listener advertises exactly one address that leads back to its container, and
// clients can use that.
func (k *Existing) usable(ctx context.Context, site systems.Site, container, address string) error {
	advertised, err := k.advertisedAt(ctx, address)
	if err != nil {
		return err
	}
	if len(advertised) == 0 {
		return errors.New("the broker has not joined its cluster")
	}
	all := slices.Sorted(maps.Values(advertised))
	own := slices.DeleteFunc(slices.Clone(all), func(at string) bool { return site.Locate(at) != container })
	if len(own) != 1 {
		return fmt.Errorf("its listener advertises %s, of which %d lead to this container instead of one; in advertised.listeners, give each broker the name of its container, or localhost and its published port",
			strings.Join(all, ", "), len(own))
	}
	access, err := k.accessIn(site)
	if err != nil {
		return err
	}
	if _, err := metadataAt(ctx, access, own[0]); err != nil {
		return fmt.Errorf("at %s, which it advertises: %w", own[0], err)
	}
	return nil
}

// commonListener returns the addresses of the brokers, by their ids. The nodes may have been found at
// different listeners, so it chooses the one that leads to most containers.
func (k *Existing) commonListener(ctx context.Context, site systems.Site) (best map[int32]string, err error) {
	most := 0
	for _, node := range site.Nodes() {
		advertised, failed := k.advertisedAt(ctx, site.ClientAddr(node))
		err = cmp.Or(err, failed)
		containers := map[string]bool{}
		for _, at := range advertised {
			containers[site.Locate(at)] = true
		}
		delete(containers, "")
		if len(containers) > most {
			best, most = advertised, len(containers)
		}
		if most >= len(site.Nodes()) {
			break
		}
	}
	if best == nil {
		return nil, cmp.Or(err, errors.New("no broker advertises an address of its container"))
	}
	return best, nil
}
