package migrationtest

import (
	"context"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

// serveUnsignedTokens starts an OAuth server for watcherUser, whose certificate no system trusts. Kafka's default validator
// accepts its tokens.
func serveUnsignedTokens(t *testing.T) *httptest.Server {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if id, secret, _ := r.BasicAuth(); id != watcherUser.name || secret != watcherUser.password {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		encode := base64.RawURLEncoding.EncodeToString
		claims := fmt.Appendf(nil, `{"sub":%q,"exp":%d}`, watcherUser.name, time.Now().Add(time.Hour).Unix())
		_, _ = fmt.Fprintf(w, `{"access_token":"%s.%s.","expires_in":3600}`, encode([]byte(`{"alg":"none"}`)), encode(claims))
	}))
	t.Cleanup(server.Close)
	return server
}

func (c *cluster) adminWithLogin(address string, login sasl.Mechanism) *kadm.Client {
	c.t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.SASL(login))
	c.must("create a client of Kafka", err)
	c.t.Cleanup(client.Close)
	return kadm.NewClient(client)
}

func TestLoginsWithTokens(t *testing.T) {
	c := newKRaft(t, 1)
	const (
		scramModule = "org.apache.kafka.common.security.scram.ScramLoginModule required"
		oauthModule = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"
	)
	secured := properties{
		"delegation.token.secret.key":                           "signs the tokens",
		"listener.security.protocol.map":                        "CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT,CLIENT:PLAINTEXT,EXTERNAL:SASL_PLAINTEXT",
		"listener.name.external.sasl.enabled.mechanisms":        "PLAIN,SCRAM-SHA-256,OAUTHBEARER",
		"listener.name.external.plain.sasl.jaas.config":         "org.apache.kafka.common.security.plain.PlainLoginModule required" + jaasAccounts(watcherUser) + ";",
		"listener.name.external.scram-sha-256.sasl.jaas.config": scramModule + ";",
		"listener.name.external.oauthbearer.sasl.jaas.config":   oauthModule + ";",
	}
	var external []string
	for _, b := range c.brokers {
		address := c.unusedAddress()
		external = append(external, address)
		b.overrides = merged(b.overrides, secured)
		b.overrides["listeners"] = fmt.Sprintf("INTERNAL://%s,CLIENT://%s,EXTERNAL://%s", b.internalAddress, b.address, address)
		b.overrides["advertised.listeners"] += ",EXTERNAL://" + address
	}
	c.controllers[0].overrides = merged(c.controllers[0].overrides, secured)
	c.startVoters()
	c.startAllBrokers()
	c.createInitialMetadata()
	c.createACLs(allow(watcherUser.name, kadm.OpDescribe).Topics("*"))
	watchWith := func(t *testing.T, wantCode int, login properties) result {
		client := merged(login, properties{"bootstrap.servers": external[0], "security.protocol": "SASL_PLAINTEXT"})
		return watchOnce(t, wantCode, "--command-config="+c.writeFile(filepath.Join(c.dir, "client.properties"), client.String()))
	}

	c.run("a delegation token", func(t *testing.T) {
		owner := c.adminWithLogin(external[0], plain.Auth{User: watcherUser.name, Pass: watcherUser.password}.AsMechanism())
		token, err := owner.CreateDelegationToken(t.Context(), kadm.CreateDelegationToken{})
		c.must("create a token", err)
		holder := user{token.TokenID, base64.StdEncoding.EncodeToString(token.HMAC)}
		c.await("the token on all brokers", func(ctx context.Context) (err error) {
			for _, address := range external {
				_, refusal := c.adminWithLogin(address, scram.Auth{User: holder.name, Pass: holder.password, IsToken: true}.AsSha256Mechanism()).BrokerMetadata(ctx)
				err = errors.Join(err, refusal)
			}
			return err
		})
		jaas := scramModule + jaasLogin(holder)
		watchWith(t, pass, properties{"sasl.mechanism": "SCRAM-SHA-256", "sasl.jaas.config": jaas + ` tokenauth="true";`})
		watchWith(t, unusable, properties{"sasl.mechanism": "SCRAM-SHA-256", "sasl.jaas.config": jaas + ";"})
	})
	c.run("OAUTHBEARER with an extension and its own truststore", func(t *testing.T) {
		server := serveUnsignedTokens(t)
		login := func(options string) properties {
			return properties{
				"sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.token.endpoint.url": server.URL,
				"sasl.jaas.config": fmt.Sprintf(`%s clientId=%q clientSecret=%q extension_logicalCluster="one"%s;`, oauthModule, watcherUser.name, watcherUser.password, options),
			}
		}
		watchWith(t, unusable, login("")).expectText(t, "ssl.truststore.location", "sasl.jaas.config")
		authority := c.writeFile(filepath.Join(c.dir, "tokens.pem"), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
		watchWith(t, pass, login(fmt.Sprintf(` ssl.truststore.type="PEM" ssl.truststore.location=%q`, authority)))
	})
}
