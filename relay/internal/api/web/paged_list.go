package web

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
)

// PagedList is a list whose rows are distributed over all partitions. A page has the newest rows of all of them. The
// cursor has a position for each partition, so new rows and restarts do not shift the pages.
//
// A partition first returns rows T without their large parts. For the rows on the page, these values V are then loaded
// by their keys K.
type PagedList[T, K, V any] struct {
	Read func(Window) (query.Results[Rows[T]], error)
	// Position returns a row's number in its partition, starting at 1, and its time.
	Position func(row *T) (number uint64, at int64)
	Key      func(row *T) K
	Loader   query.Loader[K, V]
	// Show returns nil to leave the row out. With relay.CodeOverloaded, it leaves the row for the next page.
	Show func(row *T, value V) (any, error)
	// IsSearch is set if a partition may read for long before it finds a row. No page then has rows that are newer than
	// those of the page before, and the response says how far the search has come.
	IsSearch bool
	// Needs is the part of an event without which its rows are not found. If it is set, an empty page says since when
	// that part is stored.
	Needs Depth
}

// Window is the part of a list that a request asks for.
type Window struct {
	Cursor []uint64
	Limit  int
}

// Before returns the number below which the rows of a partition start, or 0 if they start with the newest.
func (w Window) Before(partition int) uint64 {
	switch {
	case partition < len(w.Cursor):
		return w.Cursor[partition]
	case w.Cursor != nil:
		return 1 // the partition was created after the first page
	}
	return 0
}

// Rows is what one partition has in a Window.
type Rows[T any] struct {
	Rows   []T    // newest first
	Rest   uint64 // further rows are below this number; 0: there are none
	RestAt int64  // in a search: the time of the newest row below Rest
}

// fullPageBytes ends a page before its limit of rows, because each row may contain a large event.
const fullPageBytes = 20 << 20

// Respond reads a page from all partitions and writes the response.
func (p *PagedList[T, K, V]) Respond(r *Request) error {
	limit, cursor, err := r.Page()
	if err != nil {
		return err
	}
	window := Window{cursor, limit}
	results, err := p.Read(window)
	if err != nil {
		return err
	}
	if len(cursor) > results.Count {
		return badCursor()
	}

	pages := make([]Rows[T], results.Count)
	var searchedTo int64 // a search has read all rows after this time
	for _, part := range results.Parts {
		pages[part.Partition] = part.Value
		searchedTo = max(searchedTo, part.Value.RestAt)
	}

	items, err := p.take(r, pages, p.keys(pages, limit, searchedTo))
	if err != nil {
		return err
	}

	next := p.next(r, window, pages, results.Missing, len(items) > 0)
	page := Envelope{Success: true, Data: items, Next: OrNull(next), Warnings: results.Warnings}
	if i, ok := p.newest(pages, searchedTo); ok {
		_, searchedTo = p.Position(&pages[i].Rows[0])
	}

	if p.Needs != 0 && len(items) == 0 && len(results.Missing) == 0 {
		storedSince, known := r.StoredSince(p.Needs)
		if known {
			page.Stored = new(TimeOfMS(storedSince))
		}
		if searchedTo != 0 { // the search may have passed events whose data is gone
			searchedTo = max(searchedTo, storedSince)
		}
	}
	if p.IsSearch {
		page.Searched = new(TimeOfMS(searchedTo))
	}
	return r.WriteEnvelope(200, page)
}

// keys returns the keys of the newest rows, at most limit.
func (p *PagedList[T, K, V]) keys(pages []Rows[T], limit int, since int64) (keys []query.Key[K]) {
	pages = slices.Clone(pages)
	for range limit {
		i, ok := p.newest(pages, since)
		if !ok {
			break
		}
		keys = append(keys, query.Key[K]{Partition: i, Key: p.Key(&pages[i].Rows[0])})
		pages[i].Rows = pages[i].Rows[1:]
	}
	return keys
}

// take removes the rows with these keys from pages and returns their JSON, until the page is full.
func (p *PagedList[T, K, V]) take(r *Request, pages []Rows[T], keys []query.Key[K]) ([]json.RawMessage, error) {
	items := []json.RawMessage{}
	size := 0
	err := p.Loader.Load(context.Background(), r.Node.Partitions, keys, func(i int, value V) (bool, error) {
		page := &pages[keys[i].Partition]
		item, err := p.Show(&page.Rows[0], value)
		if busy, ok := relay.AsError(err); ok && busy.Code == relay.CodeOverloaded && i > 0 {
			return false, nil
		}

		page.Rows = page.Rows[1:]
		if item == nil || err != nil {
			return true, err
		}

		text, err := AppendJSON(nil, item)
		items = append(items, text)
		size += len(text)
		return size < fullPageBytes, err
	})
	return items, err
}

// newest returns the partition whose next row is the newest. ok is false if no row is left that is as new as since.
func (p *PagedList[T, K, V]) newest(pages []Rows[T], since int64) (partition int, ok bool) {
	for i, page := range pages {
		if len(page.Rows) == 0 {
			continue
		}
		if _, at := p.Position(&page.Rows[0]); at >= since { // in a tie, a later partition set has the newer row
			partition = i
			since = at
			ok = true
		}
	}
	return partition, ok
}

// next returns the cursor of the next page. If a partition has rows that did not fit on this page, the next page starts
// with the first of them. A partition that cannot be read keeps its position. But if the page has no rows at all, such
// a partition does not lead to another page, because clients would otherwise repeat the request until it is back.
func (p *PagedList[T, K, V]) next(r *Request, window Window, pages []Rows[T], missing []int, any bool) string {
	more := false
	cursor := make([]uint64, len(pages))
	for i, s := range pages {
		switch {
		case slices.Contains(missing, i):
			cursor[i] = window.Before(i)
			if cursor[i] == 1 || !any {
				continue
			}
		case len(s.Rows) > 0:
			number, _ := p.Position(&s.Rows[0])
			cursor[i] = number + 1
		case s.Rest > 1:
			cursor[i] = s.Rest
		default:
			cursor[i] = 1 // no older rows are left, and new ones do not belong to this list
			continue
		}
		more = true
	}
	if !more {
		return ""
	}
	return r.CursorOf(cursor...)
}
