package importer

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

type emptyPage struct{ Next string }

func (p emptyPage) rows() (optional[[]int], string, bool) {
	return optional[[]int]{present: true}, p.Next, p.Next == ""
}

func TestAListThatMayBeIncompleteEndsTheImport(t *testing.T) {
	for page, read := range map[string]func(*Source) error{
		`{"data":[],"done":false,"iterator":null}`:                    readList[svixPage[outpostTenant]],
		`{"items":[],"done":true}`:                                    readList[svixPage[outpostTenant]],
		`{"data":{"content":[],"pagination":{"has_next_page":true}}}`: readList[convoyPage[outpostTenant]],
		`{"data":{"content":[],"paging":{"has_next_page":true}}}`:     readList[convoyPage[outpostTenant]],
		`{"data":{"items":[],"pagination":{"has_next_page":false}}}`:  readList[convoyPage[outpostTenant]],
		`{"models":[],"next":"a"}`:                                    readList[outpostPage],
		`{"data":[],"pagination":{"next":null}}`:                      readList[outpostPage],
	} {
		if err := read(serve(t, map[string]string{"/list": page})); err == nil || !strings.Contains(err.Error(), "has no list") {
			t.Errorf("%s: %v", page, err)
		}
	}
}

func readList[P page[outpostTenant]](s *Source) error {
	_, err := readPages[outpostTenant, P](context.Background(), s, "/list", url.Values{}, "cursor")
	return err
}

func TestAListEndsWhenACursorComesBack(t *testing.T) {
	next, requests := map[string]string{"": "a", "a": "b", "b": "a"}, 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests++; requests > 10 {
			clear(next)
		}
		fmt.Fprintf(w, `{"next":%q}`, next[r.URL.Query().Get("cursor")])
	}))
	defer server.Close()

	_, err := readPages[int, emptyPage](t.Context(), NewSource(server.URL, ""), "/list", url.Values{}, "cursor")
	if err == nil || !strings.Contains(err.Error(), "same page") {
		t.Errorf("got %v", err)
	}
}
