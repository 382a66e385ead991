package routetest_test

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// bucket keeps the last body of each path, as object storage does.
type bucket struct {
	mu      sync.Mutex
	objects map[string]string
	last    string
}

func startBucket(t *testing.T) (b *bucket, url string) {
	b = &bucket{objects: map[string]string{}}
	return b, servertest.NewServer(t, b).URL
}

func (b *bucket) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)

	b.mu.Lock()
	defer b.mu.Unlock()
	b.last = r.RequestURI
	b.objects[b.last] = string(body)
}

// await waits until the objects have n lines in total, and returns the newest path.
func (b *bucket) await(t *testing.T, n int) (last string) {
	t.Helper()
	servertest.Eventually(t, fmt.Sprint(n, " lines"), func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()

		lines := 0
		for _, body := range b.objects {
			lines += strings.Count(body, "\n")
		}
		last = b.last
		return lines == n
	})
	return last
}

func TestBatchesOfAllPartitionsHaveTheirOwnPaths(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.StartCluster(t, 3).Node(0)
		b, url := startBucket(t)
		n.Subscribe(t, url, `,"batch":{"format":"lines","max_events":5,"path":"/{time}-{id}"}`)

		key := func(i int) string { return fmt.Sprintf(`,"ordering_key":"k%d"`, i%40) }
		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(200, key))
		b.await(t, 200)
	})
}

func TestBatchPathFollowsThePluginsPathInRequestsAndInTheLog(t *testing.T) {
	const script = "export default (e, ctx) => { ctx.setPath('/eu?v=2'); return e }"
	const name = `/\d{4}-\d\d-\d\d/\d{8}T\d{6}\.\d{3}Z-batch_[0-9a-f]{32}\.ndjson`

	for plugins, want := range map[string]string{`[]`: name, `[{"name":"path"}]`: "/eu" + name + `\?v=2`} {
		t.Run(plugins, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t)
				pushScript(t, n, "path", script)
				b, url := startBucket(t)
				id := n.Subscribe(t, url+"/shop/", `,"plugins":`+plugins+
					`,"batch":{"format":"lines","path":"/{date}/{time}-{id}.ndjson"}`).ID
				path := "/api/webhooks/" + id

				n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(3, func(int) string { return "" }))
				delivered := b.await(t, 3)
				n.Try(t, id)
				tested := b.await(t, 4)

				dryRun := n.Must(t, 200, "POST", "/api/plugins/path/test", `{"webhook_id":"`+id+`"}`).Raw
				if !regexp.MustCompile("/shop/eu" + name).MatchString(dryRun) {
					t.Errorf("the dry run lacks the path: %s", dryRun)
				}

				time.Sleep(time.Second)
				n.Must(t, 200, "PATCH", path, `{"batch":{"path":"/other/{id}"}}`)
				log := n.Must(t, 200, "GET", path+"/logs", "").Raw
				for _, sent := range []string{delivered, tested} {
					if !regexp.MustCompile("^/shop" + want + "$").MatchString(sent) {
						t.Errorf("got the path %s", sent)
					}

					sent, _, _ = strings.Cut(sent, "?") // the log may mask the query
					if !strings.Contains(log, `"url":"`+url+sent) {
						t.Errorf("the log lacks %s: %s", sent, log)
					}
				}
			})
		})
	}
}

func TestRawBodyOutsideOfABatchIsNotSentWithoutThePath(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "raw", "export default (e, ctx) => ctx.raw('text/csv', 'a,b')")
		_, url := startBucket(t)
		id := n.Subscribe(t, url, `,"plugins":[{"name":"raw"}],"batch":{"path":"/{id}"}`).ID

		if got := n.Try(t, id); !strings.Contains(got.Error, "batch.format must be lines") {
			t.Errorf("got %+v", got)
		}
	})
}

func TestCustomerKeepsTheBatchPathAndCannotSetIt(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		const settings = `,"customer":"green","batch":{"path":"/{id}"}`
		path := "/api/webhooks/" + n.Subscribe(t, "https://a.example/", settings).ID
		admin, customer := signIn(t, n)

		n.Must(t, 400, "PATCH", path, `{"batch":{"path":"/mine/{id}"}}`, customer)
		n.Must(t, 400, "PATCH", path, `{"batch":null}`, customer)
		n.Must(t, 200, "PATCH", path, `{"batch":{"max_events":5}}`, customer)
		if got := n.Must(t, 200, "GET", path, "", admin).Raw; !strings.Contains(got, `"path":"/{id}"`) {
			t.Errorf("got %s", got)
		}
	})
}

func TestBatchesInS3NeverShareAPath(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		pushScript(t, n, "daily", "export default (e, ctx) => { ctx.setPath('/' + ctx.attemptAt.slice(0, 10)); return e }")
		b, url := startBucket(t)
		n.Subscribe(t, url, `,"method":"PUT","plugins":[{"name":"daily"}],"batch":{"format":"lines","max_events":5},`+
			`"auth":{"type":"aws","service":"s3","region":"eu-west-1","access_key_id":"AKIDEXAMPLE","secret_access_key":"s3cret"}`)

		n.Must(t, 202, "POST", "/api/events/batch", servertest.Batch(20, func(int) string { return "" }))
		b.await(t, 20)
	})
}
