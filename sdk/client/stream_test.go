package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// silence is a body that contains some data and then blocks.
type silence struct {
	io.Reader
	ctx context.Context
}

func (s silence) Read(b []byte) (int, error) {
	if n, _ := s.Reader.Read(b); n > 0 {
		return n, nil
	}
	<-s.ctx.Done()
	return 0, s.ctx.Err()
}

func hang(text string) func(r *http.Request) (*http.Response, error) {
	return func(r *http.Request) (*http.Response, error) {
		resp, err := answer(200, "")(r)
		resp.Body = io.NopCloser(silence{strings.NewReader(text), r.Context()})
		return resp, err
	}
}

// A stream resumes after the last message, whatever interrupted it.
func TestStreamResumes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		c, s := scripted(t,
			answer(200, ": hello\n\nid: 1\nevent: event\ndata: {\"id\":\"evt_1\",\"event\":\"order.created\",\"matched\":2,\"data\":{\"a\":1.0}}\n\nid: 2\nevent: attempt\r\ndata: {\"id\":\r\ndata: \"att_1\",\"status\":\"failed\",\"response_code\":null}\r\n\r\nid: 9\nevent: event\ndata: {\"id\":\"cut"),
			answer(200, "event: new-kind\nid: 3\ndata: whatever\n\nevent: dropped\nid: 4\nretry: 3000\ndata: {}\n\nid: 5\nevent: event\ndata: {\"id\":\"behind the end\"}\n\n"),
			failure(503, "unavailable", "Retry-After", "20"),
			hang("id: 6\nevent: event\ndata: {\"id\":\"evt_6\"}\n\n: heartbeat\n"),
			lose,
			hang("id: 7\nevent: event\ndata: {\"id\":\"evt_7\"}\n\n"),
		)
		var got, lost []string
		for m, err := range c.Stream(ctx, StreamOptions{After: "0", Lost: func(err error) { lost = append(lost, err.Error()) }}) {
			switch {
			case err != nil:
				t.Fatal(err)
			case m.Event != nil:
				got = append(got, m.Cursor+" "+m.Event.ID)
			default:
				got = append(got, m.Cursor+" "+m.Attempt.ID+" "+m.Attempt.Status)
			}
			if m.Cursor == "1" && string(m.Event.Data) != `{"a":1.0}` {
				t.Errorf("data %s is not as it came", m.Event.Data)
			}
			if m.Cursor == "7" {
				cancel()
			}
		}
		if want := "[1 evt_1 2 att_1 failed 6 evt_6 7 evt_7]"; fmt.Sprint(got) != want {
			t.Errorf("got %v, want %s", got, want)
		}
		var after []string
		for _, r := range s.got {
			after = append(after, r.header.Get("Last-Event-ID"))
		}
		if want := "[0 2 4 4 6 6]"; fmt.Sprint(after) != want {
			t.Errorf("taken up behind %v, want %s", after, want)
		}
		if len(lost) != 5 || !strings.Contains(lost[0], "EOF") || !strings.Contains(lost[1], "dropped") || !strings.Contains(lost[3], "fell silent") {
			t.Errorf("told of %q", lost)
		}
		if waited := s.got[2].at - s.got[1].at; waited < 3*time.Second {
			t.Errorf("retry: was not honoured: %v", waited)
		}
		if waited := s.got[3].at - s.got[2].at; waited < 20*time.Second {
			t.Errorf("Retry-After was not honoured: %v", waited)
		}
		if waited := s.got[4].at - s.got[3].at; waited < time.Minute {
			t.Errorf("a stream that may still speak was given up after %v", waited)
		}
	})
}

// A stream ends with an error if a retry cannot help, or if no node has ever responded.
func TestStreamEndsWithPermanentErrors(t *testing.T) {
	for name, c := range map[string]struct {
		answers []func(*http.Request) (*http.Response, error)
		code    string
	}{
		"key refused":    {tries(failure(401, "unauthorized")), "unauthorized"},
		"key revoked":    {tries(answer(200, ":\n\n"), failure(401, "unauthorized")), "unauthorized"},
		"cursor expired": {tries(failure(400, "invalid")), "invalid"},
		"not JSON":       {tries(answer(200, "event: event\ndata: {\n\n")), "unexpected_answer"},
		"a proxy's page": {slices.Repeat(tries(answer(200, "<html>\n\n", "Content-Type", "text/html")), 5), "http_200"},
		"nobody there":   {tries(lose, lose, lose, lose, lose), "unreachable"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl, s := scripted(t, c.answers...)
				var last error
				n := 0
				for _, err := range cl.Stream(t.Context(), StreamOptions{}) {
					n, last = n+1, err
				}
				var e *Error
				if !errors.As(last, &e) || e.Code != c.code || n != 1 || len(s.got) != len(c.answers) {
					t.Errorf("%d pairs, the last %v, after %d requests", n, last, len(s.got))
				}
			})
		})
	}
}

func TestStreamBreak(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, s := scripted(t, hang("id: 1\nevent: event\ndata: {\"id\":\"a\"}\n\nid: 2\nevent: event\ndata: {\"id\":\"b\"}\n\n"))
		for range c.Stream(t.Context(), StreamOptions{Kind: "event", Event: "order.*", WebhookID: "w"}) {
			break
		}
		if len(s.got) != 1 || s.got[0].query != "event=order.%2A&kind=event&webhook_id=w" {
			t.Errorf("%d requests, of %s", len(s.got), s.got[0].query)
		}
	})
}

// Heartbeats keep a silent stream open. If the last connection delivered data, the client reconnects immediately,
// however often the connection was lost.
func TestHeartbeatsKeepAStreamOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		beating := func(r *http.Request) (*http.Response, error) {
			resp, err := answer(200, "")(r)
			body, beats := io.Pipe()
			resp.Body = body
			context.AfterFunc(r.Context(), func() { body.CloseWithError(r.Context().Err()) })
			go func() {
				for range 5 {
					time.Sleep(40 * time.Second) // in the bubble
					io.WriteString(beats, ": heartbeat\n")
				}
				beats.CloseWithError(errors.New("cut"))
			}()
			return resp, err
		}
		last := answer(200, "id: 1\nevent: event\ndata: {\"id\":\"a\"}\n\n")
		c, s := scripted(t, beating, beating, beating, beating, beating, beating, beating, beating, last)
		for _, err := range c.Stream(t.Context(), StreamOptions{}) {
			if err != nil {
				t.Fatal(err)
			}
			break
		}
		if took, most := s.got[8].at, 8*(200*time.Second+200*time.Millisecond); took < 1600*time.Second || took > most {
			t.Errorf("the ninth connection came after %v", took)
		}
	})
}
