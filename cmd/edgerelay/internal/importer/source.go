package importer

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// Source is the HTTP API of the system that an account is read from. It is safe for concurrent use.
type Source struct {
	URL   string // the API's address, such as https://api.eu.svix.com
	Token string
	HTTP  *http.Client

	webhooks atomic.Int64
	answered atomic.Bool
	trouble  atomic.Pointer[string] // why a request is repeated; nil if none is
}

// NewSource returns the API at an address.
func NewSource(address, token string) *Source {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = workers
	return &Source{URL: address, Token: token, HTTP: &http.Client{Transport: transport}}
}

// Progress returns what was read so far, in words. It may be called while the account is read.
func (s *Source) Progress() string {
	text := fmt.Sprintf("%d webhooks read", s.webhooks.Load())
	if trouble := s.trouble.Load(); trouble != nil {
		text += ", waiting: " + *trouble
	}
	return text
}

const (
	maxTries      = 8
	firstPause    = time.Second
	longestPause  = 30 * time.Second
	maxRetryAfter = 10 * time.Minute
	maxAnswer     = 64 << 20
	workers       = 8 // requests at the same time
)

// statusError is an answer without data.
type statusError struct {
	status  int
	message string
}

func (e *statusError) Error() string { return e.message }

func hasStatus(err error, statuses ...int) bool {
	var e *statusError
	return errors.As(err, &e) && slices.Contains(statuses, e.status)
}

// getPart reads a setting that has a path of its own, and reports whether it was found. Not every version of a source
// has every path. If the source refuses to show the setting, getPart adds a gap with the setting's name.
func (s *Source) getPart(ctx context.Context, path, name string, to any, gaps *[]gap) (found bool, err error) {
	var e *statusError
	switch err := s.get(ctx, path, nil, to); {
	case hasStatus(err, http.StatusNoContent, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusNotImplemented):
		return false, nil
	case errors.As(err, &e) && e.status < 500 && e.status != http.StatusTooManyRequests:
		*gaps = append(*gaps, gap{name, fmt.Sprintf("can't be read (status %d)", e.status)})
		return false, nil
	default:
		return err == nil, err
	}
}

// getChecked reads a setting that every version of a source has. It adds gaps if the setting can't be read or understood.
func getChecked[T any](ctx context.Context, s *Source, path, name string, gaps *[]gap) (T, error) {
	var part checked[T]
	before := len(*gaps)
	found, err := s.getPart(ctx, path, name, &part, gaps)
	if !found && len(*gaps) == before {
		part.gaps = []gap{{"", "was not found"}}
	}
	*gaps = append(*gaps, within(name, part.gaps)...)
	return part.value, err
}

// get reads a JSON value. It repeats the request if the source is overloaded or fails.
func (s *Source) get(ctx context.Context, path string, query url.Values, to any) error {
	pause := firstPause
	for try := 1; ; try++ {
		retryAfter, err := s.try(ctx, path, query, to)
		if err == nil {
			s.trouble.Store(nil)
			return nil
		}
		if retryAfter < 0 || try == maxTries || ctx.Err() != nil || !s.answered.Load() { // a wrong address never answers
			return err
		}
		if retryAfter > maxRetryAfter {
			return fmt.Errorf("%w; it asks to wait for %s: run the command again then", err, retryAfter)
		}
		s.trouble.Store(new(err.Error()))
		if !sleep.For(ctx, max(pause, retryAfter)) {
			return ctx.Err()
		}
		pause = min(2*pause, longestPause)
	}
}

// try sends a request once. After an error, it returns how long the source asks to wait, or -1 if another try is useless.
func (s *Source) try(ctx context.Context, path string, query url.Values, to any) (retryAfter time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	target := s.URL + path
	if len(query) > 0 {
		target += "?" + query.Encode()
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
	if err != nil {
		return -1, err
	}
	req.Header.Set("Authorization", "Bearer "+s.Token)
	req.Header.Set("Accept", "application/json")
	resp, err := s.HTTP.Do(req)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	s.answered.Store(true)
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err != nil {
		return 0, fmt.Errorf("read %s: %w", s.URL+path, err)
	}
	if resp.StatusCode != http.StatusOK {
		return waitAfter(resp), s.refusal(path, resp, body)
	}
	if err := json.Unmarshal(body, to); err != nil {
		return -1, fmt.Errorf("the answer of %s is not the expected JSON: check the URL: %w", s.URL+path, err)
	}
	return 0, nil
}

// waitAfter returns how long to wait after an error, or -1 if it does not pass by itself.
func waitAfter(resp *http.Response) time.Duration {
	if resp.StatusCode != http.StatusTooManyRequests && resp.StatusCode < 500 || resp.StatusCode == http.StatusNotImplemented {
		return -1
	}
	after := retry.RelativeRetryAfter(resp.Header.Get("Retry-After"), resp.Header.Get("Date"))
	wait, _ := retry.ParseRetryAfter(after, time.Now())
	return wait
}

// refusal returns the error of an answer. Svix explains it under detail, the others under message or error.
func (s *Source) refusal(path string, resp *http.Response, body []byte) error {
	var a struct {
		Detail  any             `json:"detail"` // a string, or a list of invalid parameters
		Message string          `json:"message"`
		Error   any             `json:"error"`
		Data    json.RawMessage `json:"data"`
	}
	_ = json.Unmarshal(body, &a) // other answers have no explanation
	why := a.Message
	for _, part := range []any{a.Detail, a.Error} {
		if part != nil {
			why = cmp.Or(why, fmt.Sprint(part))
		}
	}
	text := fmt.Sprintf("%s answered %s", s.URL+path, resp.Status)
	if why != "" {
		text += ": " + why
	}
	if resp.StatusCode == http.StatusUnauthorized || resp.StatusCode == http.StatusForbidden {
		text += ". Check the token and the URL"
	}
	return &statusError{status: resp.StatusCode, message: text}
}

// page is one page of a list.
type page[T any] interface {
	// rows returns the rows and the cursor of the next page. last is set only if the page says that it is the last one.
	rows() (list optional[[]T], next string, last bool)
}

// readPages reads a list to its end. cursor is the query parameter that selects a page.
func readPages[T any, P page[T]](ctx context.Context, s *Source, path string, query url.Values, cursor string) (all []T, err error) {
	for seen := map[string]bool{}; ; {
		seen[query.Get(cursor)] = true
		var p P
		if err := s.get(ctx, path, query, &p); err != nil {
			return nil, err
		}
		list, next, last := p.rows()
		if !list.present || !last && next == "" {
			return nil, fmt.Errorf("the answer of %s has no list, or does not say where the list continues: check the URL and the server's version", s.URL+path)
		}
		all = append(all, list.value...)
		if last {
			return all, nil
		}
		if seen[next] {
			return nil, fmt.Errorf("%s returns the same page again and again", s.URL+path)
		}
		query.Set(cursor, next)
	}
}

// each calls do with each element, several at the same time. It stops at the first error.
func each[T any](ctx context.Context, list []T, do func(ctx context.Context, i int, v T) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Int64
	var group sync.WaitGroup
	for range min(workers, len(list)) {
		group.Go(func() {
			for i := int(next.Add(1)) - 1; i < len(list) && ctx.Err() == nil; i = int(next.Add(1)) - 1 {
				if err := do(ctx, i, list[i]); err != nil {
					cancel(err)
				}
			}
		})
	}
	group.Wait()
	return context.Cause(ctx)
}

// collect returns what read returns for each element, in the order of the list.
func collect[T, R any](ctx context.Context, list []T, read func(ctx context.Context, v T) ([]R, error)) ([]R, error) {
	results := make([][]R, len(list))
	err := each(ctx, list, func(ctx context.Context, i int, v T) (err error) {
		results[i], err = read(ctx, v)
		return err
	})
	return slices.Concat(results...), err
}

// seconds is a duration that some versions of an API write as a number of seconds, and others as text such as 1m0s.
type seconds float64

// UnmarshalJSON reads both forms. An empty text is 0.
func (s *seconds) UnmarshalJSON(raw []byte) error {
	var text string
	if json.Unmarshal(raw, &text) != nil || text == "" {
		if raw[0] == '"' {
			return nil
		}
		return json.Unmarshal(raw, (*float64)(s))
	}
	d, err := time.ParseDuration(text)
	*s = seconds(d.Seconds())
	return err
}

// withoutSuffix returns an address without a slash at its end, and without the first of the suffixes that it has.
func withoutSuffix(address string, suffixes ...string) string {
	address = strings.TrimRight(address, "/")
	for _, suffix := range suffixes {
		if short, ok := strings.CutSuffix(address, suffix); ok {
			return short
		}
	}
	return address
}
