package sender

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

func TestResponseFromAnotherNodeIsMasked(t *testing.T) {
	const token = "access-token-of-the-other-node"
	h := &signer{names: namesOf(&relay.Settings{})}
	theirs := Buffers{signer: h, secrets: []string{token}}
	theirs.response.Body = []byte("expired: " + token)
	theirs.response.AddHeader("Server", "shop")

	encoded, err := json.Marshal(theirs.Report(Result{StatusCode: 401}))
	if err != nil {
		t.Fatal(err)
	}
	var report Report
	if err := json.Unmarshal(encoded, &report); err != nil {
		t.Fatal(err)
	}

	var ours Buffers
	result := ours.Adopt(&Webhook{signer: h}, &report)
	details := ours.Details(destination.Masker{})
	if body := string(details.ResponseBody); !strings.HasPrefix(body, "expired: ") || strings.Contains(body, token) {
		t.Errorf("the body is %q", body)
	}
	if result.StatusCode != 401 || details.ResponseHeaders[0] != [2]string{"Server", "shop"} {
		t.Errorf("status %d with the headers %v", result.StatusCode, details.ResponseHeaders)
	}
}
