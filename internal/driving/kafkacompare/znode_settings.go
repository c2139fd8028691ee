package kafkacompare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"sync"

	"github.com/go-zookeeper/zk"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

// defaultZnode is the name of the znode that holds the default for all brokers, users, clients or addresses.
const defaultZnode = "<default>"

// settingsReader collects the configs, ACLs or quotas in ZooKeeper.
type settingsReader struct {
	tree *znodeTree

	mu       sync.Mutex
	settings map[kafkameta.Item]string
}

// readSettings goes on without a kind of setting that an ACL hides. With zookeeper.set.acl, only Kafka's own user may read
// the configs of brokers and users.
func (s *zooKeeperState) readSettings(ctx context.Context, t *znodeTree, within passScope) error {
	r := &settingsReader{tree: t, settings: map[kafkameta.Item]string{}}
	readers := map[kafkameta.Field]func(context.Context) error{
		kafkameta.FieldTopicConfig:  func(ctx context.Context) error { return r.readTopicConfigs(ctx, slices.Collect(maps.Keys(s.Topics))) },
		kafkameta.FieldBrokerConfig: r.readBrokerConfigs,
		kafkameta.FieldACL:          r.readACLs,
		kafkameta.FieldQuota:        r.readQuotas,
	}
	s.Reasons = map[kafkameta.Subject]kafkameta.Reason{}
	for _, field := range kafkameta.SettingFields() {
		// Before a migration, nothing can be compared with these: see answersFromZooKeeper.
		isOnlyCopy := !s.isCopiedToLog() && (field == kafkameta.FieldTopicConfig || field == kafkameta.FieldQuota)
		if isOnlyCopy {
			s.Reasons[kafkameta.Subject{Field: field}] = kafkameta.Reason{Weight: kafkameta.NeedsNoMention}
		}
		if isOnlyCopy || !within.hasField(field) {
			continue
		}
		err := readers[field](ctx)
		switch {
		case errors.Is(err, zk.ErrNoAuth):
			s.hidden = append(s.hidden, fmt.Errorf("%s were not compared: %w", field.Plural(), err))
			s.Reasons[kafkameta.Subject{Field: field}] = reasonForNote("an ACL of ZooKeeper hides them; only Kafka's own user may read them (--user)")
		case isBrokenStore(err) && !s.isCopiedToLog():
			s.Reasons[kafkameta.Subject{Field: field}] = reasonForNote(err.Error())
		case err != nil:
			return err
		default:
			s.SettingFields = append(s.SettingFields, field)
		}
	}
	s.Settings = r.settings
	return nil
}

func (r *settingsReader) set(item kafkameta.Item, value string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.settings[item] = value
}

// forEachChild calls read concurrently with the name of each child of a znode.
func (r *settingsReader) forEachChild(ctx context.Context, path string, read func(ctx context.Context, name string) error) error {
	names, err := r.tree.listChildren(ctx, path)
	if err != nil {
		return err
	}
	return forEach(ctx, len(names), func(ctx context.Context, i int) error { return read(ctx, names[i]) })
}

type configZnode struct {
	Config map[string]string `json:"config"`
}

func (r *settingsReader) readConfig(ctx context.Context, path string, itemOf func(key string) kafkameta.Item) error {
	znode, _, err := readJSON[configZnode](ctx, r.tree, path)
	for key, value := range znode.Config {
		item := itemOf(key)
		r.set(item, kafkameta.ConfigValue(item, value))
	}
	return err
}

func (r *settingsReader) readTopicConfigs(ctx context.Context, topics []string) error {
	return forEach(ctx, len(topics), func(ctx context.Context, i int) error {
		return r.readConfig(ctx, "/config/topics/"+topics[i], func(key string) kafkameta.Item { return kafkameta.TopicConfig(topics[i], key) })
	})
}

func (r *settingsReader) readBrokerConfigs(ctx context.Context) error {
	return r.forEachChild(ctx, "/config/brokers", func(ctx context.Context, name string) error {
		broker := name
		if name == defaultZnode {
			broker = ""
		}
		return r.readConfig(ctx, "/config/brokers/"+name, func(key string) kafkameta.Item { return kafkameta.BrokerConfig(broker, key) })
	})
}

func (r *settingsReader) readQuotas(ctx context.Context) error {
	return cmp.Or(
		r.readQuotasBelow(ctx, "/config/clients", "client-id", nil),
		r.readQuotasBelow(ctx, "/config/ips", "ip", nil),
		r.readQuotasBelow(ctx, "/config/users", "user", nil),
	)
}

// readQuotasBelow reads the quotas of all entities of one type. A user's znode also has quotas for the user's client ids,
// for which outer is that user.
func (r *settingsReader) readQuotasBelow(ctx context.Context, path, entityType string, outer []kafkameta.QuotaEntity) error {
	return r.forEachChild(ctx, path, func(ctx context.Context, name string) error {
		entities := append(slices.Clone(outer), quotaEntity(entityType, name))
		znode, _, err := readJSON[configZnode](ctx, r.tree, path+"/"+name)
		if err != nil {
			return err
		}
		for key, value := range znode.Config {
			// A user's SCRAM credentials are in the same znode. They are no numbers, and are dropped here.
			limit, err := strconv.ParseFloat(value, 64)
			if err == nil {
				r.set(kafkameta.Quota(entities, key), kafkameta.QuotaValue(limit))
			}
		}
		if entityType != "user" {
			return nil
		}
		return r.readQuotasBelow(ctx, path+"/"+name+"/clients", "client-id", entities)
	})
}

// quotaEntity undoes the escaping in the name of a znode, such as %40 for @.
func quotaEntity(entityType, znode string) kafkameta.QuotaEntity {
	if znode == defaultZnode {
		return kafkameta.QuotaEntity{Type: entityType, IsDefault: true}
	}
	name, err := url.QueryUnescape(znode)
	if err != nil {
		name = znode
	}
	return kafkameta.QuotaEntity{Type: entityType, Name: name}
}

func (r *settingsReader) readACLs(ctx context.Context) error {
	for _, resourceType := range aclResourceTypes {
		err := cmp.Or(
			r.readACLsBelow(ctx, "/kafka-acl/"+resourceType, kafkameta.ACL{ResourceType: resourceType}),
			r.readACLsBelow(ctx, "/kafka-acl-extended/prefixed/"+resourceType, kafkameta.ACL{ResourceType: resourceType, IsPrefixed: true}),
		)
		if err != nil {
			return err
		}
	}
	return nil
}

// readACLsBelow reads the rules of all resources of one type and pattern, which are set in template.
func (r *settingsReader) readACLsBelow(ctx context.Context, path string, template kafkameta.ACL) error {
	return r.forEachChild(ctx, path, func(ctx context.Context, name string) error {
		znode, _, err := readJSON[struct {
			ACLs []struct {
				Principal, Host, Operation, PermissionType string
			}
		}](ctx, r.tree, path+"/"+name)
		for _, rule := range znode.ACLs {
			acl := template
			acl.ResourceName = name
			acl.Principal = rule.Principal
			acl.Host = rule.Host
			acl.Operation = rule.Operation
			acl.Permission = rule.PermissionType
			r.set(acl.Item(), kafkameta.Exists)
		}
		return err
	})
}
