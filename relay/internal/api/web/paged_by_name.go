package web

import (
	"encoding/base64"
	"slices"
	"strings"
)

// ListNamed responds with one page of a list whose cursor is the name of the last element, so it stays valid when
// elements are added or deleted. read returns at most limit elements after a name.
func ListNamed[T, S any](r *Request, read func(after string, limit int) []T, name func(T) string, toJSON func(T) S) error {
	limit, err := r.limit()
	if err != nil {
		return err
	}
	cursor, err := base64.RawURLEncoding.DecodeString(string(r.QueryArgs().Peek("cursor")))
	after, ok := strings.CutPrefix(string(cursor), cursorOfName)
	if err != nil || !ok && len(cursor) > 0 {
		return badCursor()
	}
	page, next := read(after, limit+1), ""
	if len(page) > limit {
		page = page[:limit]
		next = base64.RawURLEncoding.EncodeToString([]byte(cursorOfName + name(page[limit-1])))
	}
	items := make([]S, len(page))
	for i, t := range page {
		items[i] = toJSON(t)
	}
	return r.RespondPage(items, next)
}

// cursorOfName is the start of a cursor that has a name.
const cursorOfName = "2."

// ListSorted is ListNamed for a list that is in memory and sorted by name.
func ListSorted[T, S any](r *Request, all []T, name func(T) string, toJSON func(T) S) error {
	return ListNamed(r, func(after string, limit int) []T {
		return PageOf(all, limit, func(t T) bool { return name(t) > after })
	}, name, toJSON)
}

// PageOf returns at most limit elements of a list, starting with the first one for which fn returns true.
func PageOf[T any](all []T, limit int, fn func(T) bool) []T {
	first := slices.IndexFunc(all, fn)
	if first < 0 {
		return nil
	}
	return all[first:min(first+limit, len(all))]
}
