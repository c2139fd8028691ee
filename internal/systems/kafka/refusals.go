package kafka

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/driving/kafkacompare"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file turns a failed connection to a broker into advice for the user. If a client lacks TLS
// or a login, a Kafka listener just closes the connection without a reason. So this file probes the
// listener to find out what it requires, compares that with the client's settings, and says which
// lines to add to them. The probes never send a password.
//
// An Access has the client's TLS and login settings. A systems.DeniedError is a failure that a
// retry would not change, together with advice.

// listenerRequirements are what a listener requires of its clients.
type listenerRequirements struct {
	tls bool
	// needsOtherCertificate is set if the listener demands a client certificate, and the client has
	// none that it accepts. The fields below are unknown in that case.
	needsOtherCertificate bool
	mechanisms            []string // the SASL mechanisms; empty if it takes no login
	isController          bool     // it belongs to a KRaft controller, and serves no clients
}

var errControllerListener = errors.New("this is the listener of a controller")

// isControllerListener reports whether an ApiVersions response comes from a controller's listener,
// which supports no Produce requests.
func isControllerListener(supported *kmsg.ApiVersionsResponse) bool {
	return len(supported.ApiKeys) > 0 && kafkacompare.NewestVersion(supported, kmsg.Produce) < 0
}

// discoverRequirements probes a listener with TLS if the client uses TLS, and otherwise without. If
// that fails, it tries the opposite.
func (a *Access) discoverRequirements(ctx context.Context, address string) (listenerRequirements, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	r, err := a.probeRequirements(ctx, address, a.tls != nil)
	if err != nil {
		return a.probeRequirements(ctx, address, a.tls == nil)
	}
	return r, nil
}

// probeRequirements connects once without a login, and finds out what the listener requires. An
// error suggests that withTLS was the wrong choice.
func (a *Access) probeRequirements(ctx context.Context, address string, withTLS bool) (listenerRequirements, error) {
	r := listenerRequirements{tls: withTLS}
	anonymous := &Access{site: a.site, handshakes: new(handshakeLimiter)}
	askedForCertificate := false
	if withTLS {
		anonymous.tls = &tls.Config{
			InsecureSkipVerify: true, // safe, since the result only selects the advice
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
				askedForCertificate = true
				if a.hasCertificate() {
					return &a.tls.Certificates[0], nil
				}
				return new(tls.Certificate), nil
			},
		}
	}
	var supported kmsg.Response
	conn, err := anonymous.connect(ctx, address)
	if err == nil {
		defer conn.Close()
		defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })() // interrupts any read
		supported, err = exchange(conn, kmsg.NewPtrApiVersionsRequest())
	}
	// The listener asked for a certificate and then hung up, so it did not accept what it got.
	if err != nil && askedForCertificate && ctx.Err() == nil {
		r.needsOtherCertificate = true
		return r, nil
	}
	if err != nil {
		return r, err
	}
	r.isController = isControllerListener(supported.(*kmsg.ApiVersionsResponse))
	// Request a mechanism that does not exist. The refusal lists the supported ones.
	hello, err := exchange(conn, &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "WHICH"})
	if err != nil {
		return r, err
	}
	if hello := hello.(*kmsg.SASLHandshakeResponse); hello.ErrorCode == kerr.UnsupportedSaslMechanism.Code {
		r.mechanisms = hello.SupportedMechanisms
	}
	return r, nil
}

func (a *Access) hasCertificate() bool { return a.tls != nil && len(a.tls.Certificates) > 0 }

// explainBrokerFailure takes the error of the first request to a broker's listener. If the client's
// settings are the cause, it returns a systems.DeniedError with advice instead.
func (a *Access) explainBrokerFailure(ctx context.Context, address string, err error) error {
	const allowController = false
	return a.explainFailure(ctx, address, err, allowController)
}

// explainFailure is like explainBrokerFailure. If allowController is set, it is no error that the
// listener belongs to a controller. Timeouts and failures to dial are returned unchanged.
func (a *Access) explainFailure(ctx context.Context, address string, err error, allowController bool) error {
	netErr, _ := errors.AsType[*net.OpError](err)
	isUnreachable := errors.Is(err, protocol.ErrTimeout) || (netErr != nil && netErr.Op == "dial")
	if a == nil || ctx.Err() != nil || isUnreachable {
		return err
	}
	r, probeErr := a.discoverRequirements(ctx, address)
	if probeErr == nil && r.isController && !allowController {
		return errControllerListener
	}
	// Look for the cause in the order in which a connection is set up: the client has rejected the
	// broker's certificate, the client's settings do not fit the listener, or the broker has
	// rejected the login.
	refusal := a.explainCertificate(err)
	if refusal == nil && probeErr == nil {
		refusal = a.checkRequirements(r)
	}
	// The listener hung up before the probe could ask anything, so it may be a controller's.
	if refusal != nil && r.needsOtherCertificate {
		return unknownListenerError{refusal}
	}
	if refusal != nil {
		return refusal
	}
	if rejected, ok := errors.AsType[rejectedLoginError](err); ok {
		return a.explainLogin(rejected)
	}
	if errors.Is(err, protocol.ErrReset) {
		return errors.New("the connection ended without an answer")
	}
	return err
}

// explainCertificate returns a systems.DeniedError with advice if err says that the client rejected
// the broker's certificate. Otherwise it returns nil.
func (a *Access) explainCertificate(err error) error {
	if failure, ok := errors.AsType[tokenServerError](err); ok && failure.hasUnknownAuthority {
		return &systems.DeniedError{
			Err:    errors.New("the token server's TLS certificate is from an authority that the client does not trust"),
			Advice: `add ssl.truststore.location="PEM_JKS_OR_P12_FILE" to the options in ` + jaasConfig + ", with the file of that authority",
		}
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return &systems.DeniedError{
			Err:    errors.New("the broker's TLS certificate is from an authority that the client does not trust"),
			Advice: a.configAdvice(trustLines, "with the file of that authority"),
		}
	}
	if name, ok := errors.AsType[x509.HostnameError](err); ok {
		return &systems.DeniedError{
			Err:    fmt.Errorf("the broker's TLS certificate is not for the name %s, but for %s", name.Host, namesInCertificate(name.Certificate)),
			Advice: "use a name that the certificate has, or " + a.configAdvice([]string{"ssl.endpoint.identification.algorithm="}, "which skips the check of the name"),
		}
	}
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok {
		return &systems.DeniedError{Err: fmt.Errorf("the broker's TLS certificate is not valid: %w", invalid), Advice: "the broker needs another"}
	}
	return nil
}

func namesInCertificate(certificate *x509.Certificate) string {
	names := slices.Clone(certificate.DNSNames)
	for _, address := range certificate.IPAddresses {
		names = append(names, address.String())
	}
	if names == nil {
		return "no name at all, since it has no subjectAltName"
	}
	return english.List(names)
}

// rejectedLoginError is the reason that a broker, or an OAuth token endpoint, gives for refusing
// the client's credentials.
type rejectedLoginError string

func (r rejectedLoginError) Error() string { return string(r) }

func (a *Access) explainLogin(reason rejectedLoginError) error {
	if a.login.Name() == oauthBearer {
		return &systems.DeniedError{
			Err:    fmt.Errorf("the login with %s is refused (%w)", oauthBearer, reason),
			Advice: "check the client's id, secret, scope and extensions in " + a.settingsFile(),
		}
	}
	return &systems.DeniedError{
		Err:    fmt.Errorf("the password or the user is wrong (%w)", reason),
		Advice: a.configAdvice(loginLines(a.login.Name())[1:], "with a user of the cluster and its password"),
	}
}

// settingsMismatchError says that a listener is meant for clients with other security settings.
type settingsMismatchError string

func (m settingsMismatchError) Error() string      { return string(m) }
func (settingsMismatchError) Is(target error) bool { return target == systems.ErrOtherClients }

// unknownListenerError wraps a refusal that came before any response. The listener may then belong
// to a controller, and not be meant for clients at all.
type unknownListenerError struct{ error }

func (u unknownListenerError) Unwrap() error      { return u.error }
func (unknownListenerError) Is(target error) bool { return target == systems.ErrUnknownPort }

// checkRequirements returns nil if the client's settings meet the listener's requirements.
// Otherwise it returns a systems.DeniedError whose advice has the lines to put into the settings.
func (a *Access) checkRequirements(r listenerRequirements) error {
	var needs, lines []string // what the client lacks, in words, and the settings that would add it
	if r.tls && a.tls == nil {
		needs = append(needs, "TLS")
	}
	if r.tls && (a.tls == nil || a.needsOwnFile()) {
		lines = append(lines, trustLines...)
	}
	if r.needsOtherCertificate && a.hasCertificate() {
		return &systems.DeniedError{
			Err:    errors.New("the listener does not accept the client's TLS certificate"),
			Advice: a.configAdvice(keyLines, "with a certificate from an authority that the broker trusts"),
		}
	}
	if r.needsOtherCertificate {
		needs = append(needs, "a client certificate")
		lines = append(lines, keyLines...)
	}
	// Without an accepted certificate the probe could not learn the mechanisms, so assume that the
	// client is right about needing a login, unless that login is meant for the brokers.
	withLogin := len(r.mechanisms) > 0 || (r.needsOtherCertificate && a.login != nil && !a.needsOwnFile())
	hasAcceptedMechanism := a.login != nil && slices.Contains(r.mechanisms, a.login.Name())
	if len(r.mechanisms) > 0 && !hasAcceptedMechanism {
		needs = append(needs, "a SASL login with "+systems.Either(r.mechanisms))
		// Suggest the first of the mechanisms that this program supports which the listener offers.
		i := slices.IndexFunc(mechanisms, func(name string) bool { return slices.Contains(r.mechanisms, name) })
		if i < 0 {
			return &systems.DeniedError{
				Err:    settingsMismatchError("the listener needs " + strings.Join(needs, " and ") + ", which is not supported"),
				Advice: "use a listener with " + systems.Either(mechanisms),
			}
		}
		lines = append(lines, loginLines(mechanisms[i])...)
	}
	// Report what the client lacks. If it lacks nothing, it may have a login or TLS that the
	// listener does not want.
	var cause settingsMismatchError
	closing := "and fill in the words in capitals"
	switch {
	case needs != nil:
		cause = settingsMismatchError("the listener needs " + strings.Join(needs, " and "))
	case !withLogin && a.login != nil:
		cause = "the listener takes no SASL login"
		closing = "and remove the settings that begin with sasl"
	case !r.tls && a.tls != nil:
		cause = "the listener does not use TLS"
		closing = "or use another listener"
	default:
		return nil
	}
	if a.needsOwnFile() {
		closing = "and leave the file of --command-config as it is"
	}
	lines = slices.Insert(lines, 0, "security.protocol="+securityProtocol(r.tls, withLogin))
	return &systems.DeniedError{Err: cause, Advice: a.configAdvice(lines, closing)}
}

// securityProtocol returns the value of security.protocol for a combination of TLS and SASL.
func securityProtocol(withTLS, withLogin bool) string {
	name := "PLAINTEXT"
	if withTLS {
		name = "SSL"
	}
	if withLogin {
		return "SASL_" + name
	}
	return name
}

var (
	trustLines = []string{"ssl.truststore.location=PEM_JKS_OR_P12_FILE", "ssl.truststore.password=PASSWORD_IF_ANY"}
	keyLines   = []string{"ssl.keystore.location=PEM_JKS_OR_P12_FILE", "ssl.keystore.password=PASSWORD_IF_ANY"}
)

// loginLines returns example settings for a login with a SASL mechanism. The first line sets the
// mechanism.
func loginLines(mechanism string) []string {
	const modules = jaasConfig + "=org.apache.kafka.common.security."
	lines := []string{"sasl.mechanism=" + mechanism}
	switch mechanism {
	case oauthBearer:
		return append(lines, "sasl.oauthbearer.token.endpoint.url=URL", modules+`oauthbearer.OAuthBearerLoginModule required clientId="ID" clientSecret="SECRET";`)
	case "PLAIN":
		return append(lines, modules+`plain.PlainLoginModule required username="USER" password="PASSWORD";`)
	}
	return append(lines, modules+`scram.ScramLoginModule required username="USER" password="PASSWORD";`)
}

// needsOwnFile reports whether the controllers are asked with the brokers' settings, which must not change for their sake.
func (a *Access) needsOwnFile() bool { return a.isForControllers && !a.hasOwnFile }

func (a *Access) settingsFile() string {
	switch {
	case a.needsOwnFile():
		return "a new file for --controller-config"
	case a.isForControllers:
		return "the file of --controller-config"
	}
	return "the file of --command-config"
}

// configAdvice returns the advice to add some lines to the client's settings. closing ends the
// sentence.
func (a *Access) configAdvice(lines []string, closing string) string {
	return "write into " + a.settingsFile() + ":\n    " + strings.Join(lines, "\n    ") + "\n" + closing
}
