module github.com/stalemate-io/stalemate

go 1.26.0

require (
	github.com/KimMachineGun/automemlimit v1.0.2 // finds the memory of the machine and of its cgroup
	github.com/anishathalye/porcupine v1.3.1 // the reference checker, which confirms our engine's violations
	github.com/chromedp/cdproto v0.162.7 // tests: goes with chromedp
	github.com/chromedp/chromedp v0.25.0 // tests: opens reports in a real browser
	github.com/clipperhouse/displaywidth v0.11.0 // the columns that a text takes in a terminal, whatever the locale
	github.com/cockroachdb/datadriven v1.0.3 // tests: cases as text with expected output
	github.com/containerd/errdefs v1.0.0 // tells the errors of Docker's client apart
	github.com/creack/pty v1.1.24 // gives the instances of an election a terminal
	github.com/distribution/reference v0.6.0 // completes the names of images as Kubernetes does
	github.com/docker/go-connections v0.8.2 // reads the certificates of a Docker context
	github.com/go-logfmt/logfmt v0.6.1 // splits a line of logfmt
	github.com/go-zookeeper/zk v1.0.4 // the client for ZooKeeper
	github.com/gomodule/redigo v1.9.3 // the client for Redis; it does not retry
	github.com/google/go-cmp v0.7.0 // tests: readable differences
	github.com/hashicorp/yamux v0.1.2 // carries connections over a helper's input and output; MPL-2.0, used unchanged
	github.com/hbollon/go-edlib v1.8.0 // finds the name for "did you mean"
	github.com/jackc/pgx/v5 v5.14.1 // the client for PostgreSQL; only pgconn, since the rest would add 4 MB
	github.com/jba/templatecheck v0.7.1 // tests: checks the fields that templates use
	github.com/klauspost/compress v1.21.0 // zstd, and a faster gzip
	github.com/magiconair/properties v1.19.0 // reads the settings of Kafka's clients
	github.com/moby/moby/api v1.57.1 // the types of the Docker engine
	github.com/moby/moby/client v0.6.4 // the official client for the Docker engine
	github.com/nats-io/nats.go v1.56.0 // the client for NATS
	github.com/nats-io/nkeys v0.4.16 // checks files of credentials for NATS
	github.com/pavlo-v-chernykh/keystore-go/v4 v4.6.0 // reads the JKS stores of Kafka's clients
	github.com/santhosh-tekuri/jsonschema/v6 v6.0.3 // tests: validates real output against the schemas
	github.com/spf13/afero v1.16.1 // the interface of a node's files in inprocess
	github.com/spf13/cobra v1.10.2 // commands, help and completion
	github.com/spf13/pflag v1.1.0 // cobra's flags
	github.com/twmb/franz-go v1.22.5 // Kafka's producers, consumers and logins; reads of leaders avoid it, since it has a cache
	github.com/twmb/franz-go/pkg/kadm v1.20.1 // tests: a real admin client for the toys
	github.com/twmb/franz-go/pkg/kmsg v1.15.3 // encodes Kafka's requests and responses
	github.com/vishvananda/netlink v1.3.1 // sets up network namespaces and routes
	go.uber.org/goleak v1.3.0 // tests: finds leaked goroutines
	go.yaml.in/yaml/v3 v3.0.6 // reads YAML, with the line of every error
	golang.org/x/net v0.60.0 // proxies for downloads
	golang.org/x/oauth2 v0.38.0 // tokens for Kafka's OAUTHBEARER
	golang.org/x/sync v0.25.0 // groups of goroutines
	golang.org/x/sys v0.51.0 // signals and process attributes
	golang.org/x/term v0.49.0 // detects a terminal and its width
	golang.org/x/text v0.42.0 // UTF-16 and Latin-1
	golang.org/x/tools v0.49.0 // development: reads Go packages and their types
	pgregory.net/rapid v1.3.0 // tests: property tests that shrink; MPL-2.0
	software.sslmate.com/src/go-pkcs12 v0.8.0 // reads the PKCS#12 stores of Kafka's clients
)

require (
	github.com/Microsoft/go-winio v0.6.2 // indirect
	github.com/clipperhouse/uax29/v2 v2.7.0 // indirect
	github.com/containerd/errdefs/pkg v0.3.0 // indirect
	github.com/docker/go-units v0.5.0 // indirect
	github.com/felixge/httpsnoop v1.0.4 // indirect
	github.com/go-json-experiment/json v0.0.0-20260213210345-44df1a37e875 // indirect
	github.com/go-logr/logr v1.4.2 // indirect
	github.com/go-logr/stdr v1.2.2 // indirect
	github.com/google/safehtml v0.0.2 // indirect
	github.com/inconshreveable/mousetrap v1.1.0 // indirect
	github.com/jackc/pgpassfile v1.0.0 // indirect
	github.com/jackc/pgservicefile v0.0.0-20240606120523-5a60cdf6a761 // indirect
	github.com/moby/docker-image-spec v1.3.1 // indirect
	github.com/nats-io/nuid v1.0.1 // indirect
	github.com/opencontainers/go-digest v1.0.0 // indirect
	github.com/opencontainers/image-spec v1.1.1 // indirect
	github.com/pbnjay/memory v0.0.0-20210728143218-7b4eea64cf58 // indirect
	github.com/pierrec/lz4/v4 v4.1.34 // indirect
	github.com/pmezard/go-difflib v1.0.0 // indirect
	github.com/vishvananda/netns v0.0.5 // indirect
	go.opentelemetry.io/auto/sdk v1.1.0 // indirect
	go.opentelemetry.io/contrib/instrumentation/net/http/otelhttp v0.60.0 // indirect
	go.opentelemetry.io/otel v1.35.0 // indirect
	go.opentelemetry.io/otel/metric v1.35.0 // indirect
	go.opentelemetry.io/otel/trace v1.35.0 // indirect
	golang.org/x/crypto v0.57.0 // indirect
	golang.org/x/mod v0.41.0 // indirect
)
