package importer

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

type emptyPage struct{ Next string }

func (p emptyPage) rows() ([]int, string) { return nil, p.Next }

func TestAListEndsWhenACursorComesBack(t *testing.T) {
	next, requests := map[string]string{"": "a", "a": "b", "b": "a"}, 0
	server := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests++; requests > 10 {
			clear(next)
		}
		fmt.Fprintf(w, `{"next":%q}`, next[r.URL.Query().Get("cursor")])
	}))
	_, err := readPages[int, emptyPage](t.Context(), NewSource(server.URL, ""), "/list", url.Values{}, "cursor")
	if err == nil || !strings.Contains(err.Error(), "same page") {
		t.Errorf("got %v", err)
	}
}
