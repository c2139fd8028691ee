package watchcmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/kafka"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
)

// This file has the flags with which "watch kafka" compares all of Kafka's metadata, and not only
// the partition leaders. The copies that can be compared are each broker's, ZooKeeper's, and the
// metadata log of the KRaft controllers. watch_copies.go runs the comparison.

// metadataRequestTimeout is generous, because one response may describe all partitions of a large cluster.
const metadataRequestTimeout = 10 * time.Second

// copyFlags holds the values of these flags.
type copyFlags struct {
	allMetadata      bool
	zooKeeperConnect string
	zooKeeper        *zookeeper.System
	znodeRate        float64
	controllers      []string
	controllerConfig string
	allow            []string
	// isPasswordRefused is set once ZooKeeper has refused the password, and has let the watch in without it.
	isPasswordRefused atomic.Bool
}

func (f *copyFlags) bind(c *cobra.Command) {
	fs := c.Flags()
	fs.BoolVar(&f.allMetadata, "all-metadata", true, "compare all metadata that the login may read; --all-metadata=false compares only the leaders of partitions")
	fs.StringVar(&f.zooKeeperConnect, "zookeeper", "", "also compare with ZooKeeper at these `addresses`, host:port,…[/chroot] as in zookeeper.connect")
	fs.StringSliceVar(&f.controllers, "controllers", nil, "also compare with the metadata log of the KRaft controllers at these `addresses`, host:port,…")
	fs.Float64Var(&f.znodeRate, "compare-rate", kafkacompare.DefaultZnodeRate, "maximum number of requests per second to ZooKeeper")
	fs.StringVar(&f.controllerConfig, "controller-config", "", "`file` with the client's settings for the controllers' listener (default: the settings for the brokers)")
	fs.StringSliceVar(&f.allow, cli.AllowFlag, nil, "`checks` without which the watch may pass: unchecked-zookeeper if it cannot read the brokers' "+
		"zookeeper.connect, as behind a firewall, and unchecked-controller if the login may not check the controller")
	_ = c.RegisterFlagCompletionFunc(cli.AllowFlag, cobra.FixedCompletions(allowanceNames(), cobra.ShellCompDirectiveNoFileComp))
	cli.SetFlagGroup(fs, cli.GroupWatch, "all-metadata", "zookeeper", "controllers", "compare-rate", cli.AllowFlag)
	cli.SetFlagGroup(fs, systems.GroupConnection, "controller-config")
	cli.ListFirstInGroup(fs, "zookeeper", "controllers", "all-metadata")
	// --compare-rate is refused without --zookeeper, and --controller-config without --controllers.
	cli.OnlyWith(fs, "--zookeeper", "", "compare-rate")
	cli.OnlyWith(fs, "--controllers", "", "controller-config")

	// The flags for logging in to ZooKeeper have the same names as in "watch zookeeper", because
	// the advice in connection errors refers to those names.
	f.zooKeeper = zookeeper.NewSystem()
	login := f.zooKeeper.Access.Settings()
	for i := range login {
		login[i].Usage = "for ZooKeeper: " + login[i].Usage
		login[i].Beside = "zookeeper" // the flag needs --zookeeper
	}
	cli.BindSettings(fs, nil, login)
}

// options validates the flags, and returns the options for the comparison, or nil if only the
// leaders are compared. ClusterID is left for newCopyWatch to set.
func (f *copyFlags) options(c *cobra.Command, brokers kafka.WatchOptions, hasClientSettings bool) (*kafkacompare.Options, error) {
	// Test whether the flags were given, not whether they have a value. An empty value is usually a
	// variable that a script forgot to set. It must be an error, since a pass without that copy
	// would mislead.
	hasZooKeeper := c.Flags().Changed("zookeeper")
	hasControllers := c.Flags().Changed("controllers")
	if !f.allMetadata && (hasZooKeeper || hasControllers) {
		return nil, errors.New("--zookeeper and --controllers compare all metadata; leave out --all-metadata=false")
	}
	allow, err := parseAllowances(f.allow)
	if err != nil || !f.allMetadata {
		return nil, err
	}
	o := &kafkacompare.Options{
		Topics: brokers.Topics, Interval: brokers.Interval, MaxDelay: brokers.PageAfter, ZnodeRate: f.znodeRate, NamedAddresses: brokers.Bootstrap,
		HasClientSettings: hasClientSettings, Allow: allow,
		ConnectBroker: func(address string) kafkacompare.Connection {
			return kafka.NewReadConnection(brokers.Gate, address, brokers.Access, metadataRequestTimeout)
		},
		ConnectWithoutLogin: func(zooKeeperConnect string) func(context.Context) (kafkacompare.Session, error) {
			return kafkacompare.ConnectTo(func(ctx context.Context) (*zookeeper.Inspector, error) {
				return inspectWithoutLogin(ctx, brokers.Gate, zooKeeperConnect)
			})
		},
	}
	if hasZooKeeper {
		err = f.addZooKeeper(o, brokers.Gate)
	}
	if err == nil && hasControllers {
		err = f.addControllers(o, brokers.Gate, brokers.Access)
	}
	return o, err
}

func allowanceNames() []string {
	return xslices.ConvertAll(kafkacompare.Allowances(), func(a kafkacompare.Allowance) string { return string(a) })
}

func parseAllowances(names []string) (allow []kafkacompare.Allowance, err error) {
	for _, name := range names {
		if !slices.Contains(allowanceNames(), name) {
			return nil, fmt.Errorf("--allow %q: expected %s", name, systems.Either(allowanceNames()))
		}
		allow = append(allow, kafkacompare.Allowance(name))
	}
	return allow, nil
}

// parseAddresses trims the addresses that were given to a flag. It returns an error unless there is
// at least one, and each has a host and a port.
func parseAddresses(flag string, texts []string) (addresses []string, err error) {
	for _, text := range texts {
		address := strings.TrimSpace(text)
		host, port, err := net.SplitHostPort(address)
		if err != nil || host == "" || port == "" {
			return nil, fmt.Errorf("--%s %q: expected host:port", flag, address)
		}
		addresses = append(addresses, address)
	}
	if addresses == nil {
		return nil, fmt.Errorf("--%s: expected host:port, found nothing", flag)
	}
	return addresses, nil
}

// parseZooKeeperServers returns the addresses in a text with the syntax of Kafka's zookeeper.connect.
func parseZooKeeperServers(zooKeeperConnect string) ([]string, error) {
	hosts, _, _ := strings.Cut(zooKeeperConnect, "/")
	servers := strings.Split(hosts, ",")
	for i, server := range servers {
		if server != "" && !strings.Contains(server, ":") {
			servers[i] += ":2181"
		}
	}
	return parseAddresses("zookeeper", servers)
}

// inspectWithoutLogin is for a ZooKeeper that only a broker has named, which must get none of the user's secrets.
func inspectWithoutLogin(ctx context.Context, gate *inflight.Gate, zooKeeperConnect string) (*zookeeper.Inspector, error) {
	servers, err := parseZooKeeperServers(zooKeeperConnect)
	if err != nil {
		return nil, err
	}
	system := zookeeper.NewSystem()
	system.Addresses = servers
	system.Access = systems.Access{} // the default takes a password from the environment
	return system.Inspect(ctx, gate)
}

// addZooKeeper parses --zookeeper, and sets up the connection in o.
func (f *copyFlags) addZooKeeper(o *kafkacompare.Options, gate *inflight.Gate) (err error) {
	if !(f.znodeRate >= 1) { // also refuses NaN
		return errors.New("--compare-rate must be at least 1")
	}
	o.Chroot = kafkacompare.ChrootOf(f.zooKeeperConnect)
	f.zooKeeper.Addresses, err = parseZooKeeperServers(f.zooKeeperConnect)
	if err != nil {
		return err
	}
	o.ConnectZooKeeper = kafkacompare.ConnectTo(func(ctx context.Context) (*zookeeper.Inspector, error) { return f.inspectZooKeeper(ctx, gate) })
	return errors.Join(f.zooKeeper.Access.Check(), f.zooKeeper.Access.CheckFiles())
}

func (f *copyFlags) inspectZooKeeper(ctx context.Context, gate *inflight.Gate) (*zookeeper.Inspector, error) {
	inspector, err := f.zooKeeper.Inspect(ctx, gate)
	switch {
	case err == nil:
		f.isPasswordRefused.Store(inspector.RefusesPassword())
	case errors.Is(err, zookeeper.ErrUnreachable):
		err = fmt.Errorf("it does not answer from here (%w)", err)
	case ctx.Err() != nil: // a port for TLS waits for a handshake, and never answers
		err = fmt.Errorf("it does not answer from here (%w); if that port requires TLS, set --tls-ca or --tls", err)
	}
	return inspector, err
}

// addControllers parses --controllers, and sets up the connections in o. They use the brokers'
// login, access, unless --controller-config is given.
func (f *copyFlags) addControllers(o *kafkacompare.Options, gate *inflight.Gate, access *kafka.Access) (err error) {
	addresses := slices.Clone(f.controllers)
	for i, voter := range addresses {
		addresses[i] = voter[strings.IndexByte(voter, '@')+1:] // controller.quorum.voters has ID@host:port
	}
	o.Controllers, err = parseAddresses("controllers", addresses)
	if err != nil {
		return err
	}
	if f.controllerConfig != "" {
		access, err = kafka.ReadAccess(f.controllerConfig, nil)
		if err != nil {
			return fmt.Errorf("--controller-config, which is read like --command-config: %w", err)
		}
	}
	access = access.ForControllers(f.controllerConfig != "")
	o.ConnectController = func(address string) kafkacompare.Connection {
		return kafka.NewReadConnection(gate, address, access, metadataRequestTimeout)
	}
	return nil
}
