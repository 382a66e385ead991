//go:build slow

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source/kafkatest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// kafkaShop is a topic, a group of the same name, and a node with an ordered webhook.
type kafkaShop struct {
	*kafkatest.Broker
	t        *testing.T
	topic    string
	node     *child.Process
	webhook  string
	receiver *servertest.Receiver
	written  int // by orders
}

func newKafkaShop(t *testing.T, b *kafkatest.Broker, partitions int32, nodeFlags ...string) *kafkaShop {
	s := &kafkaShop{Broker: b, t: t, topic: path.Base(t.Name()), node: startNode(t, t.TempDir(), nodeFlags...)}
	b.CreateTopic(t, s.topic, partitions)
	s.receiver = servertest.Receive(t, servertest.OK)
	s.webhook = apiOf(s.node).Subscribe(t, s.receiver.URL, `,"ordered":true`).ID
	return s
}

// record returns a record with an event of a type. Its data has the number n.
func (s *kafkaShop) record(key, event string, n int) *kgo.Record {
	value := fmt.Appendf(nil, `{"event":%q,"data":{"key":%q,"n":%d}}`, event, key, n)
	return &kgo.Record{Topic: s.topic, Key: []byte(key), Value: value}
}

// orders returns the next n valid records, which are numbered from 0. Three in a row have the same of 50 keys.
func (s *kafkaShop) orders(n int) (records []*kgo.Record) {
	for range n {
		records = append(records, s.record(fmt.Sprint("k", s.written/3%50), "order.updated", s.written))
		s.written++
	}
	return records
}

// accepted returns how many events the node has accepted.
func (s *kafkaShop) accepted() int {
	stats := apiOf(s.node).Must(s.t, 200, "GET", "/api/webhooks/"+s.webhook+"/stats", "").Object(s.t)
	return int(stats["deliveries"].(float64))
}

// wantOrders checks that exactly the records of orders are delivered, each once and in the order of its key.
func (s *kafkaShop) wantOrders() {
	s.t.Helper()
	seen, last := map[int]bool{}, map[string]int{}
	for _, d := range s.receiver.Wait(s.t, s.written) {
		var e struct {
			Data struct {
				Key string
				N   int
			}
		}
		err := json.Unmarshal(d.Body, &e)
		if n := e.Data.N; err != nil || n < last[e.Data.Key] || n >= s.written || seen[n] {
			s.t.Fatalf("%s is unexpected; the last number of its key was %d (%v)", d.Body, last[e.Data.Key], err)
		}
		seen[e.Data.N], last[e.Data.Key] = true, e.Data.N
	}
	if got := s.accepted(); got != s.written {
		s.t.Errorf("%d events were accepted, want %d", got, s.written)
	}
}

func (s *kafkaShop) awaitCommitted(sum int) {
	s.t.Helper()
	servertest.Eventually(s.t, "the commit", func() bool { return s.Committed(s.t, s.topic) == int64(sum) })
}

// kafkaReader is a process of `edgerelay source kafka`.
type kafkaReader struct {
	t       *testing.T
	cmd     *exec.Cmd
	logPath string
	done    chan struct{}
}

// read starts a reader at the broker's plain listener.
func (s *kafkaShop) read(flags ...string) *kafkaReader { return s.readAt(s.Plain, flags...) }

// readAt starts a reader. address is what follows kafka://.
func (s *kafkaShop) readAt(address string, flags ...string) *kafkaReader {
	t := s.t
	r := &kafkaReader{t: t, logPath: filepath.Join(t.TempDir(), "log"), done: make(chan struct{})}
	log, err := os.Create(r.logPath)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	args := []string{"source", "kafka", "--topic", s.topic, "--group", s.topic, "--metrics-addr", "127.0.0.1:0"}
	r.cmd = exec.Command(os.Args[0], append(args, flags...)...)
	r.cmd.Env = append(os.Environ(), "EDGERELAY_SERVER="+s.node.URL, "EDGERELAY_SOURCE_DSN=kafka://"+address)
	r.cmd.Stderr = log
	if err := r.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(r.done)
		_ = r.cmd.Wait() // exit reports the code
	}()
	t.Cleanup(func() {
		r.signal(syscall.SIGKILL).exit()
		if strings.Contains(r.log(), "s3cret") {
			t.Error("the password is in the log")
		}
		if t.Failed() || testing.Verbose() {
			t.Logf("%q:\n%s", flags, r.log())
		}
	})
	return r
}

func (r *kafkaReader) log() string {
	text, _ := os.ReadFile(r.logPath) // it exists until the test ends
	return string(text)
}

func (r *kafkaReader) awaitLog(text string) *kafkaReader {
	r.t.Helper()
	servertest.Eventually(r.t, text, func() bool { return strings.Contains(r.log(), text) })
	return r
}

func (r *kafkaReader) signal(s syscall.Signal) *kafkaReader {
	_ = r.cmd.Process.Signal(s) // fails if the process has already ended
	return r
}

// exit waits until the reader has ended.
func (r *kafkaReader) exit() clitest.Result {
	r.t.Helper()
	select {
	case <-r.done:
	case <-time.After(servertest.Timeout):
		r.t.Fatal("the reader does not end")
	}
	return clitest.Result{Code: r.cmd.ProcessState.ExitCode(), Err: r.log()}
}

func (r *kafkaReader) stop() {
	r.t.Helper()
	r.signal(syscall.SIGTERM).exit().Want(r.t, 0)
}

// awaitMetric waits until edgerelay_source_NAME is between two values.
func (r *kafkaReader) awaitMetric(name string, least, most float64) {
	r.t.Helper()
	url := regexp.MustCompile(`url=(\S+)`).FindStringSubmatch(r.awaitLog("url=").log())[1]
	line := regexp.MustCompile(`(?m)^edgerelay_source_` + regexp.QuoteMeta(name) + ` (\S+)`)
	servertest.Eventually(r.t, name, func() bool {
		resp, err := new(http.Client).Get(url)
		if err != nil {
			r.t.Fatal(err)
		}
		defer resp.Body.Close()
		text, _ := io.ReadAll(resp.Body)
		found := line.FindSubmatch(text)
		if found == nil {
			return false
		}
		value, err := strconv.ParseFloat(string(found[1]), 64)
		return err == nil && value >= least && value <= most
	})
}
