package bench

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"
	"golang.org/x/sync/errgroup"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/poll"
)

// seederConns is the number of connections of a seeder.
const seederConns = 64

// Seeder fills a node over many connections.
type Seeder struct {
	Node   *child.Process
	Client *fasthttp.HostClient
}

// NewSeeder returns a seeder of a running node.
func NewSeeder(node *child.Process) *Seeder {
	return &Seeder{Node: node, Client: &fasthttp.HostClient{Addr: strings.TrimPrefix(node.URL, "http://"), MaxConns: seederConns, ReadTimeout: time.Minute}}
}

// Parallel calls do with 0 to n-1, distributed over the connections.
func (s *Seeder) Parallel(n int, do func(i int) error) error {
	var next atomic.Int64
	return Parallel(seederConns, func(int) error {
		for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
			if err := do(i); err != nil {
				return err
			}
		}
		return nil
	})
}

// Parallel calls do with 0 to n-1 at the same time. It returns the first error when all calls have ended.
func Parallel(n int, do func(i int) error) error {
	var working errgroup.Group
	for i := range n {
		working.Go(func() error { return do(i) })
	}
	return working.Wait()
}

// Publish publishes n events in requests of 500. event returns the JSON of each event.
func (s *Seeder) Publish(n int, event func(i int) string) error {
	const batch = 500
	return s.Parallel((n+batch-1)/batch, func(b int) error {
		var events []string
		for i := b * batch; i < min(n, (b+1)*batch); i++ {
			events = append(events, event(i))
		}
		_, err := s.Post("/api/events/batch", []byte("["+strings.Join(events, ",")+"]"))
		return err
	})
}

// Post sends a request, and repeats it while the node answers that it is overloaded.
func (s *Seeder) Post(path string, body []byte) ([]byte, error) {
	req, resp := fasthttp.AcquireRequest(), fasthttp.AcquireResponse()
	req.SetRequestURI(s.Node.URL + path)
	req.Header.SetMethod("POST")
	req.Header.SetContentType("application/json")
	req.SetBody(body)
	for {
		if err := s.Client.Do(req, resp); err != nil {
			return nil, err
		}
		switch code := resp.StatusCode(); {
		case code == http.StatusTooManyRequests || code == http.StatusServiceUnavailable:
			time.Sleep(10 * time.Millisecond)
		case code >= 300:
			return nil, fmt.Errorf("%d: %s", code, resp.Body())
		default:
			return resp.Body(), nil
		}
	}
}

// WaitUntilAttempted waits until the metrics show that every delivery was attempted.
func (s *Seeder) WaitUntilAttempted(ctx context.Context, deliveries int) error {
	return poll.Until(ctx, func() (bool, error) {
		all, err := ReadMetrics(ctx, s.Node)
		attempts := 0.0
		for series, value := range all {
			if strings.HasPrefix(series, "edgerelay_attempts_total") {
				attempts += value
			}
		}
		return int(attempts) >= deliveries, err
	})
}
