package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// batches responds like a node. Each event's data contains the response that the event gets.
func batches() (func(r *http.Request) (*http.Response, error), *[][]string) {
	var sent [][]string
	seen := map[string]int{}
	return func(r *http.Request) (*http.Response, error) {
		var ids, results []string
		body, _ := io.ReadAll(r.Body)
		if len(body) > maxBatchBytes {
			return failure(413, "too_large")(r)
		}
		for line := range strings.Lines(string(body)) {
			var e struct {
				ID   string
				Data struct{ Fail []string }
			}
			if err := json.Unmarshal([]byte(line), &e); err != nil {
				results = append(results, `{"error":{"code":"invalid","message":"is not an event"}}`)
				continue
			}
			ids = append(ids, e.ID)
			if try := seen[e.ID]; try < len(e.Data.Fail) {
				results = append(results, fmt.Sprintf(`{"id":%q,"error":{"code":%q,"message":"m","field":"f"}}`, e.ID, e.Data.Fail[try]))
			} else {
				results = append(results, fmt.Sprintf(`{"id":%q,"event":"order.created","matched":%d,"duplicate":false}`, e.ID, try))
			}
			seen[e.ID]++
		}
		sent = append(sent, ids)
		return answer(202, `{"success":true,"data":[`+strings.Join(results, ",")+`]}`)(r)
	}, &sent
}

func batchClient(t *testing.T, handler func(r *http.Request) (*http.Response, error)) *Client {
	t.Helper()
	c, err := New(Options{Server: "http://node", Retries: 4, HTTP: &http.Client{Transport: transport(handler)}})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

type transport func(r *http.Request) (*http.Response, error)

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// Events that an overloaded node rejected are sent again. The results keep the order of the events.
func TestBatchRetriesRejectedEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler, sent := batches()
		c := batchClient(t, handler)
		results, err := c.PublishBatch(t.Context(), []NewEvent{
			{ID: "a", Event: "order.created", Data: struct{}{}},
			{ID: "b", Event: "order.created", Data: map[string]any{"fail": []string{"overloaded", "outcome_unknown"}}},
			{ID: "c", Event: "order.created", Data: map[string]any{"fail": []string{"id_conflict"}}},
			{ID: "d", Event: "order.created", Data: func() {}},
			{ID: "e", Event: "order.created", Data: map[string]any{"fail": []string{"unavailable"}}},
			{ID: "f", Event: "order.created", Data: map[string]any{"fail": []string{"overloaded", "overloaded", "overloaded", "overloaded", "overloaded"}}},
		})
		if got := fmt.Sprint(*sent); got != "[[a b c e f] [b e f] [b f] [f] [f]]" {
			t.Errorf("sent %s", got)
		}
		var ids, codes []string
		for _, r := range results {
			ids = append(ids, r.ID)
			if r.Err != nil {
				codes = append(codes, r.ID+" "+r.Err.Code+" "+r.Err.ID)
			}
		}
		if fmt.Sprint(ids) != "[a b c d e f]" || fmt.Sprint(codes) != "[c id_conflict c d invalid  f overloaded f]" {
			t.Errorf("results %v, errors %v", ids, codes)
		}
		b, ok := err.(*BatchError)
		if !ok || b.Failed != 3 || b.Of != 6 || b.First.Code != "id_conflict" || b.First.Field != "f" {
			t.Errorf("error %v", err)
		}
		if results[1].Matched != 2 || !strings.Contains(string(results[1].Raw), `"matched":2`) {
			t.Errorf("b got %+v", results[1])
		}
	})
}

func TestEventsOfACostlyBatchAreSentAgainWithoutUsingUpRetries(t *testing.T) {
	const refusal = `,{"error":{"code":"invalid","reason":"batch_too_costly","message":"m"}}`
	requests := 0
	acceptFirst := func(r *http.Request) (*http.Response, error) {
		requests++
		body, _ := io.ReadAll(r.Body)
		rest := strings.Repeat(refusal, strings.Count(string(body), "\n")-1)
		return answer(202, `{"success":true,"data":[{"matched":1}`+rest+`]}`)(r)
	}

	events := slices.Repeat([]NewEvent{{Event: "order.created", Data: struct{}{}}}, 10)
	if _, err := batchClient(t, acceptFirst).PublishBatch(t.Context(), events); err != nil || requests != len(events) {
		t.Errorf("%d requests, error %v", requests, err)
	}
}

func TestEventThatIsGivenUpIsNotOvertakenInALaterRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		event := func(id, key string, fail ...string) NewEvent {
			return NewEvent{ID: id, Event: "order.created", OrderingKey: key, Data: map[string]any{"fail": fail}}
		}
		events := []NewEvent{event("a", "busy", slices.Repeat([]string{"overloaded"}, 9)...), event("b", "bad", "invalid")}
		events = append(events, slices.Repeat([]NewEvent{event("", "")}, maxBatchEvents-2)...)
		events = append(events, event("c", "busy"), event("d", "bad"))

		var text bytes.Buffer
		for _, e := range events {
			json.NewEncoder(&text).Encode(e)
		}

		for name, publish := range map[string]func(*Client) []Result{
			"batch": func(c *Client) []Result {
				results, _ := c.PublishBatch(t.Context(), events)
				return results
			},
			"lines": func(c *Client) (results []Result) {
				c.PublishNDJSON(t.Context(), &text, func(l Line) { results = append(results, l.Result) })
				return results
			},
		} {
			handler, sent := batches()
			held := publish(batchClient(t, handler))[maxBatchEvents].Err
			if last := (*sent)[len(*sent)-1]; fmt.Sprint(last) != "[d]" || held.ID != "c" || !held.Temporary() {
				t.Errorf("%s: the last request has %v, and c has the error %v", name, last, held)
			}
		}
	})
}

// If a whole batch is rejected permanently, each of its events gets the error.
func TestRejectedBatchFailsEachEvent(t *testing.T) {
	c := batchClient(t, failure(403, "forbidden"))
	results, err := c.PublishBatch(t.Context(), []NewEvent{{Event: "order.created", Data: struct{}{}}, {ID: "b", Event: "order.created", Data: struct{}{}}})
	if len(results) != 2 || results[0].Err.Code != "forbidden" || results[1].Err.ID != "b" || !strings.HasPrefix(results[0].ID, "evt_") || err == nil {
		t.Errorf("%+v, %v", results, err)
	}
}

func TestLargeBatchIsSplit(t *testing.T) {
	handler, sent := batches()
	c := batchClient(t, handler)
	for name, b := range map[string]struct {
		events, bytes int
		want          string
	}{"by number": {2500, 10, "1000 1000 500"}, "by size": {12, 200_000, "5 5 2"}} {
		*sent = nil
		events := make([]NewEvent, b.events)
		for i := range events {
			events[i] = NewEvent{Event: "order.created", Data: map[string]string{"pad": strings.Repeat("x", b.bytes)}}
		}
		results, err := c.PublishBatch(t.Context(), events)
		var sizes []string
		for _, ids := range *sent {
			sizes = append(sizes, fmt.Sprint(len(ids)))
		}
		if got := strings.Join(sizes, " "); got != b.want || len(results) != b.events || err != nil {
			t.Errorf("%s: requests of %s, %d results, %v", name, got, len(results), err)
		}
	}
}

// Lines are sent as written, with an id if they have none.
func TestNDJSONLinesGetIDs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var bodies []string
		handler, _ := batches()
		c := batchClient(t, func(r *http.Request) (*http.Response, error) {
			body, _ := io.ReadAll(r.Body)
			bodies = append(bodies, string(body))
			r.Body = io.NopCloser(strings.NewReader(string(body)))
			return handler(r)
		})
		input := "\ufeff{\"id\":\"a\",\"event\":\"order.created\",\"data\":{\"n\":1.50}}\n\n  {\"event\":\"order.created\", \"data\":{\"n\":12345678901234567890}}\r\n\ufeff[1]\n{\"id\":\"a\n{}\n{\"id\":\"z\",\"data\":{\"fail\":[\"invalid\"]}}"
		var got []string
		if err := c.PublishNDJSON(t.Context(), strings.NewReader(input), func(l Line) {
			code := ""
			if l.Err != nil {
				code = l.Err.Code
			}
			got = append(got, fmt.Sprint(l.Number, " ", code))
			if l.Number == 3 && !strings.HasPrefix(l.ID, "evt_") {
				t.Errorf("line 3 has id %q", l.ID)
			}
		}); err != nil {
			t.Fatal(err)
		}
		if fmt.Sprint(got) != "[1  3  4 invalid 5 invalid 6  7 invalid]" {
			t.Errorf("lines %q", got)
		}
		lines := strings.Split(bodies[0], "\n")
		if len(bodies) != 1 || lines[0] != `{"id":"a","event":"order.created","data":{"n":1.50}}` || !strings.HasSuffix(lines[1], `","event":"order.created","data":{"n":12345678901234567890}}`) || !strings.HasPrefix(lines[1], `{"id":"evt_`) || len(lines[2]) != len(`{"id":"evt_"}`)+32 {
			t.Errorf("sent %q", bodies)
		}
	})
}

func TestNullIDIsReplaced(t *testing.T) {
	it := rawItem([]byte(`{"data":{"id":null,"a":1.50}, "id": null}`))
	if want := `{"data":{"id":null,"a":1.50},"id":"` + it.id + `"}`; it.id == "" || string(it.line) != want {
		t.Errorf("got %s", it.line)
	}
}

func TestLinesAreReadOneRequestAhead(t *testing.T) {
	for name, c := range map[string]struct{ lineBytes, perRequest int }{
		"short lines": {10, maxBatchEvents},
		"long lines":  {maxBatchBytes/10 - 100, 10},
	} {
		synctest.Test(t, func(t *testing.T) {
			handler, _ := batches()
			respond := make(chan struct{})
			client := batchClient(t, func(r *http.Request) (*http.Response, error) {
				<-respond
				return handler(r)
			})

			total := 5 * c.perRequest
			text := []byte(`{"text":"` + strings.Repeat("a", c.lineBytes) + `"}`)
			var read atomic.Int64
			lines := func(yield func(Line, error) bool) {
				for number := 1; number <= total && yield(Line{Number: number, Text: text}, nil); number++ {
					read.Add(1)
				}
			}

			go func() {
				synctest.Wait()
				if n := int(read.Load()); n < 2*c.perRequest || n > 2*c.perRequest+2 {
					t.Errorf("%s: %d were read during the first request of %d", name, n, c.perRequest)
				}
				close(respond)
			}()

			published := 0
			err := client.PublishLines(t.Context(), lines, func(Line) { published++ })
			if err != nil || published != total {
				t.Errorf("%s: %d of %d were published: %v", name, published, total, err)
			}
		})
	}
}

// A new line of a growing log is published immediately. While the log is silent, the end of the context ends the call.
func TestNDJSONIsSentAsItArrives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler, sent := batches()
		c := batchClient(t, handler)
		ctx, cancel := context.WithCancel(t.Context())
		log, writer := io.Pipe()
		published := make(chan int)
		ended := make(chan error)
		go func() {
			ended <- c.PublishNDJSON(ctx, log, func(l Line) { published <- l.Number })
		}()
		for i := range 3 {
			fmt.Fprintf(writer, "{\"id\":\"%d\"}\n", i+1)
			if n := <-published; n != i+1 {
				t.Errorf("line %d came after %d lines", n, i+1)
			}
		}
		if got := fmt.Sprint(*sent); got != "[[1] [2] [3]]" {
			t.Errorf("sent %s", got)
		}
		cancel()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			t.Errorf("ended with %v", err)
		}
		writer.Close()
	})
}

// If no node responds, the remaining lines are not tried, but all known results are reported.
func TestNDJSONStopsWithoutANode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler, _ := batches()
		requests := 0
		c := batchClient(t, func(r *http.Request) (*http.Response, error) {
			if requests++; requests > 2 {
				return lose(r)
			}
			return handler(r)
		})
		lines := strings.Repeat("{\"event\":\"order.created\",\"data\":{}}\n", 1500) + `{"id":"busy","event":"order.created","data":{"fail":["overloaded"]}}` + "\n"
		last, n := 0, 0
		err := c.PublishNDJSON(t.Context(), strings.NewReader(lines+strings.Repeat("{}\n", 5000)), func(l Line) { last, n = l.Number, n+1 })
		if e := asError(err); e == nil || e.Code != CodeUnreachable || requests != 2+4 || n != 1500 || last != 1500 {
			t.Errorf("%v after %d requests, %d lines, the last %d", err, requests, n, last)
		}
		requests = 2
		results, err := c.PublishBatch(t.Context(), make([]NewEvent, 3000))
		if len(results) != 3000 || results[2999].Err.Code != CodeUnreachable || results[2999].Err.ID == results[2998].Err.ID || requests != 7 || err == nil {
			t.Errorf("%d results, %v after %d requests", len(results), err, requests)
		}
	})
}
