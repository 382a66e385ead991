// Shop uses the Go client of the previous release. It also creates its tenant and a key, because that client has other
// names for them than the API's documentation.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/omnisales/edgerelay/sdk/client"
)

func main() {
	ctx := context.Background()
	options := client.Options{Server: os.Getenv("SERVER"), Key: os.Getenv("KEY")}
	tenant := os.Getenv("TENANT")

	admin := must(client.New(options))
	must(admin.CreateTenant(ctx, "other"))
	key := must(admin.CreateKey(ctx, client.NewKey{Name: "reader", Role: "read", Tenant: "other"}))
	if key.Store != "other" {
		log.Fatal("the key belongs to the tenant ", key.Store)
	}
	if err := admin.DeleteTenant(ctx, "other"); err != nil {
		log.Fatal(err)
	}

	options.Tenant = tenant
	c := must(client.New(options))
	must(c.CreateWebhook(ctx, client.WebhookFields{Name: "Shop", URL: os.Getenv("RECEIVER"), Events: []string{"*"}}))
	for w, err := range c.ListWebhooks(ctx) {
		fmt.Println(must(w, err).Name)
	}

	receipt := must(c.Publish(ctx, client.NewEvent{Event: "order.created", Data: map[string]any{"order_id": "ord_1"}}))
	fmt.Println(must(c.GetEvent(ctx, receipt.ID, "")).Event)
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
