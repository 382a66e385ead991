package source

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net/http"
	"os"
	"regexp"
	"runtime/debug"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Command runs a reader.
type Command struct {
	Postgres postgresCmd `cmd:"" help:"Publish the rows of an outbox table in PostgreSQL."`
	MySQL    mysqlCmd    `cmd:"" name:"mysql" help:"Publish the rows of an outbox table in MySQL or MariaDB."`
	Kafka    kafkaCmd    `cmd:"" help:"Publish the records of Kafka topics."`
}

// Help says what a reader is.
func (Command) Help() string {
	return `A reader runs beside the cluster until it is stopped. It waits while its source or the cluster is away, and loses nothing if it is killed. The source's address is in the environment variable ` + dsnVariable + `, or in the file of --dsn-file. Every node has the details at /docs/outbox.`
}

const dsnVariable = "EDGERELAY_SOURCE_DSN"

// readerFlags are the flags that all readers share.
type readerFlags struct {
	DSNFile     string `name:"dsn-file" env:"EDGERELAY_SOURCE_DSN_FILE" placeholder:"FILE" help:"File that has the source's address, instead of EDGERELAY_SOURCE_DSN."`
	MetricsAddr string `env:"EDGERELAY_SOURCE_METRICS_ADDR" placeholder:"ADDR" help:"Address on which to serve /metrics, such as 127.0.0.1:9464. Default: none."`
	LogFormat   string `enum:"text,json" default:"text" help:"Format of the log: text or json."`

	Servers  []string `group:"connection" name:"server" env:"EDGERELAY_SERVER" default:"${server}" placeholder:"URL" help:"URLs of nodes (${default}). If one fails, the next is used."`
	ServerCA string   `group:"connection" name:"server-ca" env:"EDGERELAY_SERVER_CA" type:"path" placeholder:"FILE" help:"CA certificates (PEM) to verify the nodes with, instead of the system's."`
	APIKey   string   `group:"connection" name:"api-key" env:"EDGERELAY_API_KEY" placeholder:"KEY" help:"API key with the role send. Prefer the environment variable."`
	Tenant   string   `group:"connection" env:"EDGERELAY_TENANT" placeholder:"NAME" help:"Tenant to publish for. Only for admin keys."`
}

// AfterApply refuses an empty or repeated --tenant, which would publish for another tenant.
func (*readerFlags) AfterApply(k *cli.Parsed) error { return cli.CheckSelection(k) }

var (
	// quotedAddress matches an address in quotes, as the settings of applications have it.
	quotedAddress = regexp.MustCompile(`^"(.*)"$|^'(.*)'$`)
	jdbcPrefix    = regexp.MustCompile(`^jdbc:(?:aws-wrapper:)?([\w:]+://)`)
	// loginParameter matches the parameters in which JDBC takes an @ without percent-encoding.
	loginParameter = regexp.MustCompile(`[?&](?:user|password)=[^&]*`)
)

// dsn returns the source's address. It may contain a password, so no error or log line may quote it.
func (f *readerFlags) dsn(example string) (string, error) {
	dsn := userinput.TrimString(os.Getenv(dsnVariable))
	if f.DSNFile != "" {
		text, err := userinput.ReadText(f.DSNFile)
		if err != nil && strings.ContainsAny(f.DSNFile, "@=") {
			return "", userinput.Mistake("--dsn-file must name a readable file; the address itself goes into " + dsnVariable)
		}
		if err != nil {
			return "", userinput.Mistake("--dsn-file: " + err.Error())
		}
		dsn = string(text)
	}
	dsn = quotedAddress.ReplaceAllString(dsn, "$1$2")
	dsn = jdbcPrefix.ReplaceAllString(dsn, "$1")
	if dsn == "" {
		return "", userinput.Mistake("the source's address is missing: put one such as " + example + " into " +
			dsnVariable + ", or into a file that --dsn-file names")
	}
	// Parsers take the rest of a password with such characters for a host or a database, which errors then name.
	_, rest, isURL := strings.Cut(dsn, "://")
	rest = loginParameter.ReplaceAllString(rest, "?")
	if end := strings.IndexAny(rest, "/?#"); isURL && end >= 0 && strings.Contains(rest[end:], "@") {
		return "", badDSN(example)
	}
	return dsn, nil
}

// badDSN returns the error for an address that can't be parsed. The parsers' own errors may quote the password.
func badDSN(example string) error {
	return userinput.Mistake("the source's address must be one line such as " + example +
		". In a user, a password or a parameter, write @ as %40, / as %2F, ? as %3F, # as %23 and % as %25")
}

func (f *readerFlags) logger(t *cli.Terminal) *slog.Logger {
	if f.LogFormat == "json" {
		return slog.New(slog.NewJSONHandler(t.Err, nil))
	}
	return slog.New(slog.NewTextHandler(t.Err, nil))
}

// run publishes the records of s until ctx ends, and closes s. It returns how many records were accepted.
func (f *readerFlags) run(ctx context.Context, s source, log *slog.Logger) (accepted int, err error) {
	defer s.close()
	if os.Getenv("GOMEMLIMIT") == "" { // by default, Go collects too often for small records and too late for large ones
		debug.SetMemoryLimit(40 << 20)
		debug.SetGCPercent(400)
	}
	l := &loop{source: s, publisher: &publisher{}, log: log, metrics: newMetrics(s)}
	l.sourceSide.name, l.clusterSide.name = "source", "cluster"
	if len(f.Servers) == 0 {
		f.Servers = []string{client.DefaultServer}
	}
	connection := cli.NodeFlags{ServerCA: f.ServerCA, APIKey: f.APIKey}
	transport, err := connection.Transport()
	if err != nil {
		return 0, err
	}
	transport.MaxIdleConnsPerHost = 1 + maxRecords/laneRecords
	for _, server := range f.Servers {
		connection.Server = strings.TrimSpace(server)
		node, err := connection.Client(f.Tenant, client.Options{Retries: -1, HTTP: &http.Client{Transport: transport}})
		if err != nil {
			return 0, userinput.Mistake(err.Error())
		}
		l.publisher.nodes = append(l.publisher.nodes, node)
	}
	if f.MetricsAddr != "" {
		url, stop, err := l.metrics.serve(f.MetricsAddr)
		if err != nil {
			return 0, err
		}
		defer stop()
		log.Info("serving metrics", "url", url)
	}
	if err = l.run(ctx); err != nil && f.LogFormat == "json" {
		log.Error("the reader cannot continue", "error", err)
	}
	return l.accepted, err
}

// tlsFlags are the flags of sources whose address has no standard way to name certificates.
type tlsFlags struct {
	TLSCA   string `name:"tls-ca" type:"path" placeholder:"FILE" help:"CA certificates (PEM) to verify the source with. Turns TLS on."`
	TLSCert string `name:"tls-cert" type:"path" placeholder:"FILE" and:"client-certificate" help:"Client certificate (PEM) for the source. Turns TLS on."`
	TLSKey  string `name:"tls-key" type:"path" placeholder:"FILE" and:"client-certificate" help:"Private key (PEM) of --tls-cert."`
}

// config returns nil if none of the flags is set.
func (f *tlsFlags) config() (config *tls.Config, err error) {
	if *f == (tlsFlags{}) {
		return nil, nil
	}
	config = &tls.Config{}
	if f.TLSCA != "" {
		if config.RootCAs, err = userinput.ReadPool("--tls-ca", f.TLSCA); err != nil {
			return nil, err
		}
	}
	if f.TLSCert != "" {
		config.Certificates = make([]tls.Certificate, 1)
		config.Certificates[0], err = userinput.ReadPair("--tls-cert", f.TLSCert, "--tls-key", f.TLSKey)
	}
	return config, err
}
