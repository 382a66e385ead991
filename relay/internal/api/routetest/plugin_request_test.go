package routetest_test

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// rawConfig returns the config with which request_probe sends a body as XML, by PUT to a path.
func rawConfig(body string) string {
	return `{"do":"request","code":1,"steps":[["method_set","PUT"],["path_set","/open-sesame/7?v=12345678"],` +
		`["output_raw","application/xml","` + body + `"]]}`
}

func sendingRaw(body string) string {
	return `,"plugins":[{"name":"request_probe","config":` + rawConfig(body) + `}]`
}

// sendingTheTime is the settings for the same request as that of sendingRaw, with the attempt's time in its body.
const sendingTheTime = `,"plugins":[{"name":"request"}],` +
	`"headers":{"Method":"PUT","Path":"/open-sesame/7?v=12345678","Type":"application/xml"}`

// shapedTarget is the target of these requests.
const shapedTarget = "/erp/open-sesame/7?k=1&v=12345678"

// shaped is a node with a webhook whose receiver repeats the request's target.
type shaped struct {
	*servertest.Node
	servertest.Created
	url      string
	received chan string // each request, as describe returns it
}

func startShaped(t *testing.T, status int, settings string, flags ...string) *shaped {
	s := &shaped{Node: servertest.Start(t, append(flags, servertest.AllowLoopback...)...)}
	s.received = make(chan string, 8)
	s.url = servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, readErr := io.ReadAll(r.Body)
		secret, err := webhook.ParseSecret(s.Secret)
		d := servertest.Delivery{Header: r.Header, Body: body}
		if err = errors.Join(readErr, err, d.Verify(secret)); err != nil {
			t.Error(err)
		}
		types := strings.Join(r.Header["Content-Type"], ",")
		s.received <- describe(r.Method, "http://"+r.Host+r.RequestURI, types, body)
		w.WriteHeader(status)
		fmt.Fprint(w, r.RequestURI)
	})).URL
	s.Pushed(t, "request", "request")
	s.Pushed(t, "request_probe", "request_probe")
	s.Created = s.Subscribe(t, s.url+"/erp?k=1", settings+`,"max_retries":2,"retry":{"initial_delay_ms":200}`)
	return s
}

func describe(method, url, contentType string, body []byte) string {
	return fmt.Sprintf("%s %s %s %q", method, url, contentType, body)
}

func describeShown(r *client.Exchange) string {
	body := []byte(r.Body)
	if r.BodyBase64 != "" {
		body, _ = base64.StdEncoding.DecodeString(r.BodyBase64)
	}
	return describe(r.Method, r.URL, r.Headers["Content-Type"], body)
}

func (s *shaped) publish(t *testing.T) {
	s.Must(t, 202, "POST", "/api/events", `{"id":"e","event":"order.created","customer":"c","data":{}}`)
}

// attempts waits for n attempts and returns them, newest first.
func (s *shaped) attempts(t *testing.T, n int, headers ...string) (log []client.Attempt) {
	servertest.Eventually(t, "the attempts", func() bool {
		log = nil
		s.Must(t, 200, "GET", "/api/webhooks/"+s.ID+"/logs?plugin_bodies=true", "", headers...).Into(t, &log)
		return len(log) == n
	})
	return log
}

func TestLogShowsEachRawRequestAsItWasSent(t *testing.T) {
	for name, c := range map[string]struct{ settings, body string }{
		"text":   {sendingRaw("<a>é</a>~0a"), `"<a>é</a>\n"`},
		"empty":  {sendingRaw(""), `""`},
		"binary": {sendingRaw("x~c3"), `"x\xc3"`},
		"time":   {sendingTheTime, ""},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				s := startShaped(t, 500, c.settings+`,"format":"slack"`)
				s.publish(t)
				for _, a := range slices.Backward(s.attempts(t, 2)) {
					got := <-s.received
					start := "PUT " + s.url + shapedTarget + " application/xml " + c.body
					if !strings.HasPrefix(got, start) || describeShown(a.Request) != got {
						t.Errorf("received %s\nthe log has %s", got, describeShown(a.Request))
					}
					run, text := a.Plugins[0], ""
					if json.Unmarshal(run.Output, &text) != nil || run.OutputType != "application/xml" ||
						run.OutputBase64 != a.Request.BodyBase64 || run.OutputBase64 == "" && text != a.Request.Body {
						t.Errorf("the plugin's output: %+v", run)
					}
				}
			})
		})
	}
}

func TestLogRebuildsARawRequestWithoutDetails(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShaped(t, 200, sendingTheTime, "--evidence-bytes", "1")
		s.publish(t)
		a := s.attempts(t, 1)[0]
		if got := <-s.received; a.Evidence != "reduced" || describeShown(a.Request) != got {
			t.Errorf("received %s\nthe log has %s (%s)", got, describeShown(a.Request), a.Evidence)
		}
	})
}

func TestLogKeepsTheMethodOfAnAttempt(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := &shaped{Node: servertest.Start(t)}
		url := servertest.Respond(t, 200, "")
		s.Created = s.Subscribe(t, url, "")
		for i, method := range []string{"PATCH", "DELETE"} {
			s.PublishOrder(t)
			s.attempts(t, i+1)
			s.Must(t, 200, "PATCH", "/api/webhooks/"+s.ID, `{"method":"`+method+`"}`)
		}
		log := s.attempts(t, 2)
		if log[1].Request.Method != "POST" || log[0].Request.Method != "PATCH" || log[0].Request.URL != url {
			t.Errorf("first %+v\nsecond %+v", log[1].Request, log[0].Request)
		}
	})
}

func TestErasureRemovesThePathOfAPlugin(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShaped(t, 500, sendingRaw("<a/>"))
		s.publish(t)
		s.attempts(t, 2)
		s.Must(t, 200, "DELETE", "/api/events/e/data", "")
		for _, a := range s.attempts(t, 2) {
			r := a.Request
			if r.URL != s.url+"/erp?k=1" || !r.URLIncomplete || r.Headers["Content-Type"] != "" || a.Response != nil {
				t.Errorf("the log has %+v and %+v", r, a.Response)
			}
		}
		if log := s.Log(); strings.Contains(log, "sesame") {
			t.Errorf("the node's log has the path: %s", log)
		}
	})
}

func TestPathOfAPluginIsMaskedForReadersAndCustomers(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShaped(t, 200, sendingRaw("<a/>")+`,"customer":"c"`)
		s.publish(t)
		s.attempts(t, 1)
		var root, reader servertest.Key
		s.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		s.Must(t, 201, "POST", "/api/keys", `{"name":"r","role":"read"}`, root.Header()).Into(t, &reader)
		for _, key := range []string{reader.Header(), portalKey(t, s.Node, root, "c")} {
			a := s.attempts(t, 1, key)[0]
			if a.Request.URL != s.url+"/erp/***?***" || a.Response.Body != "/erp***?k=1&***" {
				t.Errorf("the log has %s and the response %s", a.Request.URL, a.Response.Body)
			}
		}
	})
}

func TestStreamLeavesOutThePathOfAPlugin(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShaped(t, 200, sendingRaw("<a/>"))
		stream := s.OpenStream(t, "")
		s.publish(t)
		request := stream.Expect("event e", "attempt e")[1].Data["request"].(map[string]any)
		contentType := request["headers"].(map[string]any)["Content-Type"]
		hasWebhookURL := request["url"] == s.url+"/erp?***" && request["url_incomplete"] == true
		if !hasWebhookURL || request["method"] != "PUT" || contentType != "application/xml" {
			t.Errorf("the stream has %v", request)
		}
	})
}

func TestTestEventShowsItsRequestAndStoresNoSecret(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShaped(t, 200, sendingRaw("~ff"))
		var a client.Attempt
		s.Must(t, 200, "POST", "/api/webhooks/"+s.ID+"/test", "").Into(t, &a)
		if got := <-s.received; describeShown(a.Request) != got || a.Request.Headers["X-Returned"] != "***" {
			t.Errorf("received %s\nthe answer has %+v", got, a.Request)
		}
		want := describe("PUT", s.url+"/erp/***?k=1", "application/xml", []byte{255})
		if got := describeShown(s.attempts(t, 1)[0].Request); got != want {
			t.Errorf("the log has %s, want %s", got, want)
		}
	})
}

func TestDryRunShowsTheRequest(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShaped(t, 200, "")
		const path = "/api/plugins/request_probe/test"
		input := `{"event":"order.created","config":` + rawConfig("<a/>")
		for more, url := range map[string]string{
			"":                             "https://receiver.example/webhook/open-sesame/7?v=12345678",
			`,"webhook_id":"` + s.ID + `"`: s.url + shapedTarget,
		} {
			var run client.DryRun
			s.Must(t, 200, "POST", path, input+more+"}").Into(t, &run)
			got, want := describeShown(run.Request), describe("PUT", url, "application/xml", []byte("<a/>"))
			if got != want || string(run.Output) != `"<a/>"` || run.Request.Headers["X-Returned"] != "0,0,0" {
				t.Errorf("the request is %s with %v, the output %s", got, run.Request.Headers, run.Output)
			}
		}
		s.Must(t, 404, "POST", path, input+`,"webhook_id":"none"}`)
	})
}

func TestStreamHasTheRequestOfAPluginThatOnlyChangesJSON(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		s := startShaped(t, 200, "", "--evidence-bytes", "1")
		s.Pushed(t, "echo", "echo")
		s.Must(t, 200, "PATCH", "/api/webhooks/"+s.ID, `{"plugins":[{"name":"echo"}]}`, servertest.Confirmed)
		stream := s.OpenStream(t, "")
		s.publish(t)
		attempt := stream.Expect("event e", "attempt e")[1].Data
		request := attempt["request"].(map[string]any)
		contentType := request["headers"].(map[string]any)["Content-Type"]
		if attempt["evidence"] != "reduced" || request["method"] != "POST" || contentType != "application/json" {
			t.Errorf("the stream has %v", attempt)
		}
	})
}
