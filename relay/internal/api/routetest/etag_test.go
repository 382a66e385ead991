package routetest_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func etagOf(t *testing.T, n *servertest.Node, path string) string {
	t.Helper()
	return n.Must(t, 200, "GET", path, "").Header.Get("ETag")
}

func TestFormsOfIfMatch(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		path := "/api/webhooks/" + n.Subscribe(t, "http://127.0.0.1:1/", "").ID
		for form, status := range map[string]int{
			`"TAG"`: 200, `W/"TAG"`: 200, `"TAG-gzip"`: 200, `TAG`: 200, `"a,b" ,, "TAG"`: 200, `*`: 200,
			`"other"`: 412, `"TAG0"`: 412, `"*"`: 412, `"a,*,b"`: 412, `""`: 412, `W/`: 412,
		} {
			before := etagOf(t, n, path)
			header := "If-Match: " + strings.ReplaceAll(form, "TAG", strings.Trim(before, `"`))
			n.Must(t, status, "PATCH", path, `{"auth":{"type":"basic","username":"a","password":"masked"}}`, header)
			if changed := etagOf(t, n, path) != before; changed != (status == 200) {
				t.Errorf("%s: the tag has changed: %t", form, changed)
			}
		}

		before := etagOf(t, n, path)
		n.PublishOrder(t)
		n.Must(t, 200, "POST", path+"/test", "")
		n.Must(t, 200, "POST", path+"/secret/rotate", "", "If-Match: "+before)
		n.Must(t, 412, "POST", path+"/secret/rotate", "", "If-Match: "+before)
		n.Must(t, 412, "PUT", "/api/event-types/not.there", "{}", "If-Match: *")
	})
}

func TestOneWriterWithATagWins(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		n := c.Node(0)
		hook := "/api/webhooks/" + n.Subscribe(t, "http://127.0.0.1:1/", "").ID
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"shop"}`)
		n.Must(t, 200, "PUT", "/api/event-types/a.b", "{}")
		n.Must(t, 201, "POST", "/api/inbound", `{"name":"in","provider":"shopify","secret":"a secret of the shop"}`)
		n.Pushed(t, "shape", "echo")

		for path, deletion := range map[string]string{
			hook:                        hook,
			"/api/settings?tenant=shop": "/api/tenants/shop",
			"/api/event-types/a.b":      "/api/event-types/a.b",
			"/api/inbound/in":           "/api/inbound/in",
			"/api/plugins/shape":        "/api/plugins/shape",
		} {
			write := func(i int, condition string) *servertest.Response {
				if path == "/api/plugins/shape" {
					customSection := fmt.Sprintf("\x00\x0a\x09%d%s", i, condition[len(condition)-8:])
					return c.Node(i).Push(t, "name=shape", servertest.Module(t, "echo")+customSection, condition)
				}
				return c.Node(i).Ask(t, "PUT", path, "{}", condition)
			}

			condition := "If-Match: " + etagOf(t, n, path)
			winner := onlyWinner(t, func(i int) *servertest.Response { return write(i, condition) }, 412)
			n.Must(t, 412, "DELETE", deletion, "", condition)

			condition = "If-Match: " + winner.Header.Get("ETag")
			onlyWinner(t, func(i int) *servertest.Response {
				if i == 0 {
					return write(i, condition)
				}
				return c.Node(i).Ask(t, "DELETE", deletion, "", condition)
			}, 412, 404)
		}
	})
}

// onlyWinner sends a request to each node at once, and checks that all but one are refused.
func onlyWinner(t *testing.T, send func(i int) *servertest.Response, refusals ...int) *servertest.Response {
	t.Helper()
	all := make([]*servertest.Response, 3)
	var wg sync.WaitGroup
	for i := range all {
		wg.Go(func() { all[i] = send(i) })
	}
	wg.Wait()

	all = slices.DeleteFunc(all, func(r *servertest.Response) bool { return slices.Contains(refusals, r.Status) })
	if len(all) != 1 || !all[0].Body.Success {
		for _, r := range all {
			t.Log(r.Raw)
		}
		t.Fatalf("%d requests were not refused, want one success", len(all))
	}
	return all[0]
}
