package client

import (
	"context"
	"encoding/json"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

const pageSize = 100 // the API allows 200, but log entries contain whole bodies

// list fetches a list, one page at a time, while the caller iterates. most limits the number of results; 0 means no
// limit. An error ends the iteration.
func list[T any, P keeper[T]](
	ctx context.Context, c *Client, path string, query url.Values, most int,
) iter.Seq2[*T, error] {
	return listWithWarnings[T, P](ctx, c, path, query, most, nil)
}

// listWithWarnings is like list. If warn is not nil, it gets each warning once. Otherwise the first row of a page has
// the page's warnings.
func listWithWarnings[T any, P keeper[T]](
	ctx context.Context, c *Client, path string, query url.Values, most int, warn func(Warning),
) iter.Seq2[*T, error] {
	return func(yield func(*T, error) bool) {
		warned := map[Warning]bool{}
		q := url.Values{}
		maps.Copy(q, query)
		for left := most; ; {
			size := pageSize
			if most > 0 {
				size = min(size, left)
			}
			q.Set("limit", strconv.Itoa(size))
			p, err := c.do(ctx, call{method: http.MethodGet, path: path, query: q, fits: isList})
			if err != nil {
				yield(nil, err)
				return
			}

			if warn != nil {
				for _, w := range p.Warnings {
					if !warned[w] {
						warned[w] = true
						warn(w)
					}
				}
				p.Warnings = nil
			}

			n, more := rows[T, P](p, yield)
			if onEmptyPage := c.onEmptyPage.Load(); n == 0 && onEmptyPage != nil {
				for _, w := range p.Warnings {
					(*onEmptyPage)(w)
				}
			}

			left -= n
			if foundNothing := left == most && p.next == ""; foundNothing {
				c.reportEmptyList(p)
			}
			if !more || p.next == "" || most > 0 && left <= 0 {
				return
			}
			q.Set("cursor", p.next)
		}
	}
}

// OnEmptyPageWarning sets a function that gets the warnings of a list's page without rows, such as that data may be
// missing. The warnings of other pages are in the Answer of their first row.
func (c *Client) OnEmptyPageWarning(warn func(Warning)) { c.onEmptyPage.Store(&warn) }

// OnEmptyList sets a function that is called when a list of events, attempts or failures ends without a row. The list
// has covered all events that were accepted after storedSince, which is zero if no recent events are stored. The
// function is not called if a part of the data could not be read.
func (c *Client) OnEmptyList(report func(storedSince time.Time)) { c.onEmptyList.Store(&report) }

func (c *Client) reportEmptyList(last *page) {
	var since time.Time
	if report := c.onEmptyList.Load(); report != nil && json.Unmarshal(last.storedSince, &since) == nil {
		(*report)(since)
	}
}

func rows[T any, P keeper[T]](p *page, yield func(*T, error) bool) (n int, more bool) {
	var raws []json.RawMessage
	if err := decode(p.Raw, &raws); err != nil {
		yield(nil, err)
		return 0, false
	}
	for _, raw := range raws {
		v := new(T)
		if err := decode(raw, v); err != nil {
			yield(nil, err)
			return n, false
		}
		a := Answer{Raw: raw, RequestID: p.RequestID}
		if n++; n == 1 {
			a.Warnings = p.Warnings
		}
		P(v).keep(a)
		if !yield(v, nil) {
			return n, false
		}
	}
	return n, true
}

// filters returns query parameters, without those that are empty.
func filters(pairs ...string) url.Values {
	q := url.Values{}
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			q.Set(pairs[i], pairs[i+1])
		}
	}
	return q
}

func stamp(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339Nano)
}

func code(n int) string {
	if n == 0 {
		return ""
	}
	return strconv.Itoa(n)
}

func segment(s string) string {
	if s == "." || s == ".." { // proxies and redirects would resolve them
		return strings.Repeat("%2E", len(s))
	}
	return url.PathEscape(s)
}

// unpaged yields the rows of a list that has only one page.
func unpaged[T any, P keeper[T]](ctx context.Context, c *Client, path string) iter.Seq2[*T, error] {
	return func(yield func(*T, error) bool) {
		p, err := c.do(ctx, call{method: http.MethodGet, path: path, fits: isList})
		if err != nil {
			yield(nil, err)
			return
		}
		rows[T, P](p, yield)
	}
}
