package setting

import "testing"

func TestAtFindsSecretsInCollections(t *testing.T) {
	for path, want := range map[string]Secret{
		"url":               SecretURL,
		"headers":           NotSecret,
		"headers.X-Key":     SecretText,
		"headers.x.api.key": SecretText,
		"auth.password":     SecretWriteOnly,
		"auth.token_url":    SecretURL,
		"auth.username":     NotSecret,
		"plugins.3.config":  SecretConfig,
		"plugins.3.name":    NotSecret,
		"unknown.password":  NotSecret,
	} {
		if got := At(path).Secret; got != want {
			t.Errorf("%s has %d, want %d", path, got, want)
		}
	}
}
