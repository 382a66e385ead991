package webhook_test

import (
	"io"
	"log"
	"net/http"
	"os"

	"github.com/omnisales/edgerelay/sdk/webhook"
)

// A receiver must read the unparsed body and verify it before it uses the data.
func ExampleVerifier() {
	secret, err := webhook.ParseSecret(os.Getenv("WEBHOOK_SECRET"))
	if err != nil {
		log.Print(err)
		return
	}
	v := webhook.Verifier{Secrets: []*webhook.Secret{secret}}
	http.HandleFunc("POST /webhooks", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 1<<20))
		if err == nil {
			err = v.Verify(r.Header, body)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusUnauthorized)
			return
		}
		w.WriteHeader(http.StatusOK) // respond first, process later
	})
}
