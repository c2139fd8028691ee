package migrationtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"maps"
	"math/big"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// writeCertificate writes a certificate for localhost that signs itself. It returns the settings of a node or a client that
// shows and trusts it.
func (c *cluster) writeCertificate() (keyStore, trustStore properties) {
	c.t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	c.must("generate a key", err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "watcher"}, DNSNames: []string{"localhost"},
		NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	c.must("sign a certificate", err)
	encodedKey, err := x509.MarshalPKCS8PrivateKey(key)
	c.must("encode the key", err)
	public := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}))
	private := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encodedKey}))
	keyStore = properties{"ssl.keystore.type": "PEM", "ssl.keystore.location": c.writeFile(filepath.Join(c.dir, "key.pem"), private+public)}
	trustStore = properties{"ssl.truststore.type": "PEM", "ssl.truststore.location": c.writeFile(filepath.Join(c.dir, "ca.pem"), public)}
	return keyStore, trustStore
}

func merged(all ...properties) properties {
	result := properties{}
	for _, p := range all {
		maps.Copy(result, p)
	}
	return result
}

// The brokers want a password over TLS, and the controller a certificate.
func TestAdviceAboutLoginsWorksWhenItIsFollowed(t *testing.T) {
	c := newKRaft(t, 1)
	keyStore, trustStore := c.writeCertificate()
	const plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule required"
	secured := merged(keyStore, trustStore, properties{
		"listener.security.protocol.map":                 "CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT,CLIENT:PLAINTEXT,EXTERNAL:SASL_SSL,GUARDED:SSL",
		"listener.name.guarded.ssl.client.auth":          "required",
		"listener.name.external.sasl.enabled.mechanisms": "PLAIN",
		"listener.name.external.plain.sasl.jaas.config":  plainModule + jaasAccounts(watcherUser) + ";",
	})
	var external string
	for _, b := range c.brokers {
		external = c.unusedAddress()
		b.overrides = merged(b.overrides, secured)
		b.overrides["listeners"] = fmt.Sprintf("INTERNAL://%s,CLIENT://%s,EXTERNAL://%s", b.internalAddress, b.address, external)
		b.overrides["advertised.listeners"] += ",EXTERNAL://" + byHostName(external)
	}
	voter := c.controllers[0]
	guarded := c.unusedAddress()
	voter.overrides = merged(voter.overrides, secured, properties{
		"controller.listener.names": "CONTROLLER,GUARDED", "listeners": fmt.Sprintf("CONTROLLER://%s,GUARDED://%s", voter.address, guarded),
	})
	c.startVoters()
	c.startAllBrokers()
	c.createInitialMetadata()
	c.createACLs(allow(watcherUser.name, kadm.OpDescribe).Topics("*"))
	c.createACLs(allow(watcherUser.name, kadm.OpRead).Topics("*"))
	c.createACLs(allow(watcherUser.name, kadm.OpDescribe).Clusters())
	c.createACLs(allow("CN=watcher", kadm.OpClusterAction).Clusters())

	secret := c.writeFile(filepath.Join(c.dir, "secret.properties"), "password="+watcherUser.password)
	client := merged(trustStore, properties{
		"bootstrap.servers": byHostName(external), "security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN",
		"sasl.jaas.config": plainModule + jaasLogin(user{watcherUser.name, "${file:" + secret + ":password}"}) + ";",
		"config.providers": "file", "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
	})
	flags := []string{"--command-config=" + c.writeFile(filepath.Join(c.dir, "client.properties"), client.String())}
	with := func(more ...string) []string { return slices.Concat(flags, more) }
	r := watchOnce(t, pass, with("--all-metadata")...)
	r.expectReservations(t)
	r.expectText(t, "not checked: the topic configs, broker configs and quotas, because this user lacks the ACL DescribeConfigs")
	watchOnce(t, unusable, with("--addr="+external)...).expectText(t, "is not for the name 127.0.0.1, but for localhost")

	controllers := "--controllers=" + byHostName(guarded)
	watchOnce(t, unusable, with(controllers)...).expectText(t,
		"write into a new file for --controller-config:\n    security.protocol=SSL\n    ssl.truststore.location=", "ssl.keystore.location=")
	advised := merged(properties{"security.protocol": "SSL"}, trustStore, keyStore)
	flags = with(controllers, "--controller-config="+c.writeFile(filepath.Join(c.dir, "controller.properties"), advised.String()))
	watchOnce(t, pass, flags...).expectText(t, "the controllers' login lacks the ACL Describe on the cluster")
	c.createACLs(allow("CN=watcher", kadm.OpDescribe).Clusters())
	expectCleanPass(t, flags...)
}

// ZooKeeper has a second port with TLS, and offers SASL without requiring it.
func TestAdviceAboutZooKeeperWorksWhenItIsFollowed(t *testing.T) {
	c := start(t, options{})
	keyStore, trustStore := c.writeCertificate()
	encrypted := c.unusedAddress()
	host, port, err := net.SplitHostPort(encrypted)
	c.must("split the address", err)
	c.kill(c.zooKeeperServer)
	c.options.Secure = true // only for this launch, which then has accounts
	c.launch(c.zooKeeperServer, "org.apache.zookeeper.server.quorum.QuorumPeerMain", merged(c.zooKeeperProperties(), properties{
		"secureClientPortAddress": host, "secureClientPort": port, "serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory",
		"ssl.keyStore.location": keyStore["ssl.keystore.location"], "ssl.clientAuth": "none", "sessionRequireClientSASLAuth": "false",
	}))
	c.options.Secure = false
	awaitZnode[struct{}](c, "/controller")

	throughTLS := []string{c.addrFlag(), "--zookeeper=" + byHostName(encrypted) + c.znodePath(""), shortDelay}
	watchOnce(t, undecided, throughTLS...).expectText(t, "requires TLS, set --tls-ca")
	expectCleanPass(t, append(throughTLS, "--tls-ca="+trustStore["ssl.truststore.location"])...)

	const note = "ZooKeeper has refused the password of --user"
	for password, isRefused := range map[string]bool{"wrong": true, kafkaZooKeeperUser.password: false} {
		file := c.writeFile(filepath.Join(c.dir, "password"), password)
		r := watchOnce(t, pass, c.addrFlag(), c.zooKeeperFlag(), "--user="+kafkaZooKeeperUser.name, "--password-file="+file)
		if strings.Contains(r.printed, note) != isRefused {
			t.Errorf("the password is refused: %v, but the result is:\n%s", isRefused, r.printed)
		}
	}
}
