package relay_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// Every encrypted value of a webhook is replaced, and the original stays as it is.
func TestResealReplacesEveryValue(t *testing.T) {
	value := func(id string) relay.Sealed { return relay.Sealed{KeyID: id} }
	a, b, c, d := value("b"), value("c"), value("d"), value("g")
	w := &relay.Webhook{ID: "w", Secret: value("a"), NextSecret: &a, SigningKey: &b, TLS: &relay.TLS{CA: "ca", Key: &c}, Headers: map[string]relay.Sealed{"X-Shop": value("e")},
		SealedURL: new(value("h")), Plugins: []relay.ChainEntry{{SealedConfig: new(value("i"))}},
		Auth: &relay.Auth{Secret: value("f"), SealedTokenURL: new(value("j"))}, Signature: &relay.Signature{Preset: "github", Secret: &d}}
	w.Auth.RefreshToken = new(value("k"))
	w.Auth.JWT = &relay.JWT{PrivateKey: value("l")}
	w.Auth.Login = &relay.Login{Tokens: new(value("m"))}
	if places := sealedFields(reflect.TypeFor[relay.Webhook]()); places != len(w.KeyIDs()) {
		t.Errorf("a webhook has %d encrypted fields, but Reseal knows %d: add the new one", places, len(w.KeyIDs()))
	}
	fields := map[string]string{}
	changed, err := w.Reseal(func(field string, s relay.Sealed) (relay.Sealed, error) {
		fields[s.KeyID] = field
		return value("new"), nil
	})
	if err != nil || !slices.Equal(changed.KeyIDs(), []string{"new"}) || changed.ID != "w" || changed.TLS.CA != "ca" || changed.Signature.Preset != "github" {
		t.Errorf("%+v, %v", changed, err)
	}
	if ids := w.KeyIDs(); len(ids) != 13 || slices.Contains(ids, "new") {
		t.Errorf("the original has the keys %v", ids)
	}
	want := map[string]string{"a": "secret", "b": "secret", "c": "signing_key", "d": "tls.key", "e": "header:X-Shop", "f": "auth.secret", "g": "signature.secret",
		"h": "url", "i": "plugins.config", "j": "auth.token_url",
		"k": "auth.refresh_token", "l": "auth.jwt.private_key", "m": "auth.login"}
	if !reflect.DeepEqual(fields, want) {
		t.Errorf("the values were encrypted for %v", fields)
	}
}

func TestRequestHistoryHasNothingToReseal(t *testing.T) {
	was := &relay.Webhook{Signature: &relay.Signature{Preset: "github", Secret: &relay.Sealed{KeyID: "a"}}}

	history := new(relay.Webhook).NextRequestHistory(was, 1, func(url string) string { return url })

	if kept := history.Earlier[0].Signature; kept.Preset != "github" || kept.Secret != nil {
		t.Errorf("the history has the signature %+v", kept)
	}
}

// sealedFields counts the fields of a type that have encrypted values.
func sealedFields(of reflect.Type) (n int) {
	switch {
	case of == reflect.TypeFor[relay.Sealed]():
		return 1
	case of == reflect.TypeFor[relay.RequestHistory]():
		return 0 // it keeps signatures without their secrets
	case of.Kind() == reflect.Pointer || of.Kind() == reflect.Map || of.Kind() == reflect.Slice:
		return sealedFields(of.Elem())
	case of.Kind() == reflect.Struct:
		for i := range of.NumField() {
			n += sealedFields(of.Field(i).Type)
		}
	}
	return n
}
