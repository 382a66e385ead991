package nodetest_test

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func quoted(t *testing.T, text string) string {
	t.Helper()
	b, err := json.Marshal(text)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// A receiver has a private CA and requires a client certificate. A webhook with both reaches it, and responses never
// contain the private key.
func TestOwnAuthorityAndCertificate(t *testing.T) {
	untrusted := "unknown authority"
	if runtime.GOOS == "darwin" {
		untrusted = "x509: " // the system verifies certificates, and has its own messages
	}

	servertest.Run(t, func(t *testing.T) {
		rc := servertest.NewUnstartedServer(t, "127.0.0.1:0", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		rc.Config.ErrorLog = log.New(io.Discard, "", 0)
		rc.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert}
		rc.StartTLS()
		der, err := x509.MarshalPKCS8PrivateKey(rc.TLS.Certificates[0].PrivateKey)
		if err != nil {
			t.Fatal(err)
		}
		key := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
		plain := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: rc.Certificate().Raw}))
		certificate, withKey := quoted(t, plain), quoted(t, "subject=CN = shop\r\n"+key+plain)
		n := servertest.Start(t)
		hook := func(tls string) string {
			return `{"name":"n","url":"` + rc.URL + `","events":["order.*"],"tls":` + tls + `}`
		}
		fails := func(id, why string) {
			t.Helper()
			if a := n.Try(t, id); !strings.HasPrefix(a.Error, "tls: ") || !strings.Contains(a.Error, why) {
				t.Errorf("%+v, want a tls error of %s", a, why)
			}
		}
		id := n.Must(t, 201, "POST", "/api/webhooks", hook("null")).Object(t)["id"].(string)
		fails(id, untrusted)
		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"tls":{"ca":`+certificate+`}}`)
		fails(id, "certificate required")
		for parts, field := range map[string]string{
			`{"certificate":` + certificate + `}`: "tls.key", `{"key":` + quoted(t, key) + `}`: "tls.certificate", `{"ca":` + quoted(t, key) + `}`: "tls.ca", `{"ca":"x","more":1}`: "tls.more", `[]`: "tls", `{"ca":1}`: "tls.ca",
		} {
			if a := n.Must(t, 400, "PATCH", "/api/webhooks/"+id, `{"tls":`+parts+`}`); a.Body.Error.Field != field || strings.Contains(a.Raw, key[40:80]) {
				t.Errorf("%.40s: %s, want it of %s", parts, a.Raw, field)
			}
		}
		whole := `{"ca":` + withKey + `,"certificate":` + withKey + `,"key":` + quoted(t, key) + `}`
		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"tls":`+whole+`}`)
		succeeds := func() {
			t.Helper()
			if a := n.Try(t, id); a.Code != 200 {
				t.Errorf("%+v", a)
			}
		}
		succeeds()
		shown := n.Must(t, 200, "GET", "/api/webhooks/"+id, "")
		if strings.Contains(shown.Raw, "PRIVATE") || !strings.Contains(shown.Raw, `"tls":{"ca":`+certificate+`,"certificate":`+certificate+`}`) {
			t.Errorf("shows %s", shown.Raw)
		}
		n.Must(t, 200, "PUT", "/api/webhooks/"+id, string(shown.Body.Data)) // the response can be sent back
		n.Kill()
		n = n.Restart()
		succeeds()

		moved := n.Must(t, 400, "PATCH", "/api/webhooks/"+id, `{"url":"https://127.0.0.1:1/"}`)
		same(t, "the field that must be given again", moved.Body.Error.Field, "tls.key")
		n.Must(t, 200, "PATCH", "/api/webhooks/"+id, `{"url":"`+rc.URL+`","tls":null}`)
		fails(id, untrusted)
		n.Stop()
		if strings.Contains(n.Log(), key[40:80]) {
			t.Errorf("the log has the key")
		}
	})
}

// With an egress proxy, every delivery goes through the proxy to an IP address. The password of the proxy is in no log
// and no response.
func TestEgressProxy(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		rc := servertest.Receive(t, servertest.OK)
		var tunnels atomic.Int32
		proxy := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodConnect || r.Header.Get("Proxy-Authorization") != "Basic dXNlcjpzM2NyZXQ=" || r.Host != rc.Listener.Addr().String() {
				w.WriteHeader(502)
				return
			}
			tunnels.Add(1)
			out, err := servertest.Dial(t.Context(), "tcp", r.Host)
			if err != nil {
				t.Error(err)
				return
			}
			defer out.Close()
			in, _, err := http.NewResponseController(w).Hijack()
			if err != nil {
				t.Error(err)
				return
			}
			defer in.Close()
			fmt.Fprint(in, "HTTP/1.1 200 OK\r\n\r\n")
			go func() {
				_, _ = io.Copy(out, in)
				out.Close()
			}()
			_, _ = io.Copy(in, out)
		}))
		n := servertest.Start(t, "--egress-proxy", "http://user:s3cret@"+proxy.Listener.Addr().String())
		defer n.Stop()
		w := n.Subscribe(t, "http://localhost:"+rc.URL[strings.LastIndexByte(rc.URL, ':')+1:], "")
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{}}`)
		servertest.Eventually(t, "the connection is idle", func() bool {
			return n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/stats", "").Object(t)["succeeded"] == 1.0
		})
		servertest.Eventually(t, "a delivery uses the idle connection", func() bool { // which the node closes after some seconds
			before := tunnels.Load()
			if a := n.Try(t, w.ID); a.Code != 200 || before == 0 {
				t.Errorf("%+v, after %d tunnels", a, before)
			}
			return tunnels.Load() == before
		})
		other := n.Subscribe(t, "http://127.0.0.1:1/", "")
		if a := n.Try(t, other.ID); a.Error != "proxy: the egress proxy answered 502" {
			t.Errorf("%+v", a)
		}
		private := n.Subscribe(t, "http://10.0.0.1/", "")
		if a := n.Try(t, private.ID); !strings.HasPrefix(a.Error, "destination_refused") {
			t.Errorf("%+v", a)
		}
		n.Stop()
		if strings.Contains(n.Log(), "s3cret") || strings.Contains(n.Log(), "dXNlcjpzM2NyZXQ=") {
			t.Errorf("the log has the password: %s", n.Log())
		}
	})
}

// An egress proxy that resolves names gets host names, and plain requests for http URLs.
func TestEgressProxyResolves(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		rc := servertest.Receive(t, servertest.OK)
		host := "shop.example:" + rc.URL[strings.LastIndexByte(rc.URL, ':')+1:]
		proxy := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Host != host || r.Method != http.MethodPost {
				w.WriteHeader(407)
				return
			}
			r.URL.Host, r.RequestURI = rc.Listener.Addr().String(), ""
			answer, err := http.DefaultTransport.RoundTrip(r)
			if err != nil {
				t.Error(err)
				return
			}
			defer answer.Body.Close()
			w.WriteHeader(answer.StatusCode)
		}))
		n := servertest.Start(t, "--egress-proxy", proxy.URL, "--egress-proxy-resolves")
		defer n.Stop()
		w := n.Subscribe(t, "http://"+host+"/", "")
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","data":{}}`)
		rc.Wait(t, 1)
		if a := n.Try(t, w.ID); a.Code != 200 {
			t.Errorf("%+v", a)
		}
		other := n.Subscribe(t, "https://other.example/", "")
		if a := n.Try(t, other.ID); !strings.HasPrefix(a.Error, "proxy: ") || !strings.Contains(a.Error, "407") {
			t.Errorf("%+v", a)
		}
		if a := n.Must(t, 200, "PATCH", "/api/webhooks/"+w.ID, `{"ip_whitelist":["8.8.8.8"]}`); !strings.Contains(a.Raw, "can't be checked") {
			t.Errorf("warns %s", a.Raw)
		}
	})
}

// trickle writes s repeatedly, every 20 ms or as fast as possible, until the other side closes the connection.
func trickle(c net.Conn, s string, slow bool) {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		if _, err := io.WriteString(c, s); err != nil {
			return
		}
		if slow {
			<-tick.C
		}
	}
}

// A receiver that sends endless, slow or invalid responses or redirects costs only the timeout of its attempt. Other
// deliveries are not affected.
func TestHostileReceivers(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		scripts := map[string]struct {
			head, more string
			slow       bool
			want       string // status code and error
		}{
			"drip header":     {"HTTP/1.1 200 OK\r\nX: ", "x", true, "200 "},
			"flood header":    {"HTTP/1.1 200 OK\r\n", "X: yyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyy\r\n", false, "200 "},
			"flood line":      {"HTTP/1.1 200 OK\r\nX: ", strings.Repeat("x", 4096), false, "200 "},
			"flood interim":   {"", "HTTP/1.1 103 Early Hints\r\n\r\n", false, "0 protocol: too many interim answers"},
			"drip body":       {"HTTP/1.1 200 OK\r\nContent-Length: 9000\r\n\r\n", "x", true, "200 "},
			"drip chunks":     {"HTTP/1.1 500 Broken\r\nTransfer-Encoding: chunked\r\n\r\n", "1\r\nx\r\n", true, "500 status_500"},
			"flood body":      {"HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n", strings.Repeat("x", 64<<10), false, "200 "},
			"flood chunks":    {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n", "fff\r\n" + strings.Repeat("x", 4095) + "\r\n", false, "200 "},
			"flood extension": {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1;", strings.Repeat("x", 4096), false, "200 "},
			"endless close":   {"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n", strings.Repeat("x", 64<<10), false, "200 "},
			"redirect":        {"HTTP/1.1 308 Go\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n", "", false, "308 status_308: redirects are not followed, set the webhook's url to where it should go"},
			"says nothing":    {"", "", true, "0 timeout: the time ran out while waiting for the answer"},
		}
		l := servertest.Listen(t, "127.0.0.1:0")
		go func() { // ends with the listener; each connection ends with its client
			for {
				c, err := l.Accept()
				if err != nil {
					return
				}
				go func() {
					defer c.Close()
					in := bufio.NewReader(c)
					for {
						r, err := http.ReadRequest(in)
						if err != nil {
							return
						}
						_, _ = io.Copy(io.Discard, r.Body)
						s := scripts[strings.ReplaceAll(r.URL.Path[1:], "-", " ")]
						if _, err := io.WriteString(c, s.head); err == nil && s.more != "" {
							trickle(c, s.more, s.slow)
						}
					}
				}()
			}
		}()
		n := servertest.Start(t)
		for name, s := range scripts {
			timeout := 20
			if s.head+s.more == "" {
				timeout = 4 // the attempt lasts that long
			}
			w := n.Subscribe(t, "http://"+l.Addr().String()+"/"+strings.ReplaceAll(name, " ", "-"), fmt.Sprintf(`,"timeout_seconds":%d`, timeout))
			a := n.Try(t, w.ID)
			if got := fmt.Sprint(a.Code, " ", a.Error); got != s.want || a.Duration > 30_000 { // without the timeout, most would never end
				t.Errorf("%s: %q after %.0f ms, want %q", name, got, a.Duration, s.want)
			}
		}
	})
}
