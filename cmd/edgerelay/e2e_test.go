//go:build e2e

package main

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

const receivers = "../../testdata/receivers"

// sample is the program of a receiver.
type sample struct {
	name, file, path string
	source           func(t *testing.T, port, secret string) string
	command          func(file, port string) []string
	twoHundred       int
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(receivers, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func node(file, _ string) []string { return []string{"node", file} }

func python(module ...string) func(file, port string) []string {
	return func(file, port string) []string {
		args := []string{".venv/bin/python", "-m"}
		for _, m := range module {
			args = append(args, strings.NewReplacer("FILE", strings.TrimSuffix(filepath.Base(file), ".py"), "PORT", port).Replace(m))
		}
		return args
	}
}

// goProgram builds a file with the module in a directory, and runs it. go run would leave its child running.
func goProgram(module string) func(file, port string) []string {
	return func(file, _ string) []string {
		build := fmt.Sprintf(`go build -C %s -o "$PWD/sample-go" "$PWD/%s"`, module, file)
		return []string{"sh", "-c", build + " && exec 3<sample-go && rm sample-go && exec /proc/self/fd/3"}
	}
}

// fromFile returns the source of a program in testdata/receivers, which takes its port when it starts.
func fromFile(name string) func(t *testing.T, port, secret string) string {
	return func(t *testing.T, _, _ string) string { return readFile(t, name) }
}

// fromManual returns the source of a program in the manual. Only its port is changed.
func fromManual(page, heading, language string) func(t *testing.T, port, secret string) string {
	return func(t *testing.T, port, _ string) string {
		program := servertest.CodeBlock(t, "relay/docs/"+page+".md", heading, language, 0)
		return strings.ReplaceAll(program, "3000", port)
	}
}

var (
	flask   = python("flask", "--app", "FILE", "run", "--port", "PORT")
	uvicorn = python("uvicorn", "FILE:app", "--port", "PORT", "--log-level", "warning")
)

var samples = []sample{
	// These verify in the same ways as receivers that were written for OmniSales.
	{"express", "sample-express.js", "/webhooks", fromFile("omnisales_express.js"), node, 200},
	{"flask", "sample_flask.py", "/webhooks", fromFile("omnisales_flask.py"), flask, 200},
	{"fastapi", "sample_fastapi.py", "/webhooks", fromFile("omnisales_fastapi.py"), uvicorn, 200},

	{"standard webhooks for JavaScript", "sample-standard.js", "/webhooks", fromFile("standard.js"), node, 204},
	{"standard webhooks for Python", "sample_standard.py", "/webhooks", fromFile("standard.py"), flask, 204},

	{"manual for Node.js", "sample.js", "/webhooks",
		fromManual("receiving", "### Node.js", "javascript"), node, 204},
	{"manual for Python", "sample.py", "/webhooks",
		fromManual("receiving", "### Python", "python"), python("FILE"), 204},
	{"manual for Express", "sample.js", "/webhooks",
		fromManual("receiving", "### Express", "javascript"), node, 204},
	{"manual for FastAPI", "sample.py", "/webhooks",
		fromManual("receiving", "### FastAPI", "python"), uvicorn, 204},
	{"manual for Go", "sample.go", "/webhooks",
		fromManual("receiving", "### Go", "go"), goProgram("../.."), 200},
}

// start runs the program until the test ends. Its output goes to the log of the test.
func (s *sample) start(t *testing.T, secret string) (url string) {
	url, _ = s.startWithOutput(t, secret)
	return url
}

// startWithOutput does the same as start. output returns what the program has printed so far.
func (s *sample) startWithOutput(t *testing.T, secret string) (url string, output func() string) {
	addresses, err := child.FreeAddresses(1)
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(addresses[0])
	// Next to node_modules, where node looks for imported packages.
	file := filepath.Join(receivers, s.file)
	if err := os.WriteFile(file, []byte(s.source(t, port, secret)), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.Remove(file) })
	args := s.command(filepath.Base(file), port)
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = receivers
	if !filepath.IsAbs(args[0]) && strings.Contains(args[0], "/") {
		if cmd.Path, err = filepath.Abs(filepath.Join(receivers, args[0])); err != nil {
			t.Fatal(err)
		}
	}
	cmd.Env = append(os.Environ(), "WEBHOOK_SECRET="+secret, "PORT="+port,
		"PYTHONDONTWRITEBYTECODE=1", "PYTHONUNBUFFERED=1")

	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	output = func() string {
		text, _ := os.ReadFile(log.Name())
		return string(text)
	}

	cmd.Stdout = log
	cmd.Stderr = log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGKILL)
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("%s said:\n%s", s.name, output())
		}
	})
	servertest.Eventually(t, s.name+" to listen", func() bool {
		c, err := net.Dial("tcp", addresses[0])
		if err == nil {
			c.Close()
		}
		return err == nil
	})
	return "http://127.0.0.1:" + port + s.path, output
}

// tricky has bodies that a receiver would change by parsing and serializing them, unless the gateway sends them in the
// format of ECMAScript.
var tricky = []string{
	`{"price":1.0,"big":1e21,"small":1e-7,"zero":-0,"exp":1E2,"frac":0.1e1}`,
	`{"10":"ten","9":"nine","b":1,"01":"not an index","a":2,"4294967294":"index","4294967295":"none"}`,
	`{"html":"<script>&'\"","slash":"\/","controls":"\u0000\u001f\u007f\b\f\n\r\t","line":"\u2028\u2029"}`,
	`{"umlaut":"\u00e4ö","emoji":"\ud83d\ude00😀","lone":"\ud800x\udfff"}`,
	`{"empty":{},"list":[],"null":null,"nested":[[{"a":[1,2,{"b":false}]}]], "" : "" }`,
	`{"__proto__":{"a":1},"constructor":"c","toString":1}`,
}

func TestE2E_SamplesVerifyWhatArrives(t *testing.T) {
	n := startNode(t, t.TempDir())
	for _, s := range append(samplesOfTheUI(t), samples...) {
		t.Run(s.name, func(t *testing.T) {
			fresh, err := webhook.NewSecret(rand.Reader)
			if err != nil {
				t.Fatal(err)
			}
			url, output := s.startWithOutput(t, fresh.Reveal())
			channel := strings.NewReplacer(" ", "-").Replace(s.name)
			hook := apiOf(n).Subscribe(t, url, `,"max_retries":1,"channels":["`+channel+`"],"secret":"`+fresh.Reveal()+`"`)
			apiOf(n).Must(t, 200, "PATCH", "/api/webhooks/"+hook.ID, `{"events":["*"]}`)
			wrong := apiOf(n).Subscribe(t, url, `,"max_retries":1,"channels":["`+channel+`"]`)
			var events []string
			for _, typ := range catalogue.AllBuiltIn() {
				events = append(events, fmt.Sprintf(`{"event":%q,"data":%s,"channels":[%q]}`, typ.Name, typ.Sample, channel))
			}
			for _, data := range tricky {
				events = append(events, fmt.Sprintf(`{"event":"email.sent","data":%s,"channels":[%q]}`, data, channel))
			}
			for _, e := range events {
				apiOf(n).Must(t, 202, "POST", "/api/events", e)
			}
			var rows []struct {
				Status       string
				Event        string
				ResponseCode int `json:"response_code"`
				Error        *string
				Response     struct{ Body string }
			}
			servertest.Eventually(t, "all attempts", func() bool {
				apiOf(n).Must(t, 200, "GET", "/api/webhooks/"+hook.ID+"/logs?limit=200", "").Into(t, &rows)
				return len(rows) == len(events)
			})
			for _, row := range rows {
				if row.Status != "succeeded" || row.ResponseCode != s.twoHundred {
					t.Errorf("%s: %s with %d %s", row.Event, row.Status, row.ResponseCode, row.Response.Body)
				}
			}
			servertest.Eventually(t, "the refusal of a wrong signature", func() bool {
				apiOf(n).Must(t, 200, "GET", "/api/webhooks/"+wrong.ID+"/logs?status=failed", "").Into(t, &rows)
				return len(rows) > 0
			})
			if rows[0].ResponseCode != 401 {
				t.Errorf("a wrong signature was answered %d", rows[0].ResponseCode)
			}

			shownToUsers := strings.HasPrefix(s.name, "manual") || strings.HasPrefix(s.name, "admin UI")
			if shownToUsers {
				checkOldRequestIsRefused(t, url, fresh)
				checkBatchIsPrinted(t, n, hook.ID, channel, output)
			}
		})
	}
}

// checkOldRequestIsRefused sends an old request with a new X-Webhook-Timestamp, which no signature covers.
func checkOldRequestIsRefused(t *testing.T, url string, secret *webhook.Secret) {
	const body = `{"id":"a","event":"order.created","data":{}}`
	sent := time.Now().Add(-6 * time.Minute).Unix()
	all := []string{
		fmt.Sprint("X-Webhook-Timestamp: ", time.Now().Unix()),
		"X-Webhook-Signature: " + string(secret.AppendHex(nil, []byte(body))),
		"webhook-signature: " + string(secret.AppendV1(nil, "a", sent, []byte(body))),
		"webhook-id: a",
		fmt.Sprint("webhook-timestamp: ", sent),
	}

	receiver := servertest.API{URL: url}
	for i := range len(all) + 1 {
		if resp, _ := receiver.Fetch(t, "POST", "", body, all[:i]...); resp.StatusCode != 401 {
			t.Errorf("an old request with %q was answered %d", all[:i], resp.StatusCode)
		}
	}
}

// checkBatchIsPrinted sends a batch with several signatures, and waits until the receiver has printed its events.
func checkBatchIsPrinted(t *testing.T, n *child.Process, hook, channel string, output func() string) {
	apiOf(n).Must(t, 200, "PATCH", "/api/webhooks/"+hook, `{"batch":{"max_wait_ms":100},"signing":["v1","v1a"]}`)
	apiOf(n).Must(t, 200, "POST", "/api/webhooks/"+hook+"/secret/rotate", "")

	ids := []string{rand.Text(), rand.Text()}
	apiOf(n).Must(t, 202, "POST", "/api/events/batch", servertest.Batch(len(ids), func(i int) string {
		return fmt.Sprintf(`,"id":%q,"channels":[%q]`, ids[i], channel)
	}))
	for _, id := range ids {
		servertest.Eventually(t, "an event of the batch", func() bool { return strings.Contains(output(), id) })
	}
}

// The type check is here and not among the linters, because it needs Flask and FastAPI.
func TestE2E_PythonReceiversPassTheTypeCheck(t *testing.T) {
	mypy := exec.Command("../../sdk/python/.venv/bin/mypy", "--strict", "--cache-dir", t.TempDir(),
		"--python-executable", ".venv/bin/python", "omnisales_flask.py", "omnisales_fastapi.py")
	mypy.Dir = receivers

	if out, err := mypy.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

// curl runs a command of the manual. Only the host is changed.
func curl(t *testing.T, n *child.Process, line string) map[string]any {
	t.Helper()
	line = servertest.Swap(t, line, "http://127.0.0.1:8080", n.URL)
	out, err := exec.Command("bash", "-c", strings.Replace(line, "curl ", "curl -sS ", 1)).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", line, err, out)
	}
	var got map[string]any
	if err := json.Unmarshal(out, &got); err != nil {
		t.Fatalf("%s: %s", line, out)
	}
	return got
}

// The tests of the package api check the fields of the responses.
func TestE2E_CurlCommandsOfTheOmniSalesPageWork(t *testing.T) {
	n := startNode(t, t.TempDir())
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer receiver.Close()

	command := func(i int, replacements ...string) string {
		shown := servertest.CodeBlock(t, "relay/docs/omnisales.md", "## Creating a webhook", "sh", i)
		return servertest.Swap(t, shown, replacements...)
	}

	created := curl(t, n, command(0, "https://warehouse.example", receiver.URL))["data"].(map[string]any)
	test := curl(t, n, command(1, "$ID", created["id"].(string)))
	if test["success"] != true {
		t.Errorf("test: %v", test)
	}
}
