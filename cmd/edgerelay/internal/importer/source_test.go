package importer

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// serve starts an API that answers requests by their path and query, and all others with 404. An answer of three
// digits is a status.
func serve(t *testing.T, answers map[string]string) *Source {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer, found := answers[r.URL.RequestURI()]
		switch {
		case r.Header.Get("Authorization") != "Bearer secret":
			w.WriteHeader(http.StatusUnauthorized)
			answer = `{"code":"authentication_failed","detail":"Invalid token"}`
		case !found:
			w.WriteHeader(http.StatusNotFound)
			answer = `{"code":"not_found","detail":"Entity not found"}`
		case len(answer) == 3:
			status, _ := strconv.Atoi(answer)
			w.WriteHeader(status)
		}
		io.WriteString(w, answer)
	}))
	t.Cleanup(server.Close)
	return &Source{URL: server.URL, Token: "secret", HTTP: server.Client()}
}

// transport answers requests without a network, so that the time of a test can be virtual.
type transport func(n int) (status int, header, body string)

func (c *counter) RoundTrip(r *http.Request) (*http.Response, error) {
	c.n++
	status, retryAfter, body := c.answer(c.n)
	if status == 0 {
		return nil, errors.New(body)
	}
	return &http.Response{StatusCode: status, Status: fmt.Sprint(status, " ", http.StatusText(status)), Header: http.Header{"Retry-After": {retryAfter}}, Body: io.NopCloser(strings.NewReader(body)), Request: r}, nil
}

type counter struct {
	n      int
	answer transport
}

// A busy source is asked again after the time that it names, and one that fails after growing pauses.
func TestRetries(t *testing.T) {
	for _, c := range []struct {
		about  string
		answer transport
		tries  int
		after  time.Duration
		fails  string
	}{
		{"busy", func(n int) (int, string, string) { return []int{429, 200}[n-1], "40", `[]` }, 2, 40 * time.Second, ""},
		{"down twice", func(n int) (int, string, string) { return []int{503, 500, 200}[n-1], "", `[]` }, 3, 3 * time.Second, ""},
		{"always down", func(int) (int, string, string) { return 502, "", `` }, maxTries, 91 * time.Second, "502"},
		{"busy for hours", func(int) (int, string, string) { return 429, "7200", `{"message":"quota"}` }, 1, 0, "quota; it asks to wait for 2h0m0s"},
		{"wrong token", func(int) (int, string, string) { return 401, "", `{"detail":"Invalid token"}` }, 1, 0, "Invalid token. Check the token"},
		{"never there", func(int) (int, string, string) { return 0, "", "connection refused" }, 1, 0, "connection refused"},
		{"another site", func(int) (int, string, string) { return 200, "", "<html>" }, 1, 0, "check the URL"},
	} {
		synctest.Test(t, func(t *testing.T) {
			f, start := &counter{answer: c.answer}, time.Now()
			s := &Source{URL: "https://api.example.com", HTTP: &http.Client{Transport: f}}
			var list []string
			err := s.get(t.Context(), "/list", nil, &list)
			if f.n != c.tries || time.Since(start).Truncate(time.Second) != c.after {
				t.Errorf("%s: %d tries in %s", c.about, f.n, time.Since(start))
			}
			if (err == nil) != (c.fails == "") || err != nil && !strings.Contains(err.Error(), c.fails) {
				t.Errorf("%s: %v", c.about, err)
			}
		})
	}
}
