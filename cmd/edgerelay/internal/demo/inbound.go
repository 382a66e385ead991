package demo

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

const (
	shopifyOrder = `{"id":5811234567890,"name":"#1001","total_price":"59.90","currency":"EUR"}`
	orderAsXML   = `<order number="#1001"><total currency="EUR">59.90</total></order>`

	xmlScript = `const escaped = value => String(value).replace(/[<>&"]/g, c => '&#' + c.charCodeAt(0) + ';');

export default function transform({ data }, ctx) {
  const total = '<total currency="' + escaped(data.currency) + '">' + escaped(data.total_price) + '</total>';
  return ctx.raw('application/xml', '<order number="' + escaped(data.name) + '">' + total + '</order>');
}
`
)

var erpHook = &hook{
	name:        "erp",
	events:      []string{"shopify.orders.*"},
	description: "a script turns the order into XML",
	answers:     always(200),
	plugin:      client.PluginUse{Name: "xml"},
}

// inbound sends an order as Shopify does: once, again, and with a wrong secret.
func (d *demo) inbound(ctx context.Context) error {
	secret := rand.Text()
	in, err := d.api.CreateInbound(ctx, client.InboundFields{Name: "shopify", Provider: "shopify", Secret: secret})
	if err != nil {
		return err
	}
	fmt.Println("\nAn inbound endpoint for Shopify:", in.URL)

	script := client.PushOptions{MediaType: cli.ScriptType}
	if _, err := d.api.PushPlugin(ctx, erpHook.plugin.Name, []byte(xmlScript), script); err != nil {
		return err
	}
	if err := d.subscribe(ctx, []*hook{erpHook}); err != nil {
		return err
	}

	for _, step := range []struct{ what, secret, result string }{
		{"a signed order", secret, "accepted"},
		{"the same again", secret, "duplicate"},
		{"a wrong secret", "another secret", "wrong_signature"},
	} {
		r, err := d.sendWithRetries(ctx, in.URL, step.secret)
		if err != nil {
			return fmt.Errorf("send %s: %w", step.what, err)
		}
		fmt.Printf("  %s → %d %s: %s\n", step.what, r.Status, r.Result, cmp.Or(r.Message, r.EventID))
		d.expect(r.Result == step.result, "%s had the result %s, not %s", step.what, r.Result, step.result)
	}

	h, err := d.receiver.next(ctx)
	if err != nil {
		return fmt.Errorf("wait for the order: %w", err)
	}
	fmt.Printf("  %s\n             %s\n", h, h.body)
	d.expect(h.fault == nil && h.body == orderAsXML, "the order arrived as %s: %s", h, h.body)
	return nil
}

// sendWithRetries repeats the order after a 503, as Shopify does, until ctx ends.
func (d *demo) sendWithRetries(ctx context.Context, url, secret string) (*client.InboundRequest, error) {
	for {
		r, err := d.sendOrder(ctx, url, secret)
		if err != nil || r.Status != http.StatusServiceUnavailable {
			return r, err
		}

		fmt.Printf("  sending again after %d: %s\n", r.Status, r.Message)
		time.Sleep(time.Second)
	}
}

// sendOrder signs and sends the order, and returns the endpoint's record of the request.
func (d *demo) sendOrder(ctx context.Context, url, secret string) (*client.InboundRequest, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(shopifyOrder))
	if err != nil {
		return nil, err
	}

	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(shopifyOrder))
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("X-Shopify-Hmac-Sha256", base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	req.Header.Set("X-Shopify-Topic", "orders/create")
	req.Header.Set("X-Shopify-Webhook-Id", "demo-1001")

	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	resp.Body.Close()

	for newest, err := range d.api.ListInboundRequests(ctx, "shopify") {
		return newest, err
	}
	return nil, fmt.Errorf("the response was %s, but the endpoint lists no request", resp.Status)
}
