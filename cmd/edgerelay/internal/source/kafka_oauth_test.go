package source

import (
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/kafkatest"
)

func TestKafkaLoginsShareATokenUntilItIsDue(t *testing.T) {
	for lifetime, want := range map[time.Duration]int64{time.Hour: 1, 0: 3} {
		provider := kafkatest.StartProvider(t, lifetime)
		a, err := parseKafkaAddress("kafka://shop:"+url.QueryEscape(kafkatest.Password)+
			"@a?sasl=OAUTHBEARER&extension_logicalCluster=lkc-1&token_url="+provider.URL, nil)
		if err != nil {
			t.Fatal(err)
		}

		for range 3 {
			_, sent, err := a.sasl.Authenticate(t.Context(), "")
			if err != nil || !strings.HasSuffix(string(sent), ".\x01logicalCluster=lkc-1\x01\x01") {
				t.Fatalf("the login is %q, %v", sent, err)
			}
		}
		if got := provider.Issued.Load(); got != want {
			t.Errorf("%d tokens of %v were issued, want %d", got, lifetime, want)
		}
	}
}

func tokenAnswer(status int, body string) *http.Response {
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(body))}
}

func TestKafkaTokenIsReusedForHalfItsLifetime(t *testing.T) {
	for expiresIn, want := range map[string]time.Duration{
		`10`: 5 * time.Second, `"10"`: 5 * time.Second, `10.0`: 5 * time.Second, `null`: tokenReuse, `1e99`: tokenReuse,
	} {
		token, reuse, err := readToken(tokenAnswer(200, `{"expires_in":`+expiresIn+`,"access_token":"t"}`))
		if token != "t" || reuse != want || err != nil {
			t.Errorf("%s: %q, %v, %v", expiresIn, token, reuse, err)
		}
	}
}

func TestKafkaTokenErrorQuotesNoSecret(t *testing.T) {
	for status, permanent := range map[int]bool{200: true, 302: true, 401: true, 429: false, 503: false} {
		_, _, err := readToken(tokenAnswer(status, `{"error":"hunter2","error_description":"hunter2"}`))
		e, ok := errors.AsType[tokenError](err)
		if !ok || e.permanent != permanent || strings.Contains(e.Error(), "hunter2") {
			t.Errorf("%d: %#v", status, err)
		}
	}
}
