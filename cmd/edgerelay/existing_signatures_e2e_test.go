//go:build e2e

package main

import (
	"crypto/rand"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/relay/webhooks/signature"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// The libraries of other systems accept what their presets send, also while the secret is being changed.
func TestE2E_SamplesOfOtherSystems(t *testing.T) {
	n := startNode(t, t.TempDir())
	secret, err := webhook.NewSecret(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	start := func(name, file string, command func(file, port string) []string) (url string) {
		s := sample{name: name, file: "sample_" + file, command: command}
		s.source = func(t *testing.T, _, _ string) string { return readFile(t, file) }
		return s.start(t, secret.Reveal())
	}
	others := start("libraries for JavaScript", "signatures.mjs", node)
	convoy := start("Convoy's library", "convoy_receiver.py", python("flask", "--app", "FILE", "run", "--port", "PORT"))
	for _, preset := range signature.Presets() {
		if preset == signature.None {
			continue
		}
		t.Run(preset, func(t *testing.T) {
			url := others
			if preset == "convoy" {
				url = convoy
			}
			settings := `,"signature":{"preset":"` + preset + `"},"headers":{"X-Shopify-Shop-Domain":"shop.example","X-Shopify-API-Version":"2026-10"}`
			status := func(hook servertest.Created) (code int) {
				var tested struct {
					ResponseCode int `json:"response_code"`
				}
				apiOf(n).Must(t, 200, "POST", "/api/webhooks/"+hook.ID+"/test", "").Into(t, &tested)
				return tested.ResponseCode
			}
			hook := apiOf(n).Subscribe(t, url+"/"+preset, settings+`,"secret":"`+secret.Reveal()+`"`)
			if got := status(hook); got != 204 {
				t.Errorf("a signed event was answered %d", got)
			}
			apiOf(n).Must(t, 200, "POST", "/api/webhooks/"+hook.ID+"/secret/rotate", "")
			if got := status(hook); got != 204 {
				t.Errorf("while the secret is being changed, the old one was answered %d", got)
			}
			if got := status(apiOf(n).Subscribe(t, url+"/"+preset, settings)); got != 401 {
				t.Errorf("another secret was answered %d", got)
			}
		})
	}
}
