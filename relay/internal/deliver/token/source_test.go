package token_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/token"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// provider is an identity provider without a network. Its n-th token is "token n".
type provider struct {
	requests atomic.Int64
	lifetime int           // of a token, in seconds
	takes    time.Duration // for an answer
	down     atomic.Bool
	response *wire.Response // nil: a token
}

func (p *provider) send(req *wire.Request, resp *wire.Response) *relay.AttemptError {
	n := p.requests.Add(1)
	if p.takes > req.Timeout {
		time.Sleep(req.Timeout)
		return &relay.AttemptError{Code: relay.AttemptTimeout}
	}
	time.Sleep(p.takes)
	if p.down.Load() {
		return &relay.AttemptError{Code: relay.AttemptConnectionRefused, Detail: "nothing listens"}
	}
	if p.response != nil {
		*resp = *p.response
		return nil
	}
	resp.Status, resp.Body = http.StatusOK, fmt.Appendf(nil, `{"access_token":"token %d","expires_in":%d}`, n, p.lifetime)
	return nil
}

func (p *provider) source(t *testing.T) *token.Source {
	t.Helper()
	a := &relay.Auth{Type: relay.AuthOAuth2, TokenURL: "https://id.example/token", User: "shop"}
	cache := token.NewCache(p.send, time.Hour, nil)
	s, err := cache.Source(&relay.Webhook{Auth: a}, token.Secrets{Client: "secret"}, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// expect asks for a token that is needed within ten seconds.
func expect(t *testing.T, s *token.Source, want string) {
	t.Helper()
	got, _, err := s.Token(time.Now().Add(10 * time.Second))
	if err != nil {
		got = err.String()
	}
	if got != want {
		t.Errorf("the token is %q, not %q", got, want)
	}
}

func TestDeliveriesShareOneTokenRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &provider{lifetime: 3600, takes: time.Second}
		s := p.source(t)
		var all sync.WaitGroup
		for range 1000 {
			all.Go(func() { expect(t, s, "token 1") })
		}
		all.Wait()
		if n := p.requests.Load(); n != 1 {
			t.Errorf("%d requests", n)
		}
	})
}

func TestTokenIsRenewedBeforeItExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &provider{lifetime: 3600, takes: time.Second}
		s := p.source(t)
		expect(t, s, "token 1")
		time.Sleep(50 * time.Minute)
		expect(t, s, "token 1")
		time.Sleep(5 * time.Minute)
		before := time.Now()
		expect(t, s, "token 1") // and starts to renew it
		if !time.Now().Equal(before) {
			t.Error("a delivery waited, although its token was valid")
		}
		time.Sleep(2 * time.Second)
		expect(t, s, "token 2")
	})
}

// A provider that is down for a while delays nothing as long as the token is valid.
func TestTokenIsUsedUntilItExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &provider{lifetime: 3600}
		s := p.source(t)
		expect(t, s, "token 1")
		p.down.Store(true)
		for range 59 {
			time.Sleep(time.Minute)
			expect(t, s, "token 1")
			synctest.Wait()
		}
		if n := p.requests.Load(); n < 3 || n > 10 {
			t.Errorf("%d requests in an hour", n)
		}
		time.Sleep(time.Minute)
		expect(t, s, "token: https://id.example/token failed: connection_refused: nothing listens")
		p.down.Store(false)
		if got, fresh, _ := s.Token(time.Now().Add(10 * time.Second)); !fresh || !strings.HasPrefix(got, "token ") {
			t.Errorf("no new token, but %q", got)
		}
	})
}

func TestAnswersThatBendTheStandardAreAccepted(t *testing.T) {
	const unknown = 0
	for body, lifetime := range map[string]time.Duration{
		`{"access_token":"a","expires_in":3600.0}`:                                     time.Hour,
		`{"access_token":"a","expires_in":3600.98}`:                                    time.Hour,
		`{"access_token":"a","expires_in":"3600"}`:                                     time.Hour,
		`{"access_token":"a","expires_in":""}`:                                         unknown,
		`{"access_token":"a","expires_in":null,"error":null}`:                          unknown,
		`{"access_token":"a","expires_in":-1}`:                                         unknown,
		`{"access_token":"a","expires_in":1e30}`:                                       unknown,
		`{"access_token":"a","token_type":"BearerToken","scope":["b"],"message":"ok"}`: unknown,
		"\ufeff\r\n" + `{"access_token":"a","expires_in":3600}`:                        time.Hour,
		"access_token=a&expires_in=3600.0&scope=b;c\n":                                 time.Hour,
	} {
		synctest.Test(t, func(t *testing.T) {
			p := &provider{response: &wire.Response{Status: 200, Body: []byte(body)}}
			s, began := p.source(t), time.Now()
			var renewed time.Duration
			for i := 0; i < 5 && renewed == 0; i++ {
				if expect(t, s, "a"); p.requests.Load() > 1 {
					renewed = time.Since(began)
				}
				time.Sleep(30 * time.Minute)
			}
			if renewed != lifetime {
				t.Errorf("%s was used for %v", body, renewed)
			}
		})
	}
}

func TestRetryAfterIsObeyed(t *testing.T) {
	for _, c := range []struct {
		status int
		header string
		want   time.Duration
	}{
		{429, "60", time.Minute},
		{503, "Sat, 01 Jan 2000 00:02:00 GMT", 2 * time.Minute},
		{429, "86400", time.Hour}, // the limit
	} {
		synctest.Test(t, func(t *testing.T) {
			p := &provider{response: &wire.Response{Status: c.status, RetryAfter: c.header}}
			s := p.source(t)
			for left := c.want; left > 0; left -= 30 * time.Second {
				expect(t, s, fmt.Sprint("token: https://id.example/token answered ", c.status))
				if got := s.RetryAfter(); got != fmt.Sprint(left.Seconds()) {
					t.Errorf("%s: the wait is %q, not %v", c.header, got, left)
				}
				time.Sleep(30 * time.Second)
			}
			p.response = nil
			expect(t, s, "token 2")
		})
	}
}

// A failing provider is asked after 1, 2, 4 and 4 seconds, however many attempts need it. They wait for these requests.
func TestFailingProviderGetsFewRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &provider{response: &wire.Response{Status: 500, RetryAfter: "60"}}
		s, began := p.source(t), time.Now()
		for range 4 {
			expect(t, s, "token: https://id.example/token answered 500")
		}
		if _, _, err := s.Token(time.Now().Add(time.Second)); err == nil || s.RetryAfter() != "" {
			t.Errorf("an attempt that can't wait got %v and the wait %q", err, s.RetryAfter())
		}
		p.response = nil
		var all sync.WaitGroup
		for range 100 {
			all.Go(func() { expect(t, s, "token 5") })
		}
		if all.Wait(); time.Since(began) != 11*time.Second {
			t.Errorf("the fifth request came after %v", time.Since(began))
		}
	})
}

func TestSlowProviderFailsTheAttemptInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &provider{lifetime: 3600, takes: time.Hour}
		s, began := p.source(t), time.Now()
		expect(t, s, "token: https://id.example/token did not answer in time")
		if took := time.Since(began); took > 10*time.Second {
			t.Errorf("the attempt took %v", took)
		}
		time.Sleep(time.Minute) // the request has ended
		synctest.Wait()
		p.takes = 0
		expect(t, s, "token 2")
	})
}

// A webhook with a short timeout doesn't end the request that others wait for.
func TestShortTimeoutFailsOnlyItsOwnAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &provider{lifetime: 3600, takes: 5 * time.Second}
		s, began := p.source(t), time.Now()
		var patient sync.WaitGroup
		patient.Go(func() {
			time.Sleep(time.Millisecond)
			expect(t, s, "token 1")
		})
		_, _, err := s.Token(began.Add(time.Second))
		if took := time.Since(began); err == nil || took != time.Second {
			t.Errorf("the webhook with a timeout of 1 s got the error %v after %v", err, took)
		}
		patient.Wait()
		expect(t, s, "token 1")
	})
}

// expectReplaced reports that a token was refused.
func expectReplaced(t *testing.T, s *token.Source, refused, want string) {
	t.Helper()
	got, err := s.Replace(refused, time.Now().Add(10*time.Second))
	if err != nil {
		got = err.String()
	}
	if got != want {
		t.Errorf("%q is replaced by %q, not %q", refused, got, want)
	}
}

func TestRefusedTokenIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &provider{lifetime: 3600}
		s := p.source(t)
		expect(t, s, "token 1")
		expectReplaced(t, s, "token 1", "token 2")
		expectReplaced(t, s, "token 1", "token 2") // a slower delivery
		expect(t, s, "token 2")
	})
}

// If one receiver refuses every token, other webhooks keep using theirs, and the provider gets few requests.
func TestRefusingReceiverDelaysNoOtherWebhook(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &provider{lifetime: 3600, takes: time.Second}
		s := p.source(t)
		expect(t, s, "token 1")
		began := time.Now()
		go expectReplaced(t, s, "token 1", "token 2")
		synctest.Wait()
		if expect(t, s, "token 1"); !time.Now().Equal(began) {
			t.Error("another webhook waited for the new token")
		}
		time.Sleep(2 * time.Second)
		expectReplaced(t, s, "token 2", "token 3")
		expectReplaced(t, s, "token 3", "token 4")
		expectReplaced(t, s, "token 4", "token 4")
		time.Sleep(10 * time.Second)
		p.down.Store(true)
		for range 2 {
			expectReplaced(t, s, "token 4",
				"token: https://id.example/token failed: connection_refused: nothing listens")
		}
		expect(t, s, "token 4")
		if n := p.requests.Load(); n != 5 {
			t.Errorf("%d requests", n)
		}
	})
}

// Providers limit the number of tokens.
func TestWebhooksWithTheSameCredentialsShareTokens(t *testing.T) {
	cache := token.NewCache(new(provider).send, 0, nil)
	source := func(tenant uint32, secret string) token.Source {
		a := &relay.Auth{TokenURL: "https://id.example/token", User: "shop", Parameters: map[string]string{"audience": "a"}}
		s, err := cache.Source(&relay.Webhook{Tenant: tenant, Auth: a}, token.Secrets{Client: secret}, "", nil)
		if err != nil {
			t.Fatal(err)
		}
		return *s
	}
	one := source(1, "a")
	if source(1, "a") != one || source(1, "b") == one || source(2, "a") == one {
		t.Error("the sources are shared wrongly")
	}
}

// An identity provider that is down counts as an outage of the receiver. One that refuses the client doesn't.
func TestProviderThatIsDownIsAnOutage(t *testing.T) {
	for _, c := range []struct {
		status int
		err    *relay.AttemptError
		want   bool
	}{
		{err: &relay.AttemptError{Code: relay.AttemptConnectionRefused, Detail: "nothing listens"}, want: true},
		{err: &relay.AttemptError{Code: relay.AttemptTimeout}, want: true},
		{err: &relay.AttemptError{Code: relay.AttemptDestinationRefused, Detail: "not a public address"}},
		{status: http.StatusServiceUnavailable, want: true},
		{status: http.StatusUnauthorized},
	} {
		cache := token.NewCache(func(_ *wire.Request, resp *wire.Response) *relay.AttemptError {
			resp.Status = c.status
			return c.err
		}, 0, nil)
		w := &relay.Webhook{Auth: &relay.Auth{TokenURL: "https://id.example/token"}}
		s, err := cache.Source(w, token.Secrets{Client: "secret"}, "", nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := s.Token(time.Now().Add(time.Hour)); relay.Unavailable(0, err.String()) != c.want {
			t.Errorf("%s: an outage is %v", err, !c.want)
		}
	}
}

func TestTokenWithNoTimeLeftIsNotKept(t *testing.T) {
	for _, left := range []string{`0`, `"0"`, `0.0`, `-3`} {
		synctest.Test(t, func(t *testing.T) {
			body := `{"access_token":"old","expires_in":` + left + `}`
			p := &provider{lifetime: 3600, response: &wire.Response{Status: 200, Body: []byte(body)}}
			s := p.source(t)
			expect(t, s, "old")

			p.response = nil
			time.Sleep(time.Second)
			expect(t, s, "token 2")
		})
	}
}

func TestProviderThatAlwaysReportsNoTimeLeftGetsFewRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &provider{response: &wire.Response{Status: 200, Body: []byte(`{"access_token":"a","expires_in":0}`)}}
		s := p.source(t)
		for range 3600 {
			expect(t, s, "a")
			time.Sleep(time.Second)
		}

		if n := p.requests.Load(); n > 15 {
			t.Errorf("%d requests in an hour", n)
		}
		if !s.MayBeRefused(http.StatusForbidden) {
			t.Error("a 403 does not replace the token")
		}
	})
}

func TestFailingAttemptsCauseFewTokenRequests(t *testing.T) {
	for _, c := range []struct{ lifetime, status, want int }{{-1, 400, 6}, {3600, 400, 2}, {-1, 422, 1}, {-1, 503, 1}} {
		synctest.Test(t, func(t *testing.T) {
			p := &provider{lifetime: c.lifetime}
			s := p.source(t)
			for range 60 {
				sent, _, _ := s.Token(time.Now().Add(time.Second))
				s.Suspect(sent, c.status)
				time.Sleep(time.Second)
			}

			if n := int(p.requests.Load()); n != c.want {
				t.Errorf("%+v: %d requests in a minute", c, n)
			}
		})
	}
}
