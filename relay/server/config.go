package server

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/internal/api"
	"github.com/omnisales/edgerelay/relay/server/datadir"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// Config has the settings of a node. They are the flags of `edgerelay serve`, and kong reads their names and defaults
// from the tags. Each flag is also an environment variable (EDGERELAY_…) and a key of the --config file.
type Config struct {
	DataDir           string `group:"Node and API" default:"./data" help:"Data directory."`
	HTTPAddr          string `group:"Node and API" name:"http-addr" default:"127.0.0.1:8080" help:"Address of the API and the admin UI. Anything but localhost needs --admin-key-file."`
	PublicURL         string `group:"Node and API" name:"public-url" placeholder:"URL" help:"Address under which people reach the admin UI and the customer portal, such as https://webhooks.example.com or https://example.com/hooks. Links in messages and to the portal begin with it. Must be the same on every node."`
	NodeID            string `group:"Node and API" help:"Name of this node. Default: the name stored in the data directory, else the one in --cluster-cert, else node-1, or with --join a name made from the address."`
	AdminKeyFile      string `group:"Node and API" type:"path" help:"File with the admin key (16 bytes or more). Without a key, the API is open to every user of this machine."`
	LostSecretKey     string `group:"Node and API" placeholder:"ID" help:"Id of a key of secret.key of which no copy is left. The node starts without it, and deliveries that need it wait."`
	TLSCert           string `group:"Node and API" name:"tls-cert" type:"path" help:"TLS certificate (PEM) of the API."`
	TLSKey            string `group:"Node and API" name:"tls-key" type:"path" help:"Private key (PEM) of --tls-cert."`
	MaxStreams        int    `group:"Node and API" default:"4096" help:"Maximum open event streams (GET /api/events/stream)."`
	inboundFlags      `embed:"" group:"Node and API"`
	loadBalancerFlags `embed:"" group:"Node and API"`

	MaxEventBytes  int                `group:"Events and storage" placeholder:"BYTES" help:"Maximum size of an event, up to 1048576, which is the default. If it is set, plugins may also return this much for small events."`
	StrictNumbers  bool               `group:"Events and storage" help:"Reject numbers that do not fit a 64-bit float exactly. By default they cause a warning."`
	Retention      userinput.Duration `group:"Events and storage" default:"7d" help:"How long events, delivery attempts and failed deliveries are kept, such as 7d or 36h. At least 1h."`
	RetentionBytes byteSize           `group:"Events and storage" placeholder:"SIZE" help:"Size that the data stays within, such as 500GB. At least 512MiB. Request logs, bodies of finished events and then whole finished events are deleted early, and failed deliveries last. Default: 60% of the disk."`
	CacheBytes     byteSize           `group:"Events and storage" placeholder:"SIZE" help:"Size up to which the cache of stored data grows with the data, such as 1GB. At most 40% of the memory is used. Default: up to a quarter of the memory."`
	MaxBacklog     int                `group:"Events and storage" default:"20000000" help:"Maximum waiting deliveries per partition, of all tenants together. One tenant can use at most half, and one customer a quarter. Beyond its share, publishing returns 429, except that a receiver that is down has its oldest deliveries turned into failures. The limit shrinks as the disk fills."`
	EvidenceBytes  int                `group:"Events and storage" default:"4096" help:"How many bytes of full details of successful attempts are logged per second and webhook. Beyond that, the log has the first 256 bytes of each response. Failures don't count toward it."`

	DefaultRetry    retrySchedule `group:"Deliveries" default:"guide" placeholder:"PRESET" help:"Retry schedule of webhooks that are created without one: ${presets}; or your own, such as max_retries=8,initial_delay_ms=5000,max_delay_ms=1800000,multiplier=3,jitter=0.1. The preset guide is the schedule of the shop platform OmniSales. Must be the same on every node."`
	MaxRetryAfter   time.Duration `group:"Deliveries" default:"24h" help:"Longest delay that a receiver can request with Retry-After (on 429 and 503), up to 24h."`
	MaxInFlight     int           `group:"Deliveries" placeholder:"N" help:"Maximum concurrent requests to receivers. Default: as many as memory, CPU cores and the limit of open files allow, such as 4096 with 2 GiB and 2 cores."`
	MaxInFlightHost int           `group:"Deliveries" name:"max-in-flight-per-host" default:"512" help:"Maximum concurrent requests of this node to one host."`
	DrainTimeout    time.Duration `group:"Deliveries" default:"25s" help:"How long to wait for requests in flight when the node stops."`

	RequireHTTPS              bool     `group:"Reaching receivers" name:"require-https" help:"Reject new unencrypted URLs also if their address is private."`
	AllowUnencrypted          bool     `group:"Reaching receivers" help:"Accept new http://, kafka:// and amqp:// URLs with public addresses. Their events and credentials cross the internet as plain text."`
	AllowRSAKeyExchange       bool     `group:"Reaching receivers" name:"allow-rsa-key-exchange" help:"Also reach old receivers whose TLS has only RSA key exchange. Anyone who later gets a receiver's private key can read recorded requests."`
	AllowDestinations         networks `group:"Reaching receivers" help:"Private networks that the tenants' webhooks may deliver to, such as 10.0.0.0/8,192.168.0.0/16. They are blocked by default."`
	AllowCustomerDestinations networks `group:"Reaching receivers" help:"Private networks that customers may enter as the address of their webhooks."`
	DNSServer                 []string `group:"Reaching receivers" name:"dns-server" placeholder:"HOST:PORT,…" help:"DNS servers for the hosts of webhooks. Default: the system's."`
	EgressProxy               string   `group:"Reaching receivers" placeholder:"URL" secret:"" help:"HTTP proxy for all deliveries: http://[user:password@]host:port. If it has a password, use the environment variable."`
	mailFlags                 `embed:"" group:"Reaching receivers"`
	EgressResolves            bool `group:"Reaching receivers" name:"egress-proxy-resolves" help:"Let the egress proxy resolve host names. It must refuse private addresses itself. It gets requests to http:// URLs without CONNECT, which Squid allows for port 443 only."`
	awsFlags                  `embed:"" group:"Reaching receivers"`

	signInFlags `embed:"" group:"Single sign-on"`

	clusterFlags `embed:"" group:"Cluster"`

	pluginLimits `embed:"" group:"Plugins"`

	LogFormat string   `group:"Logs and profiles" enum:"text,json" default:"text" help:"Format of the log: text or json."`
	LogLevel  logLevel `group:"Logs and profiles" default:"info" help:"Least severe level to log: debug, info, warn or error."`
	DebugAddr string   `group:"Logs and profiles" help:"Address for profiles (net/http/pprof), on localhost only."`

	OTLPEndpoint string `group:"Logs and profiles" name:"otlp-endpoint" placeholder:"URL" secret:"" help:"OpenTelemetry collector that gets traces (OTLP over HTTP), such as http://127.0.0.1:4318."`
}

// FlagVars has the variables that the tags of Config refer to.
var FlagVars = kong.Vars{"presets": retry.DescribePresets()}

func (c *Config) dir() datadir.Dir { return datadir.Dir(c.DataDir) }

// Check returns an error for flags that can't work, before anything is started.
func (c *Config) Check() error {
	if wrong := c.wrongFlags(); len(wrong) > 0 {
		return wrong[0]
	}
	return nil
}

// wrongFlags returns an error for each mistake in the flags that can be found without a look at files that they name.
func (c *Config) wrongFlags() (all []error) {
	span := retry.Schedule(c.DefaultRetry).Span()
	_, isServable := api.BasePath(c.PublicURL)
	for _, m := range slices.Concat([]flagMistake{
		{!hasPort(c.HTTPAddr), "--http-addr must be host:port, such as 127.0.0.1:8080"},
		{c.eventLimit() < 1024 || c.eventLimit() > relay.MaxEventBytes, "--max-event-bytes must be from 1024 to 1048576"},
		{c.MaxInFlight < 0 || c.MaxInFlightHost < 1, "--max-in-flight and --max-in-flight-per-host must be 1 or more"},
		{(c.TLSCert == "") != (c.TLSKey == ""), "--tls-cert and --tls-key must be used together"},
		{c.Retention < userinput.Duration(time.Hour), "--retention must be 1h or more"},
		{c.RetentionBytes != 0 && c.RetentionBytes < 512<<20, "--retention-bytes must be 512MiB or more: the log and waiting deliveries need space too"},
		{c.CacheBytes != 0 && c.CacheBytes < minCache, "--cache-bytes must be 24MiB or more"},
		{c.MaxBacklog < 1000, "--max-backlog must be 1000 or more"},
		{c.MaxRetryAfter < 0 || c.MaxRetryAfter > retry.MaxRetryAfter, "--max-retry-after must be from 0s to 24h"},
		{span > max(time.Duration(c.Retention), time.Hour), fmt.Sprintf("--default-retry lasts %s, but deliveries are kept for --retention %s only: shorten the schedule or lengthen the retention", span.Round(time.Minute), time.Duration(c.Retention))},
		{badHTTPURL(c.PublicURL) || !isServable, "--public-url must be a URL such as https://example.com/hooks; " +
			"its path may have only A-Z a-z 0-9 . _ ~ - and must not begin with " + strings.Join(api.ReservedPaths, ", ")},
		{badHTTPURL(c.OTLPEndpoint), "--otlp-endpoint must be a URL such as http://127.0.0.1:4318"},
		{c.NodeID != "" && !relay.ValidNodeID(c.NodeID), "--node-id must be 1 to 64 characters of A-Z a-z 0-9 . _ -"},
		{c.DebugAddr != "" && !loopback(c.DebugAddr), "--debug-addr must be a loopback address with a port: profiles contain secrets"},
		{hasPort(c.HTTPAddr) && !loopback(c.HTTPAddr) && c.lacksAdminKey(), "--http-addr " + c.HTTPAddr + adminKeyRequired},
	}, c.egressMistakes(), c.mailFlags.mistakes(), c.pluginLimits.mistakes(), c.clusterFlags.mistakes(),
		c.loadBalancerFlags.mistakes(), c.inboundFlags.mistakes(), c.awsFlags.mistakes(), c.signInMistakes()) {
		if m.made {
			all = append(all, userinput.Mistake(m.message))
		}
	}
	return all
}

// lacksAdminKey reports whether the node can't have an admin key: none is given, and no data directory has one. A node
// that joins others may get theirs.
func (c *Config) lacksAdminKey() bool {
	if c.AdminKeyFile != "" {
		return false
	}
	entries, err := os.ReadDir(c.DataDir)
	return errors.Is(err, os.ErrNotExist) || err == nil && len(entries) == 0 && len(c.Join) == 0
}

// flagMistake is a mistake in the flags of serve, and whether it was made.
type flagMistake struct {
	made    bool
	message string
}

func hasPort(address string) bool {
	_, _, err := net.SplitHostPort(address)
	return err == nil
}

// adminKeyRequired is the end of the error for a node that would be reachable from other machines without an admin key.
const adminKeyRequired = " is reachable from other machines, so an admin key is required: create one (head -c 32 /dev/urandom | base64 > admin.key) and pass --admin-key-file admin.key"

func loopback(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return false
	}
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// eventLimit returns the maximum size of an event. The flag has no default value, because only a limit that the
// operator has chosen applies to the output of plugins.
func (c *Config) eventLimit() int { return cmp.Or(c.MaxEventBytes, relay.MaxEventBytes) }
