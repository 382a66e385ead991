// Package client is the Go client of edgerelay's HTTP API. It depends on the standard library only. A Client is safe
// for concurrent use and keeps no goroutines after a call; PublishLines documents one exception.
//
// A call that fails temporarily (lost connection, broken response, status 429, 502, 503 or 504) is retried, with the
// next server if there are several, and never takes effect twice. For this, every event has an id, which the client
// generates if necessary, and every other POST has an Idempotency-Key. The client respects Retry-After and ends a call
// when its context ends. It does not retry a change that the node rejects until an operator acts.
//
// Lists are iterators that fetch one page after the other:
//
//	for w, err := range c.ListWebhooks(ctx) {
//
// Response fields that this version does not know are ignored. Answer.Raw contains them.
package client

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync/atomic"
	"time"
)

// DefaultServer is the default address of a node.
const DefaultServer = "http://127.0.0.1:8080"

// Options configures a Client. With the zero value, it uses the node on this machine.
type Options struct {
	// Server is the URL of any node, or the URLs of several nodes separated by commas. The client uses one until it
	// fails, and then the next. Default: DefaultServer.
	Server string
	// Key is an API key. It may be empty if the node accepts local requests without a key.
	Key string
	// Tenant selects a tenant for an admin key. Other keys belong to one tenant.
	Tenant string
	// HTTP sends the requests. Default: a new client. Leave its Timeout at 0, because it would end a Stream. Calls are
	// limited by Timeout below.
	HTTP *http.Client
	// Timeout limits each try of a call. Default: 30 s.
	Timeout time.Duration
	// Retries is how often a failed call is retried, but each server gets a try. Default: 4 times, and in an outage
	// for 30 s. Negative: never.
	Retries int
	// Collect sends concurrent calls of Publish together in batch requests, which is faster if there are many. Each call
	// still gets its own result. A call waits only while other calls are in flight. It is sent alone if its context has
	// a value that the transport of HTTP reads, such as a trace.
	Collect bool
}

// Client sends requests to a node.
type Client struct {
	servers *servers
	key     string
	tenant  string
	http    *http.Client
	timeout time.Duration
	retries int
	// idle is how long a stream may be silent. Heartbeats count as data.
	idle time.Duration
	// collector is nil without Options.Collect.
	collector *collector
	// askFirstUntil is the Unix time until which a large body is sent only after the server has agreed. It is set when
	// a connection breaks, so that the next try gets a proxy's 413. Always asking would cost a round trip.
	askFirstUntil atomic.Int64
	// onEmptyPage is nil until OnEmptyPageWarning is called.
	onEmptyPage atomic.Pointer[func(Warning)]
	// onEmptyList is nil until OnEmptyList is called.
	onEmptyList atomic.Pointer[func(time.Time)]
}

// New returns a Client. It sends no request.
func New(opt Options) (*Client, error) {
	if strings.ContainsAny(opt.Key+opt.Tenant, "\r\n") {
		return nil, errors.New("the key and the tenant must be one line each")
	}
	urls, err := parseServers(cmp.Or(opt.Server, DefaultServer))
	if err != nil {
		return nil, err
	}
	c := &Client{
		servers: &servers{urls: urls}, key: opt.Key, tenant: opt.Tenant,
		http: opt.HTTP, timeout: opt.Timeout, retries: opt.Retries, idle: time.Minute,
	}
	if c.http == nil {
		c.http = &http.Client{Transport: defaultTransport()}
	}
	if c.timeout <= 0 {
		c.timeout = 30 * time.Second
	}
	if opt.Collect {
		c.collector = &collector{client: c}
	}
	return c, nil
}

func defaultTransport() http.RoundTripper {
	transport, ok := http.DefaultTransport.(*http.Transport)
	if !ok {
		return http.DefaultTransport // the program has replaced it, for example for tracing
	}

	// With Go's default of two idle connections, most concurrent calls would open a new one.
	transport = transport.Clone()
	transport.MaxIdleConns = 256
	transport.MaxIdleConnsPerHost = 256
	return transport
}

// nextServer matches a comma that starts another URL. Other commas may be part of a path.
var nextServer = regexp.MustCompile(`(?i)\s*,\s*(https?://)`)

func parseServers(list string) ([]string, error) {
	urls := strings.Split(nextServer.ReplaceAllString(list, "\n$1"), "\n")
	for i, server := range urls {
		u, err := url.Parse(server)
		switch {
		case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || strings.Contains(u.Host, ","):
			return nil, errors.New("the server must be a URL such as " + DefaultServer + ", or several separated by commas")
		case u.User != nil || u.RawQuery != "" || u.Fragment != "":
			return nil, errors.New("the server's URL must be scheme, host and path alone; a key goes into Options.Key")
		}
		urls[i] = strings.TrimRight(server, "/")
	}
	return urls, nil
}

// Answer has the metadata of a response. Every returned value contains it.
type Answer struct {
	// Raw is the value as the API sent it.
	Raw json.RawMessage
	// Warnings are about settings that are allowed but probably wrong, and about data that may be missing because nodes
	// are down. In a list, the first value of each page has them.
	Warnings []Warning
	// RequestID identifies the request. The node's log has it too.
	RequestID string
	// Date is the node's time, in seconds. It is zero if the response does not have it.
	Date time.Time
	// ETag is the version of a single resource, for IfMatch. It is empty in lists.
	ETag string
}

func (a *Answer) keep(from Answer) { *a = from }

// Warning is a hint about something that is allowed but probably wrong.
type Warning struct {
	Code    string `json:"code"`
	Message string `json:"message"`
	Field   string `json:"field,omitempty"`
}
