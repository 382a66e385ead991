package client

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
)

func TestBatchIsSplitInOrderBehindASizeLimit(t *testing.T) {
	var events []NewEvent
	var ids []string
	for i := range 400 {
		ids = append(ids, fmt.Sprint(i))
		events = append(events, NewEvent{ID: ids[i], Data: map[string]string{"pad": strings.Repeat("x", 3000)}})
	}

	for _, refuse := range []respond{answer(413, "<html>"), lose} {
		synctest.Test(t, func(t *testing.T) {
			node, sent := batches()
			refused := 0
			c := batchClient(t, func(r *http.Request) (*http.Response, error) {
				if r.ContentLength > 100_000 {
					refused++
					return refuse(r)
				}
				return node(r)
			})

			_, err := c.PublishBatch(t.Context(), events)
			if err != nil || !slices.Equal(slices.Concat(*sent...), ids) || refused > 5 {
				t.Errorf("sent %v after %d refusals: %v", *sent, refused, err)
			}
		})
	}
}

func TestBatchesGrowAgainAfterALostConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node, sent := batches()
		crashed := false
		c := batchClient(t, func(r *http.Request) (*http.Response, error) {
			if crashed {
				return node(r)
			}
			crashed = true
			return lose(r)
		})

		_, err := c.PublishBatch(t.Context(), make([]NewEvent, 5000))
		grown := func(ids []string) bool { return len(ids) > 550 }
		if err != nil || len((*sent)[0]) != 500 || !slices.ContainsFunc(*sent, grown) {
			t.Errorf("sent %d requests: %v", len(*sent), err)
		}
	})
}

func TestSizeLimitOfAnotherServerLeavesTheOutcomeUnknown(t *testing.T) {
	c, _ := scriptedWith(t, Options{Server: "http://a,http://b", Retries: 1}, lose, answer(413, "<html>"))

	_, err := c.Publish(t.Context(), NewEvent{ID: "a"})
	if e := asError(err); e == nil || !e.Temporary() || e.ID != "a" {
		t.Errorf("got %v", err)
	}
}

func TestLargeBodyIsAnnouncedAfterALostConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, s := scripted(t, lose, answer(413, "<html>"))

		_, err := c.Publish(t.Context(), NewEvent{Data: strings.Repeat("x", smallBody)})
		if e := asError(err); e == nil || e.Temporary() || !strings.Contains(e.Message, "proxy") {
			t.Fatalf("got %v", err)
		}
		if s.got[0].header.Get("Expect") != "" || s.got[1].header.Get("Expect") != "100-continue" {
			t.Errorf("sent %v, then %v", s.got[0].header, s.got[1].header)
		}
	})
}

func TestLargeBodyIsNotAnnouncedToAProxyThatRefusesIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, s := scripted(t, lose, answer(417, "<html>"), accept)

		_, err := c.Publish(t.Context(), NewEvent{Data: strings.Repeat("x", smallBody)})
		if err != nil || s.got[2].header.Get("Expect") != "" {
			t.Errorf("sent %v: %v", s.got[len(s.got)-1].header, err)
		}
	})
}
