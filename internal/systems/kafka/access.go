package kafka

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/text/bom"
)

// Access is how clients reach a cluster: with or without TLS, and as which user. The zero value
// is for a listener that requires neither.
type Access struct {
	// anyName is like tls, but does not check the name in a certificate.
	tls, anyName *tls.Config
	handshakes   *handshakeLimiter // with tls
	login        sasl.Mechanism
	site         systems.Site // if not nil, the brokers are in its containers
	// bootstrapServers is the value of the setting bootstrap.servers.
	bootstrapServers string
	// isForControllers is set for the controllers' listener, and hasOwnFile if the settings are not also the brokers'.
	isForControllers, hasOwnFile bool

	// These belong to one cluster: see Existing.connect.
	pace   brokerLatency
	shared *pool // nil if each client has its own connections
}

// secured reports whether a connection takes a handshake or a login.
func (a *Access) secured() bool { return a != nil && (a.tls != nil || a.login != nil) }

// ReadAccess reads the settings of a client from a file in the format of Kafka's own tools, and
// from key=value settings, which take precedence. The names may be those of Kafka or of
// librdkafka.
func ReadAccess(file string, settings []string) (*Access, error) {
	s := clientSettings{}
	if file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("--command-config: %w", err)
		}
		// Kafka's tools read this file as Latin-1, which is Java's default for properties.
		if err := s.parseProperties(bom.DecodeLatin1(text)); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	for _, setting := range settings {
		name, value, is := strings.Cut(setting, "=")
		if !is {
			return nil, fmt.Errorf("setting %q: expected key=value", abbreviateValue(setting))
		}
		s[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	if err := s.resolveVariables(); err != nil {
		return nil, err
	}
	return s.access()
}

// BootstrapServers returns the addresses in the setting bootstrap.servers, if there is one.
func (a *Access) BootstrapServers() (addresses []string) {
	for text := range strings.SplitSeq(a.bootstrapServers, ",") {
		_, address, hasProtocol := strings.Cut(text, "://")
		if !hasProtocol {
			address = text
		}
		if address = strings.TrimSpace(address); address != "" {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// ForControllers returns the same access for the listener of KRaft's controllers, so that advice names --controller-config.
// hasOwnFile says whether the settings come from that flag.
func (a *Access) ForControllers(hasOwnFile bool) *Access {
	marked := *a
	marked.isForControllers = true
	marked.hasOwnFile = hasOwnFile
	return &marked
}

// first returns the value of the first name that has one.
func (s clientSettings) first(names ...string) (value string) {
	for _, name := range names {
		value = cmp.Or(value, s[name])
	}
	return value
}

func (s clientSettings) access() (a *Access, err error) {
	a = &Access{handshakes: new(handshakeLimiter), bootstrapServers: s.first("bootstrap.servers", "metadata.broker.list")}
	protocol := strings.ToUpper(cmp.Or(s["security.protocol"], "PLAINTEXT"))
	switch protocol {
	case "PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL":
	default:
		return nil, fmt.Errorf("security.protocol=%s: expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL", abbreviateValue(protocol))
	}
	if strings.HasSuffix(protocol, "SSL") {
		if a.tls, a.anyName, err = s.tls(); err != nil {
			return nil, err
		}
	}
	if strings.HasPrefix(protocol, "SASL") {
		a.login, err = s.login()
	} else if s.first("sasl.mechanism", "sasl.mechanisms", "sasl.username", "sasl.jaas.config") != "" {
		err = fmt.Errorf("there are settings for a login, but security.protocol=%s has none: expected SASL_SSL or SASL_PLAINTEXT", protocol)
	}
	return a, err
}

// pem returns certificates or keys of a store that are set as text, or are in a file.
func (s clientSettings) pem(store string, texts, files []string) ([]byte, error) {
	if text := s.first(texts...); text != "" {
		return restorePEMLineBreaks(text), nil
	}
	for _, setting := range files {
		if strings.Contains(s[setting], "-----BEGIN") {
			return nil, fmt.Errorf("%s: expected the name of a file; PEM text belongs in %s", systems.Either(files), systems.Either(texts))
		}
		if s[setting] != "" {
			return s.readStoreAsPEM(store, setting)
		}
	}
	return nil, nil
}

// tls returns which certificates to trust, and which one to present: see Access.
func (s clientSettings) tls() (config, anyName *tls.Config, err error) {
	trusted, untrusted := s.pem(trustStore, []string{"ssl.truststore.certificates", "ssl.ca.pem"}, []string{"ssl.truststore.location", "ssl.ca.location"})
	var key []byte
	shown, err := s.pem(keyStore, []string{"ssl.keystore.certificate.chain", "ssl.certificate.pem"}, []string{"ssl.keystore.location", "ssl.certificate.location"})
	if err == nil {
		key, err = s.pem(keyStore, []string{"ssl.keystore.key", "ssl.key.pem"}, []string{"ssl.keystore.location", "ssl.key.location"})
	}
	if err := errors.Join(untrusted, err); err != nil {
		return nil, nil, err
	}
	mode := systems.VerifyCA
	if s["enable.ssl.certificate.verification"] == "false" {
		mode = systems.RequireTLS
	}
	if anyName, err = systems.TLSConfig(mode, trusted, shown, key); err != nil {
		return nil, nil, err
	}
	check, set := s["ssl.endpoint.identification.algorithm"]
	if mode == systems.RequireTLS || (set && (check == "" || check == "none")) {
		return anyName, anyName, nil
	}
	config, err = systems.TLSConfig(systems.VerifyFull, trusted, shown, key)
	return config, anyName, err
}

const oauthBearer = "OAUTHBEARER"

// mechanisms are the supported ones of SASL.
var mechanisms = []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", oauthBearer}

// login returns the mechanism and credentials to log in with.
func (s clientSettings) login() (sasl.Mechanism, error) {
	jaas, err := s.jaasOptions()
	if err != nil {
		return nil, err
	}
	user, password := cmp.Or(s["sasl.username"], jaas["username"]), cmp.Or(s["sasl.password"], jaas["password"])
	name := strings.ToUpper(cmp.Or(s.first("sasl.mechanism", "sasl.mechanisms"), "GSSAPI")) // Kafka's default
	if slices.Contains(mechanisms, name) && name != oauthBearer && user == "" {
		return nil, cmp.Or(s.refuseJavaClasses(), fmt.Errorf("sasl.mechanism=%s: expected a user in sasl.jaas.config or sasl.username", abbreviateValue(name)))
	}
	isDelegationToken := strings.EqualFold(jaas["tokenauth"], "true")
	switch name {
	case "PLAIN":
		return plain.Auth{User: user, Pass: password}.AsMechanism(), nil
	case "SCRAM-SHA-256":
		return scram.Auth{User: user, Pass: password, IsToken: isDelegationToken}.AsSha256Mechanism(), nil
	case "SCRAM-SHA-512":
		return scram.Auth{User: user, Pass: password, IsToken: isDelegationToken}.AsSha512Mechanism(), nil
	case oauthBearer:
		source, err := s.newTokenSource(jaas)
		if err != nil {
			return nil, err
		}
		return oauth.Oauth(source.get), nil
	}
	return nil, fmt.Errorf("sasl.mechanism=%s is not supported: expected %s", abbreviateValue(name), systems.Either(mechanisms))
}

// options returns the same for Kafka's usual clients, which get dialTime to connect.
func (a *Access) options(dialTime time.Duration) (all []kgo.Opt) {
	if a == nil {
		return []kgo.Opt{kgo.DialTimeout(dialTime)}
	}
	all = append(all, kgo.Dialer(func(ctx context.Context, _, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, dialTime)
		defer cancel()
		return a.connect(ctx, address)
	}))
	if a.login != nil {
		all = append(all, kgo.SASL(a.login))
	}
	return all
}

// within returns the same access to brokers that are in containers.
func (a Access) within(site systems.Site) *Access {
	a.site = site
	return &a
}

// nameless returns the same access to a broker whose name is not known yet. Its certificate is checked,
// but not the name in it.
func (a Access) nameless() *Access {
	a.tls = a.anyName
	return &a
}

// reachTime limits the handshake of TCP, whose attempts become ever rarer.
const reachTime = 10 * time.Second

// connect opens a connection to the address that a broker advertises. TLS checks that name, also if
// the connection takes another way into a container.
func (a *Access) connect(ctx context.Context, address string) (_ net.Conn, err error) {
	way := address
	if a.site != nil {
		if way, err = a.site.Reach(address); err != nil {
			return nil, err
		}
	}
	dialer := inflight.NewDialer(ctx)
	dialer.Timeout = reachTime
	conn, err := dialer.DialContext(ctx, "tcp", way)
	if err != nil || a.tls == nil {
		return conn, err
	}
	secure, err := a.startTLS(ctx, conn, address)
	if err != nil {
		_ = conn.Close() // the failure is already reported
		return nil, err
	}
	return secure, nil
}

// dial connects to a broker and logs in.
func (a *Access) dial(ctx context.Context, address string) (net.Conn, error) {
	if a == nil {
		conn, err := new(Access).connect(ctx, address)
		if err != nil {
			return nil, protocol.ErrUnreachable
		}
		return conn, nil
	}
	conn, err := a.connect(ctx, address)
	if err != nil {
		return nil, err
	}
	inTime := context.AfterFunc(ctx, func() { _ = conn.Close() })
	if a.tls != nil {
		// A broker refuses a client's certificate only after the handshake.
		_, err = exchange(conn, kmsg.NewPtrApiVersionsRequest())
	}
	if a.login != nil && err == nil {
		if err = a.authenticate(ctx, conn); err != nil {
			err = fmt.Errorf("login: %w", err)
		}
	}
	if !inTime() {
		return nil, ctx.Err()
	}
	if err != nil {
		_ = conn.Close() // the failure is already reported
		return nil, err
	}
	return conn, nil
}

// firstFrame is the maximum size of an answer, in bytes, while a connection is set
// up.
const firstFrame = 1 << 20

// exchange sends one request over a connection that is not yet used otherwise, and
// returns the answer.
func exchange(conn net.Conn, q kmsg.Request) (kmsg.Response, error) {
	if _, err := conn.Write(frameOf(q, watcherName)); err != nil {
		return nil, err
	}
	frame, err := protocol.ReadFrame(conn, firstFrame)
	if err != nil {
		return nil, err
	}
	return answerTo(q, frame)
}

// authenticate logs in over a new connection (KIP-152).
func (a *Access) authenticate(ctx context.Context, conn net.Conn) error {
	hello := kmsg.NewPtrSASLHandshakeRequest()
	hello.Version, hello.Mechanism = 1, a.login.Name()
	r, err := exchange(conn, hello)
	if err != nil {
		return err
	}
	if r := r.(*kmsg.SASLHandshakeResponse); r.ErrorCode != 0 {
		return fmt.Errorf("the broker supports %s, not %s", strings.Join(r.SupportedMechanisms, " or "), a.login.Name())
	}
	session, text, err := a.login.Authenticate(ctx, conn.RemoteAddr().String())
	for done := false; err == nil && (!done || len(text) > 0); {
		q := kmsg.NewPtrSASLAuthenticateRequest()
		q.SASLAuthBytes = text
		r, err = exchange(conn, q)
		if err != nil {
			return err
		}
		answer := r.(*kmsg.SASLAuthenticateResponse)
		if answer.ErrorCode != 0 {
			return loginError(answer)
		}
		if text = nil; !done {
			done, text, err = session.Challenge(answer.SASLAuthBytes)
		}
	}
	return err
}

// loginError returns why a step of a login has failed.
func loginError(answer *kmsg.SASLAuthenticateResponse) error {
	reason := kerr.TypedErrorForCode(answer.ErrorCode).Message
	if answer.ErrorMessage != nil {
		reason = cmp.Or(*answer.ErrorMessage, reason)
	}
	if answer.ErrorCode == kerr.SaslAuthenticationFailed.Code {
		return rejectedLoginError(reason)
	}
	return errors.New(reason)
}
