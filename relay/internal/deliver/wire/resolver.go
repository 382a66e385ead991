package wire

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

// NewTTLResolver returns Go's resolver with connections of our own to the given name servers (host:port), or to the
// system's if none are given. If a server does not answer, the next one is asked after dialStagger. A lookup can use
// the first addresses before both address families are answered.
func NewTTLResolver(servers ...string) *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
		h, _ := ctx.Value(dnsAnswersKey{}).(*dnsAnswers)
		if len(servers) > 0 {
			address = servers[0]
		}
		c, err := dial(ctx, network, address)
		udp, ok := c.(*net.UDPConn)
		if !ok || h == nil { // long answers are requested over TCP
			return c, err
		}
		return &query{UDPConn: udp, ctx: ctx, collected: h, address: address, servers: servers, replies: make(chan reply), closed: make(chan struct{})}, nil
	}}
}

// systemServers returns the system's name servers in the order in which Go's resolver asks them. It starts a lookup
// whose connections all fail, so no packet is sent. This way only Go's resolver interprets the system's configuration.
func systemServers(ctx context.Context) []string {
	var mu sync.Mutex
	var servers []string
	r := net.Resolver{PreferGo: true, Dial: func(_ context.Context, _, address string) (net.Conn, error) {
		mu.Lock()
		defer mu.Unlock()
		if !slices.Contains(servers, address) {
			servers = append(servers, address)
		}
		return nil, errors.New("not asked")
	}}
	_, _ = r.LookupNetIP(ctx, "ip4", "name-servers.invalid.")
	mu.Lock()
	defer mu.Unlock()
	return servers
}

const (
	// firstServerWait is how long a query waits for the first server after another one has answered that a name has no
	// address. Perhaps only the first server knows internal names.
	firstServerWait = 2 * dialStagger
	// resendAfter is after how many dialStaggers without an answer a query is sent to all servers again, because
	// packets can be lost.
	resendAfter = 4
)

// query is a connection to name servers for one question. Go's resolver writes the question, reads the answer and
// closes the connection.
type query struct {
	*net.UDPConn // to the first server
	ctx          context.Context
	collected    *dnsAnswers
	address      string   // of the first server
	servers      []string // nil for the system's servers

	message  []byte
	id       uint16
	question dnsmessage.Question

	untried    []string // servers that were not asked yet; only set once a second server is needed
	conns      []net.Conn
	unanswered int // number of conns without a reply
	replies    chan reply
	closed     chan struct{}
}

// reply is one server's answer, or the error that prevented it.
type reply struct {
	first   bool // of the first server
	err     error
	message []byte
	rcode   dnsmessage.RCode
	answers dnsmessage.Parser
	found   bool // answers contains addresses, or the answer is too long for UDP
}

// Write sends the question to the first server.
func (q *query) Write(b []byte) (int, error) {
	var p dnsmessage.Parser
	header, err := p.Start(b)
	if err != nil {
		return 0, err
	}
	if q.question, err = p.Question(); err != nil {
		return 0, err
	}
	q.id, q.message = header.ID, slices.Clone(b)
	q.ask(q.UDPConn)
	return len(b), nil
}

func (q *query) ask(server net.Conn) {
	first := len(q.conns) == 0
	q.conns = append(q.conns, server)
	q.unanswered++
	go func() {
		r := q.exchange(server)
		r.first = first
		select {
		case q.replies <- r:
		case <-q.closed:
		}
	}()
}

// askNext asks another server. It returns false if there is none.
func (q *query) askNext() bool {
	if len(q.conns) == 1 && q.untried == nil {
		if q.untried = slices.Clone(q.servers); len(q.untried) == 0 {
			q.untried = systemServers(q.ctx)
		}
		q.untried = slices.DeleteFunc(q.untried, func(s string) bool { return s == q.address })
	}
	for len(q.untried) > 0 {
		server := q.untried[0]
		q.untried = q.untried[1:]
		if c, err := (&net.Dialer{}).DialContext(q.ctx, "udp", server); err == nil {
			q.ask(c)
			return true
		}
	}
	return false
}

// exchange sends the question and waits for the matching answer.
func (q *query) exchange(server net.Conn) reply {
	if _, err := server.Write(q.message); err != nil {
		return reply{err: err}
	}
	b := make([]byte, 4096)
	for {
		n, err := server.Read(b)
		if err != nil {
			return reply{err: err}
		}
		var p dnsmessage.Parser
		header, err := p.Start(b[:n])
		if err != nil || !header.Response || header.ID != q.id {
			continue
		}
		asked, err := p.Question()
		if err != nil || asked.Type != q.question.Type || !strings.EqualFold(asked.Name.String(), q.question.Name.String()) || p.SkipAllQuestions() != nil {
			continue
		}
		found := header.RCode == dnsmessage.RCodeSuccess && (header.Truncated || hasAnswer(p, q.question.Type))
		return reply{message: b[:n], rcode: header.RCode, answers: p, found: found}
	}
}

func hasAnswer(p dnsmessage.Parser, wanted dnsmessage.Type) bool {
	for {
		h, err := p.AnswerHeader()
		if err != nil || h.Type == wanted {
			return err == nil
		}
		if p.SkipAnswer() != nil {
			return false
		}
	}
}

// Read returns the first answer with addresses. An answer without addresses counts if it comes from the first server.
// Other servers are asked if the first one does not answer or fails.
func (q *query) Read(b []byte) (int, error) {
	next, firstWait := time.NewTicker(dialStagger), time.NewTimer(firstServerWait)
	defer next.Stop()
	defer firstWait.Stop()
	firstGivenUp, silence := false, 0
	var negativeReply, failed *reply // an answer without addresses, and one with an error
	for {
		select {
		case r := <-q.replies:
			q.unanswered--
			negative := r.err == nil && (r.rcode == dnsmessage.RCodeSuccess || r.rcode == dnsmessage.RCodeNameError)
			switch {
			case r.found || negative && r.first:
				return q.deliver(b, &r)
			case negative:
				negativeReply = &r
			default:
				firstGivenUp = firstGivenUp || r.first
				if failed == nil || failed.err != nil {
					failed = &r
				}
				q.askNext()
			}
		case <-next.C:
			// A search domain without the name must not wait for a name server that ignores IPv6 queries.
			if _, denied := q.collected.denied.Load(q.question.Name); denied && q.question.Type == dnsmessage.TypeAAAA {
				return q.deny(b)
			}
			if !q.askNext() {
				silence++
			}
			if silence == resendAfter {
				silence = 0
				for _, c := range q.conns {
					_, _ = c.Write(q.message) // the goroutine in exchange gets the same error when it reads
				}
			}
		case <-firstWait.C:
			firstGivenUp = true
		case <-q.ctx.Done():
			return 0, q.ctx.Err()
		}
		switch {
		case negativeReply != nil && (firstGivenUp || q.unanswered == 0):
			return q.deliver(b, negativeReply)
		case q.unanswered == 0 && failed != nil:
			return q.deliver(b, failed)
		}
	}
}

// deliver returns a reply to Go's resolver and adds its content to the lookup.
func (q *query) deliver(b []byte, r *reply) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	if r.found {
		q.collected.add(&r.answers)
	}
	// A server that does not support AAAA may wrongly deny the whole name.
	if r.rcode == dnsmessage.RCodeNameError && q.question.Type == dnsmessage.TypeA {
		q.collected.denied.Store(q.question.Name, true)
	}
	return copy(b, r.message), nil
}

// deny returns an answer that the name does not exist.
func (q *query) deny(b []byte) (int, error) {
	m := dnsmessage.Message{
		Header:    dnsmessage.Header{ID: q.id, Response: true, RecursionAvailable: true, RCode: dnsmessage.RCodeNameError},
		Questions: []dnsmessage.Question{q.question},
	}
	packed, err := m.Pack()
	return copy(b, packed), err
}

// Close closes the connections to all servers that were asked.
func (q *query) Close() error {
	close(q.closed)
	for _, c := range q.conns[min(1, len(q.conns)):] {
		_ = c.Close()
	}
	return q.UDPConn.Close()
}
