package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
)

// listsCmd measures how fast the API's lists respond when much data is stored. It requests the first page and one in
// the middle of each list.
type listsCmd struct {
	Events   int    `default:"1000000" help:"Events stored. Each goes to one webhook: one in ten to the first, and one in ten to the second, whose receiver fails."`
	Webhooks int    `default:"100000" help:"Number of webhooks. Each has its own channel."`
	Asked    int    `default:"200" help:"Requests per run."`
	DataDir  string `help:"Data directory. It is deleted at the end. Default: a temporary directory."`
}

// Run fills a node and measures each list.
func (c *listsCmd) Run(ctx context.Context) error {
	b, err := bench.NewRunner(ctx, &bench.Command{DataDir: c.DataDir})
	if err != nil {
		return err
	}
	defer b.Close()
	nodes, err := b.Start(ctx)
	if err != nil {
		return err
	}
	defer bench.Remove(nodes)
	f := &listMeter{Seeder: bench.NewSeeder(nodes.Nodes[0])}
	if err := f.webhooks(c.Webhooks, b.Receiver.URL); err != nil {
		return fmt.Errorf("create webhooks: %w", err)
	}
	if err := f.events(c.Events, c.Webhooks); err != nil {
		return fmt.Errorf("publish: %w", err)
	}
	if err := f.WaitUntilAttempted(ctx, c.Events); err != nil {
		return err
	}
	fmt.Printf("%d events, %d webhooks\n\n| list | first page: p50 | p99 | middle page: p50 | p99 |\n| --- | ---: | ---: | ---: | ---: |\n", c.Events, c.Webhooks)
	hot, failing := f.ids[0], f.ids[1]
	first, early, err := f.oldest("/api/webhooks/" + hot + "/logs")
	if err != nil {
		return err
	}
	f.shown = strings.NewReplacer(hot, "{busy}", failing, "{failing}", f.ids[len(f.ids)-1], "{quiet}", first, "{oldest}", early, "{early}")
	for _, path := range []string{
		"/api/webhooks", "/api/webhooks?text=webhook+777", "/api/webhooks?status=disabled", "/api/webhooks/" + hot + "/logs?text=john", "/api/webhooks/" + hot + "/logs?text=nowhere", "/api/webhooks/" + hot + "/logs", "/api/webhooks/" + hot + "/logs?status=succeeded&response_code=200", "/api/webhooks/" + hot + "/logs?status=failed",
		"/api/webhooks/" + hot + "/logs?until=" + early, "/api/webhooks/" + hot + "/logs?event_id=" + first, "/api/webhooks/" + failing + "/replay",
		"/api/audit", "/api/events", "/api/events?event=customer.deleted", "/api/events?webhook_id=" + hot, "/api/events?webhook_id=" + f.ids[len(f.ids)-1], "/api/events?status=dead", "/api/events?status=succeeded&event=order.created",
	} {
		if err := f.measure(path, c.Asked); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return nil
}

// listMeter fills a node and measures its lists.
type listMeter struct {
	*bench.Seeder
	ids   []string // of the webhooks
	shown *strings.Replacer
}

// webhooks creates n webhooks. The receiver of the second fails nine attempts in ten. If all of them failed, the circuit
// breaker would prevent most attempts.
func (l *listMeter) webhooks(n int, receiver string) error {
	l.ids = make([]string, n)
	return l.Parallel(n, func(i int) error {
		path := "/any"
		if i == 1 {
			path = "/poor"
		}
		body := fmt.Appendf(nil, `{"name":"webhook %d","url":"%s%s","events":["*"],"channels":["c%d"],"max_retries":1}`, i, receiver, path, i)
		answer, err := l.Post("/api/webhooks", body)
		if err != nil {
			return err
		}
		var made struct{ Data struct{ ID string } }
		err = json.Unmarshal(answer, &made)
		l.ids[i] = made.Data.ID
		return err
	})
}

// events publishes events. One event in a thousand has a rare type.
func (l *listMeter) events(n, webhooks int) error {
	sample, _ := catalogue.BuiltIn("order.created")
	return l.Publish(n, func(i int) string {
		name, to := "order.created", i%webhooks
		if i%1000 == 999 {
			name = "customer.deleted"
		}
		if r := i % 10; r < 2 {
			to = r
		}
		return fmt.Sprintf(`{"event":"%s","data":%s,"channels":["c%d"]}`, name, sample.Sample, to)
	})
}

// measure prints the latency of a list's first page and of one in its middle.
func (l *listMeter) measure(path string, asked int) error {
	first, err := l.latencies(path, asked)
	if err != nil {
		return err
	}
	cursors, err := l.cursors(path)
	if err != nil {
		return err
	}
	middle, err := l.latencies(withQuery(path, "cursor", cursors[len(cursors)/2]), asked)
	if err != nil {
		return err
	}
	fmt.Printf("| `GET %s` | %.1f ms | %.1f ms | %.1f ms | %.1f ms |\n", l.shown.Replace(path), quantile(first, 0.5), quantile(first, 0.99), quantile(middle, 0.5), quantile(middle, 0.99))
	return nil
}

func withQuery(path, name, value string) string {
	mark := "?"
	if strings.Contains(path, "?") {
		mark = "&"
	}
	return path + mark + name + "=" + url.QueryEscape(value)
}

func quantile(sorted []time.Duration, q float64) float64 {
	return float64(sorted[int(q*float64(len(sorted)-1))].Microseconds()) / 1000
}

// latencies returns the sorted latencies of sequential requests.
func (l *listMeter) latencies(path string, asked int) ([]time.Duration, error) {
	took := make([]time.Duration, asked)
	for i := range took {
		before := time.Now()
		if _, _, err := l.page(path); err != nil {
			return nil, err
		}
		took[i] = time.Since(before)
	}
	slices.Sort(took)
	return took, nil
}

// oldest returns the event id and the time of the last attempt in a log, as query parameters.
func (l *listMeter) oldest(log string) (event, at string, err error) {
	cursors, err := l.cursors(log)
	if err != nil {
		return "", "", err
	}
	rows, _, err := l.page(withQuery(withQuery(log, "limit", "200"), "cursor", cursors[len(cursors)-1]))
	if err != nil {
		return "", "", err
	}
	var a struct {
		EventID   string    `json:"event_id"`
		CreatedAt time.Time `json:"created_at"`
	}
	err = json.Unmarshal(rows[len(rows)-1], &a)
	return a.EventID, strconv.FormatInt(a.CreatedAt.Unix()+1, 10), err
}

// cursors reads a list to its end and returns the cursor of each page. The first page has the cursor "".
func (l *listMeter) cursors(path string) (cursors []string, err error) {
	cursors = []string{""}
	for {
		_, next, err := l.page(withQuery(withQuery(path, "limit", "200"), "cursor", cursors[len(cursors)-1]))
		if err != nil || next == "" {
			return cursors, err
		}
		cursors = append(cursors, next)
	}
}

func (l *listMeter) page(path string) (rows []json.RawMessage, next string, err error) {
	status, body, err := l.Client.Get(nil, l.Node.URL+path)
	if err != nil {
		return nil, "", err
	}
	var page struct {
		Data []json.RawMessage
		Next string `json:"next_cursor"` // "" at the end
	}
	if err := json.Unmarshal(body, &page); err != nil || status != http.StatusOK {
		return nil, "", errors.Join(fmt.Errorf("%d: %.200s", status, body), err)
	}
	return page.Data, page.Next, nil
}
