package nodetest_test

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestExpiredTokenIsReplacedHoweverTheReceiverReportsIt(t *testing.T) {
	for name, c := range map[string]struct {
		expiresIn, grant string
		status           int
	}{
		"error in the body": {"null", "", 200},
		"login page":        {"-1", "", 302},
		"wrong lifetime":    {"3600000", "", 403},
		"refresh token":     {"null", `,"grant":"refresh_token","refresh_token":"r"`, 400},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				var tokens, accepted atomic.Int64
				url := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					switch {
					case r.URL.Path == "/token":
						fmt.Fprintf(w, `{"access_token":"t%d","expires_in":%s}`, tokens.Add(1), c.expiresIn)
					case accepted.Load() > 0 && r.Header.Get("Authorization") == "Bearer t1":
						w.WriteHeader(c.status)
						fmt.Fprint(w, `{"ok":false}`)
					default:
						accepted.Add(1)
						fmt.Fprint(w, `{"ok":true}`)
					}
				})).URL

				n := servertest.Start(t)
				n.Subscribe(t, url, `,"success":"status == 200 && body.ok","auth":{"type":"oauth2","token_url":"`+url+
					`/token","client_id":"shop","client_secret":"s3cret"`+c.grant+`}`)
				for range 3 {
					n.PublishOrder(t)
					time.Sleep(15 * time.Second)
				}

				servertest.Eventually(t, "all orders", func() bool { return accepted.Load() == 3 })
				same(t, "tokens", tokens.Load(), int64(2))
			})
		})
	}
}
