package nodetest_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk"
	"github.com/omnisales/edgerelay/sdk/client"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// The order that all recipes deliver has text with a meaning in XML, forms, URLs and Discord, and too much of it for
// one message.
const (
	recipeEventID = "order-1"
	recipeOrderID = "#1.5 ü?a=b"
	recipeName    = "<b>Zoë & \"Co\"</b>\r\n@everyone+1=2\x00"
	recipeProduct = "820982911946154508"
	recipeSecret  = "the receiver's sécret"
)

var recipeOrder = fmt.Sprintf(`{"order_id":%q,"customer_name":"<b>Zoë & \"Co\"</b>\r\n@everyone+1=2\u0000",`+
	`"customer_email":" Ann@Shop.Example ","total":99.99,"currency":"EUR",`+
	`"items":[{"product_id":%s,"product_name":"%s","quantity":2}]}`, recipeOrderID, recipeProduct, strings.Repeat("🎉", 1000))

// recipeRequest is a request that the receiver of a recipe got.
type recipeRequest struct {
	servertest.Delivery
	method, target string
	arrived        time.Time
}

var recipes = []struct {
	name, config              string
	method, target, mediaType string
	parse                     func(t *testing.T, r recipeRequest)
}{
	{"xml", `{}`, "POST", "/in?v=1", "application/xml", parseXMLRecipe},
	{"form", `{}`, "POST", "/in?v=1", "application/x-www-form-urlencoded", parseFormRecipe},
	{"put", `{}`, "PUT", "/in/orders/%231.5%20%C3%BC%3Fa%3Db?v=1", "application/json", parsePutRecipe},
	{"hashed-email", `{}`, "POST", "/in?v=1", "application/json", parseHashedEmailRecipe},
	{"hmac", `{"secret":"` + recipeSecret + `"}`, "POST", "/in?v=1", "application/json", parseHMACRecipe},
	{"discord", `{}`, "POST", "/in?v=1&wait=true", "application/json", parseDiscordRecipe},
	{"cloudevents", `{}`, "POST", "/in?v=1", "application/cloudevents+json", parseCloudEventsRecipe},
}

// Each recipe's first attempt fails, and its leader dies before the retry. The receiver can parse and verify both
// requests, and the log shows them as they arrived.
func TestRecipesAcrossRetryAndLeaderChange(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		n := c.Node(0)
		n.Settled(t, 3)
		hooks := make([]servertest.Created, len(recipes))
		received := make([]func() []recipeRequest, len(recipes))
		examples := sdk.Examples()
		for i, recipe := range recipes {
			example := examples[slices.IndexFunc(examples, func(e sdk.Example) bool { return e.Name == recipe.name })]
			n.Must(t, 201, "POST", "/api/plugins?name="+recipe.name, example.Text, "Content-Type: text/javascript")
			var address string
			address, received[i] = receiveAfterOneFailure(t)
			hooks[i] = n.Subscribe(t, address+"/in?v=1", fmt.Sprintf(
				`,"retry":{"initial_delay_ms":20000},"plugins":[{"name":%q,"config":%s}]`, recipe.name, recipe.config))
		}
		n.Must(t, 202, "POST", "/api/events", `{"id":"`+recipeEventID+`","event":"order.created","data":`+recipeOrder+`}`)

		var leader int
		for _, hook := range hooks {
			if _, err := fmt.Sscanf(waitForAttempts(t, n, hook.ID, 1)[0].Node, "node-%d", &leader); err != nil {
				t.Fatal(err)
			}
		}
		c.Node(leader - 1).Kill()
		survivor := c.Node(leader % 3)

		for i, recipe := range recipes {
			servertest.Eventually(t, "the retry of "+recipe.name, func() bool { return len(received[i]()) >= 2 })
			attempts, requests := waitForAttempts(t, survivor, hooks[i].ID, 2), received[i]()
			if len(attempts) != 2 || len(requests) != 2 || attempts[0].Status != "failed" || attempts[1].Status != "succeeded" ||
				attempts[0].Node == attempts[1].Node {
				t.Fatalf("%s: %d requests, and the attempts %+v", recipe.name, len(requests), attempts)
			}
			same(t, recipe.name+": body of the retry", string(requests[1].Body), string(requests[0].Body))
			secret, err := webhook.ParseSecret(hooks[i].Secret)
			if err != nil {
				t.Fatal(err)
			}
			for j, r := range requests {
				what := fmt.Sprintf("%s, attempt %d", recipe.name, j+1)
				mediaType, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
				same(t, what, []any{r.method, r.target, mediaType, err}, []any{recipe.method, recipe.target, recipe.mediaType, nil})
				same(t, what+": signatures", r.Verify(secret), nil)
				recipe.parse(t, r)
				logged := attempts[j].Request
				same(t, what+": log",
					[]string{logged.Method, logged.URL, logged.Headers["Content-Type"], logged.Body},
					[]string{r.method, "http://" + r.Header.Get("Host") + r.target, r.Header.Get("Content-Type"), string(r.Body)})
			}
		}
	})
}

// receiveAfterOneFailure starts a receiver that responds with 500 to its first request.
func receiveAfterOneFailure(t *testing.T) (address string, received func() []recipeRequest) {
	var mu sync.Mutex
	var requests []recipeRequest
	s := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // an incomplete body fails the checks
		r.Header.Set("Host", r.Host)
		mu.Lock()
		defer mu.Unlock()
		requests = append(requests, recipeRequest{servertest.Delivery{Header: r.Header, Body: body}, r.Method, r.RequestURI, time.Now()})
		if len(requests) == 1 {
			w.WriteHeader(500)
		}
	}))
	return s.URL, func() []recipeRequest {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(requests)
	}
}

// waitForAttempts returns a webhook's log, oldest first, once it has that many attempts.
func waitForAttempts(t *testing.T, n *servertest.Node, id string, count int) (attempts []client.Attempt) {
	t.Helper()
	servertest.Eventually(t, fmt.Sprint(count, " attempts in the log"), func() bool {
		attempts = nil
		n.Must(t, 200, "GET", "/api/webhooks/"+id+"/logs", "").Into(t, &attempts)
		return len(attempts) >= count
	})
	slices.Reverse(attempts)
	return attempts
}

func same(t *testing.T, what string, got, want any) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s:\n got %+v\nwant %+v", what, got, want)
	}
}

func parseXMLRecipe(t *testing.T, r recipeRequest) {
	type order struct {
		Event    string `xml:"event,attr"`
		ID       string `xml:"Id"`
		Customer string
		Total    float64
		Products []string `xml:"Item>Product"`
	}
	var got order
	same(t, "parsing XML", xml.Unmarshal(r.Body, &got), nil)
	name := strings.ReplaceAll(recipeName, "\x00", "\ufffd")
	same(t, "XML", got, order{"order.created", recipeOrderID, name, 99.99, []string{recipeProduct}})
}

func parseFormRecipe(t *testing.T, r recipeRequest) {
	got, err := url.ParseQuery(string(r.Body))
	same(t, "parsing the form", err, nil)
	same(t, "form", got, url.Values{
		"event": {"order.created"}, "order": {recipeOrderID}, "name": {recipeName}, "total": {"99.99"},
		"items[0][product]": {recipeProduct}, "items[0][quantity]": {"2"},
	})
}

func parsePutRecipe(t *testing.T, r recipeRequest) {
	target, err := url.ParseRequestURI(r.target)
	if err != nil {
		t.Fatal(err)
	}
	same(t, "resource", target.Path, "/in/orders/"+recipeOrderID)
	same(t, "body of PUT", string(r.Body), recipeOrder)
}

func parseHashedEmailRecipe(t *testing.T, r recipeRequest) {
	var got struct {
		Data []struct {
			ID   string                `json:"event_id"`
			User struct{ Em []string } `json:"user_data"`
		}
	}
	if err := json.Unmarshal(r.Body, &got); err != nil || len(got.Data) != 1 {
		t.Fatalf("purchase: %v in %s", err, r.Body)
	}
	same(t, "id of the purchase", got.Data[0].ID, recipeEventID)
	same(t, "hashed address", got.Data[0].User.Em, []string{fmt.Sprintf("%x", sha256.Sum256([]byte("ann@shop.example")))})
}

func parseHMACRecipe(t *testing.T, r recipeRequest) {
	var timestamp int64
	_, err := fmt.Sscan(r.Header.Get("X-Timestamp"), &timestamp)
	// The retry comes 20 seconds of virtual time after the event, so the event's time would be too old.
	if age := r.arrived.Sub(time.Unix(timestamp, 0)); err != nil || age.Abs() > 10*time.Second {
		t.Errorf("the timestamp is %v old: %v", age, err)
	}
	mac := hmac.New(sha256.New, []byte(recipeSecret))
	fmt.Fprintf(mac, "%s\n%d\n%s", r.method, timestamp, r.Body)
	same(t, "receiver's signature", r.Header.Get("Authorization"), fmt.Sprintf("HMAC-SHA256 %x", mac.Sum(nil)))
}

func parseDiscordRecipe(t *testing.T, r recipeRequest) {
	var got struct {
		Content  string
		Mentions struct{ Parse []string } `json:"allowed_mentions"`
	}
	same(t, "parsing the message", json.Unmarshal(r.Body, &got), nil)
	same(t, "allowed mentions", got.Mentions.Parse, []string{})
	// The limit is in the middle of an emoji.
	if n := len(utf16.Encode([]rune(got.Content))); n != 1999 || !strings.HasSuffix(got.Content, "🎉…") {
		t.Errorf("a message of %d characters: %s", n, got.Content)
	}
}

func parseCloudEventsRecipe(t *testing.T, r recipeRequest) {
	var got struct {
		SpecVersion, ID, Source, Type string
		Time                          time.Time
		Data                          json.RawMessage
	}
	same(t, "parsing the CloudEvent", json.Unmarshal(r.Body, &got), nil)
	same(t, "CloudEvent", []any{got.SpecVersion, got.ID, got.Source, got.Type, got.Time.IsZero(), string(got.Data)},
		[]any{"1.0", recipeEventID, "/stores/default", "order.created", false, recipeOrder})
}
