package openid

import "testing"

func TestOnlyGoogleIsAskedToSelectAnAccount(t *testing.T) {
	for issuer, want := range map[string]string{
		"https://accounts.google.com":    "select_account",
		"https://accounts.google.com/":   "select_account",
		"https://id.example/realms/shop": "login",
	} {
		if got := New(Options{Issuer: issuer}).otherAccountPrompt(); got != want {
			t.Errorf("%s gets prompt=%s, want %s", issuer, got, want)
		}
	}
}
