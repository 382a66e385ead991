package journeytest_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// These are the steps of relay/docs/omnisales.md, each on another node.
func TestWebhookIsCreatedTestedUsedAndDeleted(t *testing.T) {
	journey(t, func(t *testing.T, c *servertest.Cluster) {
		rc := newReceiver(t)
		w := c.Node(0).Subscribe(t, rc.URL, "")
		path := "/api/webhooks/" + w.ID

		if attempt := c.Node(1).Must(t, 200, "POST", path+"/test", "").Object(t); attempt["status"] != "succeeded" {
			t.Fatalf("the test event's attempt is %v", attempt)
		}

		const event = `{"id":"evt_1","event":"order.created","created_at":"2025-03-04T09:15:00Z","data":{"total":99.99}}`
		c.Node(2).Must(t, 202, "POST", "/api/events", event)
		got := rc.Wait(t, 2)[1]
		if string(got.Body) != event || got.Header.Get("X-Webhook-ID") != w.ID {
			t.Errorf("received %s with %v", got.Body, got.Header)
		}
		checkSignatures(t, got, w.Secret)

		servertest.Eventually(t, "both attempts in the log", func() bool {
			return len(c.Node(0).Must(t, 200, "GET", path+"/logs", "").IDs(t)) == 2
		})

		c.Node(1).Must(t, 200, "DELETE", path, "")
		c.Node(2).Must(t, 404, "GET", path, "")
	})
}

// checkSignatures computes X-Webhook-Signature as a receiver without our SDK does.
func checkSignatures(t *testing.T, d servertest.Delivery, secret string) {
	t.Helper()
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write(d.Body)
	if got, want := d.Header.Get("X-Webhook-Signature"), hex.EncodeToString(mac.Sum(nil)); got != want {
		t.Errorf("X-Webhook-Signature is %s, want %s", got, want)
	}

	parsed, err := webhook.ParseSecret(secret)
	if err != nil {
		t.Fatal(err)
	}
	if err := d.Verify(parsed); err != nil {
		t.Error(err)
	}
}

func TestEventIsRetriedListedAsAFailureAndReplayed(t *testing.T) {
	journey(t, func(t *testing.T, c *servertest.Cluster) {
		rc := newReceiver(t)
		rc.down.Store(true)
		w := c.Node(0).Subscribe(t, rc.URL, "")
		id := c.Node(1).PublishOrder(t)

		failed := awaitFailure(t, c.Node(2), w.ID)
		if failed.EventID != id {
			t.Errorf("the failure is of %s, want %s", failed.EventID, id)
		}
		if got, want := rc.pauses(), []time.Duration{time.Second, 2 * time.Second}; !slices.Equal(got, want) {
			t.Errorf("the pauses between the attempts are %v, want %v", got, want)
		}

		rc.down.Store(false)
		c.Node(0).Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/replay", fmt.Sprintf(`{"failure_id":%q}`, failed.ID))
		rc.awaitEvents(t, id)
	})
}
