package inbound

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"html"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/signature"
)

// Custom is the provider whose signature or token the user describes.
const Custom = "custom"

// provider describes the requests of one kind of sender.
type provider struct {
	// signatures are alternatives. Their {event} is the topic, and their {id} the id.
	signatures []relay.Signature
	// otherSecret returns a second spelling of the secret, with which the sender may sign. It may be nil.
	otherSecret func(secret string) string
	secretHint  string // where a user finds the secret

	// The first of these fields of the body that is set takes the place of a header.
	topicFields, idFields []string
	actionHeader          string // has the second part of the topic

	// The first of these headers and fields of the body that is set has the event's time.
	timeHeaders, timeFields []string

	// An id is unique only together with the values of scopeHeaders.
	scopeHeaders []string
	withoutIDs   bool // it is usual that a request has no id

	keys keyTable
	// topicHeader has the topic, for the requests of a trial. With slashes, they stand between its words.
	topicHeader string
	slashes     bool

	pingTopic string
	// unsignedPing returns the answer to a ping that needs no signature, or nil for other requests. key is nil if the
	// endpoint has no secret. The function may be nil.
	unsignedPing func(r *Request, key *signature.Key) *Pong

	// maxWait is a little less than the time for which the sender waits for a response.
	maxWait    time.Duration
	repeats    bool // it sends a refused request again
	references referenceTable
}

var providers = map[string]*provider{
	"shopify": {
		signatures: []relay.Signature{{Preset: "shopify"}, {
			Headers: map[string]string{
				"Shopify-Hmac-Sha256": "{signature}",
				"Shopify-Topic":       "{event}",
				"Shopify-Webhook-Id":  "{id}",
			},
			Encoding: "base64",
		}},
		secretHint:   "the key in Shopify under Settings > Notifications > Webhooks, or for an app its client secret",
		actionHeader: "Shopify-Action",
		scopeHeaders: []string{"X-Shopify-Shop-Domain", "Shopify-Shop-Domain"},
		maxWait:      4 * time.Second,
		repeats:      true,
		references:   shopifyReferences,
		keys:         shopifyKeys,
		topicHeader:  "x-shopify-topic",
		slashes:      true,

		// Shopify recommends the header for recognizing a stale retry. Unlike updated_at, all topics have it.
		timeHeaders: []string{"X-Shopify-Triggered-At", "Shopify-Triggered-At"},
	},
	"woocommerce": {
		signatures: []relay.Signature{{
			Headers: map[string]string{
				"X-WC-Webhook-Signature": "{signature}",
				"X-WC-Webhook-Topic":     "{event}",
			},
			Encoding: "base64",
		}},
		otherSecret:  decodeWordPressEntities,
		secretHint:   "the field Secret of the webhook in WooCommerce",
		scopeHeaders: []string{"X-WC-Webhook-Source"},
		withoutIDs:   true, // all requests of one second share X-WC-Webhook-Delivery-ID, and may have equal data too
		keys:         wooCommerceKeys,
		topicHeader:  "x-wc-webhook-topic",
		unsignedPing: wooCommercePing,
		maxWait:      20 * time.Second,
		references:   wooCommerceReferences,

		// Deletions and actions have no time. Some changes, such as of the stock, may repeat the previous one.
		timeFields: []string{"date_modified_gmt"},
	},
	"stripe": {
		signatures:  []relay.Signature{{Preset: "stripe"}},
		secretHint:  "the signing secret of this destination in Stripe, which starts with whsec_",
		topicFields: []string{"type"},
		idFields:    []string{"id"},
		timeFields:  []string{"created"},
		pingTopic:   "v2.core.event_destination.ping",
		maxWait:     8 * time.Second,
		repeats:     true,
		references:  stripeReferences,
		keys:        stripeKeys,
	},
	"github": {
		signatures:   []relay.Signature{{Preset: "github"}},
		secretHint:   "the field Secret of the webhook in GitHub",
		scopeHeaders: []string{"X-GitHub-Hook-ID"}, // two apps get different data under one id
		pingTopic:    "ping",
		keys:         gitHubKeys,
		topicHeader:  "x-github-event",
		maxWait:      8 * time.Second,
	},
	"standard-webhooks": {
		repeats: true,
		signatures: []relay.Signature{{
			Headers: map[string]string{
				"webhook-id":        "{id}",
				"webhook-signature": "v1,{signatures: v1,}",
				"webhook-timestamp": "{timestamp}",
			},
			Content:        "{id}.{timestamp}.{body}",
			Encoding:       "base64",
			SecretEncoding: "base64",
		}, {Preset: "svix"}},
		secretHint:   "the sender's signing secret, which usually starts with whsec_",
		topicFields:  []string{"type", "event", "event_type"},
		unsignedPing: answerChallenge,
		maxWait:      8 * time.Second,
	},
	Custom: {
		secretHint:  "the sender's secret",
		withoutIDs:  true,
		topicFields: []string{"type", "event", "event_type"},
		maxWait:     4 * time.Second,
	},
}

// Providers returns the names of the providers, sorted.
func Providers() []string { return slices.Sorted(maps.Keys(providers)) }

// wordPressEntity matches what wp_specialchars_decode replaces. WooCommerce applies that function to the secret.
var wordPressEntity = regexp.MustCompile(`&(amp|lt|gt|quot|#0*(34|38|39|60|62)|#[xX]0*(22|26|27));`)

func decodeWordPressEntities(secret string) string {
	return wordPressEntity.ReplaceAllStringFunc(secret, html.UnescapeString)
}

// Pong is the answer to a ping.
type Pong struct {
	Header, Value string // of the response; "": none
}

// wooCommercePing answers the form that WooCommerce sends when a webhook is saved.
func wooCommercePing(r *Request, _ *signature.Key) *Pong {
	id, ok := bytes.CutPrefix(r.Body, []byte("webhook_id="))
	if !ok || len(bytes.Trim(id, "0123456789")) > 0 {
		return nil
	}
	return &Pong{}
}

// answerChallenge implements the endpoint verification of Standard Webhooks. The key of the answer is derived, so no
// answer is the signature of an event.
func answerChallenge(r *Request, key *signature.Key) *Pong {
	challenge := r.Header.Peek("webhook-challenge")
	if len(challenge) == 0 || key == nil {
		return nil
	}

	mac := hmac.New(sha256.New, key.Sum([]byte("wev-v1")))
	mac.Write(challenge)
	return &Pong{"webhook-challenge-response", "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))}
}
