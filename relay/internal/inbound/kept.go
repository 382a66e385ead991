package inbound

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"iter"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/klauspost/compress/s2"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/content"
)

// keptHead is what a kept request has beside its data. It is stored, so its fields must stay.
type keptHead struct {
	Method    string            `json:"method"`
	Headers   map[string]string `json:"headers"`
	Query     string            `json:"query"`
	Wrapped   bool              `json:"wrapped"`
	Broken    bool              `json:"broken"`
	Topic     string            `json:"topic"`
	Undecoded string            `json:"undecoded,omitempty"`

	// The event without a plugin.
	ID          string `json:"id"`
	ChoseID     bool   `json:"chose_id"`
	Type        string `json:"type"`
	OrderingKey string `json:"ordering_key"`
	CreatedAt   int64  `json:"created_at"`
	Micros      uint32 `json:"created_micros,omitempty"`
}

// maxSealed lets a kept request fit into a call between nodes. It is twice the largest event, after compression.
const maxSealed = 2<<20 - 64<<10

var (
	errKeptTooLarge = errors.New("the request is too large")
	errKeptKey      = errors.New("the endpoint's key can't be decrypted; save its plugin again")
)

func keptKeyAAD(in *relay.Inbound) []byte {
	return access.FieldAAD(in.Tenant, in.ID, relay.FieldSigningKey)
}

// EnsureKeptKey gives an endpoint a KeptKey if its plugin keeps requests. It drops a key that can't be decrypted.
func EnsureKeptKey(in *relay.Inbound, keyring *access.Keyring, random io.Reader) error {
	if in.KeptKey != nil && !keyring.Has(in.KeptKey.KeyID) {
		in.KeptKey = nil
	}
	if in.KeptKey != nil || in.Plugin == nil || !in.KeepsRequests() {
		return nil
	}
	return AddKeptKey(in, keyring, random)
}

// AddKeptKey gives an endpoint a new KeptKey.
func AddKeptKey(in *relay.Inbound, keyring *access.Keyring, random io.Reader) error {
	key := make([]byte, access.KeySize)
	if _, err := io.ReadFull(random, key); err != nil {
		return err
	}
	sealed, err := keyring.Seal(random, key, keptKeyAAD(in))
	in.KeptKey = &sealed
	return err
}

// HasKeptKey reports whether the endpoint has a KeptKey that can be decrypted.
func (e *Endpoint) HasKeptKey() bool { return e.keptKeyring() != nil }

// keptKeyring returns a keyring with only the endpoint's KeptKey, or nil.
func (e *Endpoint) keptKeyring() *access.Keyring {
	if e.KeptKey == nil {
		return nil
	}
	key, err := e.keyring.Open(*e.KeptKey, keptKeyAAD(e.Inbound))
	if err != nil {
		return nil
	}

	keyring, _ := access.NewKeyring([access.KeySize]byte(key)) // every key of this size is valid
	return keyring
}

// Keep returns the request as the plugin has got it, compressed and encrypted, and the event about it. e is the current
// version of the endpoint, which has seen the failure.
func (c *Call) Keep(e *Endpoint, plugin, reason string, random io.Reader) (*relay.Event, []byte, error) {
	keyring := e.keptKeyring()
	if keyring == nil {
		return nil, nil, errKeptKey
	}

	head := c.keptHead()

	// With an id, a retry that was interrupted can be repeated.
	if head.ID == "" {
		var id [16]byte
		if _, err := io.ReadFull(random, id[:]); err != nil {
			return nil, nil, err
		}
		head.ID = "evt_" + hex.EncodeToString(id[:])
	}

	text, _ := json.Marshal(head) // texts and numbers can always be encoded
	//lint:ignore SA1019 S2 is part of the stored format.
	plain := s2.EncodeBetter(nil, slices.Concat(text, []byte("\n"), c.compiled.hidden.maskJSON(c.Usual.Data)))
	if len(plain) > maxSealed {
		return nil, nil, errKeptTooLarge
	}
	sealed, err := keyring.Seal(random, plain, nil)
	if err != nil {
		return nil, nil, err
	}

	// The plugin may give other data another id, so only an equal request is a repeat. The hash has a key, because the
	// event must not help anybody to guess the data.
	mac := hmac.New(sha256.New, keyring.Keys()[0][:])
	mac.Write(append([]byte(head.ID), c.Usual.Data...))

	event := c.failureEvent(plugin, reason, true)
	event.ID = "evt_" + hex.EncodeToString(mac.Sum(nil)[:16])
	event.OrderingKey = e.ID
	return event, slices.Concat([]byte{keptVersion}, sealed.Nonce, sealed.Ciphertext), nil
}

// keptHead leaves out the credentials and secrets, as the input of a plugin does.
func (c *Call) keptHead() keptHead {
	head := keptHead{
		Method:      c.Method,
		Headers:     map[string]string{},
		Wrapped:     c.content.Wrapped,
		Broken:      c.content.Broken,
		Topic:       c.topic,
		Undecoded:   c.content.Undecoded,
		ID:          c.Usual.ID,
		ChoseID:     c.choseID,
		Type:        c.Usual.Type,
		OrderingKey: c.Usual.OrderingKey,
		CreatedAt:   c.Usual.CreatedAt,
		Micros:      c.Usual.CreatedMicros,
	}
	if head.CreatedAt == 0 { // with the time of its retry, the event would replace newer states
		head.CreatedAt = c.receivedAt.Unix()
		head.Micros = uint32(c.receivedAt.Nanosecond() / 1000)
	}

	for _, f := range c.headers() {
		if !c.compiled.hidden.shownBy(f.value) {
			head.Headers[f.name] = f.value
		}
	}
	for _, f := range c.query() {
		head.Query += url.QueryEscape(f.name) + "=" + url.QueryEscape(f.value) + "&"
	}
	return head
}

// A kept request starts with its version and its nonce.
const (
	keptVersion = 0
	nonceEnd    = 1 + 12
)

// OpenKept returns the call of a request that Keep has encrypted, or nil if it can't be decrypted.
func (e *Endpoint) OpenKept(sealed []byte) *Call {
	keyring := e.keptKeyring()
	compiled := e.compile()
	if keyring == nil || compiled == nil || len(sealed) < nonceEnd || sealed[0] != keptVersion {
		return nil
	}

	value := relay.Sealed{KeyID: keyring.ID(), Nonce: sealed[1:nonceEnd], Ciphertext: sealed[nonceEnd:]}
	plain, err := keyring.Open(value, nil)
	if err == nil {
		plain, err = s2.Decode(nil, plain)
	}
	var head keptHead
	text, data, _ := bytes.Cut(plain, []byte("\n"))
	if err != nil || json.Unmarshal(text, &head) != nil {
		return nil
	}

	body := &content.Content{Data: data, Wrapped: head.Wrapped, Broken: head.Broken, Undecoded: head.Undecoded}
	return &Call{
		Verified: &Verified{
			Request:  &Request{Method: head.Method, Header: keptHeaders(head.Headers), Query: []byte(head.Query)},
			endpoint: e,
			compiled: compiled,
			secret:   compiled.secret.text,
			topic:    head.Topic,
			content:  body,
			choseID:  head.ChoseID,
		},
		Usual: &relay.Event{
			Tenant:        e.Tenant,
			ID:            head.ID,
			Type:          head.Type,
			OrderingKey:   head.OrderingKey,
			CreatedAt:     head.CreatedAt,
			CreatedMicros: head.Micros,
			Data:          data,
		},
		IsEvent: true,
	}
}

// keptHeaders is a Header with one value for each name. The names are in lower case.
type keptHeaders map[string]string

func (h keptHeaders) Peek(name string) []byte { return []byte(h[strings.ToLower(name)]) }

func (h keptHeaders) PeekAll(name string) [][]byte { return [][]byte{h.Peek(name)} }

func (h keptHeaders) All() iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		for _, name := range slices.Sorted(maps.Keys(h)) {
			if !yield([]byte(name), []byte(h[name])) {
				return
			}
		}
	}
}
