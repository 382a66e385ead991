package bench

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/sdk/webhook"
)

func TestReceiverChecksEachEventOfAnArray(t *testing.T) {
	const secret = "whsec_YmFyZSBsaW1pdCBiYXJlIGxpbWl0IGJhcmU="
	first := `{"id":"bench-0-1","data":` + kilobyteOrder + `}`
	second := strings.Replace(first, "bench-0", "bench-1", 1)
	for name, c := range map[string]struct {
		body string
		want [3]int64 // received, doubled, forged
	}{
		"two events":     {"[" + first + "," + second + "]", [3]int64{2, 0, 0}},
		"an event twice": {"[" + first + "," + first + "]", [3]int64{1, 1, 0}},
		"wrong data":     {"[" + first + `,{"id":"bench-1-1","data":{}}]`, [3]int64{1, 0, 1}},
		"not an array":   {first, [3]int64{0, 0, 1}},
	} {
		var r receiver
		phase, _ := json.Marshal(PhaseSpec{Secrets: []string{secret}, Events: 2, Contains: SampleText, Arrays: true})
		if err := r.startPhase(phase); err != nil {
			t.Fatal(err)
		}
		var call fasthttp.RequestCtx
		sign(&call.Request, r.phase.Load().secrets[0], []byte(c.body))
		r.serve(&call)
		if got := r.phase.Load().Result(); [3]int64{got.Received, got.Doubled, got.Forged} != c.want {
			t.Errorf("%s: %+v, want %v", name, got, c.want)
		}
	}
}

// sign makes req a signed delivery to the first webhook.
func sign(req *fasthttp.Request, secret *webhook.Secret, body []byte) {
	req.SetRequestURI("/h/0")
	req.SetBody(body)
	req.Header.Set("webhook-id", "batch")
	req.Header.Set("webhook-timestamp", "1")
	req.Header.SetBytesV("X-Webhook-Signature", secret.AppendHex(nil, body))
	req.Header.SetBytesV("webhook-signature", secret.AppendV1(nil, "batch", 1, body))
}
