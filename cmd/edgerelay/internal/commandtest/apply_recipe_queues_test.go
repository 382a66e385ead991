package commandtest_test

import (
	"crypto/md5"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// queue is the mock of a service that takes messages. It can be in trouble for a while.
type queue struct {
	*service

	// service.mu guards these.
	troubleUntil time.Time
	refused      int // requests during the trouble
	largestBatch int
}

func withQueue(t *testing.T, test func(q *queue)) {
	withService(t, func(s *service) { test(&queue{service: s}) })
}

// strict is a request body without unknown fields.
type strict[T any] struct{ body T }

func (s *strict[T]) UnmarshalJSON(text []byte) error {
	d := json.NewDecoder(strings.NewReader(string(text)))
	d.DisallowUnknownFields()
	return d.Decode(&s.body)
}

// require reports a request that the real service would refuse, or that lacks something.
func (q *queue) require(ok bool, what string, got any) {
	if !ok {
		q.Helper()
		q.Errorf("%s: got %.300s", what, fmt.Sprint(got))
	}
}

// inTrouble counts a request with some messages, and reports whether to refuse it.
func (q *queue) inTrouble(messages int) bool {
	q.largestBatch = max(q.largestBatch, messages)
	if time.Now().After(q.troubleUntil) {
		return false
	}

	q.refused++
	return true
}

// store keeps the id of a message, which must be the event that its attributes name.
func (q *queue) store(message, id, eventType string) {
	var e struct{ ID, Event string }
	err := json.Unmarshal([]byte(message), &e)
	q.require(err == nil && e.ID == id && e.Event == eventType, "the message of "+id+" of type "+eventType, message)
	q.require(strings.Contains(message, longNumber), "all digits of a number", message)
	q.stored = append(q.stored, id)
}

const longNumber = "820982911946154508"

// order returns an event with a note, which is JSON text without the quotes.
func order(id, key, note string) string {
	const event = `{"id":%q,"event":"order.created","ordering_key":%q,"data":{"number":%s,"note":"%s"}}`
	return fmt.Sprintf(event, id, key, longNumber, note)
}

func (q *queue) publishAll(events ...string) {
	q.node.Must(q, 202, "POST", "/api/events/batch", "["+strings.Join(events, ",")+"]")
}

// publishTwins delivers two events with the id "twin", which a node accepts for another ordering key after a restart.
func (q *queue) publishTwins(failures int, note string) {
	q.publishAll(order("twin", "one", note))
	q.wantSummary(failures)

	q.node = q.node.Restart()
	q.publishAll(order("twin", "other", note))
	q.wantSummary(failures)
}

// wantSummary waits until the webhook has no pending deliveries, and a number of failures.
func (q *queue) wantSummary(failures int) {
	q.Helper()
	want := fmt.Sprintf(`"pending":0,"failed_deliveries":%d,`, failures)
	servertest.Eventually(q, want, func() bool {
		return strings.Contains(q.node.Must(q, 200, "GET", "/api/webhooks", "").Raw, want)
	})
}

// wantStored checks and forgets the messages that the queue has stored.
func (q *queue) wantStored(want ...string) {
	q.Helper()
	q.mu.Lock()
	defer q.mu.Unlock()

	if got := slices.Sorted(slices.Values(q.stored)); !slices.Equal(got, want) {
		q.Errorf("the queue has %q, want %q", got, want)
	}
	q.stored = nil
}

// checkTrouble checks that the service's trouble fails no event, and that no batch is halved because of it.
func (q *queue) checkTrouble() {
	q.mu.Lock()
	q.troubleUntil = time.Now().Add(12 * time.Second)
	q.mu.Unlock()

	var ids, events []string
	for i := range 4 { // as many as a first batch takes
		ids = append(ids, fmt.Sprint("t", i))
		events = append(events, order(ids[i], ids[i], ""))
	}
	q.publishAll(events...)
	<-time.After(10 * time.Minute)
	q.wantSummary(0)
	q.wantStored(ids...)

	q.mu.Lock()
	defer q.mu.Unlock()
	q.require(q.refused > 0 && q.refused <= 5, "1 to 5 requests during the trouble", q.refused)
	q.require(q.largestBatch == len(ids), "a batch of all events", q.largestBatch)
}

// change edits the file of a recipe, and applies it again.
func (q *queue) change(dir, recipe, old, replacement string) {
	file := filepath.Join(dir, recipe+".yaml")
	text, err := os.ReadFile(file)
	must(q, err)

	must(q, os.WriteFile(file, []byte(strings.ReplaceAll(string(text), old, replacement)), 0o666))
	clitest.Run(q, q.node.URL, "apply", "-f", dir).Want(q, 0, "updated webhook")
}

func (q *queue) requireAWS(r *http.Request, service, contentType string) {
	q.require(r.Header.Get("Content-Type") == contentType, contentType, r.Header)
	signed := regexp.MustCompile(`/` + service + `/aws4_request, ?SignedHeaders=\S*x-amz-target`)
	q.require(signed.MatchString(r.Header.Get("Authorization")), "a signature with the target", r.Header)
}

// The mock follows the service model of EventBridge, with a smaller limit of size.
func TestEventBridgeRecipe(t *testing.T) {
	type batch struct {
		Entries []struct {
			EventBusName, Source, DetailType, Detail string
			Time                                     int64
		}
	}

	withQueue(t, func(q *queue) {
		refusals := map[string]string{"refused": "MalformedDetail", "retried": "ThrottlingException"}
		const target = "X-Amz-Target: AWSEvents.PutEvents"
		serve(q.service, "POST /{$}", target, func(r *http.Request, in strict[batch]) (int, any) {
			q.requireAWS(r, "events", "application/x-amz-json-1.1")
			q.require(len(in.body.Entries) <= 10, "at most 10 entries", in.body)
			if q.inTrouble(len(in.body.Entries)) {
				if q.refused == 1 {
					return 400, object{"__type": "ThrottlingException", "message": "Rate exceeded"}
				}
				throttled := slices.Repeat([]object{{"ErrorCode": "ThrottlingException"}}, len(in.body.Entries))
				return 200, object{"FailedEntryCount": len(throttled), "Entries": throttled}
			}
			if r.ContentLength > 300_000 {
				const message = "Total size of the entries in the request is over the limit."
				return 400, object{"__type": "ValidationException", "message": message}
			}

			var results []object
			failed := 0
			for _, e := range in.body.Entries {
				q.require(e.EventBusName == "EVENTBRIDGE_BUS" && e.Source == "edgerelay", "the bus and the source", e)
				q.require(time.Since(time.Unix(e.Time, 0)).Abs() < time.Hour, "the time in seconds", e.Time)

				var event struct{ ID string }
				_ = json.Unmarshal([]byte(e.Detail), &event) // store checks it
				if code := refusals[event.ID]; code != "" {
					delete(refusals, event.ID)
					failed++
					results = append(results, object{"ErrorCode": code, "ErrorMessage": "refused"})
					continue
				}

				q.store(e.Detail, event.ID, e.DetailType)
				results = append(results, object{"EventId": "1"})
			}
			return 200, object{"FailedEntryCount": failed, "Entries": results}
		})

		q.apply("eventbridge", nil)
		q.checkTrouble()
		log := clitest.Run(q, q.node.URL, "webhooks", "logs", "EventBridge", "-o", "json").Out
		q.require(!strings.Contains(log, "rule_item_success"), "no event that is blamed for throttling", log)

		q.publishAll(order("good", "g", "ü"), order("retried", "r", ""), order("refused", "b", ""),
			order("large", "l", strings.Repeat("x", 300_000)))
		q.wantSummary(2)
		q.wantStored("good", "retried")
	})
}

// Google's emulator accepts several ordering keys in a request, but the service doesn't.
func TestPubSubRecipe(t *testing.T) {
	type batch struct {
		Messages []struct {
			Data        []byte
			Attributes  map[string]string
			OrderingKey string
		}
	}

	invalidArgument := func(message string) (int, any) {
		return 400, object{"error": object{"code": 400, "message": message, "status": "INVALID_ARGUMENT"}}
	}

	withQueue(t, func(q *queue) {
		keys := map[string]string{}
		const route = "POST /v1/projects/GOOGLE_PROJECT/topics/PUBSUB_TOPIC:publish"
		serve(q.service, route, withToken, func(_ *http.Request, in strict[batch]) (int, any) {
			messages := in.body.Messages
			if q.inTrouble(len(messages)) {
				if q.refused == 1 {
					return invalidArgument("Invalid resource name given (name=projects/p/topics/1).")
				}
				return 404, object{"error": object{"code": 404, "status": "NOT_FOUND"}}
			}
			for _, m := range messages {
				q.require(m.OrderingKey == messages[0].OrderingKey, "one ordering key in a request", m.OrderingKey)
				if strings.Contains(string(m.Data), `"bad"`) {
					return invalidArgument("Invalid data in message: Message failed schema validation.")
				}
			}

			for _, m := range messages {
				q.store(string(m.Data), m.Attributes["event_id"], m.Attributes["event_type"])
				keys[m.Attributes["event_id"]] = m.OrderingKey
			}
			return 200, object{"messageIds": make([]string, len(messages))}
		})
		key := q.grantForJWT("/token", object{
			"iss":   "GOOGLE_CLIENT_EMAIL",
			"scope": "https://www.googleapis.com/auth/pubsub",
		})

		dir := q.apply("pubsub", map[string]string{"GOOGLE_PRIVATE_KEY": key})
		q.checkTrouble()

		q.publishAll(order("good", "g", "ü"), order("refused", "b", "bad"),
			order("large", "l", strings.Repeat("ü", 500_000)))
		q.wantSummary(1)
		q.wantStored("good", "large")

		q.change(dir, "pubsub", "ordered: false", "ordered: true")
		q.publishAll(order("a", "a b ü", ""), order("b", "other", ""))
		q.wantSummary(1)
		q.wantStored("a", "b")

		q.mu.Lock()
		defer q.mu.Unlock()
		q.require(keys["good"] == "" && keys["a"] == "a b ü", "ordering keys only with order", keys)
	})
}

// The mock follows the REST reference of Service Bus.
func TestServiceBusRecipe(t *testing.T) {
	type batch []struct {
		Body             string
		BrokerProperties struct{ MessageID, Label, SessionID string }
		UserProperties   map[string]string
	}

	withQueue(t, func(q *queue) {
		sessions := map[string]string{} // by MessageId
		const route = "POST /SERVICE_BUS_QUEUE/messages"
		serve(q.service, route, withToken, func(r *http.Request, in strict[batch]) (int, any) {
			const contentType = "application/vnd.microsoft.servicebus.json"
			q.require(r.Header.Get("Content-Type") == contentType, contentType, r.Header)
			q.require(r.ContentLength <= 256<<10, "at most 256 KiB", r.ContentLength)
			if q.inTrouble(len(in.body)) {
				return 410, nil
			}

			for _, m := range in.body {
				p := m.BrokerProperties
				_, duplicate := sessions[p.MessageID]
				q.require(len(p.MessageID) <= 128 && !duplicate && p.Label == "order.created", "an id and a label", p)
				sessions[p.MessageID] = p.SessionID
				q.store(m.Body, m.UserProperties["event_id"], m.UserProperties["event_type"])
			}
			return 201, nil
		})
		q.mux.HandleFunc("POST /AZURE_TENANT_ID/oauth2/v2.0/token", func(w http.ResponseWriter, r *http.Request) {
			const want = "client_id=AZURE_CLIENT_ID&client_secret=AZURE_CLIENT_SECRET&grant_type=client_credentials&" +
				"scope=https%3A%2F%2Fservicebus.azure.net%2F.default"
			q.require(r.ParseForm() == nil && r.Form.Encode() == want, want, r.Form)
			grantToken(w, "")
		})

		dir := q.apply("service-bus", nil)
		q.checkTrouble()

		half := strings.Repeat("ü", 70_000)
		q.publishAll(order("large", "l", half+half), order("half", "h", half))
		q.publishTwins(1, half)
		q.want("too large for Service Bus", "half", "twin", "twin")

		q.change(dir, "service-bus", "sessions: false", "sessions: true")
		q.publishAll(order("a", "a b ü", ""))
		q.wantSummary(1)

		q.mu.Lock()
		defer q.mu.Unlock()
		used := slices.Compact(slices.Sorted(maps.Values(sessions)))
		q.require(slices.Equal(used, []string{"", "a b ü"}), "a session only with sessions", used)
	})
}

func TestImportOfTheS3ArchiveGivesTheSameEvents(t *testing.T) {
	withQueue(t, func(q *queue) {
		objects := map[string]string{}
		q.mux.HandleFunc("PUT /", func(w http.ResponseWriter, r *http.Request) {
			q.mu.Lock()
			defer q.mu.Unlock()

			body, _ := io.ReadAll(r.Body) // an incomplete body fails the import
			sum := md5.Sum(body)
			checksum := base64.StdEncoding.EncodeToString(sum[:])
			q.require(r.Header.Get("Content-MD5") == checksum, "the checksum that Object Lock demands", r.Header)
			q.require(strings.Contains(r.Header.Get("Authorization"), "content-md5"), "a signed checksum", r.Header)

			if q.inTrouble(0) {
				w.WriteHeader(400)
			} else {
				objects[r.URL.Path] = string(body)
			}
		})
		q.troubleUntil = time.Now().Add(time.Minute)
		q.apply("s3-archive", nil)

		const full = `{"id":"full","event":"order.created","created_at":"2001-02-03T04:05:06Z",` +
			`"ordering_key":"a\n\"ü","customer":"green","channels":["eu","b2b"],` +
			`"data":{"long":` + longNumber + `,"exact":0.10000000000000000001}}`
		const namedLikeATest = `{"id":"evt_test_0123456789abcdef0123456789abcdef","event":"ticket.closed","data":{}}`
		q.publishAll(full, namedLikeATest, order("large", "l", strings.Repeat(`\"`, 520_000)))
		const inbound = `{"id":` + longNumber + `}`
		headers := servertest.ShopifyHeaders(servertest.ShopSecret, "orders/create", "1", inbound)
		q.node.AddShop(q).Send(q, 200, inbound, headers...)
		<-time.After(10 * time.Minute)
		q.wantSummary(0)
		clitest.Run(q, q.node.URL, "webhooks", "test", "S3 archive").Want(q, 0)

		q.mu.Lock()
		var lines string
		for name, body := range objects {
			if !strings.HasPrefix(name, "/tests/") {
				lines += body
			}
		}
		q.mu.Unlock()

		file := filepath.Join(q.TempDir(), "events.ndjson")
		must(q, os.WriteFile(file, []byte(lines+lines), 0o666))
		clitest.Run(q, q.node.URL, "publish", "--file", file).Want(q, 0, "0 accepted, 8 duplicates, 0 failed")

		empty := servertest.Start(q.T)
		empty.AddShop(q) // as after a restore: the endpoint has not created the event's type yet
		clitest.Run(q, empty.URL, "publish", "--file", file).Want(q, 0, "4 accepted, 4 duplicates, 0 failed")
		was := q.node.Must(q, 200, "GET", "/api/events/full", "").Object(q)
		is := empty.Must(q, 200, "GET", "/api/events/full", "").Object(q)
		for _, field := range []string{"created_at", "ordering_key", "customer", "channels", "data"} {
			q.require(fmt.Sprint(is[field]) == fmt.Sprint(was[field]), "the same "+field, is[field])
		}
	})
}
