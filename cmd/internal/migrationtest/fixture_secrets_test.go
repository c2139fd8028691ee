package migrationtest

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
)

// scramUser has a SCRAM credential and a quota. ZooKeeper keeps both in one znode, so whoever reads the
// quota also receives the credential.
var scramUser = user{"carol", "carol-scram-password-5d12ac"}

// Broker 1 has a dynamic config of the type password. It belongs to a listener that does not exist,
// so the broker stores it without trying to open a keystore.
const (
	passwordConfigBroker = 1
	passwordConfigName   = "listener.name.external.ssl.keystore.password"
	passwordConfigValue  = "keystore-password-96e7b1"
)

func (c *cluster) storeSecrets() {
	c.t.Helper()
	credential := kadm.UpsertSCRAM{User: scramUser.name, Password: scramUser.password, Mechanism: kadm.ScramSha256, Iterations: 4096}
	c.await("the SCRAM credential", func(ctx context.Context) error {
		results, err := c.admin.AlterUserSCRAMs(ctx, nil, []kadm.UpsertSCRAM{credential})
		if err != nil {
			return err
		}
		return results.Error()
	})
	c.setQuota(userEntity(scramUser.name), consumerByteRate, 2<<20)

	password := kadm.AlterConfig{Op: kadm.SetConfig, Name: passwordConfigName, Value: new(passwordConfigValue)}
	c.await("the password config", func(ctx context.Context) error {
		return configError(c.admin.AlterBrokerConfigs(ctx, []kadm.AlterConfig{password}, passwordConfigBroker))
	})
}

// secrets returns the texts that no output about a secure cluster may contain: all passwords, and
// the stored forms of the SCRAM credential and the password config. It reads the stored forms from
// ZooKeeper, which must be running. Call it in the phase under test, since a controller may encrypt
// the config anew.
func (c *cluster) secrets() []string {
	c.t.Helper()
	secrets := []string{passwordConfigValue, passwordEncoderSecret}
	for _, u := range []user{superUser, watcherUser, limitedUser, kafkaZooKeeperUser, otherZooKeeperUser, scramUser} {
		secrets = append(secrets, u.password)
	}

	userConfig := awaitZnode[configZnode](c, "/config/users/"+scramUser.name).Config
	for _, field := range []string{"salt=", "stored_key=", "server_key="} {
		secrets = append(secrets, c.formsOfStoredField(userConfig["SCRAM-SHA-256"], field)...)
	}
	brokerConfig := awaitZnode[configZnode](c, fmt.Sprintf("/config/brokers/%d", passwordConfigBroker)).Config
	return append(secrets, c.formsOfStoredField(brokerConfig[passwordConfigName], "encryptedPassword:")...)
}

// formsOfStoredField finds a field in a list such as "salt=c2FsdA==,iterations=4096". It returns the
// value in base64 as ZooKeeper has it, in bytes as the metadata log has it, and in hexadecimal.
func (c *cluster) formsOfStoredField(list, prefix string) []string {
	c.t.Helper()
	for field := range strings.SplitSeq(list, ",") {
		encoded, found := strings.CutPrefix(field, prefix)
		if !found {
			continue
		}
		raw, err := base64.StdEncoding.DecodeString(encoded)
		c.must("decode the field "+prefix, err)
		return []string{strings.TrimRight(encoded, "="), string(raw), hex.EncodeToString(raw)}
	}
	c.t.Fatalf("ZooKeeper has no field %s in %q", prefix, list)
	return nil
}
